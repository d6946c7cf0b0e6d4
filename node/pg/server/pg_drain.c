#include "node/pg/server/pg_drain.h"

#include "mesh/io/system/log.h"
#include "mesh/io/system/procfs.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/state/hand_state.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
    /* New work is held back during the drain, so a longer one would pause every client for a few transactions. */
    DRAIN_MS = 2000,
    HOPELESS_MS = 5000, /* We do not wait for a transaction this old, as it is unlikely to end in DRAIN_MS. */
    LOGIN_MS = 1000,    /* We do not wait for a login that takes longer. */
    /* For this long at the end, sessions that are idle within a transaction are terminated too. */
    LAST_CALL_MS = 100,
    SUSPEND_MS = 100, /* how long a process may take to act on SIGSTOP */
    SURVEY_MS = 20,
    PASS_MS = 200, /* A pass over the sessions is cut short after this time, so that deadlines are kept. */
    BATCH = 64,    /* how many sessions are suspended at a time */
    LOOK_MS = 1,
    ASK_MS = 1000,
    SESSIONS_MAX = 16384,
    TITLE_SIZE = 512
};

/* A session this young probably serves one request and then ends by itself.  Ending it between two transactions would
 * leave that request half done.  node/port/forward.c has the same limit. */
enum { DRAIN_YOUNG_MS = 500 };

/* Lists the server's processes, and what each is doing.  pgmesh's own sessions do not count as clients; they may run as
 * the superuser, so they are also recognized by application_name.  The most recently active sessions come first,
 * because the shutdown would most likely interrupt a commit of theirs. */
static const char SURVEY_SQL[] =
    "SELECT a.pid, a.state, (extract(epoch FROM now() - a.xact_start) * 1000)::bigint AS transaction_ms,"
    " a.backend_type = 'client backend' AND left(a.usename::text, 6) <> 'pgmesh'"
    " AND NOT (a.client_port = -1 AND a.application_name = 'pgmesh') AS is_client,"
    " a.state IS NULL OR a.state = 'starting' AS is_starting, a.backend_type = 'client backend' AS is_backend,"
    " current_setting('update_process_title')::bool AS has_titles"
    " FROM pg_stat_activity a ORDER BY a.state = 'idle', a.state_change DESC";

enum activity { ACTIVITY_BUSY, ACTIVITY_IDLE_IN_TRANSACTION, ACTIVITY_IDLE };

enum standing {
    STANDING_LOGIN, /* The session is still logging in. */
    STANDING_AWAITED,
    STANDING_HOPELESS, /* The session's transaction is too old to wait for. */
    STANDING_DONE      /* The process has exited, was sent SIGTERM, or serves no application. */
};

struct session {
    pid_t pid;
    int64_t started_ms; /* since boot */
    enum standing standing;
    enum activity surveyed;
    bool suspended;
};

struct drain {
    struct hand *hand;
    bool has_titles;
    bool is_over;
    enum activity enough; /* A session is ended when it is at least this idle. */
    int n, n_rolled_back;
    struct session sessions[SESSIONS_MAX];
};

/* Returns the state of the process as in proc(5), or 0 if it is no child of the postmaster any more. */
static char read_process_state(const struct hand *h, pid_t pid, struct procfs_stat *stat)
{
    if (!procfs_read_stat(pid, stat) || stat->parent != h->postmaster || stat->state == 'Z')
        return 0;
    return stat->state;
}

/* Lists the postmaster's child processes.  pg_stat_activity would miss the connections that are still logging
 * in. */
static void list_sessions(struct drain *d)
{
    static pid_t pids[SESSIONS_MAX];
    int n = fence_list(&d->hand->setup.fence, pids, SESSIONS_MAX);
    d->n = d->n_rolled_back = 0;
    for (int i = 0; i < n; i++) {
        struct procfs_stat stat;
        if (read_process_state(d->hand, pids[i], &stat))
            d->sessions[d->n++] = (struct session){
                .pid = pids[i], .started_ms = (int64_t)stat.start_ticks * 1000 / sysconf(_SC_CLK_TCK)};
    }
}

static bool ends_with(const char *text, const char *end)
{
    size_t n = strlen(text), k = strlen(end);
    return n >= k && strcmp(text + n - k, end) == 0;
}

/* Parses the column "state" of pg_stat_activity, or a process title, which ends with the same words. */
static enum activity parse_activity(const char *text)
{
    if (ends_with(text, "idle"))
        return ACTIVITY_IDLE;
    if (ends_with(text, "idle in transaction") || ends_with(text, "idle in transaction (aborted)"))
        return ACTIVITY_IDLE_IN_TRANSACTION;
    return ACTIVITY_BUSY;
}

