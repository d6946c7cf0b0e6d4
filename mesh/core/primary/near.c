#include "mesh/core/primary/near.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

/* Tells whether synchronous standbys should be kept in the primary's region ("durability near").  The rule that commits
 * must reach two sites overrides that, because it is the stronger guarantee. */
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

bool near_awaits_standby(const struct core *c)
{
    const struct record *r = decided(c);
    if (r->durability == DURABILITY_ASYNC ||
        instant_elapsed_most(c->now, c->operation.started).ns > span_ms(c->set.switchover_timeout_ms / 2).ns)
        return false;
    for (int i = 0; i < c->n_members; i++) {
        member_id id = c->members[i].id;
        bool may_confirm = i != c->self_index && database_eligible(c, i) && database_confirms(c, i);
        if (may_confirm && !member_is_remote(c, id, c->operation.command.target) &&
            !sync_set_find(&r->sync[0], id))
            return true;
    }
    return false;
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
