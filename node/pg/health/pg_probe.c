#include "node/pg/health/pg_probe.h"

#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/wire/wire.h"
#include "node/pg/health/pg_cancel_log.h"
#include "node/pg/health/pg_defaults.h"
#include "node/pg/health/pg_disk_test.h"
#include "node/pg/health/pg_file_events.h"
#include "node/pg/failover/pg_by_hand.h"
#include "node/pg/server/pg_lock_wait.h"
#include "node/pg/settings/pg_admission.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/health/pg_liveness.h"
#include "node/pg/plan/pg_commit_wait.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/settings/pg_drift_watch.h"
#include "node/pg/settings/pg_commit_library.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/plan/pg_position.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/health/pg_standbys.h"
#include "node/pg/health/pg_work_watch.h"
#include "node/pg/health/pg_probe_sql.h"
#include "node/pg/settings/pg_tls_watch.h"
#include "node/pg/state/pg_network.h"

enum {
    COMMITS_EVERY_MS = 500,
    COMMITS_MS_PER_SESSION = 1,
    NOTABLE_LASTS_MS = 30000,
    DEFAULTS_EVERY_MS = 1000,
    DEFAULTS_REFUSED_MS = 30000,
    CANCELS_TOLD_EVERY_MS = 10000,
    STATUS_EVERY_MS = 50,
    STATUS_CLOSED_MS = 10,
    STATUS_CALM_MS = 250,
    STATUS_CALM_LEAST_MS = 150,
    STATUS_WITNESS_MS = 120, /* A witness stands in only when we have seen the standby stop. */
    FLUSH_WAIT_NEWS_MS = 1000,
    EAGER_TURNS = 100, /* so many at the first pace after a change; then at the calm one */
    POST_EVERY_MS = 200,
    PREFLIGHT_EVERY_MS = 5000,
    PARAMETERS_MS = 300, /* while somebody may wait for what became of new ones */
    TRIM_EVERY_MS = 5000,
    SPACE_EVERY_MS = 1000,
    CERTIFICATES_EVERY_MS = 10000, /* and after each preflight */
    SLOW_TURNS = 4,
    REPLAY_FAR_BYTES = 256 * 1024 * 1024,
    XID_AGE_OLD = 1500000000, /* PostgreSQL stops accepting writes at about 2.1 billion. */
    SLOW_FLUSH_US = 100000
};

static const uint64_t OF_REPLAY = PREFLIGHT_REPLAY_PAUSED | PREFLIGHT_CONFLICT | PREFLIGHT_REPLAY_FAR;
static const uint64_t OF_CERTIFICATES =
    PREFLIGHT_CERTIFICATE | PREFLIGHT_CERTIFICATE_EXPIRED | PREFLIGHT_CERTIFICATE_REFUSED;

struct status {
    struct hand *h;
    PGconn *sql, *walsender;
    instant looked, posted, space_tested, certificates_tested;
    struct pg_senders senders;
    instant transactions_read, notable_found;
    struct pg_commits commits;
    bool commits_wait;
    struct pg_flush_wait flush_wait;
    bool lists_witness;
    instant defaults_at;
    struct pg_defaults defaults;
    struct pg_cancel_log cancels;
    uint32_t cancels_untold;
    instant cancels_told;
    int file_events;
    char heard[64]; /* last_msg_receipt_time as last seen */
    lsn_t replayed; /* as last seen */
    bool replay_stands; /* it did not move then, though there was more */
    unsigned turn;  /* since something changed */
    struct pg_tls_watch tls;
    bool settled;   /* the timeline is known, and does not change before something else does */
    enum pg_conn_trouble trouble; /* of the last question; STARTING: it tells nothing */
    char why[PG_DETAIL_SIZE];
};

/* The session outlasts a promotion, because a new one would compete with the logins of the waiting applications. */
static void status_close(struct status *s, enum pg_phase phase)
{
    if (phase != PG_PROMOTING) {
        PQfinish(s->sql);
        s->sql = NULL;
    }
    PQfinish(s->walsender);
    s->walsender = NULL;
    s->heard[0] = '\0';
    s->commits = (struct pg_commits){0};
    s->flush_wait = (struct pg_flush_wait){0};
    s->lists_witness = false;
    pg_standbys_forget(&s->senders);
    s->commits_wait = false;
    s->defaults_at = instant_never();
}

