/* write_lemmas.c: the lemmas about a vote file that is written in the background.
 *
 *   L28  a heartbeat states a grant only if both the stored vote and the pending one allow it
 *   L29  no frame announces a generation that is not on its sender's disk
 *   L30  a member counts its own acceptance toward a decision only when that is on its disk
 *   L31  stalled disks of other members do not cost a primary its lease */
#include "tests/sim/sim.h"

void lemma_grant_is_stored(struct world *w, int i, const struct frame *f, const struct heartbeat *h)
{
    const struct vote_summary *pending = writer_find_pending(i);
    const struct durable *stored = pending != NULL ? disk_read(w, i) : NULL;
    if (stored == NULL)
        return;
    if (f->counter > stored->counter)
        violate(w, "L29", "%s announces a generation that is not on its disk", world_name(w, i));
    bool has_voted = pending->accepted_term != stored->accepted.record.term ||
                     ballot_cmp(pending->promised_takeover, stored->promised_takeover) != 0;
    if (h->grant_term != 0 && has_voted)
        violate(w, "L28", "%s grants term %llu while it is writing a vote in an election", world_name(w, i),
                (unsigned long long)h->grant_term);
}

void lemma_vote_is_stored(struct world *w, int i, const struct certificate *c)
{
    const struct durable *stored = disk_read(w, i);
    if (stored == NULL || w->m[i].amnesiac || w->m[i].rolled_back || stored->lost)
        return;
    for (int k = 0; k < c->n_accepted; k++)
        if (c->accepted[k].who == w->m[i].id && ballot_cmp(stored->accepted.ballot, c->proposal.ballot) < 0)
            violate(w, "L30", "%s counts an acceptance that is not on its disk", world_name(w, i));
}

void lemma_lease_ignores_disks(struct world *w, int i)
{
    if (w->bias && w->bias->directed == plan_other_disks_stall && w->now >= w->harmless_from)
        violate(w, "L31", "%s loses its lease because other members' disks have stalled", world_name(w, i));
}
