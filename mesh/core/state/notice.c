/* notice.c: what is noticed for people's sake: round trips, outages that applications saw, takeovers that were considered
 * and not begun, what a takeover left behind, who follows a new primary.  Nothing is decided by any of it.
 *
 * An event's sentence that people want counted begins with the number ("812 ms ...", "2128 bytes ..."): mesh/io/status
 * reads it back from the journal. */
#include "mesh/core/state/notice.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/pace.h"

#include <stdio.h>

enum { RTT_WEIGHT = 8, DIRECT_MIN_MS = 250, TELL_LEASES = 2, BLOCKED_TOLD_MS = 1000 };

/* ---- links ----------------------------------------------------------------------------------------------------- */

/* A heartbeat that came over its own link repeats the last seq of ours that its sender had heard, and how long ago: what
 * remains of the time since we sent that seq was spent on the two links.  Smoothed as TCP does (RFC 6298). */
void notice_link(struct core *c, int i, const struct heard *self)
{
    struct peer *p = &c->peers[i];
    if (!self || self->nonce != (uint32_t)c->nonce || self->seq == 0 || self->seq > c->speech.seq ||
        c->speech.seq - self->seq >= SENT_RING)
        return;
    int64_t us =
        span_to_us(instant_elapsed_most(c->now, c->speech.sent_at[self->seq % SENT_RING])) - (int64_t)self->dwell_us;
    if (us < 1)
        us = 1;
    if (us > UINT32_MAX)
        return;
    p->rtt_us =
        p->rtt_us ? (uint32_t)((p->rtt_us * (RTT_WEIGHT - 1ull) + (uint64_t)us) / RTT_WEIGHT) : (uint32_t)us;
    if (p->rtt_us == 0)
        p->rtt_us = 1;
}

uint32_t notice_rtt_us(const struct core *c, int i)
{
    const struct peer *p = &c->peers[i];
    int64_t limit = 3 * beat_interval(c).ns + pace_slack(c, i, c->self_index).ns;
    if (limit < span_ms(DIRECT_MIN_MS).ns)
        limit = span_ms(DIRECT_MIN_MS).ns;
    if (!p->heard || instant_elapsed_most(c->now, p->direct).ns > limit)
        return 0;
    return p->rtt_us ? p->rtt_us : 1;
}

/* ---- what applications saw --------------------------------------------------------------------------------------- */

/* A witness measures nothing itself, and only passes on what the hosts of its relay report. */
static void say_outage(struct core *c, member_id observer, uint32_t ms)
{
    bool relayed = c->members[member_index(c, observer)].role == ROLE_WITNESS;
    event_emit(c, EV_OUTAGE, .outage_ms = ms, .term = decided(c)->term, .observer = relayed ? "application hosts" : member_name(c, observer));
}

/* An observer: the first commit on a new term's primary ends an outage that began with the last answer of the old one. */
void notice_sample(struct core *c)
{
    struct notice *n = &c->notice;
    const struct pg_sample *s = &c->sample;
    if (c->role != ROLE_OBSERVER || s->sql_term == 0 || s->sql_age_ms == EVIDENCE_NEVER || s->sql_unwritten)
        return;
    instant at = instant_sub(c->now, span_ms(s->sql_age_ms));
    if (n->served_term && s->sql_term > n->served_term) {
        int64_t ms = span_to_ms(instant_elapsed_least(at, n->served));
        n->outage_ms = ms < 0 ? 0 : ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX - 1;
        n->outage_term = s->sql_term;
        if (s->sql_term == decided(c)->term)
            say_outage(c, c->self, n->outage_ms);
    }
    if (s->sql_term >= n->served_term) {
        n->served_term = s->sql_term;
        n->served = at;
    }
}

/* Tells whether PostgreSQL has the standbys for which it was told to wait. */
static bool can_commit(const struct core *c)
{
    const struct sync_set *set = &c->upkeep.in_pg;
    const struct pg_sample *s = &c->sample;
    int streaming = 0;
    for (int i = 0; i < s->n_standbys; i++)
        streaming += s->standbys[i].streaming && sync_set_find(set, s->standbys[i].id) != NULL;
    bool has_enough = set->k > 0 ? streaming >= set->k : c->upkeep.known;
    return (has_enough || decided(c)->durability == DURABILITY_ASYNC) && !(s->preflight & PREFLIGHT_STOPS_WRITES);
}

static void note_unblocked(struct core *c, uint32_t ms)
{
    c->notice.blocked_term = decided(c)->term;
    c->notice.blocked_ms = ms;
    if (ms >= BLOCKED_TOLD_MS)
        event_emit(c, EV_UNBLOCKED, .blocked_ms = ms, .term = decided(c)->term);
}