static PGresult *ask(struct status *s, PGconn **c, enum pg_conn_kind kind, const char *sql)
{
    if (!*c && s->trouble == PG_CONN_FAILED)
        pg_liveness_await_disk(s->h, -1);
    s->trouble = PG_CONN_OK;
    if (!*c) {
        *c = pg_conn_open(s->h, kind, NULL, pg_liveness_within_ms(s->h), false, &s->trouble, s->why, sizeof s->why);
        if (*c && kind == PG_CONN_PROBE && !pg_conn_command(s->h, *c, PREPARE_SQL, pg_liveness_within_ms(s->h), false)) {
            bool late = PQtransactionStatus(*c) == PQTRANS_ACTIVE;
            s->trouble = late ? PG_CONN_FAILED : PG_CONN_STARTING;
            snprintf(s->why, sizeof s->why, "timed out waiting for a response");
            PQfinish(*c);
            *c = NULL;
        }
    }
    if (!*c)
        return NULL;
    PGresult *r = pg_conn_query(s->h, *c, sql, pg_liveness_within_ms(s->h), false);
    s->trouble = pg_conn_result(s->h, r, s->why, sizeof s->why);
    bool may = s->trouble != PG_CONN_REFUSED && strcmp(pg_conn_text(r, 0, "may"), "f") != 0;
    if (may && PQresultStatus(r) == PGRES_TUPLES_OK)
        return r;
    if (!r && PQstatus(*c) == CONNECTION_OK)
        snprintf(s->why, sizeof s->why, "timed out waiting for a response");
    else if (!r)
        s->trouble = PG_CONN_STARTING; /* the session was ended, which is no silence: the next one tells */
    if (!may || !r || PQstatus(*c) != CONNECTION_OK) {
        PQfinish(*c);
        *c = NULL;
    }
    PQclear(r);
    return NULL;
}

/* A question whose answer also has the settings that safety rests on. */
static PGresult *ask_with_settings(struct status *s, const char *sql)
{
    struct pg_drift before = pg_drift_expected(s->h);
    PGresult *r = ask(s, &s->sql, PG_CONN_PROBE, sql);
    pg_drift_observe(s->h, &before, r);
    return r;
}

/* Every few turns, until it has settled, and whenever something `open` rests on it. */
static PGresult *ask_identity(struct status *s, bool open)
{
    if (!open && (s->settled || s->turn % SLOW_TURNS != 0))
        return NULL;
    return ask(s, &s->walsender, PG_CONN_WALSENDER, "IDENTIFY_SYSTEM");
}

/* With every flush PostgreSQL wakes all walsenders, those that only wait for a command, too (walsender.c, WalSndWakeup): one
 * that is not needed any more would cost a busy server some percent of its throughput. */
static void settle(struct status *s, bool settled)
{
    s->settled = settled;
    if (settled) {
        PQfinish(s->walsender);
        s->walsender = NULL;
    }
}

/* Posts when something that is acted on changed, or when the last sample is old. */
static void post_if_new(struct status *s, bool changed)
{
    if (changed)
        s->turn = 0;
    bool is_due = changed || hand_ms_since(s->posted) >= POST_EVERY_MS;
    if (is_due)
        s->posted = fence_now();
    hand_post_if(s->h, is_due);
}

static void put_identity(struct pg_sample *s, const PGresult *id)
{
    if (!id)
        return;
    s->system_id = pg_conn_number(id, 0, "systemid");
    s->timeline = (uint32_t)pg_conn_number(id, 0, "timeline");
    if (s->timeline > s->timeline_max)
        s->timeline_max = s->timeline;
}

static void judge_commits(struct status *s, const PGresult *r)
{
    uint32_t most_ms = s->h->config->core.standby_timeout_ms;
    pg_commit_wait_excuse(&s->commits, hand_read_epoch(s->h), hand_sample(s->h).unanswered_ms > 0, fence_now());
    pg_commit_wait_note(&s->commits, pg_conn_text(r, 0, "oldest"), pg_conn_lsn(r, 0, "flushed"), fence_now());
    bool wait = s->commits.waited_ms > most_ms;
    if (wait && !s->commits_wait)
        log_event(LOG_LEVEL_WARNING, "commits_wait",
                  "commits are waiting: no standby has acknowledged a commit for more than %u ms", most_ms);
    else if (!wait && s->commits_wait)
        log_event(LOG_LEVEL_INFO, "commits_return", "commits are acknowledged again");
    s->commits_wait = wait;
}

