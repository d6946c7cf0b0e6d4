#include "node/pg/failover/pg_seal.h"

#include <signal.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/replication/pg_delayed.h"
#include "node/pg/failover/pg_fork_check.h"
#include "node/pg/failover/pg_seal_view.h"
#include "node/pg/replication/pg_wal_catchup.h"
#include "node/pg/replication/pg_wal_sources.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/plan/pg_stream.h"

enum {
    /* The election waits for the seal, so the polling is rapid unless replay turns out to take long. */
    POLL_MS = 1,
    SLOW_POLL_MS = 10,
    SLOW_AFTER_MS = 500,
    DELAYED_POLL_MS = 200,
    CONFIRM_MS = 4,  /* how long the WAL receiver must stay absent before we trust that none is starting */
    EARLY_MS = 10,   /* how long we wait for replay to finish before reporting the end of the WAL anyway */
    STUCK_MS = 500,  /* Replay is stuck after failing this long (100 tries) to read the next record. */
    RELOAD_MS = 500, /* If the WAL source is still set this long after a reload, the reload has failed. */
    /* How long a standby may fail to answer queries before we cut off its WAL by restarting it without a WAL source.  A
     * restart costs more than this wait. */
    NO_SESSION_MS = 1500,
    /* If a server that was restarted for its seal is not up by then, the election gets its position from the
     * files. */
    STOPPED_MS = 200,
    KILL_MS = 2000,
    /* A standby that stays sealed this long polls for WAL more slowly, to keep its log small. */
    CALM_MS = 5000,
    FETCH_AGAIN_MS = 5000,
    /* How long a standby that has lost its primary polls rapidly for WAL if no election begins.  After that the primary
     * is probably just restarting, so pg_seal_calm() slows the polling to keep the log small. */
    CALM_FOLLOWING_MS = 500
};

/* ---- the end of the WAL ---- */

static void remember_received(struct hand *h, uint32_t timeline, lsn_t lsn)
{
    struct pg_seal_state *s = &h->seal;
    if (pg_delayed_wanted_ms(h) || (s->dir == h->goal.dir && s->timeline == timeline && s->received >= lsn))
        return;
    s->dir = h->goal.dir;
    s->timeline = timeline;
    s->received = lsn;
}

/* Returns the furthest WAL position that this directory is known to have received: the maximum of `received`, the
 * position that we remembered earlier, and the one that this server reported in its election. */
static lsn_t recall_received(const struct hand *h, const struct wal_reader *r, lsn_t received)
{
    uint32_t timeline = wal_reader_find_timeline(r, UINT64_MAX);
    if (h->seal.dir == h->goal.dir && h->seal.timeline == timeline && h->seal.received > received)
        received = h->seal.received;
    if (timeline < h->goal.timeline && h->goal.certified > received)
        received = h->goal.certified;
    return received;
}

/* Sets proof->end to the end of the WAL, searching pg_wal from proof->replayed on proof->timeline.  With `walk`, it
 * first advances proof->replayed over all readable records.  Returns false if the files cannot be read. */
static bool find_end(struct hand *h, lsn_t received, bool walk, struct pg_seal_proof *proof)
{
    struct wal_reader *r = wal_reader_open(h->config->data_dir, proof->timeline);
    if (!r)
        return false;
    /* A WAL receiver that has received nothing yet reports the start of a segment as its position. */
    bool streamed = received >= proof->replayed && received % r->segment_bytes != 0;
    if (walk) {
        proof->replayed = wal_reader_walk(r, proof->replayed, UINT64_MAX);
        proof->timeline = wal_reader_find_timeline(r, proof->replayed);
    }
    enum wal_search search =
        proof->timeline == h->content.wrote_timeline ? WAL_SEARCH_WRITER : WAL_SEARCH_ALL;
    bool found = wal_end_find(r, proof->replayed, recall_received(h, r, received),
                              streamed ? WAL_SEARCH_NEAR : search, &proof->end);
    wal_reader_close(r);
    if (found)
        remember_received(h, proof->end.timeline, proof->end.lsn);
    return found;
}

