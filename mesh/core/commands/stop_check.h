/* stop_check.h: applies mesh/wire/stop_risk.h to what this member knows of the servers. */
#ifndef PGMESH_MESH_CORE_COMMANDS_STOP_CHECK_H
#define PGMESH_MESH_CORE_COMMANDS_STOP_CHECK_H

#include "mesh/core/state/core_state.h"
#include "mesh/wire/stop_risk.h"

struct stop_problem {
    char why[TEXT_SIZE]; /* A clause that begins with the server's name. */
    const char *hint;
};

/* Returns false, and fills *problem, if the server must not be stopped. */
bool stop_check_server(const struct core *c, member_id id, enum stop_purpose purpose,
                       struct stop_problem *problem);
bool stop_check_is_waived(const struct command *m);
/* Refuses a switchover or a clone if our own server must not be stopped for it.  Returns true if it has refused. */
bool stop_check_refuse(struct core *c, const struct command *m, member_id from);

#endif
