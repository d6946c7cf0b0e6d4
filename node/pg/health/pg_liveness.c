#include "node/pg/health/pg_liveness.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/health/pg_probe.h"
#include "node/pg/state/pg_record.h"

enum {
    /* Standbys rely on this WAL to tell an idle primary from a silent one; see SILENT_MS in pg_upstream.c. */
    WRITE_EVERY_MS = 250,
    LATE_EVERY_MS = 100,  /* how often we look for the answer to a test that is overdue */
    KEEP_EVERY_MS = 5000, /* how often a standby checks that it has a session ready for a promotion */
    /* Each connection test costs the server a new process. */
    FRESH_EVERY_MS = 3000,
    FRESH_AGAIN_MS = 1000,
    FRESH_KNOCKS = 3,     /* how many connection tests without a login follow each full login */
    LASTING_REFUSALS = 3, /* how many connection tests in a row must be refused before that is a finding */
    DEADLINE_MIN_MS = 250,
    STALLED_AGAIN_MS = 10000, /* how often a session that timed out is replaced while the disk is stalled */
};

/* ---- the test write ---- */

/* If the test write is rejected, applications cannot write there either, so the cluster is not healthy.  A failover would not help,
 * because a cause such as transaction ID wraparound is in the data, which the standbys share.
 *
 * A transaction ID between those of two test writes belongs to another session.  Following one of them to its commit shows
 * that applications commit, however little WAL they write. */
struct write_test {
    uint64_t own, followed; /* the transaction of the last test, and one of another session; 0: none */
    instant followed_since;
    char sql[160];
};

static const char READ_ONLY[] = "default_transaction_read_only is on";

enum source { BY_TEST = 1, BY_DEFAULT = 2 };
/* One transaction that hangs must not hide the commits of the others for a whole answer_timeout. */
enum { FOLLOW_MS = 1500 };

/* Sets h->sample.write_error to `message`; "" clears it.  An existing error is replaced only if it came from one of
 * `sources`.  Returns true if the finding PREFLIGHT_CANNOT_WRITE has changed. */
static bool set_write_error(struct hand *h, unsigned sources, const char *message)
{
    hand_edit(h);
    bool failed = h->sample.write_error[0] != '\0';
    if (!failed || sources & (strcmp(h->sample.write_error, READ_ONLY) == 0 ? BY_DEFAULT : BY_TEST))
        snprintf(h->sample.write_error, sizeof h->sample.write_error, "%s", message);
    bool fails = h->sample.write_error[0] != '\0';
    pthread_mutex_unlock(&h->lock);
    hand_set_finding(h, PREFLIGHT_CANNOT_WRITE, fails);
    return fails != failed;
}

static void report_write_error(struct hand *h, enum source source, const char *error)
{
    if (!set_write_error(h, source, error))
        return;
    if (error[0] != '\0')
        log_event(LOG_LEVEL_ERROR, "writes_refused", "PostgreSQL refuses to write: %s", error);
    else
        log_event(LOG_LEVEL_INFO, "writes_accepted", "PostgreSQL accepts writes again");
}

/* Tells whether the test was prevented by a lock (class 55) or was canceled (57), which says nothing about writes. */
static bool was_prevented(const char *sqlstate)
{
    return strncmp(sqlstate, "55", 2) == 0 || strncmp(sqlstate, "57", 2) == 0;
}

/* Returns the statement of the next test. */
static const char *compose_write(struct write_test *t)
{
    snprintf(t->sql, sizeof t->sql,
             "SELECT pg_logical_emit_message(true, 'pgmesh', ''), pg_current_xact_id() AS own,"
             " pg_xact_status('%" PRIu64 "') AS followed",
             t->followed);
    return t->sql;
}

static void follow_other_sessions(struct hand *h, struct write_test *t, const PGresult *r)
{
    /* A test that was abandoned would pass for another session. */
    if (PQresultStatus(r) != PGRES_TUPLES_OK) {
        t->own = t->followed = 0;
        return;
    }

    const char *status = pg_conn_text(r, 0, "followed");
    if (strcmp(status, "in progress") != 0)
        t->followed = 0;
    if (strcmp(status, "committed") == 0) {
        hand_edit(h);
        h->sample.commits_seen++;
        pthread_mutex_unlock(&h->lock);
    }

    uint64_t own = pg_conn_number(r, 0, "own");
    bool is_free = t->followed == 0 || hand_ms_since(t->followed_since) > FOLLOW_MS;
    if (is_free && t->own != 0 && own > t->own + 1) {
        t->followed = own - 1;
        t->followed_since = fence_now();
    }
    t->own = own;
}