void notice_commits(struct core *c)
{
    struct notice *n = &c->notice;
    uint64_t term = decided(c)->term;
    if (!c->hold.ready)
        return;
    if (n->ready_term != term)
        n->ready = c->now;
    n->ready_term = term;
    if (!can_commit(c))
        return;
    if (n->blocked_term != term)
        note_unblocked(c, count_ms_since(c, n->ready));
    /* Local ports see no change of primary if we begin the next term too, as after a restore. */
    if (n->served_term != 0 && n->served_term + 1 == term) {
        n->outage_term = term;
        n->outage_ms = count_ms_since(c, n->served);
        say_outage(c, c->self, n->outage_ms);
    }
    n->served_term = term;
    n->served = c->now;
}

void notice_restore(struct core *c)
{
    if (c->notice.restored_term != decided(c)->term)
        event_emit(c, EV_RESTORE_TERM, .term = decided(c)->term);
    c->notice.restored_term = decided(c)->term;
}

/* A local port cannot see commits, and stops its clock at the first connection.  Its figure therefore counts only once
 * the primary has said how much longer commits had to wait. */
void notice_hosts_outage(struct core *c)
{
    struct notice *n = &c->notice;
    uint64_t term = decided(c)->term;
    if (c->hosts.outage_term != term || n->blocked_term != term || n->outage_term >= term)
        return;
    uint64_t ms = (uint64_t)c->hosts.outage_ms + n->blocked_ms;
    n->outage_term = term;
    n->outage_ms = ms < EVIDENCE_NEVER ? (uint32_t)ms : EVIDENCE_NEVER - 1;
    say_outage(c, c->self, n->outage_ms);
}

uint32_t notice_outage_ms(const struct core *c)
{
    const struct notice *n = &c->notice;
    return n->outage_term && n->outage_term == decided(c)->term ? n->outage_ms : EVIDENCE_NEVER;
}

/* What an observer measured goes into every member's journal, once.  If it runs a relay, its own figure can follow a
 * shorter one from the hosts. */
void notice_outage(struct core *c, int i)
{
    struct peer *p = &c->peers[i];
    uint64_t term = decided(c)->term;
    bool primary_tells = c->members[i].id == decided(c)->primary && p->beat.decided_term == term;
    if (primary_tells && p->beat.restored)
        notice_restore(c);
    if (primary_tells && p->beat.blocked_ms != 0 && c->notice.blocked_term != term)
        note_unblocked(c, p->beat.blocked_ms - 1);
    notice_hosts_outage(c);
    bool measures = c->members[i].role != ROLE_DATABASE || (primary_tells && p->beat.blocked_ms != 0);
    if (!measures || p->beat.outage_ms == EVIDENCE_NEVER ||
        p->beat.decided_term != term || (p->outage_term == term && p->beat.outage_ms <= p->outage_ms))
        return;
    p->outage_term = term;
    p->outage_ms = p->beat.outage_ms;
    say_outage(c, c->members[i].id, p->beat.outage_ms);
}

/* ---- takeovers that did not happen -------------------------------------------------------------------------------- */

static int opinion_of(const struct core *c, member_id id)
{
    int m = member_index(c, id);
    if (m == c->self_index)
        return in_quarantine(c) ? OPINION_QUARANTINE : (int)c->judged.verdict;
    if (m < 0 || !peer_fresh(c, m, span_ms(c->set.lease_ms / 2)) ||
        c->peers[m].beat.decided_term != decided(c)->term)
        return OPINION_NONE;
    const struct heartbeat *h = &c->peers[m].beat;
    return h->quarantine_ms && h->verdict == VERDICT_UNKNOWN ? OPINION_QUARANTINE : (int)h->verdict;
}

static void say_considered(struct core *c, enum event_code code)
{
    const struct notice *n = &c->notice;
    const struct voters *v = &decided(c)->voters;
    char answers[TEXT_SIZE * 2] = "";
    size_t used = 0;
    for (int i = 0; i < v->n && used < sizeof answers; i++) {
        bool has_verdict = n->opinions[i] != OPINION_NONE && n->opinions[i] != OPINION_QUARANTINE;
        const char *said = n->opinions[i] == OPINION_NONE ? "did not answer"
                           : n->opinions[i] == OPINION_QUARANTINE
                               ? "has just started"
                               : verdict_name((enum verdict)n->opinions[i]);
        int k = snprintf(answers + used, sizeof answers - used, "%s%s %s%s", i == 0 ? "" : ", ",
                         member_name(c, v->v[i].id), has_verdict ? "says " : "", said);
        used += k > 0 ? (size_t)k : 0;
    }
    event_emit(c, code, .opinions = answers,
               .considered_ms = (uint64_t)span_to_ms(instant_elapsed_least(c->now, n->considered)));
}