/* Asks for the WAL senders.  Their names cost a copy of every session's state, so they are read only after a change. */
static PGresult *ask_primary(struct status *s)
{
    PGresult *r = ask_with_settings(s, "EXECUTE as_primary");
    if (!r || pg_standbys_recognize(&s->senders, r))
        return r;
    PQclear(r);

    r = ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE as_primary_with_names");
    pg_standbys_remember(&s->senders, r);
    return r;
}

/* The full query is costly to start even if it finds nothing, so a quiet server is first asked whether it would find
 * anything.  The columns that this answer lacks read as empty. */
static PGresult *ask_transactions(struct status *s, bool may_wait)
{
    if (may_wait)
        return ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE transactions (true)");

    if (hand_ms_since(s->notable_found) >= NOTABLE_LASTS_MS) {
        PGresult *r = ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE any_notable (false)");
        if (!pg_conn_bool(r, 0, "found"))
            return r;
        PQclear(r);
        s->notable_found = fence_now();
    }
    return ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE transactions (false)");
}

/* Looks for waiting commits and long transactions.  While the standbys keep up, no commit can be waiting for long.  The
 * interval then grows with the number of sessions, which keeps the cost constant. */
static void watch_transactions(struct status *s, const PGresult *senders)
{
    struct hand *h = s->h;
    const struct pg_sample before = hand_sample(h);
    bool may_wait = s->commits.waited_ms > 0 || !pg_standbys_have_replayed(senders, before.lsn);

    int64_t every_ms = (int64_t)before.connections * COMMITS_MS_PER_SESSION;
    if (may_wait || every_ms < COMMITS_EVERY_MS)
        every_ms = COMMITS_EVERY_MS;
    if (s->commits.waited_ms == 0 && hand_ms_since(s->transactions_read) < every_ms)
        return;

    PGresult *r = ask_transactions(s, may_wait);
    s->transactions_read = fence_now();
    if (!r)
        return;

    judge_commits(s, r);
    hand_edit(h);
    snprintf(h->sample.long_transactions, sizeof h->sample.long_transactions, "%s",
             pg_conn_text(r, 0, "long_transactions"));
    pthread_mutex_unlock(&h->lock);
    PQclear(r);
}

static void status_primary(struct status *s, uint32_t top)
{
    struct hand *h = s->h;
    PGresult *id = ask_identity(s, false);
    PGresult *r = ask_primary(s);
    if (r)
        watch_transactions(s, r);
    uint32_t epoch = hand_read_epoch(h);
    hand_edit(h);
    struct pg_sample old = h->sample;
    bool settled = s->settled;
    if (h->sample.phase == PG_PRIMARY) {
        put_identity(&h->sample, id);
        settled = settled || id;
        if (r) {
            pg_standbys_read(h, &s->senders, r);
            h->sample.lsn = h->sample.replay_lsn = pg_conn_lsn(r, 0, "flushed");
            pg_admission_observe(h);
            s->lists_witness = pg_standbys_time_flush(h, &s->flush_wait, epoch);
        }
        h->sample.timeline_max = top > h->sample.timeline ? top : h->sample.timeline;
        h->sample.commit_wait_ms = s->commits.waited_ms;
        h->sample.commit_wait_lsn = s->commits.lsn;
        hand_note_findings(h, OF_REPLAY | PREFLIGHT_COMMITS_WAIT, s->commits_wait ? PREFLIGHT_COMMITS_WAIT : 0);
    }
    bool begins_to_wait = h->sample.flush_wait_ms > 0 && h->sample.flush_wait_ms < FLUSH_WAIT_NEWS_MS;
    post_if_new(s, begins_to_wait || !pg_standbys_same(&old, &h->sample) || old.preflight != h->sample.preflight ||
                       pg_commit_wait_nears_limit(&s->commits, h->config->core.standby_timeout_ms) ||
                       old.timeline != h->sample.timeline);
    settle(s, settled);
    PQclear(id);
    PQclear(r);
}

static bool streams(const PGresult *r)
{
    return strcmp(pg_conn_text(r, 0, "status"), "streaming") == 0;
}

