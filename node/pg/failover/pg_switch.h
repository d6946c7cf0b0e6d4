/* pg_switch.h: steps on a running server: follow, be primary (docs/protocol.md, "Takeover and
 * seals").
 *
 * All of them are one rewritten pgmesh.conf and one SIGHUP, then questions over a kept connection every millisecond:
 * no pg_ctl, whose waits are 100 ms, and no ALTER SYSTEM. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_SWITCH_H
#define PGMESH_NODE_PG_FAILOVER_PG_SWITCH_H

#include "node/pg/plan/pg_step.h"

struct hand;

/* Upstream and application_name in force; nothing is touched when they are already. */
enum pg_outcome pg_switch_follow(struct hand *h);
/* A primary under GOAL_PRIMARY or GOAL_INIT. */
enum pg_outcome pg_switch_primary(struct hand *h);

#endif