/* Sets or clears the finding PREFLIGHT_CANNOT_WRITE according to `r`, the result of a test write, and counts the commit of
 * another session.  If `r` is NULL because the server did not answer, the finding does not change. */
static void judge_write(struct hand *h, struct write_test *t, const PGresult *r)
{
    follow_other_sessions(h, t, r);

    const char *sqlstate = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    if (PQresultStatus(r) == PGRES_TUPLES_OK)
        report_write_error(h, BY_TEST, "");
    if (sqlstate == NULL || message == NULL || was_prevented(sqlstate))
        return;

    /* A missing privilege (class 42) concerns only our role, which is not repaired while this finding stands. */
    if (strncmp(sqlstate, "42", 2) == 0)
        set_write_error(h, BY_TEST, "");
    else
        report_write_error(h, BY_TEST, message);
}

void pg_liveness_observe_default(struct hand *h, bool read_only)
{
    report_write_error(h, BY_DEFAULT, read_only ? READ_ONLY : "");
}

/* Clears PREFLIGHT_CANNOT_WRITE.  Call this when the server is no longer a primary. */
static void forget_write(struct hand *h, struct write_test *t)
{
    t->own = t->followed = 0;
    set_write_error(h, BY_TEST | BY_DEFAULT, "");
}

/* ---- the tests ---- */

int pg_liveness_within_ms(const struct hand *h)
{
    int ms = (int)h->config->core.answer_timeout_ms / 3;
    return ms < DEADLINE_MIN_MS ? DEADLINE_MIN_MS : ms;
}

bool pg_liveness_rest(struct hand *h, int which, int ms)
{
    struct pollfd p = {.fd = h->nudge[which], .events = POLLIN};
    eventfd_t count;
    return !atomic_load(&h->closing) && poll(&p, 1, ms) > 0 && eventfd_read(h->nudge[which], &count) == 0;
}

void pg_liveness_await_disk(struct hand *h, int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    instant began = fence_now();
    while (!atomic_load(&h->closing) && pg_conn_is_disk_stalled(h) && hand_ms_since(began) < STALLED_AGAIN_MS)
        if (poll(&p, 1, LATE_EVERY_MS) > 0)
            return;
}

bool pg_liveness_check(enum pg_phase p)
{
    return p == PG_PRIMARY || p == PG_RECOVERY;
}

enum { REFUSED_WRITER = 1, REFUSED_FRESH = 2 };

/* Logs when PostgreSQL begins to refuse a probe, and when it stops.  A refusal, such as for a missing privilege or
 * for too many connections, says nothing about the server's health, so it never causes a failover. */
static void refusal_tell(struct hand *h, unsigned probe, bool refused, const char *why)
{
    if (refused && pg_record_get(h->config->state_dir).owes_roles)
        return; /* A refusal is expected until our roles have been created. */
    if (refused)
        atomic_store(&h->refused_news, true);
    hand_edit(h);
    unsigned before = h->refused;
    h->refused = refused ? before | probe : before & ~probe;
    unsigned now = h->refused;
    pthread_mutex_unlock(&h->lock);
    if (!before && now)
        log_event(LOG_LEVEL_WARNING, "postgres_refuses",
                  "PostgreSQL refuses the agent's connections, so its health is unknown: %s", why);
    else if (before && !now)
        log_event(LOG_LEVEL_INFO, "postgres_answers", "PostgreSQL accepts the agent's connections again");
}

void pg_liveness_note(struct hand *h, bool *ok, enum pg_conn_trouble trouble, uint32_t epoch,
                      enum pg_phase asked, const char *what, const char *why)
{
    /* A test during which PostgreSQL was frozen, or this process stood still, says nothing about the server. */
    if (atomic_load(&h->setup.page->frozen) || hand_read_epoch(h) != epoch)
        return;