static member_id upstream_of(const struct hand *h, const PGresult *r)
{
    if (!streams(r))
        return MEMBER_NONE;
    const char *host = pg_conn_text(r, 0, "sender_host");
    uint64_t port = pg_conn_number(r, 0, "sender_port");
    for (unsigned i = h->setup.n_members; i-- > 0;) /* A later member may have a revoked one's address. */
        for (unsigned way = 0; way < PG_ADDRESSES_MAX; way++)
            if (pg_network_is(h, &h->setup.members[i], way, host, port))
                return h->setup.members[i].id;
    return MEMBER_NONE;
}

static void status_standby(struct status *s, uint32_t top)
{
    struct hand *h = s->h;
    uint32_t epoch = hand_read_epoch(h);
    instant asked = fence_now();
    pid_t postmaster = h->postmaster;
    PGresult *r = ask_with_settings(s, s->replay_stands ? "EXECUTE as_standby_and_conflict" : "EXECUTE as_standby");
    uint32_t took_us = (uint32_t)span_to_us(instant_elapsed_most(fence_now(), asked));
    if (r && !pg_conn_bool(r, 0, "recovery")) {
        pg_by_hand_observe(h, postmaster);
        PQclear(r);
        return;
    }
    if (s->trouble != PG_CONN_STARTING)
        pg_liveness_note(h, &h->writer_ok, s->trouble, epoch, PG_RECOVERY, "question", s->why);
    const struct pg_place place = {.received = pg_conn_lsn(r, 0, "received"),
                                   .replayed = pg_conn_lsn(r, 0, "replayed"),
                                   .received_on = streams(r) ? (uint32_t)pg_conn_number(r, 0, "received_tli") : 0};
    s->replay_stands = place.replayed == s->replayed && place.received != place.replayed;
    s->replayed = place.replayed;
    const struct pg_sample seen = hand_sample(h);
    PGresult *id = ask_identity(s, r && pg_position_is_open(&seen, &place));
    hand_edit(h);
    if (r)
        h->sample.flush_us = took_us;
    struct pg_sample old = h->sample;
    struct pg_sample *now = &h->sample;
    bool settled = false;
    if (now->phase == PG_RECOVERY) {
        put_identity(now, id);
        if (r)
            pg_position_put(now, &place, id != NULL);
        now->timeline_max = top > now->timeline ? top : now->timeline;
    }
    if (r && now->phase == PG_RECOVERY) {
        now->upstream = upstream_of(h, r);
        now->replay_age_ms = (uint32_t)pg_conn_number(r, 0, "replay_age");
        settled = (s->settled || id) && now->upstream != MEMBER_NONE &&
                  place.received_on == now->timeline;
        const char *heard = pg_conn_text(r, 0, "heard");
        if (heard[0] &&
            strcmp(heard, s->heard) != 0) { /* PostgreSQL's clock may jump; that it moved is what counts */
            h->receiver_heard = fence_now();
            h->receiver_known = true;
        }
        snprintf(s->heard, sizeof s->heard, "%s", heard);
        int64_t idle_ms = heard[0] && h->receiver_known ? hand_ms_since(h->receiver_heard) : 0;
        now->receiver_idle_ms = idle_ms < UINT32_MAX ? (uint32_t)idle_ms : UINT32_MAX;

        uint64_t found = pg_conn_bool(r, 0, "paused") ? PREFLIGHT_REPLAY_PAUSED : 0;
        found |= pg_conn_bool(r, 0, "held_up") ? PREFLIGHT_CONFLICT : 0;
        found |= now->lsn > now->replay_lsn + REPLAY_FAR_BYTES ? PREFLIGHT_REPLAY_FAR : 0;
        hand_note_findings(h, OF_REPLAY, found);
    }
    post_if_new(s, old.upstream != now->upstream || old.preflight != now->preflight ||
                       old.timeline != now->timeline);
    settle(s, settled);
    PQclear(id);
    PQclear(r);
}

/* ---- pre-flight -------------------------------------------------------------------------------------------------------- */

static void look_at_versions(struct status *s)
{
    PGresult *r = ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE versions");
    if (!r)
        return;
    hand_edit(s->h);
    s->h->sample.version = (uint32_t)PQserverVersion(s->sql);
    snprintf(s->h->sample.collation, sizeof s->h->sample.collation, "%s", pg_conn_text(r, 0, "collation"));
    pthread_mutex_unlock(&s->h->lock);
    PQclear(r);
}

/* On a standby, pg_control has the primary's limits.  PostgreSQL pauses replay if they are higher than its own
 * (xlogrecovery.c, RecoveryRequiresIntParameter), so only then is it worth starting a program to read them. */
