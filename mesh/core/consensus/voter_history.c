/* voter_history.c: the changes of who votes, kept for members that are behind (docs/protocol.md, "Steps for those behind"). */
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

/* Who is behind believes a record only if a quorum of the voters that it knows accepted it, so the changes of who votes are
 * kept: the last ones in the store, all of them beside it.  (One admitted again by a new epoch is the same voter for that.)  A re-formation
 * is believed by anybody: it begins the chain, and stays there. */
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

/* ---- told to who is behind ------------------------------------------------------------------------------------- */

static void push_step(struct core *c, member_id to, const struct step *s)
{
    struct certificate cert = {.proposal = {.ballot = s->ballot, .record = s->record},
                               .n_accepted = s->n_accepted};
    memcpy(cert.accepted, s->accepted, sizeof cert.accepted);
    send_to(c, FRAME_DECIDED, to, wire_put_decided(body_find_room(c), &cert));
}

/* The first change of who votes above that ballot which the store has and which is not the record of now; -1: none. */
static int chain_find(const struct core *c, struct ballot known)
{
    for (int k = 0; k < c->disk.n_chain; k++)
        if (ballot_cmp(c->disk.chain[k].ballot, known) > 0)
            return ballot_cmp(c->disk.chain[k].ballot, decided_ballot(c)) == 0 ? -1 : k;
    return -1;
}

/* The certificate that brings one who knows the record of `known` a step on: the first change of who votes above it, else what
 * is decided now.  Where the step did not help (`step` is false) it is the latter at once: the step may be one of voters that it does
 * not know, and the voters of now some that it does. */
static void push_next(struct core *c, member_id to, struct ballot known, bool step)
{
    const struct durable *d = &c->disk;
    int k = step ? chain_find(c, known) : -1;
    if (k < 0) {
        send_to(c, FRAME_DECIDED, to, wire_put_decided(body_find_room(c), &d->decided));
        return;
    }
    /* A full chain has let go of the steps before this one. */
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
        return; /* the first record: everybody has it */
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
