#include "mesh/core/consensus/caveats.h"

/* Returns the caveat (the reasons to suspect lost commits) of the failover that began `term`, and creates it if
 * necessary.  In a full list it replaces the oldest entry, or returns NULL if all entries are newer. */
static struct caveat *find_entry(struct past_caveats *list, uint64_t term)
{
    struct caveat *oldest = &list->known[0];
    for (int i = 0; i < list->n; i++) {
        if (list->known[i].term == term)
            return &list->known[i];
        if (list->known[i].term < oldest->term)
            oldest = &list->known[i];
    }

    struct caveat *entry = oldest;
    if (list->n < CAVEATS_KEPT)
        entry = &list->known[list->n++];
    else if (oldest->term > term)
        return NULL;
    *entry = (struct caveat){.term = term};
    return entry;
}

static void merge_caveat(struct core *c, const struct caveat *more)
{
    uint32_t drift = more->drift & DRIFT_BARS_PROOF;
    /* Ignore a report of possibly lost commits if we have not learned of its failover yet, because the journal must
     * record the failover first. */
    if (more->term > decided(c)->term || (!drift && !more->cancelled && !more->measured))
        return;

    struct caveat *known = find_entry(&c->caveats.past, more->term);
    if (known == NULL || MUTANT(CAVEAT_DROPPED))
        return;

    if ((drift & ~known->drift) || more->cancelled > known->cancelled) {
        char names[DRIFT_NAMES_SIZE];
        c->caveats.changed = true;
        known->drift |= drift;
        known->cancelled = more->cancelled > known->cancelled ? more->cancelled : known->cancelled;
        if (known->drift)
            event_emit(c, EV_UNPROVEN_DRIFT, .term = known->term,
                       .settings = drift_format(names, known->drift));
        if (known->cancelled)
            event_emit(c, EV_UNPROVEN_CANCELLED, .term = known->term, .cancelled_waits = known->cancelled);
    }

    if (more->measured && !known->measured) {
        c->caveats.changed = known->measured = true;
        known->lost_bytes = more->lost_bytes;
        known->lost_commits = more->lost_commits;
        event_emit(c, known->lost_bytes ? EV_DIVERGED : EV_NOT_DIVERGED, .term = known->term,
                   .lost_bytes = known->lost_bytes, .lost_commits = known->lost_commits);
    }
}

/* Returns the row of the timeline history for the failover that ended `term`, or NULL if the history has no such
 * row. */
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

/* Collects the unsafe settings that the synchronous standbys report.  Standbys also see settings made with ALTER ROLE
 * and ALTER DATABASE, so they can reveal a setting that the primary never reported. */
static uint32_t find_standby_drift(const struct core *c, const struct record *r)
{
    uint32_t drift = 0;
    for (int i = 0; i < r->sync[0].n; i++)
        if (r->sync[0].m[i].id != r->primary)
            drift |= find_risk(c, r->sync[0].m[i].id).drift;
    return drift & (DRIFT_FSYNC | DRIFT_SYNC_COMMIT);
}

static struct commit_risk unite_risks(struct commit_risk a, struct commit_risk b)
{
    return (struct commit_risk){.drift = (a.drift | b.drift) & DRIFT_BARS_PROOF,
                                .cancelled = a.cancelled > b.cancelled ? a.cancelled : b.cancelled};
}

static bool standbys_stream(const struct core *c, const struct record *r)
{
    for (int k = 0; k < r->sync[0].n; k++) {
        int i = member_index(c, r->sync[0].m[k].id);
        if (i < 0 || r->sync[0].m[k].id == r->primary || dir_is_log(r->sync[0].m[k].dir))
            continue;
        bool streams = i == c->self_index ? c->sample.upstream != MEMBER_NONE : c->peers[i].beat.pg.streaming;
        if (!streams)
            return false;
    }
    return true;
}

void caveats_watch_term(struct core *c)
{
    struct caveat_state *s = &c->caveats;
    const struct record *r = decided(c);
    int i = member_index(c, r->primary);
    if (i < 0 || i == c->self_index)
        return;
    const struct heartbeat *h = &c->peers[i].beat;
    /* Forget the risks to commits that the primary reported earlier only if it now accepts writes.  A primary that is
     * still starting may report none merely because it has not found them yet. */
    if (h->pg.ready && h->decided_term == r->term) {
        s->heard = (struct commit_risk){0};
        if (standbys_stream(c, r))
            s->standby_drift = 0;
    }
    s->heard = unite_risks(s->heard, find_risk(c, r->primary));
    s->standby_drift |= find_standby_drift(c, r);
}