static bool has_low_limits(struct hand *h, const PGresult *r)
{
    struct pg_control control;
    if (!pg_conn_bool(r, 0, "paused"))
        return false;
    if (!pg_process_control(h, &control, NULL))
        return hand_has_finding(h, PREFLIGHT_PARAMETERS);

    return pg_conn_number(r, 0, "c") < control.max_connections ||
           pg_conn_number(r, 0, "w") < control.max_worker_processes ||
           pg_conn_number(r, 0, "s") < control.max_wal_senders ||
           pg_conn_number(r, 0, "p") < control.max_prepared || pg_conn_number(r, 0, "l") < control.max_locks;
}

static bool note_finding(struct hand *h, uint64_t finding, bool found)
{
    return hand_note_findings(h, finding, found ? finding : 0);
}

/* Stores the findings that the answer to "preflight" decides, and returns whether any has changed. */
static bool judge_preflight(struct hand *h, const PGresult *r, bool is_primary)
{
    HAND_ASSERT_LOCKED(h);

    bool is_crowded = pg_conn_number(r, 0, "clients") * 10 >= pg_conn_number(r, 0, "c") * 9;
    bool is_news = note_finding(h, PREFLIGHT_RECOVERY_TARGET, pg_conn_bool(r, 0, "target"));
    is_news |= note_finding(h, PREFLIGHT_DELAYED, pg_conn_bool(r, 0, "delayed"));
    is_news |= note_finding(h, PREFLIGHT_NO_REWIND, pg_conn_bool(r, 0, "no_rewind"));
    is_news |= note_finding(h, PREFLIGHT_SLOT_WAL, pg_conn_text(r, 0, "slot")[0] != '\0');
    is_news |= note_finding(h, PREFLIGHT_RESTART, pg_conn_text(r, 0, "restart_for")[0] != '\0');

    /* A seal empties restore_command until just after a promotion, which says nothing about the operator's setting. */
    if (pg_conn_bool(r, 0, "slow") || !pg_conn_bool(r, 0, "sealed"))
        is_news |= note_finding(h, PREFLIGHT_RESTORE_SLOW, pg_conn_bool(r, 0, "slow"));

    is_news |= note_finding(h, PREFLIGHT_SLOW_DISK, is_primary && h->sample.flush_us > SLOW_FLUSH_US);
    is_news |= note_finding(h, PREFLIGHT_SLOT_XMIN, is_primary && atomic_load(&h->slots_hold_vacuum) != 0);
    is_news |= note_finding(h, PREFLIGHT_CONNECTIONS, is_primary && is_crowded);
    is_news |= note_finding(h, PREFLIGHT_XID_AGE, is_primary && pg_conn_number(r, 0, "xid_age") > XID_AGE_OLD);
    return is_news;
}

/* The findings of a run have ended with the previous one, so each new phase is examined at once. */
static bool is_preflight_due(const struct status *s)
{
    hand_edit(s->h);
    bool is_new = hand_ms_since(s->h->phase_since) <= hand_ms_since(s->looked);
    pthread_mutex_unlock(&s->h->lock);

    int every_ms = atomic_load(&s->h->parameters.late) ? PARAMETERS_MS : PREFLIGHT_EVERY_MS;
    return is_new || hand_ms_since(s->looked) >= every_ms;
}

