/* voter_history.c: keeps the changes of the voters, for members that are behind (docs/internals/membership.md,
 * "Steps for those behind"). */
#include "mesh/core/consensus/voter_history.h"

#include "mesh/core/state/send.h"

#include <string.h>

static void step_keep(struct core *c, const struct step *s)
{
    struct effect *e = effect_add(c, EFFECT_STEP_KEEP);
    uint8_t *bytes = body_find_room(c);
    e->bytes = bytes;
    e->len = wire_put_step(bytes, s);
    c->out->used += FRAME_HEADER + e->len;
}

void steps_keep(struct core *c)
{
    for (int i = 0; i < c->disk.n_chain; i++)
        step_keep(c, &c->disk.chain[i]);
}

/* Records a change of the voters.  A member that is behind accepts a cluster state only if a quorum of the voters that
 * it knows has signed that state, so it needs every change of the voters in order.  The latest changes (the chain) are
 * kept in the vote file, and all changes in a history file beside it.  Readmitting a voter does not count as a change.
 * Any member can verify a quorum recovery on its own, so a recovery starts a new chain and is never dropped from it. */
void voter_history_add(struct core *c, const struct certificate *cert)
{
    struct durable *d = &c->disk;
    if (ballot_reforms(cert->proposal.ballot))
        d->n_chain = 0;
    if (d->n_chain == CHAIN_MAX) {
        int from = ballot_reforms(d->chain[0].ballot);
        memmove(d->chain + from, d->chain + from + 1, (size_t)(CHAIN_MAX - 1 - from) * sizeof d->chain[0]);
        d->n_chain--;
    }
    struct step *s = &d->chain[d->n_chain++];
    *s = (struct step){
        .ballot = cert->proposal.ballot, .record = cert->proposal.record, .n_accepted = cert->n_accepted};
    memcpy(s->accepted, cert->accepted, sizeof s->accepted);
    step_keep(c, s);
}

/* ---- updating a member that is behind -------------------------------------------------------------------------- */

static void push_step(struct core *c, member_id to, const struct step *s)
{
    struct certificate cert = {.proposal = {.ballot = s->ballot, .record = s->record},
                               .n_accepted = s->n_accepted};
    memcpy(cert.accepted, s->accepted, sizeof cert.accepted);
    send_to(c, FRAME_DECIDED, to, wire_put_decided(body_find_room(c), &cert));
}

/* Returns the index of the first change of the voters after `known` in the vote file's chain.  Returns -1 if there
 * is none, or if that change is the current cluster state. */
static int chain_find(const struct core *c, struct ballot known)
{
    for (int k = 0; k < c->disk.n_chain; k++)
        if (ballot_cmp(c->disk.chain[k].ballot, known) > 0)
            return ballot_cmp(c->disk.chain[k].ballot, decided_ballot(c)) == 0 ? -1 : k;
    return -1;
}

/* Helps a member whose newest cluster state has ballot `known` to catch up.  Sends it, with the voters' signatures, the
 * first later state that changed the voters, or else the current state.  If `step` is false, sending such a change did
 * not help, so the current state is sent, which the member may be able to verify even so. */
static void push_next(struct core *c, member_id to, struct ballot known, bool step)
{
    const struct durable *d = &c->disk;
    int k = step ? chain_find(c, known) : -1;
    if (k < 0) {
        send_to(c, FRAME_DECIDED, to, wire_put_decided(body_find_room(c), &d->decided));
        return;
    }
    /* The vote file's list of voter changes is full and may have dropped earlier ones, so search the history file. */
    if (d->n_chain == CHAIN_MAX && k == ballot_reforms(d->chain[0].ballot))
        effect_add(c, EFFECT_STEP_FIND)->search = (struct step_search){.to = to, .after = known};
    else
        push_step(c, to, &d->chain[k]);
}

void on_step(struct core *c, const struct step_search *search, const uint8_t *bytes, size_t n)
{
    struct step s;
    int k = chain_find(c, search->after);
    if (bytes && wire_get_step(&s, bytes, n) && ballot_cmp(s.ballot, search->after) > 0)
        push_step(c, search->to, &s);
    else if (k >= 0)
        push_step(c, search->to, &c->disk.chain[k]);
}

void push_decided(struct core *c, int i)
{
    struct peer *p = &c->peers[i];
    if (ballot_is_zero(decided_ballot(c)))
        return; /* Every member has the initial cluster state. */

    /* A member that has not advanced is sent a step and the current state in turn, at most ten times a
     * second. */
    bool again = ballot_cmp(p->pushed_at, p->beat.decided) == 0;
    if (again && !instant_is_never(p->pushed) &&
        instant_elapsed_least(c->now, p->pushed).ns < span_ms(100).ns)
        return;

    p->pushed_step = !again || !p->pushed_step;
    p->pushed = c->now;
    p->pushed_at = p->beat.decided;
    push_next(c, c->members[i].id, attestation_skip_steps(&c->roster.attested, p->beat.decided),
              p->pushed_step);
}