static bool find_end_from_control(struct hand *h, bool walk, struct pg_seal_proof *proof)
{
    struct pg_control control;
    if (!pg_process_control(h, &control, NULL))
        return false;
    *proof = (struct pg_seal_proof){.replayed = control.lsn, .timeline = control.timeline};
    return find_end(h, 0, walk, proof);
}

static enum pg_outcome fail_reading(struct hand *h)
{
    return hand_fail(h, "could not read the files in pg_wal, so the end of the WAL is unknown");
}

/* Returns a digest of the last part of the WAL.  Returns 0 unless replay has reached the end of the WAL, since only
 * then has PostgreSQL accepted all of it. */
static uint64_t digest_wal(struct hand *h, const struct pg_seal_proof *proof)
{
    if (proof->replay != PG_REPLAY_DONE || proof->replayed < proof->end.complete)
        return 0;
    struct wal_reader *r = wal_reader_open(h->config->data_dir, proof->end.timeline);
    uint64_t digest = r ? wal_end_digest_tail(r, proof->replayed) : 0;
    wal_reader_close(r);
    return digest;
}

static void report_seal(struct hand *h, const struct pg_seal_proof *proof)
{
    struct pg_sample *s = &h->sample;
    const uint64_t digest = digest_wal(h, proof);
    hand_edit(h);
    s->sealed_digest = digest;
    s->timeline = proof->replay == PG_REPLAY_DONE ? proof->end.timeline : proof->timeline;
    s->sealed_timeline = proof->end.timeline;
    s->lsn = proof->end.lsn;
    s->replay_lsn = proof->replayed;
    s->replay = proof->replay;
    s->upstream = MEMBER_NONE;
    s->sealed = true;
    hand_post(h);
}

/* ---- without a session ---- */

static enum pg_outcome restart_sealed(struct hand *h, const char *why)
{
    const struct pg_sample s = hand_sample(h);
    remember_received(h, s.timeline, s.lsn);
    h->seal.restarted = true;
    log_event(LOG_LEVEL_WARNING, "seal_restart",
              "restarting PostgreSQL to stop it from receiving WAL during "
              "the failover: %s",
              why);
    return pg_process_kill(h, KILL_MS) ? OUTCOME_AGAIN : OUTCOME_LATER;
}

/* Stops a standby that answers no query from receiving WAL, by restarting it without a WAL source, and then finds the
 * end of its WAL in pg_wal.  Waiting for a session may not help, because a catalog lock that the failed primary held
 * stays in force on a standby until its promotion. */
static enum pg_outcome prove_without_session(struct hand *h, struct pg_seal_proof *proof)
{
    struct pg_seal_state *s = &h->seal;
    if (atomic_load(&h->interrupt) || pg_process_server(h) != h->postmaster)
        return OUTCOME_LATER;
    if (!s->started_sealed)
        return hand_ms_since(s->silent_since) < NO_SESSION_MS
                   ? OUTCOME_LATER
                   : restart_sealed(h, "the server does not respond to queries");
    if (!s->sessionless)
        log_event(LOG_LEVEL_WARNING, "seal_from_files",
                  "PostgreSQL does not respond to queries; reading the end of its WAL from pg_wal");
    s->sessionless = true;
    bool delayed = pg_delayed_is(h);
    if (!find_end_from_control(h, !delayed, proof))
        return fail_reading(h);
    proof->replay = delayed || proof->replayed >= proof->end.complete ? PG_REPLAY_DONE : PG_REPLAY_STUCK;
    return OUTCOME_REACHED;
}