static void preflight(struct status *s, enum pg_phase phase)
{
    struct hand *h = s->h;
    s->looked = fence_now();
    if (s->sql && strcmp(PQuser(s->sql), "pgmesh") != 0) { /* the superuser's: perhaps ours is let in by now */
        PQfinish(s->sql);
        s->sql = NULL;
    }
    look_at_versions(s);
    PGresult *r = ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE preflight");
    if (!r)
        return;

    pg_tls_watch_name_files(h, &s->tls, pg_conn_text(r, 0, "cert"), pg_conn_text(r, 0, "key"),
                            pg_conn_text(r, 0, "ca"));
    s->certificates_tested = instant_never();
    bool are_limits_low = phase == PG_RECOVERY && has_low_limits(h, r);

    hand_edit(h);
    bool is_news = note_finding(h, PREFLIGHT_PARAMETERS, are_limits_low);
    is_news |= judge_preflight(h, r, phase == PG_PRIMARY);
    h->sample.ssl = !pg_conn_text(r, 0, "cert")[0]     ? PG_SSL_OFF
                    : pg_conn_bool(r, 0, "unencrypted") ? PG_SSL_UNUSED
                                                        : PG_SSL_ON;
    h->sample.xid_age = (uint32_t)pg_conn_number(r, 0, "xid_age");
    h->sample.shared_bytes = pg_conn_number(r, 0, "shared_bytes");
    h->sample.buffer_allocations = pg_conn_number(r, 0, "allocations");
    h->scrub = (struct pg_scrub_view){true, pg_conn_bool(r, 0, "lacks_checksums"), pg_conn_bool(r, 0, "copied"),
                                      (int64_t)pg_conn_number(r, 0, "failed")};
    snprintf(h->sample.slot, sizeof h->sample.slot, "%s", pg_conn_text(r, 0, "slot"));
    pg_parameters_note_pending(h, pg_conn_text(r, 0, "restart_for"));
    h->sample.slot_bytes = pg_conn_number(r, 0, "kept");
    h->sample.connections = (uint32_t)pg_conn_number(r, 0, "clients");
    h->sample.connections_max = (uint32_t)pg_conn_number(r, 0, "c");
    h->sample.started_us = (int64_t)pg_conn_number(r, 0, "started");
    pg_parameters_tell(h, (int64_t)pg_conn_number(r, 0, "loaded"));
    h->sample.replayed_us = phase == PG_RECOVERY ? (int64_t)pg_conn_number(r, 0, "replayed") : 0;
    hand_post_if(h, is_news);
    PQclear(r);
}

/* This test and the next need no session, so they notice a cure while PostgreSQL is stopped or does not answer. */
static void test_space(struct status *s)
{
    bool is_full;
    if (hand_ms_since(s->space_tested) < SPACE_EVERY_MS)
        return;

    s->space_tested = fence_now();
    if (pg_disk_test_check_space(s->h->config->data_dir, &is_full))
        hand_set_finding(s->h, PREFLIGHT_DISK_FULL, is_full);
}

static void test_certificates(struct status *s, enum pg_phase phase)
{
    struct hand *h = s->h;

    /* The files may lie in the data directory, which is incomplete while it is being built. */
    if (!s->tls.is_known || phase == PG_BUSY || phase == PG_ABSENT ||
        hand_ms_since(s->certificates_tested) < CERTIFICATES_EVERY_MS)
        return;
    s->certificates_tested = fence_now();
    uint64_t found = pg_tls_watch(h, &s->tls);

    hand_edit(h);
    h->sample.certificate_until = s->tls.until;
    h->sample.certificate_lacks_app = s->tls.lacks_app;
    hand_post_if(h, hand_note_findings(h, OF_CERTIFICATES, found));
}

/* ---- what the promise about commits rests on ----------------------------------------------------------------------------- */

static void look_at_defaults(struct status *s)
{
    if (!s->sql || !instant_due_any(fence_now(), s->defaults_at))
        return;
    char command[PG_DEFAULTS_COMMAND_SIZE];
    pg_defaults_write_command(s->h, &s->defaults, command);
    PGresult *r = ask(s, &s->sql, PG_CONN_PROBE, command);
    s->defaults_at =
        instant_add(fence_now(), span_ms(s->trouble == PG_CONN_REFUSED ? DEFAULTS_REFUSED_MS : DEFAULTS_EVERY_MS));
    if (!r)
        return;
    bool were_logged = s->defaults.cancels_logged;
    pg_defaults_read(s->h, s->sql, r, &s->defaults);
    PQclear(r);
    if (were_logged && !s->defaults.cancels_logged)
        log_event(LOG_LEVEL_WARNING, "commit_waits_unknown",
                  "cannot count commits that are canceled while waiting for a standby: this requires a log "
                  "file, English lc_messages, and log_min_messages at warning or lower");
    pg_commit_library_observe(s->h, s->defaults.commit_library);
    pg_drift_observe_commits(s->h, s->defaults.weak_commits, s->defaults.early_subscription);
}

