#include "mesh/core/consensus/caveats.h"

/* A measurement is announced only for a while, or every member would journal it again at each of its starts. */
enum { ANNOUNCE_MS = 60000 };

/* The entry of that term, which replaces the oldest one if need be.  NULL if all entries are newer. */
static struct caveat *find_entry(struct caveats *list, uint64_t term)
{
    struct caveat *oldest = &list->of[0];
    for (int i = 0; i < list->n; i++) {
        if (list->of[i].term == term)
            return &list->of[i];
        if (list->of[i].term < oldest->term)
            oldest = &list->of[i];
    }
    if (list->n < CAVEATS_MAX)
        oldest = &list->of[list->n++];
    else if (oldest->term > term)
        return NULL;
    *oldest = (struct caveat){.term = term};
    return oldest;
}

static void merge_caveat(struct core *c, const struct caveat *more)
{
    uint32_t drift = more->drift & DRIFT_RISKS_COMMITS;
    /* The journal must have the failover before anything that is said about it. */
    if (more->term > decided(c)->term || (!drift && !more->cancelled && !more->measured))
        return;
    struct caveat *known = find_entry(&c->caveats.known, more->term);
    if (known == NULL || MUTANT(CAVEAT_DROPPED))
        return;
    if ((drift & ~known->drift) || more->cancelled > known->cancelled) {
        char names[DRIFT_NAMES_SIZE];
        known->drift |= drift;
        known->cancelled = more->cancelled > known->cancelled ? more->cancelled : known->cancelled;
        if (known->drift)
            event_emit(c, EV_UNPROVEN_DRIFT, .term = known->term,
                       .settings = drift_format(names, known->drift));
        if (known->cancelled)
            event_emit(c, EV_UNPROVEN_CANCELLED, .term = known->term, .cancelled_waits = known->cancelled);
    }
    if (more->measured && !known->measured) {
        known->measured = true;
        known->lost_bytes = more->lost_bytes;
        known->lost_commits = more->lost_commits;
        event_emit(c, known->lost_bytes ? EV_DIVERGED : EV_NOT_DIVERGED, .term = known->term,
                   .lost_bytes = known->lost_bytes, .lost_commits = known->lost_commits);
    }
}

/* The history's first row after that term, which is the failover that ended it.  NULL if it is not kept. */
static const struct history_row *find_successor(const struct record *r, uint64_t term)
{
    for (int i = 1; i < r->n_history; i++)
        if (r->history[i - 1].term <= term && r->history[i].term > term)
            return &r->history[i];
    return NULL;
}

static struct commit_risk find_risk(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    if (i == c->self_index)
        return commits_at_risk(c);
    if (i < 0)
        return (struct commit_risk){0};
    return (struct commit_risk){.drift = c->peers[i].beat.drift, .cancelled = c->peers[i].beat.cancelled};
}

enum ending {
    ENDED_ABRUPTLY,
    ENDED_SEALED, /* the new primary has all of its WAL, so only what it never flushed can be missing */
    ENDED_CLEANLY /* a switchover flushes that too */
};

static enum ending judge_ending(const struct core *c, const struct record *before)
{
    const struct justification *why = &c->disk.decided.proposal.why;
    const struct release *release = &c->disk.release;
    if (c->disk.has_release && release->term == before->term && release->successor == decided(c)->primary)
        return ENDED_CLEANLY;
    for (int i = 0; why->takeover && i < why->n_seals; i++)
        if (why->seals[i].sealed.id == before->primary && why->seals[i].sealed.dir == before->primary_dir)
            return ENDED_SEALED;
    return ENDED_ABRUPTLY;
}

