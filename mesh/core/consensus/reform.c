/* reform.c: the voters re-formed by the root's word (policy/reform.h; docs/protocol.md, "The voters re-formed").
 *
 * The edge has verified the root's signature over {epoch, nonce, hash}; it stands in the roster, so every member comes to know
 * it.  The record itself travels like any decided one, with nobody's ACCEPTED.
 *
 *   not heard of --roster--> AWAITED: votes, grants, asks for nothing --record of that hash--> adopted: decided
 *
 * Nobody serves in the term of a re-formation: it counts as released.  Whoever adopts it promises and seals nothing for
 * lease_ms_max: a lease that rests on its own former grants is over by then. */
#include "mesh/core/consensus/reform.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/consensus/certify.h"
#include "mesh/core/state/members.h"

void reform_hear(struct core *c, const struct roster_news *news)
{
    if (news->reform.epoch > c->reform.epoch) {
        c->reform_served = lease_held(c);
        c->reform = news->reform;
        if (reform_awaited(c))
            event_emit(c, EV_SUPERSEDED, .reform = c->reform.epoch, .term = decided(c)->term);
    }
    if (news->reformed && reform_holds(c, news->reformed))
        on_decided(c, news->reformed);
}

/* What the one who adopts it was doing meanwhile.  Had it decided a later term than the re-formation knew of, or been serving,
 * the operator's word that the lost voters were dead was wrong. */
static void tell(struct core *c, const struct record *before)
{
    const struct record *r = decided(c);
    uint64_t known = r->n_history > 1 ? r->history[r->n_history - 2].term : 0;
    bool votes = record_voter(r, c->self) != NULL, voted = record_voter(before, c->self) != NULL;
    event_emit(c, votes ? EV_REFORMED : voted ? EV_REFORMED_VOTE_LOST : EV_REFORMED_NO_VOTE,
               .reform = ballot_epoch(decided_ballot(c)), .voters = r->voters.n);
    if (c->reform_served || before->term > known)
        event_emit(c, c->reform_served ? EV_SPLIT_FOUND_HERE : EV_SPLIT_FOUND,
                   .primary = member_name(c, before->primary), .term = before->term);
}

void reform_adopted(struct core *c, const struct record *before)
{
    round_see(c, decided_ballot(c));
    if (!MUTANT(REFORM_NO_WAIT))
        c->votes_from = instant_add(c->now, span_ms(c->disk.lease_ms_max));
    if (is_primary(c) && c->disk.released_term < decided(c)->term)
        c->disk.released_term = decided(c)->term;
    members_vouch(c);
    tell(c, before);
}