void pg_seal_report_stopped(struct hand *h)
{
    struct pg_seal_proof proof;
    bool slow = h->postmaster ? h->seal.started_sealed && hand_ms_since(h->phase_since) >= STOPPED_MS
                              : h->start_failed;
    bool was_restarted_to_seal = h->goal.kind == GOAL_SEAL && h->seal.restarted && h->seal.dir == h->goal.dir;
    if (!was_restarted_to_seal || hand_sample(h).sealed || !slow || !find_end_from_control(h, false, &proof))
        return;
    proof.replay = PG_REPLAY_RUNS;
    report_seal(h, &proof);
}

void pg_seal_read_position(struct hand *h)
{
    struct pg_control control;
    if (hand_sample(h).sealed || !pg_process_control(h, &control, NULL))
        return;
    struct pg_seal_proof proof = {.replayed = control.lsn, .timeline = control.timeline};
    if (!find_end(h, 0, false, &proof))
        return;
    hand_edit(h);
    h->sample.system_id = control.system_id;
    h->sample.timeline = proof.end.timeline;
    h->sample.lsn = proof.end.lsn;
    h->sample.replay_lsn = control.lsn;
    pthread_mutex_unlock(&h->lock);
}

void pg_seal_read_stopped(struct hand *h)
{
    struct wal_end end;
    const struct pg_sample s = hand_sample(h);
    if (s.wal_end_timeline != 0 || s.lsn == 0)
        return;
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s.timeline);
    bool found = r && wal_reader_is_current(r, s.lsn - 1) && wal_end_find(r, s.lsn, 0, WAL_SEARCH_ALL, &end);
    wal_reader_close(r);
    hand_edit(h);
    h->sample.wal_end = found ? end.complete : 0;
    h->sample.wal_end_timeline = found ? end.timeline : s.timeline;
    hand_post(h);
}

/* ---- with a session ---- */

static bool look(struct hand *h, struct pg_seal_view *v)
{
    instant asked = fence_now();
    bool answered = pg_seal_view_read(h, v);
    if (answered || atomic_load(&h->interrupt))
        h->seal.silent_since = instant_never();
    else if (instant_is_never(h->seal.silent_since))
        h->seal.silent_since = asked;
    return answered;
}

/* Rewrites pgmesh.conf and reloads again.  If an error in the user's configuration files made PostgreSQL ignore the
 * first reload, the new pgmesh.conf no longer includes them (pg_config_fallback.h). */
static void repeat_reload(struct hand *h)
{
    const struct pg_config_state s = h->conf;
    if (pg_config_write(h, &s, NULL))
        pg_process_reload(h);
}

static enum pg_outcome handle_void_reload(struct hand *h, const struct pg_seal_view *v)
{
    if (h->seal.started_sealed)
        return hand_fail(
            h, "could not stop receiving WAL for the failover: primary_conninfo or restore_command is still "
               "set");
    hand_edit(h);
    if (v->received > h->sample.lsn)
        h->sample.lsn = v->received;
    pthread_mutex_unlock(&h->lock);
    return restart_sealed(h, "a reload did not clear primary_conninfo and restore_command");
}

/* Waits until the standby can receive no more WAL, and then returns OUTCOME_REACHED.  Sets *answered to false if a
 * query failed. */
static enum pg_outcome await_cut(struct hand *h, struct pg_seal_view *v, bool *answered)
{
    struct pg_seal_push push = {.began = fence_now()};
    instant gone_since = instant_never(), reloaded = push.began;
    bool delayed = pg_delayed_is(h), signalled = false, repeated = false;

    if (delayed)
        pg_delayed_cut(h, NULL);