void caveats_note_failover(struct core *c, const struct record *before)
{
    const struct history_row *next = find_successor(decided(c), before->term);
    struct commit_risk risk = find_risk(c, before->primary);
    /* The standbys see the defaults of roles and databases too, even if the primary was never heard. */
    for (int i = 0; i < before->sync[0].n; i++)
        risk.drift |= find_risk(c, before->sync[0].m[i].id).drift & (DRIFT_FSYNC | DRIFT_SYNC_COMMIT);
    enum ending ending = judge_ending(c, before);
    if (ending == ENDED_CLEANLY)
        risk = (struct commit_risk){0};
    else if (ending == ENDED_SEALED)
        risk = (struct commit_risk){.drift = risk.drift & (DRIFT_FSYNC | DRIFT_SYNC_COMMIT)};
    if (ending != ENDED_ABRUPTLY)
        c->caveats.handed_over = before->term;
    else if (before->primary == c->self && next != NULL) {
        c->caveats.own = (struct caveat){.term = next->term, .cancelled = risk.cancelled};
        c->caveats.own_dir = before->primary_dir;
    }
    /* A primary that is elected again still has the commits that no standby has. */
    if (before->primary != c->self || !is_primary(c))
        c->drift = (struct drift_state){.sync_drifts = c->drift.sync_drifts,
                                        .cancelled_waits = c->drift.cancelled_waits};
    if (next != NULL)
        merge_caveat(c,
                     &(struct caveat){.term = next->term, .drift = risk.drift, .cancelled = risk.cancelled});
}

void caveats_add_own(struct core *c, struct commit_risk risk)
{
    struct caveat *own = &c->caveats.own;
    if (own->term == 0 || (risk.drift == 0 && risk.cancelled == 0))
        return;
    own->drift |= risk.drift;
    own->cancelled += risk.cancelled;
    merge_caveat(c, own);
}

static void announce_loss(struct core *c, uint64_t term, uint64_t bytes, uint32_t commits)
{
    if (c->caveats.measured_term == term)
        return;
    c->caveats.measured_term = term;
    c->caveats.measured = c->now;
    merge_caveat(
        c, &(struct caveat){.term = term, .measured = true, .lost_bytes = bytes, .lost_commits = commits});
}

void caveats_measure(struct core *c)
{
    const struct record *r = decided(c);
    const struct pg_sample *s = &c->sample;
    const struct history_row *next = find_successor(r, c->disk.served_term);
    if (next != NULL && s->diverged_at != 0 && s->diverged_at == next->switch_lsn)
        announce_loss(c, next->term, s->diverged_bytes, s->diverged_commits);
    if (c->caveats.own.term == 0 || s->phase != PG_RECOVERY || s->upstream != r->primary ||
        s->timeline != r->timeline)
        return;
    /* It follows the new timeline with the directory that it served from, so it had nothing beyond the fork. */
    if (c->disk.dir == c->caveats.own_dir)
        announce_loss(c, c->caveats.own.term, 0, 0);
    c->caveats.own.term = 0;
}

void caveats_hear(struct core *c, const struct heartbeat *h)
{
    /* A primary that does not know yet that it was replaced may still be acknowledging commits. */
    const struct history_row *next = h->request_term ? find_successor(decided(c), h->request_term) : NULL;
    if (next != NULL && h->request_term > c->caveats.handed_over)
        merge_caveat(c, &(struct caveat){.term = next->term, .drift = h->drift, .cancelled = h->cancelled});
    for (int i = 0; i < h->caveats.n; i++)
        merge_caveat(c, &h->caveats.of[i]);
}

void caveats_fill(const struct core *c, struct heartbeat *h)
{
    struct commit_risk risk = commits_at_risk(c);
    h->drift = risk.drift;
    h->cancelled = risk.cancelled;
    for (int i = 0; i < c->caveats.known.n; i++) {
        struct caveat one = c->caveats.known.of[i];
        if (one.term != c->caveats.measured_term ||
            instant_elapsed_least(c->now, c->caveats.measured).ns > span_ms(ANNOUNCE_MS).ns)
            one = (struct caveat){.term = one.term, .drift = one.drift, .cancelled = one.cancelled};
        if (one.drift || one.cancelled || one.measured)
            h->caveats.of[h->caveats.n++] = one;
    }
}