    bool writer = ok == &h->writer_ok;
    bool refuses_us = trouble == PG_CONN_REFUSED && !(writer && hand_sample(h).write_error[0] != '\0');
    if (trouble != PG_CONN_FAILED)
        refusal_tell(h, writer ? REFUSED_WRITER : REFUSED_FRESH, refuses_us, why);

    bool good = trouble == PG_CONN_OK || trouble == PG_CONN_REFUSED || trouble == PG_CONN_LOCKED;
    hand_edit(h);
    if (good && writer)
        h->answered = fence_now();
    bool halted = h->sample.halted;
    if (good) { /* A server that answers cannot be suspended by a signal. */
        h->halt.looks = 0;
        h->sample.halted = false;
    }

    /* A refused connection must not cancel an earlier failure of the write test, because a server that hangs also runs
     * out of connections. */
    if (trouble == PG_CONN_REFUSED && writer) {
        pthread_mutex_unlock(&h->lock);
        return;
    }

    /* The result counts only in the phase in which the test began. */
    bool changed = h->sample.phase == asked && *ok != good;
    if (h->sample.phase == asked)
        *ok = good;
    changed = changed || halted != h->sample.halted;
    hand_post_if(h, changed);
    if (!changed)
        return;

    if (good && writer) /* The connection test may have failed for the same reason. */
        eventfd_write(h->nudge[HAND_NUDGE_FRESH], 1);
    if (good)
        log_event(LOG_LEVEL_INFO, "postgres_answers", "PostgreSQL answers again (%s)", what);
    else
        log_event(LOG_LEVEL_WARNING, "postgres_silent", "PostgreSQL does not answer (%s): %s", what, why);
}

void pg_liveness_check_overdue(struct hand *h)
{
    uint32_t epoch = hand_read_epoch(h);
    pthread_mutex_lock(&h->lock);
    bool overdue =
        h->writer_ok && hand_ms_since(h->answered) > 3 * (int64_t)pg_liveness_within_ms(h) + WRITE_EVERY_MS;
    pthread_mutex_unlock(&h->lock);
    if (overdue)
        pg_liveness_note(h, &h->writer_ok, PG_CONN_FAILED, epoch, PG_PRIMARY, "write test",
                         "timed out waiting for a response");
}

struct test_session {
    PGconn *conn;
    instant sent; /* when its latest query was sent */
};

/* A test that is not answered within its time is repeated in a new session, in case only its backend is stuck.  We go
 * on listening to the oldest such test.  Otherwise a disk whose flushes all took a little longer than that time would
 * never be seen to answer, although each write ended well within answer_timeout. */
struct test_sessions {
    struct test_session current, late;
    struct write_test write;
};

static void close_session(struct test_session *s)
{
    PQfinish(s->conn);
    s->conn = NULL;
}

static void swap_sessions(struct test_sessions *t)
{
    *t = (struct test_sessions){.current = t->late, .late = t->current, .write = t->write};
}

/* A backend that waits for the disk stays after its session is closed.  So each repetition of a test gets as much time
 * as all before it, and a stall of a minute leaves about six of them behind. */
static bool deserves_more_time(const struct test_sessions *t)
{
    return t->late.conn && PQtransactionStatus(t->current.conn) == PQTRANS_ACTIVE &&
           2 * hand_ms_since(t->current.sent) < hand_ms_since(t->late.sent);
}

static bool has_answer(struct test_session *s)
{
    if (s->conn && !PQconsumeInput(s->conn))
        close_session(s);
    return s->conn && !PQisBusy(s->conn);
}

/* The answer to a late test can be read even while the server refuses new sessions. */
static bool can_ask(struct test_sessions *t)
{
    return t->current.conn || has_answer(&t->late);
}

/* Returns the first answer of either session, which then becomes the current one, or NULL if there is none in time.
 * Unless the late session has answered already, `sql` is sent to the current one first, if that is idle. */
