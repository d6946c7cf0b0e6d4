#include "node/pg/replication/pg_stall_watch.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/text.h"
#include "node/pg/replication/pg_consistency.h"
#include "node/pg/replication/pg_wal_sources.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_sessions.h"
#include "node/pg/state/hand_state.h"
#include "policy/wal_name.h"

enum {
    /* How long replay may stand still before we look for the cause.  A primary writes WAL several times a second. */
    LOOK_MS = 1000,
    LOOK_AT_FILES_MS = 2000, /* Without a session, each look takes half a second. */
    TELL_MS = 5000,
    UNASKED_MS = 10000, /* how long replay waits for a primary that does not say whether it has the WAL */
    ASK_EVERY_MS = 1000,
    ASK_MS = 2000,
    KILL_MS = 2000,
    IDLE_LEAST = 3,
    CAUSE_SIZE = 216
};

#define STANDS   "replay is stuck at "
#define WAL_GONE "the primary no longer has the WAL that this standby needs"

enum startup_wait { WAIT_OTHER, WAIT_FOR_WAL, WAIT_FOR_RECEIVER, WAIT_FOR_COMMAND, WAIT_FOR_CLOCK };

/* Finds out what the startup process waits for.  Replay that is paused, delayed or blocked by a query is not a stall.
 *
 * A process that has run out of WAL alternates between waiting for a new receiver, and pausing for the rest of
 * wal_retrieve_retry_interval.  If connecting takes longer than that interval, it never pauses.
 *
 * If the delay is removed while PostgreSQL waits to apply a commit, it still waits until the time of that commit.
 * That can take hours if the primary's clock was ahead of ours. */
static enum startup_wait ask_startup_wait(struct hand *h)
{
    PGresult *r = pg_conn_query(
        h, pg_conn_cache_control(h),
        "SELECT wait_event = 'RecoveryRetrieveRetryInterval' AS for_wal,"
        " wait_event IN ('RecoveryWalStream', 'WalReceiverExit')"
        " AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver) AS for_receiver,"
        " wait_event = 'RestoreCommand' AS for_command,"
        " wait_event = 'RecoveryApplyDelay' AND current_setting('recovery_min_apply_delay') = '0'"
        " AND NOT pg_is_wal_replay_paused() AS for_clock"
        " FROM " PG_SESSIONS_BACKGROUND " s WHERE backend_type = 'startup'",
        ASK_MS, true);
    enum startup_wait wait = WAIT_OTHER;

    if (pg_conn_bool(r, 0, "for_wal"))
        wait = WAIT_FOR_WAL;
    else if (pg_conn_bool(r, 0, "for_receiver"))
        wait = WAIT_FOR_RECEIVER;
    else if (pg_conn_bool(r, 0, "for_command"))
        wait = WAIT_FOR_COMMAND;
    else if (pg_conn_bool(r, 0, "for_clock"))
        wait = WAIT_FOR_CLOCK;

    PQclear(r);
    return wait;
}

enum primary_answer { PRIMARY_SILENT, PRIMARY_NOT_AHEAD, PRIMARY_HAS_WAL, PRIMARY_LACKS_WAL };

/* Asks whether the primary has WAL beyond `at`, and can still send that segment.
 *
 * A primary sends the last segment of a timeline from the next timeline's file.  If that timeline ended in the same
 * segment, a promotion with archiving has renamed the file to *.partial, where the WAL sender does not look. */
static enum primary_answer ask_primary(struct hand *h, lsn_t at)
{
    char sql[640];
    const uint32_t segment_bytes = h->segment_bytes;
    const struct hand_member *up = hand_member(h, h->goal.upstream);
    if (!up || segment_bytes == 0)
        return PRIMARY_SILENT;

    const struct wal_file file = wal_file_at(hand_sample(h).timeline, at, segment_bytes);
    snprintf(
        sql, sizeof sql,
        "WITH files AS (SELECT f COLLATE \"C\" FROM pg_ls_dir('pg_wal', true, false) f"
        "  WHERE substr(f, 9, 16) = substr('%s', 9))"
        " SELECT pg_current_wal_lsn() > '%X/%X' AS ahead, NOT EXISTS (SELECT FROM files WHERE length(f) = 24)"
        " OR EXISTS (SELECT FROM files WHERE f LIKE '%%.partial' AND left(f, 8) > '%.8s'"
        "  AND left(f, 24) NOT IN (TABLE files)) AS gone",
        file.name, LSN_ARGS(at), file.name);
    PGresult *r = pg_conn_ask(h, PG_CONN_REWIND, up, sql, ASK_MS, true);

