#include "mesh/core/primary/near.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

/* Commits on two sites are the stronger promise, so that rule wins. */
static bool is_in_force(const struct core *c)
{
    return c->roster.regions.near && operation_commit_sites(c) != 2;
}

bool near_moves(const struct core *c)
{
    const struct operation *o = &c->operation;
    return is_in_force(c) && o->phase == OPERATION_CHECKPOINT && !operation_restarts(c) &&
           member_is_remote(c, o->command.target, c->self);
}

unsigned near_keep(const struct core *c, struct sync_member *could, unsigned n)
{
    unsigned near = 0, kept = 0;
    for (unsigned i = 0; i < n; i++)
        near += !member_is_remote(c, could[i].id, c->self);
    if (!is_in_force(c) || near < c->set.sync_standbys || MUTANT(NEAR_IGNORED))
        return n;
    for (unsigned i = 0; i < n; i++)
        if (!member_is_remote(c, could[i].id, c->self) ||
            (near_moves(c) && !member_is_remote(c, could[i].id, c->operation.command.target)))
            could[kept++] = could[i];
    return kept;
}
