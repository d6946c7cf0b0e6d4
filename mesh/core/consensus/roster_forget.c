/* roster_forget.c: see roster_forget.h. */
#include "mesh/core/consensus/roster_forget.h"

#include <string.h>

static bool is_listed(const struct roster_news *news, member_id id)
{
    for (int i = 0; i < news->n; i++)
        if (news->members[i].id == id)
            return true;
    return false;
}

/* Tells whether work in progress will look this member up again.  Such a member cannot be removed yet, and
 * stays as revoked until the next change of the roster. */
static bool is_in_use(const struct core *c, member_id id)
{
    bool used = id == c->self || (c->operation.phase != OPERATION_NONE && c->operation.command.target == id);
    for (int i = 0; c->proposer.phase != PROPOSER_IDLE && i < c->proposer.n_seals; i++)
        used = used || c->proposer.seals[i].sealed.id == id;
    return used;
}

static uint32_t remove_bit(uint32_t mask, int at)
{
    uint32_t below = (1u << at) - 1;
    return (mask & below) | (mask >> 1 & ~below);
}

static void remove_member(struct core *c, int at)
{
    int last = --c->n_members;
    for (int i = at; i < last; i++) {
        c->members[i] = c->members[i + 1];
        c->peers[i] = c->peers[i + 1];
        c->proposer.epochs[i] = c->proposer.epochs[i + 1];
        c->witness_choice.unfit[i] = c->witness_choice.unfit[i + 1];
        c->witness_choice.failed[i] = c->witness_choice.failed[i + 1];
    }
    /* Clear the freed slot, so that the next new member does not inherit its contents. */
    memset(&c->members[last], 0, sizeof c->members[last]);
    memset(&c->peers[last], 0, sizeof c->peers[last]);
    c->proposer.epochs[last] = 0;
    c->witness_choice.unfit[last] = c->witness_choice.failed[last] = instant_never();
    c->speech.answer = remove_bit(c->speech.answer, at);
    c->notice.followers = remove_bit(c->notice.followers, at);
    c->self_index -= c->self_index > at;
}

void roster_forget_members(struct core *c, const struct roster_news *news)
{
    for (int i = c->n_members; i-- > 0;) {
        if (is_listed(news, c->members[i].id))
            continue;
        c->members[i].revoked = true;
        if (!is_in_use(c, c->members[i].id))
            remove_member(c, i);
    }
}