    enum primary_answer answer = PQntuples(r) == 1 ? PRIMARY_NOT_AHEAD : PRIMARY_SILENT;
    if (pg_conn_bool(r, 0, "ahead"))
        answer = pg_conn_bool(r, 0, "gone") ? PRIMARY_LACKS_WAL : PRIMARY_HAS_WAL;
    PQclear(r);
    return answer;
}

/* Returns how long the present restore_command has been seen to run. */
static int64_t time_command(struct hand *h)
{
    struct pg_stall *s = &h->stall;
    pid_t command = pg_consistency_find_command(h);
    bool is_same = command != 0 && command == s->command;

    if (!is_same)
        s->command_since = fence_now();
    s->command = command;
    return is_same ? hand_ms_since(s->command_since) : 0;
}

/* Finds a source for the WAL at which replay waits.  Returns false if the primary has no answer, or nothing newer. */
static bool supply_wal(struct hand *h, struct pg_stall_facts *f)
{
    struct pg_stall *s = &h->stall;
    enum primary_answer answer = ask_primary(h, s->replayed);

    if (answer == PRIMARY_NOT_AHEAD && s->source == WAL_SOURCE_PRIMARY)
        s->since = fence_now();
    if (answer == PRIMARY_NOT_AHEAD || atomic_load(&h->interrupt))
        return false;

    /* Commits that wait for this standby can use up the primary's connections, so the other sources are tried even
     * without its answer.  That justifies no repair, though. */
    if (answer == PRIMARY_SILENT && s->source == WAL_SOURCE_PRIMARY && hand_ms_since(s->since) < UNASKED_MS)
        return false;

    /* Each source gets its full time, however long replay has waited before, as during a partition. */
    bool did_read_archive = h->conf.reads_archive;
    f->source = pg_wal_sources_supply(h, s->replayed, answer == PRIMARY_HAS_WAL);
    if (f->source != s->source || h->conf.reads_archive != did_read_archive)
        s->since = fence_now();
    s->source = f->source;

    f->ms = hand_ms_since(s->since);
    f->command_ms = time_command(h);
    return answer != PRIMARY_SILENT;
}

/* While the archive supplies WAL, replay does not wait, so nothing else would notice that the primary has the rest.
 *
 * A standby that streams leaves at once, even if the primary answers no question.  If it lost that primary, a segment
 * that the archive has only in part would replace its own. */
static void review_archive(struct hand *h)
{
    struct pg_stall *s = &h->stall;
    bool is_served = hand_sample(h).upstream != MEMBER_NONE;

    if (!h->conf.reads_archive || s->replayed == 0)
        return;

    if (!is_served && instant_due_any(fence_now(), s->next)) {
        s->next = instant_add(fence_now(), span_ms(ASK_EVERY_MS));
        is_served = ask_primary(h, s->replayed) == PRIMARY_HAS_WAL;
    }
    if (is_served)
        pg_wal_sources_leave_archive(h);
}

enum log_state { LOG_NOT_YET, LOG_PLAIN, LOG_OVERRIDDEN };

/* Finds out whether set_plain_log() has taken effect, which ALTER SYSTEM can prevent. */
static enum log_state ask_log_state(struct hand *h)
{
    PGresult *r = pg_conn_query(
        h, pg_conn_cache_control(h),
        "SELECT count(*) = 0 AS plain, bool_or(sourcefile LIKE '%/postgresql.auto.conf') AS overridden"
        " FROM pg_settings WHERE CASE name WHEN 'lc_messages' THEN setting !~ '^(C|POSIX|C[.].*|en_.*)$'"
        " WHEN 'log_destination' THEN setting !~* 'stderr' WHEN 'log_error_verbosity' THEN setting = 'verbose'"
        " WHEN 'log_min_messages' THEN setting ~* 'fatal|panic' END",
        ASK_MS, true);

    enum log_state state = LOG_NOT_YET;
    if (pg_conn_bool(r, 0, "plain"))
        state = LOG_PLAIN;
    else if (pg_conn_bool(r, 0, "overridden"))
        state = LOG_OVERRIDDEN;

