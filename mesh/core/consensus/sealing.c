/* sealing.c: a database swears that it receives nothing any more, and where its WAL ends (docs/protocol.md,
 * "Takeover and seals", step 3).
 *
 * The order is the rule: the receiver is cut, only then is the end of the WAL read,
 * then the ballot is stored, then the statement is signed and sent.  From then on this database replicates from a
 * primary, and grants it, only under a decided record at or above that ballot; there is no flag to clear.
 *
 * A seal is an upper bound of what this directory has acknowledged, and that is all the proof needs.  So it is given before replay is
 * done, and also if replay is stuck; its backlog then says that this database cannot be promoted yet.  A proposer of an older version would
 * not heed that, and is answered only when replay is done.
 *
 * The first primary of a cluster whose start failed has no WAL of this cluster to show.  To itself alone it seals at 0 without
 * PostgreSQL, so an adopted server that still runs is left alone.  Such a seal counts only where no primary was ever ready.
 *
 * A witness that keeps WAL seals its log in the same order (log_keeping.h). */
#include "mesh/core/consensus/sealing.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/send.h"
#include "mesh/core/consensus/log_keeping.h"
#include "mesh/core/state/log_view.h"

#include <stdio.h>

enum { FETCH_BYTES_MAX = 64 << 20, FETCH_UNIT = 1 << 20 };

bool start_repeatable(const struct core *c)
{
    const struct record *r = decided(c);
    bool stopped = c->sample.phase == PG_DOWN || c->sample.phase == PG_ABSENT;
    return record_unserved(r) && is_primary(c) && c->disk.dir == r->primary_dir &&
           c->disk.released_term >= r->term && stopped;
}

static enum nack_reason seal_barred(struct core *c, const struct seal *s, member_id origin)
{
    if (ballot_cmp(s->ballot, c->disk.sealed_for) < 0)
        return NACK_BALLOT;
    if (ballot_cmp(s->ballot, decided_ballot(c)) <= 0 || s->term != decided(c)->term)
        return NACK_NO_RECORD;
    if (in_quarantine(c))
        return NACK_QUARANTINE;
    verdict_update(c);
    if (!verdict_promises(c->judged.verdict, decided(c)->durability))
        return NACK_VERDICT;
    struct pg_report own = member_report(c, c->self_index);
    bool repeats_start = own.dir != 0 && origin == c->self && start_repeatable(c);
    if (!report_can_seal(&own) && !repeats_start && !log_keeping_can_seal(c))
        return NACK_CANNOT_SEAL;
    return 0;
}

enum reject sealing_begin(struct core *c, const struct seal *s, member_id origin, enum nack_reason *refused)
{
    *refused = 0;
    if ((c->role != ROLE_DATABASE && c->log_news.n == 0) || s->ballot.member != origin)
        return REJECT_ROLE;
    round_see(c, s->ballot);
    *refused = seal_barred(c, s, origin);
    if (*refused)
        return REJECT_NONE;
    if (c->sealing.active && ballot_cmp(s->ballot, c->sealing.ballot) < 0)
        return REJECT_STALE;
    c->sealing.active = true;
    c->sealing.answered = false;
    c->sealing.ballot = s->ballot;
    c->sealing.asked_by = origin;
    return REJECT_NONE;
}

enum reject on_seal(struct core *c, const struct seal *s, member_id origin)
{
    enum nack_reason refused;
    enum reject r = sealing_begin(c, s, origin, &refused);
    if (refused)
        nack_send(c, origin, s->ballot, refused);
    return r;
}

/* Nobody else's proposal takes that for a seal: who asks may know that a primary was ready after all. */
static bool sealed_at_zero(const struct core *c)
{
    return c->sealing.asked_by == c->self && start_repeatable(c);
}

static uint32_t sealed_timeline(const struct core *c)
{
    return c->sample.sealed_timeline ? c->sample.sealed_timeline : c->sample.timeline;
}

static uint64_t count_backlog(const struct pg_sample *s)
{
    if (s->replay == PG_REPLAY_DONE)
        return 0;
    return s->lsn > s->replay_lsn ? s->lsn - s->replay_lsn : 1;
}