enum ending {
    ENDED_ABRUPTLY,
    ENDED_SEALED, /* the old primary signed its final WAL position, so only unflushed WAL can be missing */
    ENDED_CLEANLY /* a switchover, whose clean shutdown flushed all WAL */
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

void caveats_add_ending(struct core *c, uint64_t term, struct commit_risk risk)
{
    const struct history_row *next = find_successor(decided(c), term);
    if (next != NULL)
        merge_caveat(c,
                     &(struct caveat){.term = next->term, .drift = risk.drift, .cancelled = risk.cancelled});
}

void caveats_note_failover(struct core *c, const struct record *before)
{
    struct caveat_state *s = &c->caveats;
    const struct history_row *next = find_successor(decided(c), before->term);

    struct commit_risk risk = unite_risks(s->heard, find_risk(c, before->primary));
    risk.drift |= s->standby_drift | find_standby_drift(c, before);

    enum ending ending = judge_ending(c, before);
    if (ending == ENDED_CLEANLY)
        risk = (struct commit_risk){0};
    else if (ending == ENDED_SEALED)
        risk = (struct commit_risk){.drift = risk.drift & (DRIFT_FSYNC | DRIFT_SYNC_COMMIT)};

    if (ending != ENDED_ABRUPTLY)
        s->handed_over = before->term;
    else if (before->primary == c->self && next != NULL) {
        s->past.own = (struct caveat){.term = next->term, .cancelled = risk.cancelled};
        s->past.own_dir = before->primary_dir;
        s->changed = true;
    }

    /* Forget the risks to commits only if the primary has changed.  A primary that was elected again still has the
     * commits that no standby has. */
    if (before->primary != decided(c)->primary) {
        c->drift = (struct drift_state){.sync_drifts = c->drift.sync_drifts,
                                        .cancelled_waits = c->drift.cancelled_waits};
        s->heard = (struct commit_risk){0};
        s->standby_drift = 0;
    }

    caveats_add_ending(c, before->term, risk);
}

void caveats_add_own(struct core *c, struct commit_risk risk)
{
    struct caveat *own = &c->caveats.past.own;
    if (own->term == 0 || (risk.drift == 0 && risk.cancelled == 0))
        return;
    own->drift |= risk.drift;
    own->cancelled += risk.cancelled;
    c->caveats.changed = true;
    merge_caveat(c, own);
}

/* Returns the failover that forked from `timeline`, if this member was the last primary on that timeline, or else
 * NULL.  WAL positions cannot identify the failover: if the promoted standby's WAL ends inside a WAL record,
 * PostgreSQL forks before the position that the standby reported. */
static const struct history_row *find_fork(const struct core *c, uint32_t timeline)
{
    const struct record *r = decided(c);
    uint64_t served = c->disk.served_term;
    const struct history_row *next = find_successor(r, served);
    if (next == NULL || timeline < next[-1].timeline)
        return NULL;
    const struct history_row *end = r->history + r->n_history;
    /* Skip terms in which the same primary was elected again. */
    while (next < end && next->timeline == next[-1].timeline)
        next++;
    return next < end && timeline < next->timeline ? next : NULL;
}

void caveats_measure(struct core *c)
{
    const struct record *r = decided(c);
    const struct pg_sample *s = &c->sample;
    struct past_caveats *past = &c->caveats.past;
    const struct history_row *fork = s->diverged_timeline != 0 ? find_fork(c, s->diverged_timeline) : NULL;
    if (fork != NULL)
        merge_caveat(c, &(struct caveat){.term = fork->term,
                                         .measured = true,
                                         .lost_bytes = s->diverged_bytes,
                                         .lost_commits = s->diverged_commits});

    if (past->own.term == 0 || s->phase != PG_RECOVERY || s->upstream != r->primary ||
        s->timeline != r->timeline)
        return;
    /* This former primary streams on the new timeline without a rewind or clone, so it had no WAL beyond the fork. */
    if (c->disk.dir == past->own_dir)
        merge_caveat(c, &(struct caveat){.term = past->own.term, .measured = true});
    past->own.term = 0;
    c->caveats.changed = true;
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

    const struct past_caveats *past = &c->caveats.past;
    if (past->n == 0)
        return;
    /* A heartbeat can warn of lost commits for only two failovers, so send the newest and a random other one. */
    int newest = 0;
    for (int i = 1; i < past->n; i++)
        if (past->known[i].term > past->known[newest].term)
            newest = i;
    h->caveats.of[h->caveats.n++] = past->known[newest];
    if (past->n > 1)
        h->caveats.of[h->caveats.n++] = past->known[(newest + 1 + c->entropy % (past->n - 1u)) % past->n];
}