    PQclear(r);
    return state;
}

static enum pg_stall_cause read_cause(struct hand *h, char out[static CAUSE_SIZE])
{
    static char text[PG_LOG_NEWEST]; /* used only by the worker */
    enum log_state log = ask_log_state(h);
    if (log != LOG_PLAIN) {
        snprintf(
            out, CAUSE_SIZE, "%s",
            log == LOG_OVERRIDDEN
                ? "see the PostgreSQL log, which pgmesh cannot read with the log settings of ALTER SYSTEM"
                : "");
        return STALL_UNKNOWN;
    }
    pg_log_read_newest(h, true, text);
    if (text[0] == '\0')
        pg_log_read_newest(h, false, text);
    return pg_stall_find_cause(text, out, CAUSE_SIZE);
}

static const char *describe_stall(const struct pg_stall_facts *f, const char *cause)
{
    if (f->command_ms >= PG_STALL_COMMAND_MS)
        return "restore_command hangs";

    switch (f->source) {
    case WAL_SOURCE_PRIMARY: break;
    case WAL_SOURCE_LOG: return "the WAL that was copied from the witness log cannot be replayed";
    case WAL_SOURCE_ARCHIVE: return "neither its primary nor the archive has that WAL";
    case WAL_SOURCE_UNANSWERED:
        return "its primary no longer has that WAL, and the witness log cannot be read";
    case WAL_SOURCE_NONE: return "its primary no longer has that WAL";
    }
    return cause[0] ? cause : "see the PostgreSQL log";
}

static void explain(struct hand *h, const struct pg_stall_facts *f, const char *cause)
{
    char detail[PG_DETAIL_SIZE];
    lsn_t at = h->stall.replayed;

    /* Missing WAL is repaired by a clone, so what the operator must act on is why the last one failed. */
    const char *failure = f->source != WAL_SOURCE_PRIMARY ? h->patience.cause : "";
    struct text t = {detail, sizeof detail, 0};
    text_put(&t, STANDS "%X/%X: %s", LSN_ARGS(at), describe_stall(f, cause));
    if (*failure != '\0')
        text_put(&t, "; its last clone failed: %.120s", failure);

    if (!h->stall.told)
        log_event(LOG_LEVEL_WARNING, "replay_stalled", "%s", detail);
    h->stall.told = true;
    hand_edit(h);
    snprintf(h->sample.detail, sizeof h->sample.detail, "%s", detail);
    hand_post(h);
}

/* Makes PostgreSQL log in English to stderr, or restores the user's settings.  The cause of a stall could not
 * be read from the log otherwise. */
static void set_plain_log(struct hand *h, bool plain)
{
    h->stall.plain_log = plain;
    hand_edit(h);
    h->conf.plain = plain;
    pthread_mutex_unlock(&h->lock);
    atomic_store(&h->conf_news, true);
}

static void start_over(struct hand *h, lsn_t replayed)
{
    if (h->stall.plain_log)
        set_plain_log(h, false);
    if (h->stall.told) {
        hand_edit(h);
        if (strncmp(h->sample.detail, STANDS, strlen(STANDS)) == 0)
            h->sample.detail[0] = '\0';
        hand_post(h);
    }
    h->stall = (struct pg_stall){
        .replayed = replayed, .since = fence_now(), .next = h->stall.next, .restarted = h->stall.restarted};
}

static void restart_standby(struct hand *h, const char *why)
{
    log_event(LOG_LEVEL_WARNING, "replay_restarted", "WAL replay is stuck: restarting PostgreSQL %s", why);
    h->stall.restarted = h->stall.replayed;
    start_over(h, 0);
    pg_process_kill(h, KILL_MS);
}

static void end_command(struct hand *h)
{
    log_event(LOG_LEVEL_WARNING, "restore_ended",
              "restore_command hangs, and is not needed: restarting PostgreSQL to end it");
    start_over(h, 0);
    pg_process_kill(h, KILL_MS);
}

static void repair(struct hand *h, const struct pg_stall_facts *f, const char *cause)
{
    switch (pg_stall_judge(f)) {
    case STALL_WAIT: break;
    case STALL_END_COMMAND: end_command(h); break;
    case STALL_RESTART: restart_standby(h, "to fetch its WAL again"); break;
    case STALL_COPY:
        if (f->source != WAL_SOURCE_PRIMARY)
            hand_fail(h, WAL_GONE);
        else
            hand_fail(h, "could not replay WAL: %s", cause);
        break;
    }
}