    for (;;) {
        *answered = look(h, v);
        if (!*answered)
            return OUTCOME_LATER;

        if (v->has_source && hand_ms_since(reloaded) >= RELOAD_MS) {
            if (repeated)
                return handle_void_reload(h, v);
            repeat_reload(h);
            repeated = true;
            reloaded = fence_now();
        }

        /* The postmaster may have signalled the reload to our session but not yet to the startup process. */
        if (!v->has_source && !signalled)
            pg_seal_view_signal(h, v->startup, SIGHUP);
        signalled = !v->has_source;

        /* A receiver that is just starting is not visible yet, so its absence must last. */
        if (!pg_stream_is_cut(v->has_source, v->receiver || v->restoring))
            gone_since = instant_never();
        else if (instant_is_never(gone_since))
            gone_since = fence_now();
        else if (hand_ms_since(gone_since) >= CONFIRM_MS && (v->received || !delayed))
            return OUTCOME_REACHED;

        if (!delayed && !v->has_source)
            pg_seal_view_push(h, v, &push);
        if (!hand_wait(h, -1, 0, delayed && !v->received ? DELAYED_POLL_MS : POLL_MS))
            return OUTCOME_AGAIN;
    }
}

/* Tracks how long replay has stayed at one position.  Replay is stuck if it does not advance although the startup
 * process keeps trying to read the next record. */
struct standstill {
    lsn_t at;
    instant since;
    int looks, waits;
};

static bool is_stuck(struct hand *h, const struct pg_seal_view *v, struct standstill *s)
{
    if (v->replayed != s->at || (s->waits * 2 < s->looks && hand_ms_since(s->since) >= STUCK_MS))
        *s = (struct standstill){.at = v->replayed, .since = fence_now()};
    s->looks++;
    s->waits += v->waits;
    if (v->waits && hand_ms_since(s->since) >= STUCK_MS)
        h->seal.stuck_at = v->replayed;
    return h->seal.stuck_at == v->replayed;
}

static enum pg_outcome await_replay(struct hand *h, struct pg_seal_view *v, bool report_early,
                                    struct pg_seal_proof *proof, bool *answered)
{
    struct pg_seal_push push = {.began = fence_now()};
    struct standstill still = {0};

    /* The core treats the reported timeline and end of WAL as one position, so do not report the end before replay
     * has reached its timeline. */
    report_early = report_early && proof->timeline == proof->end.timeline;
    do {
        proof->replayed = v->replayed;
        if (v->replayed >= proof->end.complete)
            proof->replay = PG_REPLAY_DONE;
        else
            proof->replay = is_stuck(h, v, &still) ? PG_REPLAY_STUCK : PG_REPLAY_RUNS;
        if (proof->replay != PG_REPLAY_RUNS)
            return OUTCOME_REACHED;

        int64_t waited_ms = hand_ms_since(push.began);
        if (report_early && waited_ms >= EARLY_MS) {
            report_seal(h, proof);
            report_early = false;
        }
        pg_seal_view_push(h, v, &push);
        if (!hand_wait(h, -1, 0, waited_ms < SLOW_AFTER_MS ? POLL_MS : SLOW_POLL_MS))
            return OUTCOME_AGAIN;
        *answered = look(h, v);
    } while (*answered);
    return OUTCOME_LATER;
}

static enum pg_outcome prove_in_session(struct hand *h, bool report_early, struct pg_seal_proof *proof,
                                        bool *answered)
{
    struct pg_seal_view v;
    enum pg_outcome o = await_cut(h, &v, answered);
    if (o != OUTCOME_REACHED)
        return o;

    *proof = (struct pg_seal_proof){.replayed = v.replayed, .startup = v.startup};
    if (!pg_seal_view_identify(h, &proof->timeline))
        return OUTCOME_LATER;
    h->seal.sessionless = false;

    if (pg_delayed_is(h)) { /* A delayed standby is never promoted, so do not wait for replay. */
        proof->end.lsn = proof->end.complete = v.received > v.replayed ? v.received : v.replayed;
        proof->end.timeline = proof->timeline;
        return OUTCOME_REACHED;
    }

    if (!find_end(h, h->seal.left_timeline ? 0 : v.received, false, proof))
        return fail_reading(h);
    o = await_replay(h, &v, report_early, proof, answered);
    if (o == OUTCOME_REACHED && proof->replay == PG_REPLAY_STUCK &&
        !pg_seal_view_identify(h, &proof->timeline))
        return OUTCOME_LATER;
    /* If replay has passed the end that we found, restore_command had just delivered a file, so start again. */
    return o == OUTCOME_REACHED && proof->replayed > proof->end.lsn ? OUTCOME_AGAIN : o;
}

