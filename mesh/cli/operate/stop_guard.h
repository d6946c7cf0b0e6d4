/* stop_guard.h: applies mesh/wire/stop_risk.h to the status, for every command that stops a server. */
#ifndef PGMESH_MESH_CLI_OPERATE_STOP_GUARD_H
#define PGMESH_MESH_CLI_OPERATE_STOP_GUARD_H

#include "mesh/cli/common/order.h"
#include "mesh/wire/stop_risk.h"

#define STOP_GUARD_FORCE_HELP "continue even if a server would not come back properly"

struct stop_plan {
    const char *deed; /* It follows "cannot" in the refusal. */
    enum stop_purpose purpose;
    const char *name;     /* NULL stands for all servers that are not in maintenance mode. */
    bool only_pending;    /* Of all servers, only those with a pending parameter are stopped. */
    bool only_warns;      /* The operator has accepted the risk, or nothing is stopped now. */
    const char *override; /* The command that accepts the risk, if that is not the same one with --force. */
};

/* Refuses the command if one of its servers must not be stopped.  This may refresh o->view. */
int stop_guard_check(struct order *o, const struct stop_plan *plan);

#endif