static PGresult *await_first_answer(struct hand *h, struct test_sessions *t, const char *sql)
{
    if (has_answer(&t->late)) {
        close_session(&t->current);
        swap_sessions(t);
        return pg_conn_answer(h, t->current.conn, LATE_EVERY_MS);
    }

    int within_ms = pg_liveness_within_ms(h);
    instant began = fence_now();
    PGresult *r = NULL;
    if (PQtransactionStatus(t->current.conn) != PQTRANS_ACTIVE) {
        t->current.sent = began;
        r = pg_conn_query(h, t->current.conn, sql, t->late.conn ? LATE_EVERY_MS : within_ms, false);
    }

    while (!r && PQtransactionStatus(t->current.conn) == PQTRANS_ACTIVE && !atomic_load(&h->closing)) {
        if (has_answer(&t->late)) {
            swap_sessions(t);
            return pg_conn_answer(h, t->current.conn, LATE_EVERY_MS);
        }
        if (hand_ms_since(began) >= within_ms)
            break;
        r = pg_conn_answer(h, t->current.conn, LATE_EVERY_MS);
    }

    if (r) /* The older test has been overtaken, so its answer would say nothing about the present. */
        close_session(&t->late);
    return r;
}

/* Runs the test query once.  If the current session has broken, it is closed. */
static enum pg_conn_trouble ask_once(struct hand *h, struct test_sessions *t, const char *sql, char *why,
                                     size_t why_size)
{
    PGresult *r = await_first_answer(h, t, sql);
    enum pg_conn_trouble trouble = pg_conn_result(h, r, why, why_size);
    if (trouble == PG_CONN_OK) {
        hand_edit(h);
        h->sample.flush_us = (uint32_t)span_to_us(instant_elapsed_most(fence_now(), t->current.sent));
        pthread_mutex_unlock(&h->lock);
    }
    if (hand_phase_now(h) == PG_PRIMARY)
        judge_write(h, &t->write, r);
    if (PQstatus(t->current.conn) != CONNECTION_OK)
        close_session(&t->current);
    PQclear(r);
    return trouble;
}

static void probe_once(struct hand *h, struct test_sessions *t, enum pg_phase phase)
{
    const char *sql = phase == PG_PRIMARY ? compose_write(&t->write) : "SELECT pg_last_wal_replay_lsn()";
    uint32_t epoch = hand_read_epoch(h);
    enum pg_conn_trouble trouble = PG_CONN_FAILED;
    char why[PG_DETAIL_SIZE] = "timed out waiting for a response";

    if (can_ask(t))
        trouble = ask_once(h, t, sql, why, sizeof why);
    /* Connect again at once.  A session that was terminated does not show that the server is unresponsive. */
    if (!t->current.conn) {
        t->current.conn =
            pg_conn_open(h, PG_CONN_LOCAL, NULL, pg_liveness_within_ms(h), false, &trouble, why, sizeof why);
        if (can_ask(t))
            trouble = ask_once(h, t, sql, why, sizeof why);
    }

    /* Keep listening to the first unanswered write, and repeat the test in a new session. */
    if (trouble == PG_CONN_FAILED) {
        bool unanswered = PQtransactionStatus(t->current.conn) == PQTRANS_ACTIVE;
        if (unanswered && phase == PG_PRIMARY && !t->late.conn)
            swap_sessions(t);
        if (!deserves_more_time(t))
            close_session(&t->current);
    }

    pg_liveness_note(h, &h->writer_ok, trouble, epoch, phase, "write test", why);
    if (trouble == PG_CONN_FAILED && !t->current.conn)
        pg_liveness_await_disk(h, PQsocket(t->late.conn));
}

void *pg_probe_writer(void *hand)
{
    struct hand *h = hand;
    struct test_sessions t = {0};
    while (!atomic_load(&h->closing)) {
        enum pg_phase phase = hand_phase_now(h);
        if (phase != PG_PRIMARY) {
            forget_write(h, &t.write);
            close_session(&t.late);
        }

        /* A standby keeps its session through a promotion. */
        if (phase == PG_PRIMARY || (phase == PG_RECOVERY && !t.current.conn))
            probe_once(h, &t, phase);
        else if (phase != PG_RECOVERY && phase != PG_PROMOTING)
            close_session(&t.current);
        pg_liveness_rest(h, HAND_NUDGE_WRITER, phase == PG_RECOVERY ? KEEP_EVERY_MS : WRITE_EVERY_MS);
    }
    close_session(&t.current);
    close_session(&t.late);
    return NULL;
}

/* Tests whether the server accepts new connections.  After a successful login, the next FRESH_KNOCKS tests
 * only check that the postmaster responds, which is cheaper. */