static void classify_session(struct session *s, const PGresult *r, int row, int64_t hopeless_ms)
{
    s->surveyed = parse_activity(pg_conn_text(r, row, "state"));
    if (pg_conn_bool(r, row, "is_backend") && pg_conn_bool(r, row, "is_starting"))
        s->standing = STANDING_LOGIN;
    else if (!pg_conn_bool(r, row, "is_client"))
        s->standing = STANDING_DONE;
    else if ((int64_t)pg_conn_number(r, row, "transaction_ms") > hopeless_ms)
        s->standing = STANDING_HOPELESS;
    else
        s->standing = STANDING_AWAITED;
}

/* Classifies the sessions, and sorts them as SURVEY_SQL does. */
static bool survey_sessions(struct drain *d, int64_t hopeless_ms)
{
    PGresult *r = pg_conn_query(d->hand, pg_conn_cache_control(d->hand), SURVEY_SQL, ASK_MS, true);
    bool answered = PQresultStatus(r) == PGRES_TUPLES_OK;
    struct session *next = d->sessions, *end = d->sessions + d->n;

    for (int row = 0; answered && row < PQntuples(r); row++) {
        pid_t pid = (pid_t)pg_conn_number(r, row, "pid");
        d->has_titles = pg_conn_bool(r, row, "has_titles");

        struct session *s = next;
        while (s < end && s->pid != pid)
            s++;
        if (s == end || s->standing == STANDING_DONE)
            continue;

        struct session found = *s;
        classify_session(&found, r, row, hopeless_ms);
        *s = *next;
        *next++ = found;
    }

    PQclear(r);
    return answered;
}

/* Returns what a session is doing now, according to its process title, which can be read without a lock even while
 * the process is suspended.  If update_process_title is off, returns the state last seen in pg_stat_activity. */
static enum activity read_activity(const struct drain *d, const struct session *s)
{
    char title[TITLE_SIZE];
    if (!d->has_titles)
        return s->surveyed;
    return procfs_read(s->pid, "cmdline", title, sizeof title) ? parse_activity(title) : ACTIVITY_BUSY;
}

static void end_if_idle(struct drain *d, struct session *s)
{
    enum activity activity = read_activity(d, s);
    if (activity < d->enough || kill(s->pid, SIGTERM) != 0)
        return;
    s->standing = STANDING_DONE;
    d->n_rolled_back += activity == ACTIVITY_IDLE_IN_TRANSACTION;
}

static bool await_suspension(const struct drain *d, pid_t pid, instant since)
{
    struct procfs_stat stat;

    for (;;) {
        char state = read_process_state(d->hand, pid, &stat);
        if (state == 'T')
            return true;
        if (state == 0 || hand_ms_since(since) >= SUSPEND_MS)
            return false;
        usleep(50);
    }
}

/* Terminates the sessions that are idle.  An idle session could begin and commit a transaction before SIGTERM
 * arrives, so we suspend it with SIGSTOP and check again.  If it is still idle, it resumes with SIGTERM pending.
 * PostgreSQL then sends the rest of its last response, and handles the signal before it executes anything else.
 *
 * Without a cgroup, the guard also uses SIGSTOP to freeze PostgreSQL, and our SIGCONT could undo that.  In that case
 * we send SIGTERM right after the first check, which leaves a race of one system call. */
static void end_idle_batch(struct drain *d, struct session *first, const struct session *end)
{
    bool may_suspend = d->has_titles && d->hand->setup.fence.cgroup[0];

    /* All are signaled before we wait for any, so that the waits overlap. */
    for (struct session *s = first; s < end; s++) {
        struct procfs_stat stat;
        if (s->standing == STANDING_DONE)
            continue;
        if (!read_process_state(d->hand, s->pid, &stat))
            s->standing = STANDING_DONE;
        else if (s->standing != STANDING_LOGIN && !may_suspend)
            end_if_idle(d, s);
        else if (s->standing != STANDING_LOGIN && read_activity(d, s) >= d->enough)
            s->suspended = kill(s->pid, SIGSTOP) == 0;
    }

    instant since = fence_now();
    for (struct session *s = first; s < end; s++) {
        if (!s->suspended)
            continue;
        if (await_suspension(d, s->pid, since))
            end_if_idle(d, s);
        kill(s->pid, SIGCONT);
        s->suspended = false;
    }
}

static void end_idle_sessions(struct drain *d)
{
    instant began = fence_now();
    for (int i = 0; i < d->n && hand_ms_since(began) < PASS_MS; i += BATCH)
        end_idle_batch(d, d->sessions + i, d->sessions + (i + BATCH < d->n ? i + BATCH : d->n));
}