enum pg_outcome pg_seal_prove(struct hand *h, bool report_early, struct pg_seal_proof *proof)
{
    bool answered = false;
    bool hopeless = h->seal.sessionless && h->goal.kind == GOAL_PROMOTE;
    enum pg_outcome o = hopeless ? OUTCOME_LATER : prove_in_session(h, report_early, proof, &answered);
    return answered ? o : prove_without_session(h, proof);
}

/* ---- the goal ---- */

enum pg_outcome pg_seal_cut(struct hand *h)
{
    struct problem why = {0};
    struct pg_config_state s = {.sealed = true,
                                .nobody = true,
                                .delay_ms = pg_delayed_wanted_ms(h),
                                .keeps_wal = !h->conf_known && pg_archive_waits(h),
                                .dir = h->goal.dir};
    bool is_cut_off = h->conf_known && h->conf.sealed && h->conf.nobody;
    if (is_cut_off && (!h->conf.slow || h->seal.stuck_at) && h->conf.delay_ms == s.delay_ms)
        return OUTCOME_AGAIN;
    if (!pg_config_write(h, &s, &why))
        return hand_fail(h, "%s", why.fact);
    pg_process_reload(h);
    return OUTCOME_AGAIN;
}

/* Copies missing WAL from another member if the goal asks for that.  Returns true if WAL may have been added, in
 * which case the caller must find the end of the WAL again. */
static bool catch_up(struct hand *h, const struct pg_seal_proof *proof)
{
    struct wal_point end = {proof->end.timeline, proof->end.complete};
    struct wal_point target = {h->goal.fetch_timeline ? h->goal.fetch_timeline : end.timeline,
                               h->goal.fetch_to};
    lsn_t reached = proof->end.lsn;

    if (h->goal.fetch_from == MEMBER_NONE || h->seal.fetched_for == h->goal.seq ||
        proof->replay == PG_REPLAY_RUNS)
        return false;

    /* The copy replaces what replay cannot read. */
    if (proof->replay == PG_REPLAY_STUCK) {
        end = (struct wal_point){proof->timeline, proof->replayed};
        reached = proof->replayed;
    }
    if (end.timeline > target.timeline || (end.timeline == target.timeline && reached >= target.lsn))
        return false;

    if (pg_wal_sources_reach_log(h, (struct wal_point){end.timeline, reached})) {
        h->seal.stuck_at = 0;
        return true;
    }

    h->seal.fetched_for = h->goal.seq;
    bool has_changed = pg_wal_catchup(h, h->goal.fetch_from, &end, target);
    h->seal.fetched_at = fence_now();
    if (!has_changed)
        return false;

    h->seal.stuck_at = 0;
    h->seal.left_timeline |= end.timeline > proof->end.timeline;
    if (end.timeline >= proof->end.timeline)
        remember_received(h, end.timeline, end.lsn);
    return true;
}

bool pg_seal_retry_copy(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    const struct pg_seal_proof proof = {.end = {s.lsn, s.replay_lsn, s.sealed_timeline},
                                        .replayed = s.replay_lsn,
                                        .timeline = s.timeline,
                                        .replay = s.replay};
    if (!s.sealed || h->seal.fetched_for != h->goal.seq || hand_ms_since(h->seal.fetched_at) < FETCH_AGAIN_MS)
        return false;
    h->seal.fetched_for = 0;
    return catch_up(h, &proof);
}

enum pg_outcome pg_seal_standby(struct hand *h)
{
    struct pg_seal_proof proof = {0};
    struct pg_shortfall shortfall;
    bool was_stuck = h->seal.stuck_at != 0;