static struct sealed_statement seal_sign(const struct core *c)
{
    struct sealed_statement s = {.ballot = c->sealing.ballot};
    s.sealed = (struct sealed){.id = c->self, .dir = c->disk.dir};
    if (c->role == ROLE_WITNESS) {
        s.sealed = log_keeping_make_seal(c);
    } else if (!sealed_at_zero(c)) {
        s.timeline_max = c->sample.timeline_max;
        s.sealed.timeline = sealed_timeline(c);
        s.sealed.lsn = c->sample.lsn;
        s.sealed.wal_term = record_term_of_timeline(decided(c), s.sealed.timeline);
        s.backlog_bytes = count_backlog(&c->sample);
        if (MUTANT(UNREADABLE_LOWERS) && c->sample.replay == PG_REPLAY_STUCK)
            s.sealed.lsn = c->sample.replay_lsn;
    }
    uint8_t bytes[STATEMENT_MAX];
    sign_make(s.signature, &c->secret, bytes, sealed_bytes(bytes, &c->cluster, &s));
    return s;
}

/* The receiver is cut, by the goal that is still in force. */
static bool cut(const struct core *c)
{
    if (MUTANT(LSN_BEFORE_CUT))
        return c->sample.phase == PG_RECOVERY;
    return c->goal.kind == GOAL_SEAL && c->sample.goal_seq == c->goal.seq && c->sample.sealed;
}

bool sealing_is_off_record(const struct core *c)
{
    const struct record *r = decided(c);
    return directory_is_listed(c, r) && r->n_history != 0 && sealed_timeline(c) > r->timeline &&
           !MUTANT(BY_HAND_COUNTS);
}

static bool may_answer(const struct core *c)
{
    if (c->role == ROLE_WITNESS)
        return log_keeping_is_closed(c);

    int asker = member_index(c, c->sealing.asked_by);
    bool understood = asker == c->self_index || (asker >= 0 && c->peers[asker].beat.seal_replay != 0);
    return cut(c) && !sealing_is_off_record(c) && !wal_is_suspect(c) &&
           (c->sample.replay == PG_REPLAY_DONE || (understood && !MUTANT(SEAL_AFTER_REPLAY)));
}

/* Replay has finished, or WAL was copied, since we answered the ballot that is still open. */
static bool answer_is_outdated(const struct core *c)
{
    const struct sealing *s = &c->sealing;
    return s->answered && ballot_cmp(s->ballot, c->disk.sealed_for) == 0 && may_answer(c) &&
           (s->answered_lsn != c->sample.lsn || s->answered_replay != c->sample.replay);
}

bool sealing_drive(struct core *c, struct sealed_statement *own)
{
    struct sealing *s = &c->sealing;
    if (!s->active && !answer_is_outdated(c))
        return false;
    if (ballot_cmp(s->ballot, decided_ballot(c)) <= 0) { /* overtaken by a decision */
        s->active = false;
        return false;
    }
    /* The primary came back before we had sealed anything: nothing was promised, so nothing need be kept. */
    if (ballot_cmp(c->disk.sealed_for, s->ballot) < 0 &&
        !verdict_promises(c->judged.verdict, decided(c)->durability)) {
        s->active = false;
        return false;
    }
    if (!may_answer(c) && !sealed_at_zero(c))
        return false;
    if (ballot_cmp(c->disk.sealed_for, s->ballot) < 0) {
        c->disk.sealed_for = s->ballot;
        if (!MUTANT(SEAL_NOT_DURABLE))
            state_store(c);
        char lsn[sizeof "FFFFFFFF/FFFFFFFF"];
        struct sealed end = {.timeline = c->sample.timeline, .lsn = c->sample.lsn};
        if (c->role == ROLE_WITNESS)
            end = log_keeping_make_seal(c);
        snprintf(lsn, sizeof lsn, "%X/%X", (unsigned)(end.lsn >> 32), (unsigned)end.lsn);
        if (!sealed_at_zero(c))
            event_emit(c, EV_SEALED, .lsn = lsn, .timeline = end.timeline,
                       .member = member_name(c, s->ballot.member));
    }
    s->active = false;
    s->answered = !sealed_at_zero(c);
    s->answered_lsn = c->sample.lsn;
    s->answered_replay = c->sample.replay;
    c->speech.beat_now |= c->sample.replay != PG_REPLAY_DONE; /* Another standby may have to copy our last WAL. */
    *own = seal_sign(c);
    if (s->asked_by == c->self)
        return true;
    send_to(c, FRAME_SEALED, s->asked_by, wire_put_sealed(body_find_room(c), own));
    return false;
}

/* Tells whether that member has sealed, but will not be promoted however long we wait. */
static bool is_sealed_in_vain(const struct core *c, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;
    return h->seal_replay == 1 + PG_REPLAY_STUCK ||
           (ballot_cmp(h->sealed_for, decided_ballot(c)) > 0 && !database_is_willing(c, i));
}