/* Reports a stall whose cause only PostgreSQL's log can show, and repairs it. */
static void diagnose(struct hand *h, struct pg_stall_facts *f, enum startup_wait wait)
{
    char cause[CAUSE_SIZE];

    /* read_cause() needs untranslated messages on stderr.  Override PostgreSQL's log settings to get them, and read the
     * log at the next check, when PostgreSQL has repeated its replay error. */
    if (!h->conf.plain) {
        log_event(LOG_LEVEL_INFO, "log_overridden",
                  "WAL replay is stuck: PostgreSQL logs in English to stderr until it continues");
        set_plain_log(h, true);
        return;
    }
    f->cause = read_cause(h, cause);
    explain(h, f, cause);

    /* A restart would not help a receiver that is merely slow to connect. */
    if (wait == WAIT_FOR_WAL)
        repair(h, f, cause);
}

/* A command that has not been seen for long enough may yet deliver the WAL, or turn out to hang. */
static bool is_worth_telling(const struct pg_stall_facts *f)
{
    return f->ms >= TELL_MS && (f->command_ms == 0 || f->command_ms >= PG_STALL_COMMAND_MS);
}

void pg_stall_watch(struct hand *h)
{
    struct pg_stall *s = &h->stall;
    const struct pg_sample seen = hand_sample(h);
    lsn_t replayed = seen.replay_lsn;
    if (hand_has_finding(h, PREFLIGHT_NO_SESSIONS)) {
        pg_stall_watch_start(h); /* Its position is too uncertain to justify a clone. */
        return;
    }

    if (replayed != s->replayed || replayed == 0 ||
        (h->upstream.refuses && s->source == WAL_SOURCE_PRIMARY) ||
        hand_ms_since(h->phase_since) < hand_ms_since(s->since)) {
        start_over(h, replayed);
        review_archive(h);
        return;
    }
    if (seen.progress != PG_GOAL_REACHED || hand_ms_since(s->since) < LOOK_MS)
        return;

    enum startup_wait wait = ask_startup_wait(h);
    s->idle += wait != WAIT_OTHER;
    if (wait == WAIT_OTHER || s->idle < IDLE_LEAST || !instant_due_any(fence_now(), s->next))
        return;
    if (wait == WAIT_FOR_CLOCK) {
        if (hand_ms_since(s->since) >= TELL_MS)
            restart_standby(
                h, "because it waits for the time of a commit, although replay is no longer delayed");
        return;
    }

    struct pg_stall_facts f = {.restarted = s->restarted == replayed};
    s->next = instant_add(fence_now(), span_ms(ASK_EVERY_MS));
    if (!supply_wal(h, &f) || !is_worth_telling(&f))
        return;

    if (f.source == WAL_SOURCE_PRIMARY && f.command_ms == 0) {
        diagnose(h, &f, wait);
        return;
    }
    explain(h, &f, "");
    repair(h, &f, "");
}

const char *pg_stall_watch_start(struct hand *h)
{
    struct pg_stall *s = &h->stall;
    struct pg_stall_facts f = {0};
    struct pg_control control;
    if (hand_ms_since(h->phase_since) < hand_ms_since(s->since))
        start_over(h, 0);
    if (h->conf.sealed || hand_ms_since(h->phase_since) < LOOK_AT_FILES_MS ||
        !instant_due_any(fence_now(), s->next))
        return NULL;

    lsn_t awaited =
        pg_process_control(h, &control, NULL) ? pg_consistency_find_awaited(h, &control, s->replayed) : 0;
    s->next = instant_add(fence_now(), span_ms(LOOK_AT_FILES_MS));
    if (awaited != s->replayed) {
        if (awaited != 0)
            start_over(h, awaited);
        return NULL;
    }

    if (awaited == 0 || !supply_wal(h, &f) || !is_worth_telling(&f) ||
        (f.source == WAL_SOURCE_PRIMARY && f.command_ms == 0))
        return NULL;
    explain(h, &f, "");

    enum pg_stall_action action = pg_stall_judge(&f);
    if (action == STALL_END_COMMAND)
        end_command(h);
    return action == STALL_COPY ? WAL_GONE : NULL;
}
