/* pg_source_settings.h: compares the settings of the source with those of the standby that will replace it.
 *
 * A copy has neither the files outside the source's data directory, nor later changes of those inside. */
#ifndef PGMESH_NODE_PG_FOLLOW_PG_SOURCE_SETTINGS_H
#define PGMESH_NODE_PG_FOLLOW_PG_SOURCE_SETTINGS_H

#include <libpq-fe.h>

struct hand;

/* Returns the names that differ although pgmesh was not told to set them, or "".  Settings that the source hides from its
 * replication role are left out.  The answer may be a few seconds old.  Only the worker thread calls this. */
const char *pg_source_settings_compare(struct hand *h, PGconn *source, PGconn *local);
/* Reads when the standby last loaded its configuration, and which parameters wait for a restart.  The probe cannot do that
 * before the cutover, because its role does not exist yet. */
void pg_source_settings_watch(struct hand *h, PGconn *local);
/* Renames the pg_hba.conf of a new copy if the source has its rules elsewhere.  Such a leftover often trusts every local user. */
void pg_source_settings_drop_unused_rules(struct hand *h);

#endif