static void considering(struct core *c)
{
    struct notice *n = &c->notice;
    const struct voters *v = &decided(c)->voters;
    if (instant_is_never(n->considered)) {
        n->considered = c->now;
        n->considered_term = decided(c)->term;
        n->asked = instant_never();
        n->told = false;
    }
    if (instant_is_never(n->asked) || instant_elapsed_least(c->now, n->asked).ns >= beat_interval(c).ns) {
        n->asked = c->now;
        for (int i = 0; i < v->n; i++)
            n->opinions[i] = (int8_t)opinion_of(c, v->v[i].id);
    }
    if (!n->told && instant_elapsed_least(c->now, n->considered).ns >
                        span_ms(TELL_LEASES * (int64_t)c->set.lease_ms).ns) {
        n->told = true;
        say_considered(c, EV_CONSIDERING);
    }
}

void notice_considered(struct core *c, bool would, bool agree)
{
    struct notice *n = &c->notice;
    if (would && !agree && (instant_is_never(n->considered) || n->considered_term == decided(c)->term)) {
        considering(c);
        return;
    }
    if (instant_is_never(n->considered))
        return;
    if (!would && n->considered_term == decided(c)->term)
        say_considered(c, EV_CONSIDERED);
    n->considered = instant_never();
}

static const struct {
    const char *name, *clause;
} nack_words[] = {
    [0] = {"?", "?"},
    [NACK_BALLOT] = {"newer_ballot", "it has already voted in a newer election"},
    [NACK_GRANT] = {"grant_runs", "the lease that it granted to the primary has not expired"},
    [NACK_VERDICT] = {"verdict", "it does not consider the primary lost"},
    [NACK_QUARANTINE] = {"quarantine", "it started too recently"},
    [NACK_NOT_VOTING] = {"not_voting", "it is not allowed to vote at present"},
    [NACK_ILLEGAL] = {"illegal_record", "the proposed change to the cluster state is not valid"},
    [NACK_CANNOT_SEAL] = {"cannot_seal", "it has no data directory, and so no WAL position to report"},
    [NACK_SEALS] = {"not_sealed", "the votes and WAL positions do not justify the failover"},
    [NACK_NO_RECORD] = {"no_record", "it has not received the latest cluster state"},
};
_Static_assert(sizeof nack_words / sizeof *nack_words == NACK_END, "every reason has words");

const char *nack_name(enum nack_reason r)
{
    return nack_words[r < NACK_END ? r : 0].name;
}

const char *nack_clause(enum nack_reason r)
{
    return nack_words[r < NACK_END ? r : 0].clause;
}

/* ---- after a takeover ----------------------------------------------------------------------------------------------- */

void notice_decided(struct core *c, const struct record *before)
{
    const struct record *r = decided(c);
    if (before->primary != r->primary)
        c->saw_switchover = before->switchover_to == r->primary;

    int i = member_index(c, before->primary);
    if (i < 0 || before->primary == r->primary || r->n_history == 0)
        return;
    bool own = i == c->self_index;
    if (!own && !c->peers[i].heard)
        return;
    lsn_t at = own ? c->sample.lsn : c->peers[i].beat.pg.lsn;
    uint32_t timeline = own ? c->sample.timeline : c->peers[i].beat.pg.timeline;
    lsn_t from = r->history[r->n_history - 1].switch_lsn;
    if (timeline != before->timeline)
        at = 0;

    /* A server that is down or recovering reports less than it has, so its position can only add to what is known. */
    lsn_t written = c->written.term == before->term ? c->written.lsn : 0;
    if (written > at)
        at = written;
    if (from == 0 || (written == 0 && at <= from))
        return;

    char lsn[sizeof "FFFFFFFF/FFFFFFFF"];
    snprintf(lsn, sizeof lsn, "%X/%08X", (unsigned)(from >> 32), (unsigned)from);
    event_emit(c, EV_GAP, .gap_bytes = at > from ? at - from : 0, .former = member_name(c, before->primary),
               .primary = member_name(c, r->primary), .lsn = lsn);
}

/* The primary: each standby that begins to stream from it. */
void notice_followers(struct core *c)
{
    struct notice *n = &c->notice;
    const struct pg_sample *s = &c->sample;
    uint32_t now = 0;
    if (s->phase != PG_PRIMARY || !is_primary(c)) {
        n->followers = 0;
        return;
    }
    for (int i = 0; i < s->n_standbys; i++)
        if (s->standbys[i].streaming && !dir_is_log(s->standbys[i].dir))
            now |= mask_of(c, s->standbys[i].id);
    for (int i = 0; i < c->n_members; i++)
        if ((now & ~n->followers) & 1u << i)
            event_emit(c, EV_FOLLOWER, .follower = c->members[i].name, .primary = member_name(c, c->self),
                       .term = decided(c)->term);
    n->followers = now;
}
