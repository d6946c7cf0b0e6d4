/* pg_standby_limits.h: applies changes to max_connections and similar limits in the order that PostgreSQL requires.
 *
 * A standby whose limits are lower than its primary's refuses to start, or pauses replay.  So we override the
 * configured values:
 *
 *   - When a limit is raised, a primary starts with the new value only after its running standbys have it.
 *   - When a limit is lowered, a standby keeps the old value until it restarts after the primary has restarted.
 *   - If a new primary has higher limits than a standby, replay pauses, so we restart the standby with those limits.
 *
 * A standby finds the primary's values in its own pg_control, because they are WAL-logged. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_STANDBY_LIMITS_H
#define PGMESH_NODE_PG_SETTINGS_PG_STANDBY_LIMITS_H

#include "node/pg/state/pg_config.h"

/* These functions set s->least to the limits that must override the configured ones, for a standby or a
 * primary that is about to start. */
void pg_standby_limits_of_standby(struct hand *h, struct pg_config_state *s);
void pg_standby_limits_of_primary(struct hand *h, struct pg_config_state *s);
/* Updates a running standby's overrides before pgmesh.conf is rewritten, so that the file has the values that
 * a restart would use. */
void pg_standby_limits_settle(struct hand *h);
/* Stops overriding a limit in pgmesh.conf once a restart could use the configured value, so that PostgreSQL shows the
 * restart as pending.  The worker thread calls this periodically. */
void pg_standby_limits_watch(struct hand *h);

#endif