    pg_conn_cache_begin_walsender(h); /* pg_seal_view_identify() will need it. */
    enum pg_outcome o = pg_seal_cut(h);
    bool fell_short = pg_fork_check_find(h, &shortfall);
    if (o != OUTCOME_AGAIN)
        return o;
    o = pg_seal_prove(h, !fell_short, &proof);
    if (o != OUTCOME_REACHED)
        return o;

    /* An earlier promotion forked too early.  Report the WAL that it cut off, so that the election sees the
     * loss. */
    if (fell_short && proof.end.timeline == shortfall.opened) {
        proof.replay = PG_REPLAY_STUCK;
        proof.end.timeline = shortfall.parent;
        proof.end.lsn = shortfall.end;
        report_seal(h, &proof);
        return hand_fail(h, "timeline %u forked at %X/%X, but the previous timeline has WAL up to %X/%X",
                         shortfall.opened, LSN_ARGS(shortfall.fork), LSN_ARGS(shortfall.end));
    }

    if (catch_up(h, &proof))
        return OUTCOME_AGAIN;

    report_seal(h, &proof);
    bool stuck = proof.replay == PG_REPLAY_STUCK;
    if (!stuck || !was_stuck)
        h->sealed_at = fence_now();
    h->seal.stuck_at = stuck ? proof.replayed : 0;
    if (!stuck)
        return OUTCOME_REACHED;

    pg_seal_calm(h);
    return hand_fail(h, "WAL is unreadable at %X/%X, although it was received up to %X/%X",
                     LSN_ARGS(proof.replayed), LSN_ARGS(proof.end.lsn));
}

/* ---- before and after ---- */

/* Remembers how much WAL the standby has received.  We trust the reported timeline only while the standby streams, or
 * if we already know it, because a server that has just started reports that of its last restart point. */
void pg_seal_note_received(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    bool runs = s.phase == PG_RECOVERY && !s.sealed;
    bool streams = s.upstream != MEMBER_NONE;
    if (h->goal.kind == GOAL_FOLLOW && runs && (streams || s.timeline == h->seal.timeline))
        remember_received(h, s.timeline, s.lsn);
}

void pg_seal_note_start(struct hand *h, bool sealed)
{
    struct pg_seal_proof proof;
    h->seal.started_sealed = sealed;
    h->seal.sessionless = h->seal.left_timeline = false;
    h->seal.silent_since = instant_never();
    h->seal.stuck_at = 0;
    if (sealed)
        return;
    h->seal.restarted = false;
    /* Remember where the WAL in pg_wal ends.  If it has a gap, the WAL receiver restarts from the gap, and reports
     * too low a position until it has fetched the rest again. */
    find_end_from_control(h, false, &proof);
}

bool pg_seal_leave(struct hand *h)
{
    bool stuck = h->seal.stuck_at != 0 && !h->seal.started_sealed;
    h->seal.started_sealed = h->seal.sessionless = h->seal.restarted = h->seal.left_timeline = false;
    h->seal.silent_since = instant_never();
    h->seal.stuck_at = 0;
    if (!stuck)
        return true;
    log_event(LOG_LEVEL_WARNING, "wal_refetch",
              "restarting PostgreSQL to replace its unreadable WAL with "
              "a new copy");
    pg_process_kill(h, KILL_MS);
    return false;
}

void pg_seal_calm(struct hand *h)
{
    struct pg_config_state s = h->conf;
    const int calm_ms = h->goal.kind == GOAL_SEAL ? CALM_MS : CALM_FOLLOWING_MS;
    if (!h->conf_known || !s.sealed || s.slow || hand_ms_since(h->sealed_at) < calm_ms)
        return;
    s.slow = true;
    h->sealed_at = fence_now(); /* If the write fails, wait as long before trying again. */
    if (pg_config_write(h, &s, NULL))
        pg_process_reload(h);
}
