#include "node/pg/replication/pg_sync.h"

#include <poll.h>
#include <signal.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"

enum { ORDER_MS = 4000, CONFIRM_MS = 1000, CONFIRM_NEEDED_MS = 3000, ASK_MS = 1000, POLL_MS = 2, SENDERS_MAX = 64 };

struct change {
    struct hand *h;
    struct pg_sync_order order;
    instant by;
    struct problem why;
    bool superseded;
    pid_t senders[SENDERS_MAX]; /* that had not confirmed at the first look */
    int n_senders;
    bool senders_known;
};

/* The worker notices a crash only when it is back from here. */
static bool in_time(const struct change *c)
{
    struct pollfd server = {.fd = c->h->postmaster_fd, .events = POLLIN};
    return !instant_due_any(fence_now(), c->by) && poll(&server, 1, 0) <= 0;
}

static bool set_names(struct change *c, bool nobody, const struct sync_set *set)
{
    struct pg_config_state s = c->h->conf;
    s.nobody = nobody;
    s.sync = *set;
    s.sealed = false;
    s.upstream = NULL;
    return pg_process_reconfigure(c->h, &s, &c->why);
}

static bool fresh_session_shows(struct change *c, const char *names)
{
    PGresult *r = pg_conn_ask(c->h, PG_CONN_DUTY, NULL, "SHOW synchronous_standby_names", ASK_MS, true);
    bool seen = r && strcmp(pg_conn_text(r, 0, "synchronous_standby_names"), names) == 0;
    PQclear(r);
    return seen;
}

/* A new agent finds the set as the former one left it, and must not end a walsender to prove that again. */
static bool is_in_force_already(struct change *c)
{
    char names[PG_NAMES_SIZE];
    const struct pg_config_state wanted = {.sync = c->order.set};
    return c->order.unchanged && pg_config_names(names, &wanted, c->h->setup.members, c->h->setup.n_members) &&
           fresh_session_shows(c, names);
}

/* Until a session opened now starts with the setting. */
static bool fresh_session_sees(struct change *c)
{
    char names[PG_NAMES_SIZE];
    if (!pg_config_names(names, &c->h->conf, c->h->setup.members, c->h->setup.n_members))
        return problem_fact(&c->why, "a synchronous standby is not a known member");
    while (in_time(c)) {
        if (fresh_session_shows(c, names))
            return true;
        if (!hand_wait(c->h, -1, 0, POLL_MS))
            break;
    }
    return problem_fact(&c->why, "a new session does not see the new synchronous_standby_names");
}

static bool waits_for_standby(struct change *c, int pid)
{
    char sql[128];
    snprintf(sql, sizeof sql, "SELECT wait_event = 'SyncRep' AS waits FROM pg_stat_activity WHERE pid = %d",
             pid);
    return pg_conn_is_true(c->h, pg_conn_cache_control(c->h), sql, ASK_MS);
}

/* Commits again and again until one is seen to wait.  The waiting session is left to its fate: its commit is an empty
 * message of our own. */
static bool commit_waits(struct change *c)
{
    PGconn *own = pg_conn_open(c->h, PG_CONN_DUTY, NULL, ASK_MS, true, NULL, NULL, 0);
    bool seen = false;
    if (own && pg_conn_command(c->h, own, "SET synchronous_commit = on", ASK_MS, true)) {
        while (!seen && in_time(c) &&
               PQsendQuery(own, "SELECT pg_logical_emit_message(true, 'pgmesh', 'sync')")) {
            for (bool busy = true; busy && !seen && in_time(c);) {
                seen = waits_for_standby(c, PQbackendPID(own));
                busy = PQconsumeInput(own) && PQisBusy(own);
                if (!seen && !hand_wait(c->h, -1, 0, POLL_MS))
                    break;
            }
            for (PGresult *r; !seen && !PQisBusy(own) && (r = PQgetResult(own));)
                PQclear(r);
            if (atomic_load(&c->h->interrupt))
                break;
        }
    }
    PQfinish(own);
    return seen || problem_fact(&c->why, "a test commit did not wait for a standby");
}

/* Returns 0 if there is no answer. */
static lsn_t ask_position(struct hand *h, const char *sql, int timeout_ms)
{
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h), sql, timeout_ms, true);
    lsn_t at = pg_conn_lsn(r, 0, "at");
    PQclear(r);
    return at;
}

enum part { PART_NONE, PART_LEAVES, PART_STAYS };

static enum part find_part(const struct change *c, const char *application)
{
    char name[NAME_SIZE];
    dir_id dir;
    if (!pg_config_parse_application(application, name, &dir))
        return PART_NONE;
    for (unsigned i = c->h->setup.n_members; i-- > 0;) { /* A replaced member comes before its successor. */
        const struct hand_member *m = &c->h->setup.members[i];
        if (strcmp(m->name, name) != 0)
            continue;
        if (sync_set_find(&c->order.set, m->id))
            return PART_STAYS;
        for (unsigned k = 0; k < c->order.n_before; k++)
            if (c->order.before[k].id == m->id)
                return PART_LEAVES;
    }
    for (unsigned k = 0; dir_is_log(dir) && k < c->order.set.n; k++)
        if (c->order.set.m[k].dir == dir)
            return PART_STAYS;
    for (unsigned k = 0; k < c->order.n_before; k++) /* An agent does not know those revoked before its start. */
        if (c->order.before[k].dir == dir)
            return PART_LEAVES;
    return PART_NONE;
}

