/* lease_grants.c: tracks, on the primary, the leases that voters have granted (docs/internals/protocol.md,
 * "Heartbeat, grant, lease").
 *
 * Grants are kept for the voters of the decided cluster state, and separately for the voters of our own proposal
 * while that is undecided. */
#include "mesh/core/consensus/lease_grants.h"

#include "mesh/core/consensus/acceptor.h"

#include <string.h>

void hold_reset(struct core *c, bool confirmed)
{
    memset(&c->hold, 0, sizeof c->hold);
    c->hold.term = decided(c)->term;
    c->hold.confirmed = confirmed;
    c->hold.ask_ms = c->set.lease_ms;
    c->hold.fine = c->hold.began = c->now;
    c->hold.restarted = c->disk.served_term == decided(c)->term;
}

void hold_granted(struct core *c, member_id voter, const struct heartbeat *h)
{
    if (!is_primary(c) || h->grant_term != decided(c)->term || h->grant_seq > c->speech.seq)
        return;
    if (c->speech.seq - h->grant_seq >= SENT_RING)
        return;

    /* The lease counts from our request, which is before the voter began to count. */
    instant sent = MUTANT(LEASE_FROM_RECEIPT) ? c->now : c->speech.sent_at[h->grant_seq % SENT_RING];
    instant until = lease_voter_until(sent, h->grant_ms, c->set.fence_ms);

    int in_decided = record_voter_index(decided(c), voter);
    if (in_decided >= 0)
        c->hold.granted[in_decided] = instant_max(c->hold.granted[in_decided], until);

    int in_own = c->disk.has_own ? record_voter_index(&c->disk.own.record, voter) : -1;
    if (in_own >= 0)
        c->hold.granted_own[in_own] = instant_max(c->hold.granted_own[in_own], until);
}

/* Copies lease grants, which are indexed by position in the list of voters, from the list `before` to the list `now`.
 * The grant of a voter that was readmitted after losing its vote file (it has a new epoch) is dropped, because the
 * voter has forgotten it. */
static void move_by_voter(instant to[static VOTERS_MAX], const struct voters *now,
                          const instant from[static VOTERS_MAX], const struct voters *before)
{
    instant moved[VOTERS_MAX] = {{0, 0}};
    for (int i = 0; i < now->n; i++)
        for (int k = 0; k < before->n; k++)
            if (now->v[i].id == before->v[k].id &&
                (now->v[i].epoch == before->v[k].epoch || MUTANT(FORMER_GRANT_COUNTS)))
                moved[i] = from[k];
    memcpy(to, moved, sizeof moved);
}

void hold_voters(struct core *c, const struct voters *before, const struct voters *own)
{
    instant newcomers[VOTERS_MAX];
    move_by_voter(newcomers, &decided(c)->voters, c->hold.granted_own, own);
    move_by_voter(c->hold.granted, &decided(c)->voters, c->hold.granted, before);
    for (int i = 0; i < decided(c)->voters.n; i++)
        c->hold.granted[i] = instant_max(c->hold.granted[i], newcomers[i]);
}

void hold_own(struct core *c)
{
    const struct voters *own = &c->disk.own.record.voters;
    struct heartbeat ours = {.lost = c->disk.lost};
    move_by_voter(c->hold.granted_own, own, c->hold.granted, &decided(c)->voters);
    grant_fill(c, &ours);

    for (int i = 0; i < own->n; i++) {
        int m = member_index(c, own->v[i].id);
        if (m < 0 || record_voter(decided(c), own->v[i].id))
            continue;
        /* This member is a voter only in our proposal.  Count a lease that it has already granted us. */
        const struct heartbeat *h = m == c->self_index ? &ours : &c->peers[m].beat;
        bool grants_to_us = h->grant_holder == c->self && h->grant_nonce == c->nonce;
        if ((h == &ours || c->peers[m].heard) && !h->lost && grants_to_us)
            hold_granted(c, own->v[i].id, h);
    }
}