static int count_sessions(const struct drain *d, enum standing standing)
{
    int64_t now_ms = fence_now().boot_ns / 1000000;
    int n = 0;
    for (const struct session *s = d->sessions; s < d->sessions + d->n; s++)
        n += s->standing == standing && (standing != STANDING_LOGIN || now_ms - s->started_ms < LOGIN_MS);
    return n;
}

/* Surveys the sessions once, and terminates those that become idle.  Returns true if it is worth waiting for any of the
 * remaining ones. */
static bool watch_sessions(struct drain *d, int64_t hopeless_ms)
{
    d->is_over = d->is_over || atomic_load(&d->hand->interrupt) || !survey_sessions(d, hopeless_ms);
    if (d->is_over)
        return false;
    instant surveyed = fence_now();
    do {
        end_idle_sessions(d);
        if (count_sessions(d, STANDING_AWAITED) + count_sessions(d, STANDING_LOGIN) == 0) {
            d->is_over = count_sessions(d, STANDING_HOPELESS) == 0;
            return false;
        }
        poll(NULL, 0, LOOK_MS);
    } while (d->has_titles && hand_ms_since(surveyed) < SURVEY_MS);
    return true;
}

static bool has_young_session(const struct drain *d)
{
    int64_t now_ms = fence_now().boot_ns / 1000000;
    struct procfs_stat stat;

    for (const struct session *s = d->sessions; s < d->sessions + d->n; s++)
        if (s->standing != STANDING_DONE && now_ms - s->started_ms < DRAIN_YOUNG_MS &&
            read_process_state(d->hand, s->pid, &stat))
            return true;
    return false;
}

/* No session is terminated during this wait, so the clients that no local port holds back lose no time by it. */
static void await_young_sessions(struct drain *d, int64_t most_ms)
{
    instant began = fence_now(), surveyed = instant_never();

    while (!d->is_over && hand_ms_since(began) < most_ms && has_young_session(d)) {
        if (hand_ms_since(surveyed) < SURVEY_MS) {
            poll(NULL, 0, LOOK_MS);
            continue;
        }

        /* A young process may turn out to serve no application. */
        d->is_over = atomic_load(&d->hand->interrupt) || !survey_sessions(d, HOPELESS_MS);
        surveyed = fence_now();
    }
}

/* Counts the remaining sessions that have a transaction to lose. */
static int count_interrupted(const struct drain *d)
{
    int n = 0;
    for (const struct session *s = d->sessions; s < d->sessions + d->n; s++)
        if (s->standing == STANDING_AWAITED || s->standing == STANDING_HOPELESS)
            n += s->surveyed != ACTIVITY_IDLE || read_activity(d, s) != ACTIVITY_IDLE;
    return n;
}

void pg_drain_transactions(struct hand *h)
{
    static struct drain d; /* Only the worker thread drains. */
    int64_t quarter = h->config->core.switchover_timeout_ms / 4;
    int64_t most = quarter < DRAIN_MS ? quarter : DRAIN_MS;
    d.hand = h;
    d.is_over = false;
    list_sessions(&d);
    await_young_sessions(&d, most / 2);

    instant began = fence_now();
    d.enough = ACTIVITY_IDLE;
    while (hand_ms_since(h->checkpointed) < most)
        if (!watch_sessions(&d, HOPELESS_MS + hand_ms_since(began)))
            break;
    /* The wait for connection poolers to pause may have used up the time limit, while TLS sessions kept starting
     * transactions.  Give such recent transactions a little longer. */
    while (hand_ms_since(began) < most / 4)
        if (!watch_sessions(&d, most / 4 + hand_ms_since(began)))
            break;

    /* Now also terminate sessions that are idle in a transaction.  Their transactions are certain to roll back. */
    d.enough = ACTIVITY_IDLE_IN_TRANSACTION;
    instant last_call = fence_now();
    while (hand_ms_since(last_call) < LAST_CALL_MS)
        if (!watch_sessions(&d, HOPELESS_MS + hand_ms_since(began)))
            break;

    int n_busy = count_interrupted(&d);
    if (d.n_rolled_back + n_busy > 0 && !atomic_load(&h->interrupt))
        log_event(
            LOG_LEVEL_WARNING, "drain_incomplete",
            "not all transactions finished before the planned stop: %d were rolled back, and %d will be "
            "interrupted during a statement",
            d.n_rolled_back, n_busy);
}

void pg_drain_resume_sessions(struct hand *h)
{
    static pid_t pids[SESSIONS_MAX];
    /* Without a cgroup we never suspend sessions, so a suspended process may have been frozen by the guard. */
    int n = h->setup.fence.cgroup[0] ? fence_list(&h->setup.fence, pids, SESSIONS_MAX) : 0;
    for (int i = 0; i < n; i++) {
        struct procfs_stat stat;
        if (read_process_state(h, pids[i], &stat) == 'T')
            kill(pids[i], SIGCONT);
    }
}