/* A walsender that was started after the record is never ended, because its standby would never get to confirm.  The others are
 * signaled until they exit: one whose socket is full blocks on its last message until it gets another signal. */
static bool may_end(const struct change *c, pid_t pid)
{
    for (int i = 0; i < c->n_senders; i++)
        if (c->senders[i] == pid)
            return pid > 1 && fence_has(&c->h->setup.fence, pid);
    return false;
}

/* How many walsenders of either set are still to confirm past `at`; -1: not known.  Those that had their time are ended.  One that
 * commits wait for has longer, for its standby would ask for its whole segment again. */
static int unconfirmed(struct change *c, lsn_t at, int64_t waited_ms)
{
    PGresult *r =
        pg_conn_query(c->h, pg_conn_cache_control(c->h),
                      "SELECT pid, application_name, flush_lsn FROM pg_stat_replication", ASK_MS, true);
    if (PQresultStatus(r) != PGRES_TUPLES_OK) {
        PQclear(r);
        return -1;
    }
    int n = 0, confirmed = 0;
    for (int i = 0; i < PQntuples(r); i++)
        confirmed += find_part(c, pg_conn_text(r, i, "application_name")) == PART_STAYS &&
                     pg_conn_lsn(r, i, "flush_lsn") > at;
    for (int i = 0; i < PQntuples(r); i++) {
        enum part part = find_part(c, pg_conn_text(r, i, "application_name"));
        if (part == PART_NONE || pg_conn_lsn(r, i, "flush_lsn") > at)
            continue;
        pid_t pid = (pid_t)pg_conn_number(r, i, "pid");
        bool needed = part == PART_STAYS && confirmed < c->order.set.k;
        n++;
        if (!c->senders_known && c->n_senders < SENDERS_MAX)
            c->senders[c->n_senders++] = pid;
        if (waited_ms > (needed ? CONFIRM_NEEDED_MS : CONFIRM_MS) && may_end(c, pid)) {
            kill(pid, SIGTERM);
            kill(pid, SIGCONT); /* one that somebody stopped hears no other */
        }
    }
    c->senders_known = true;
    PQclear(r);
    return n;
}

/* The set was given up meanwhile, and commits wait until PostgreSQL is told so. */
static bool is_superseded(struct change *c)
{
    pthread_mutex_lock(&c->h->lock);
    c->superseded = c->h->has_order && c->h->order.set.k == 0;
    pthread_mutex_unlock(&c->h->lock);
    return c->superseded;
}

static bool everyone_confirmed(struct change *c, lsn_t at)
{
    instant began = fence_now();
    while (in_time(c) && !is_superseded(c)) {
        if (unconfirmed(c, at, hand_ms_since(began)) == 0)
            return true;
        if (!hand_wait(c->h, -1, 0, POLL_MS))
            break;
    }
    return problem_fact(&c->why, "a WAL sender process has neither reported progress nor exited");
}

/* The whole order; *lsn is where it had come into force. */
static bool bring_into_force(struct change *c, lsn_t *lsn)
{
    struct hand *h = c->h;
    lsn_t at = 0;
    if (c->order.from_empty && !(set_names(c, true, &c->order.set) && commit_waits(c)))
        return false;
    bool proven = is_in_force_already(c);
    if (!set_names(c, false, &c->order.set) || !(proven || fresh_session_sees(c)))
        return false;
    if (!proven && (at = ask_position(h, "SELECT pg_logical_emit_message(true, 'pgmesh', 'in force') AS at", ORDER_MS)) == 0)
        return problem_fact(&c->why, "could not write a WAL record");
    if (!proven && !everyone_confirmed(c, at))
        return false;
    *lsn = ask_position(h, "SELECT pg_current_wal_insert_lsn() AS at", ASK_MS);
    return *lsn != 0 || problem_fact(&c->why, "PostgreSQL does not answer");
}

static void say(struct hand *h, const struct pg_sync_order *order, enum pg_progress progress, lsn_t lsn)
{
    hand_edit(h);
    h->sample.sync_seq = order->seq;
    h->sample.sync_progress = progress;
    h->sample.sync_lsn = lsn;
    hand_post(h);
}

bool pg_sync_work(struct hand *h)
{
    static struct hand_told told; /* Only the worker uses it. */
    uint32_t times;
    struct change c = {.h = h, .by = instant_add(fence_now(), span_ms(ORDER_MS))};
    pthread_mutex_lock(&h->lock);
    bool has = h->has_order;
    c.order = h->order;
    h->has_order = false;
    pthread_mutex_unlock(&h->lock);
    if (!has)
        return false;
    say(h, &c.order, PG_GOAL_RUNNING, 0);
    lsn_t lsn = 0;
    if (bring_into_force(&c, &lsn)) {
        hand_told_reached(&told);
        say(h, &c.order, PG_GOAL_REACHED, lsn);
        return true;
    }
    if (c.superseded)
        return true;
    /* An attempt that a new goal has interrupted says nothing about PostgreSQL. */
    if (!atomic_load(&h->interrupt) && hand_told_failed(&told, GOAL_PRIMARY, c.why.fact, fence_now(), &times))
        log_event(LOG_LEVEL_WARNING, "sync_failed",
                  "could not yet confirm that synchronous_standby_names is in effect: %.250s", c.why.fact);
    atomic_store(&h->refused_news, true); /* perhaps a right of our roles is missing */
    say(h, &c.order, PG_GOAL_FAILED, 0);
    return true;
}