static void count_cancels(struct status *s)
{
    struct hand *h = s->h;
    pg_cancel_log_read(h, &s->cancels);
    bool unknown = !s->defaults.cancels_logged || s->cancels.behind;
    hand_edit(h);
    uint32_t more = s->cancels.count - h->sample.cancelled_waits;
    bool changed = more || unknown != h->sample.cancels_unknown;
    h->sample.cancelled_waits = s->cancels.count;
    h->sample.cancels_unknown = unknown;
    h->sample.commit_library.held = s->cancels.held;
    hand_post_if(h, changed);
    s->cancels_untold += more;
    if (!s->cancels_untold || hand_ms_since(s->cancels_told) < CANCELS_TOLD_EVERY_MS)
        return;
    log_event(LOG_LEVEL_WARNING, "commit_wait_cancelled",
              "number of commits that were canceled or terminated while waiting for a standby: %u (they "
              "may not have reached any standby)",
              (unsigned)s->cancels_untold);
    s->cancels_untold = 0;
    s->cancels_told = fence_now();
}

/* Only the session that is open already can tell; a new one would wait as well. */
static void look_at_locks(struct status *s)
{
    if (!s->sql || !pg_lock_wait_is_suspected(s->h))
        return;
    PGresult *r = ask(s, &s->sql, PG_CONN_PROBE, "EXECUTE lock_waits");
    pg_lock_wait_note(s->h, pg_conn_bool(r, 0, "waits") || s->trouble == PG_CONN_LOCKED);
    PQclear(r);
}

static void watch_files(struct status *s, enum pg_phase phase)
{
    if (s->file_events >= 0 && !pg_liveness_check(phase) && phase != PG_PROMOTING) {
        close(s->file_events);
        s->file_events = -1;
    }
    if (s->file_events < 0 && pg_liveness_check(phase))
        s->file_events = pg_file_events_open(s->h);
    if (!pg_liveness_check(phase))
        pg_drift_forget(s->h);
}

/* WAL counts as received when we see it.  The last of a dead primary must be seen well before its grant ends, or it would pass for a sign of life. */
static int calm_pace_ms(const struct hand *h)
{
    int ms = (int)h->config->core.lease_ms * 5 / 12;
    return ms > STATUS_CALM_MS ? STATUS_CALM_MS : ms < STATUS_CALM_LEAST_MS ? STATUS_CALM_LEAST_MS : ms;
}

void *pg_probe_status(void *hand)
{
    struct status s = {.h = hand, .defaults.cancels_logged = true, .file_events = -1};
    struct pg_work_watch *watch = pg_work_watch_start(s.h);
    pg_cancel_log_open(s.h, &s.cancels);
    s.cancels.taken = &s.h->cancels_taken;
    uint32_t top = 0;
    instant trim_at = instant_never();
    for (enum pg_phase phase, last = PG_NONE; !atomic_load(&s.h->closing); s.turn++, last = phase) {
        watch = watch ? watch : pg_work_watch_start(s.h);
        phase = hand_phase_now(s.h);
        if (phase != last) {
            s.turn = 0;
            s.settled = false;
            watch_files(&s, phase);
        }
        count_cancels(&s); /* before the log is trimmed */
        if (pg_liveness_check(phase))
            look_at_locks(&s);
        if (instant_due_any(fence_now(), trim_at)) {
            trim_at = instant_add(fence_now(), span_ms(TRIM_EVERY_MS));
            pg_log_trim(s.h);
        }
        if (s.turn % SLOW_TURNS == 0)
            pg_process_timeline_max(s.h, &top);
        if (!pg_liveness_check(phase))
            status_close(&s, phase);
        else if (is_preflight_due(&s))
            preflight(&s, phase);
        test_space(&s);
        test_certificates(&s, phase);
        if (phase == PG_PRIMARY) {
            status_primary(&s, top);
        } else if (phase == PG_RECOVERY) {
            status_standby(&s, top);
        } else {
            hand_edit(s.h);
            s.h->scrub.is_known = false;
            post_if_new(&s, false);
        }
        if (pg_liveness_check(phase))
            look_at_defaults(&s);
        int ms = !pg_liveness_check(phase) ? POST_EVERY_MS : s.turn < EAGER_TURNS ? STATUS_EVERY_MS : calm_pace_ms(s.h);
        if (s.lists_witness && ms > STATUS_WITNESS_MS)
            ms = STATUS_WITNESS_MS;
        if (phase == PG_PRIMARY && s.h->closed && s.turn < EAGER_TURNS) /* Applications are waiting. */
            ms = STATUS_CLOSED_MS;
        if (pg_file_events_rest(s.h, s.file_events, ms)) {
            s.turn = 0;
            s.settled = false;
        }
    }
    status_close(&s, PG_NONE);
    pg_cancel_log_close(s.h, &s.cancels);
    file_close(s.file_events);
    pg_work_watch_join(watch);
    return NULL;
}
