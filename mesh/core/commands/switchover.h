/* switchover.h: drives a planned switchover through its phases. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_H
#define PGMESH_MESH_CORE_COMMANDS_SWITCHOVER_H

#include "mesh/core/state/core_state.h"
#include "mesh/wire/planned_loss.h"
#include "mesh/wire/stop_risk.h"

/* The `why` of a switchover that accepts a target which fails its tests, and that becomes a failover if the primary is
 * too slow.  Version 0.4 ignores it. */
#define SWITCHOVER_FORCED_WHY STOP_RISK_ACCEPTED_WHY
bool switchover_is_forced(const struct command *m);
/* The `why` of one to a server without virtual_address that the operator has named. */
#define SWITCHOVER_NAMED_WHY  "with --to"
/* The `why` of one that the primary begins because it ails. */
#define SWITCHOVER_AILING_WHY "the primary ails"

/* Answers a forced switchover that has become a failover. */
#define SWITCHOVER_KILLED_DETAIL \
    "The former primary was too slow to stop cleanly, so its PostgreSQL was killed."

/* Begins a switchover on the primary, or refuses the command if the target cannot take over now. */
void switchover_begin(struct core *c, const struct command *m, member_id from);
/* Returns why a switchover to `target` would be refused now, or ANSWER_NONE. */
enum answer_code switchover_barred(const struct core *c, member_id target, char *detail, size_t size);
/* Returns what a switchover to `target`, which may be MEMBER_NONE, would destroy (enum planned_loss). */
unsigned switchover_find_losses(const struct core *c, member_id target);
/* Restarts the primary's PostgreSQL without changing the term.  The command's target is not promoted.  Unless it
 * is MEMBER_NONE, the cluster state names it as the successor, only so that poolers hold their clients back. */
void switchover_restart(struct core *c, const struct command *m);
/* Advances the switchover to its next phase.  If none is running, cleans up what an interrupted switchover left in
 * the cluster state. */
void switchover_drive(struct core *c);

#endif