static enum pg_conn_trouble come_in(struct hand *h, int *knocks, char *why, size_t why_size)
{
    enum pg_conn_trouble trouble;
    enum pg_conn_knock said = *knocks > 0 ? pg_conn_knock(h, pg_liveness_within_ms(h)) : PG_KNOCK_UNSURE;
    if (said == PG_KNOCK_ANSWERED) {
        --*knocks;
        return PG_CONN_OK;
    }

    *knocks = 0;
    if (said == PG_KNOCK_SILENT) {
        snprintf(why, why_size, "timed out waiting for a response");
        return PG_CONN_FAILED;
    }

    PQfinish(pg_conn_open(h, PG_CONN_LOCAL, NULL, pg_liveness_within_ms(h), false, &trouble, why, why_size));
    if (trouble == PG_CONN_OK)
        *knocks = FRESH_KNOCKS;
    if (trouble == PG_CONN_LOCKED && pg_conn_knock(h, pg_liveness_within_ms(h)) == PG_KNOCK_SILENT) {
        /* A catalog lock does not explain a postmaster that does not respond. */
        snprintf(why, why_size, "timed out waiting for a response");
        return PG_CONN_FAILED;
    }
    return trouble;
}

/* Logs that logins wait for a catalog lock.  A failover would not help, because the standbys have replayed
 * the same lock. */
static void tell_locked(struct hand *h, bool locked)
{
    if (!hand_set_finding(h, PREFLIGHT_CATALOG_LOCK, locked))
        return;
    if (locked)
        log_event(LOG_LEVEL_WARNING, "catalog_locked",
                  "new sessions are waiting for a lock on a system catalog; PostgreSQL is still running, so "
                  "no action is taken");
    else
        log_event(LOG_LEVEL_INFO, "catalog_unlocked",
                  "new sessions are no longer waiting for a lock on a "
                  "system catalog");
}

/* Counts the refusals in a row, except those that are expected, and tells whether there have been enough. */
static bool is_refusal_lasting(struct hand *h, enum pg_conn_trouble trouble, int *refusals)
{
    hand_edit(h);
    bool refused = trouble == PG_CONN_REFUSED && (h->refused & REFUSED_FRESH);
    pthread_mutex_unlock(&h->lock);
    *refusals = !refused ? 0 : *refusals + (*refusals < LASTING_REFUSALS);
    return *refusals == LASTING_REFUSALS;
}

static enum pg_conn_trouble test_connection(struct hand *h, enum pg_phase phase, int *knocks, int *refusals)
{
    char why[PG_DETAIL_SIZE] = "";
    uint32_t epoch = hand_read_epoch(h);
    enum pg_conn_trouble trouble = come_in(h, knocks, why, sizeof why);

    /* Silence does not show whether a login would be refused, or would wait for a lock. */
    if (trouble != PG_CONN_FAILED) {
        bool refuses = is_refusal_lasting(h, trouble, refusals);
        hand_set_finding(h, PREFLIGHT_LOGINS_REFUSED, refuses);
        tell_locked(h, trouble == PG_CONN_LOCKED);
        hand_set_finding(h, PREFLIGHT_NO_SESSIONS, phase == PG_RECOVERY && trouble == PG_CONN_STARTING);

        /* This counts as silence, so policy/give_up.c decides whether another server can do better. */
        if (refuses && pg_conn_admits_nobody(h, pg_liveness_within_ms(h)))
            trouble = PG_CONN_FAILED;
    }

    pg_liveness_note(h, &h->fresh_ok, trouble, epoch, phase, "connection test", why);
    return trouble;
}

void *pg_probe_fresh(void *hand)
{
    struct hand *h = hand;
    int knocks = 0, refusals = 0;
    while (!atomic_load(&h->closing)) {
        enum pg_phase phase = hand_phase_now(h);
        enum pg_conn_trouble trouble = PG_CONN_OK;
        if (pg_liveness_check(phase))
            trouble = test_connection(h, phase, &knocks, &refusals);
        else
            refusals = 0;

        if (trouble == PG_CONN_FAILED)
            pg_liveness_await_disk(h, -1);
        if (pg_liveness_rest(h, HAND_NUDGE_FRESH, trouble == PG_CONN_OK ? FRESH_EVERY_MS : FRESH_AGAIN_MS))
            knocks = 0;
    }
    return NULL;
}
