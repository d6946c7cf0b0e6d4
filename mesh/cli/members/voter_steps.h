/* voter_steps.h: reads the changes of the voters that a member has kept. */
#ifndef PGMESH_MESH_CLI_MEMBERS_VOTER_STEPS_H
#define PGMESH_MESH_CLI_MEMBERS_VOTER_STEPS_H

#include "mesh/cli/common/order.h"

/* Calls `visit` for each change, oldest first, and ends with the current cluster state.  Nothing is verified, and a member
 * that joined later lacks the early changes.  Returns an exit code, and has reported any error. */
int voter_steps_visit(struct order *o,
                      void (*visit)(const struct order *o, const struct step *step, void *arg), void *arg);

struct voter_chain {
    struct ballot through;
    int n;
    struct step steps[CHAIN_MAX];
};

/* Collects the changes up to that ballot as a vote file keeps them: the last quorum recovery, and the latest others. */
int voter_steps_collect(struct order *o, struct ballot through, struct voter_chain *chain);

#endif