/* Tells whether WAL of that timeline can continue ours. */
static bool continues_our_wal(const struct core *c, uint32_t timeline)
{
    const struct pg_sample *s = &c->sample;
    return timeline == s->timeline ||
           (timeline > s->timeline && lineage_join(decided(c), s->timeline, s->lsn) == JOIN_FOLLOW);
}

/* Tells whether a takeover needs that member's WAL, and cannot promote that member now. */
static bool is_source(const struct core *c, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;
    const struct record *r = decided(c);
    bool needed = reform_in_force(c) || r->durability == DURABILITY_ASYNC || seal_needed(r, c->members[i].id);

    /* An election that is stuck may be forced, and should then lose no more than it must. */
    needed |= !instant_is_never(c->quorum_since) && count_ms_since(c, c->quorum_since) > c->set.lease_ms;

    /* A witness log begins where the WAL of its base ends, whether or not that standby is listed. */
    const struct log_news *log = log_view_find_news(c, record_find_witness(r));
    needed |= log != NULL && log->report.base.dir == h->pg.dir;
    return i != c->self_index && peer_fresh(c, i, span_ms(c->set.lease_ms)) && needed &&
           (h->seal_replay == 1 + PG_REPLAY_RUNS || is_sealed_in_vain(c, i)) && h->decided_term == r->term &&
           h->pg.system_id == r->system_id && continues_our_wal(c, h->pg.timeline) && h->pg.wal_term != 0 &&
           report_can_seal(&h->pg);
}

static void choose_standby(const struct core *c, struct pg_goal *g)
{
    const struct pg_sample *s = &c->sample;
    for (int i = 0; i < c->n_members; i++) {
        const struct pg_report *source = &c->peers[i].beat.pg;
        lsn_t end = source->lsn;
        if (end > s->lsn + FETCH_BYTES_MAX && is_sealed_in_vain(c, i)) /* The rest follows in further copies. */
            end = (s->lsn + FETCH_BYTES_MAX) / FETCH_UNIT * FETCH_UNIT;
        bool wanted = end > s->lsn ? end - s->lsn <= FETCH_BYTES_MAX : end == c->goal.fetch_to;
        if (!is_source(c, i) || !wanted)
            continue;

        /* A part of the source's WAL can end on an ancestor of its timeline. */
        uint32_t timeline = witness_log_locate(decided(c), end).timeline;
        if (timeline > source->timeline || timeline < s->timeline)
            timeline = source->timeline;
        if (timeline > g->fetch_timeline || (timeline == g->fetch_timeline && end > g->fetch_to)) {
            g->fetch_from = c->members[i].id;
            g->fetch_to = end;
            g->fetch_timeline = timeline;
        }
    }
}

/* The copy is tried even if the log seems to begin too late, because our files can have more than our seal says. */
static void choose_log(const struct core *c, struct pg_goal *g)
{
    const struct pg_sample *s = &c->sample;
    struct sealed log;
    if (!log_view_find_copyable(c, &log) || log.wal_term == 0 || !continues_our_wal(c, log.timeline))
        return;

    lsn_t readable = s->replay == PG_REPLAY_STUCK ? s->replay_lsn : s->lsn;
    bool is_ahead = log.timeline > s->timeline || log.lsn > readable;
    bool was_copied = c->goal.fetch_from == log.id && c->goal.fetch_to == log.lsn;
    const struct pg_report own = member_report(c, c->self_index);
    bool standby_goes_first = g->fetch_to > s->lsn && !(is_ahead && log_view_is_within_reach(c, &own));
    if ((is_ahead || was_copied) && !standby_goes_first) {
        g->fetch_from = log.id;
        g->fetch_to = log.lsn;
        g->fetch_timeline = log.timeline;
    }
}

void sealing_choose_source(const struct core *c, struct pg_goal *g)
{
    const struct pg_sample *s = &c->sample;
    if (!cut(c) || s->replay != PG_REPLAY_DONE) { /* A copy that is under way goes on. */
        g->fetch_from = c->goal.fetch_from;
        g->fetch_to = c->goal.fetch_to;
        g->fetch_timeline = c->goal.fetch_timeline;
    }
    if (!cut(c) || !database_is_willing(c, c->self_index) || g->delayed || MUTANT(NO_WAL_COPY))
        return;

    if (s->replay == PG_REPLAY_DONE)
        choose_standby(c, g);
    if (s->replay != PG_REPLAY_RUNS)
        choose_log(c, g);
}
