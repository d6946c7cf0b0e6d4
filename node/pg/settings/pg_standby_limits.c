#include "node/pg/settings/pg_standby_limits.h"

#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"

enum {
    /* The primary's start waits for the standbys' answers. */
    ASK_MS = 500,
    RESUME_MS = 2000
};

struct least {
    uint32_t of[LEAST_COUNT];
};

static bool read_control(struct hand *h, struct least *out)
{
    struct pg_control c;
    if (!pg_process_control(h, &c, NULL))
        return false;
    *out = (struct least){.of = {[LEAST_CONNECTIONS] = c.max_connections,
                                 [LEAST_WORKER_PROCESSES] = c.max_worker_processes,
                                 [LEAST_WAL_SENDERS] = c.max_wal_senders,
                                 [LEAST_PREPARED] = c.max_prepared,
                                 [LEAST_LOCKS] = c.max_locks}};
    return true;
}

/* A primary's limits change only with a restart, so pg_controldata runs once for each postmaster. */
static bool read_running_primary(struct hand *h, struct least *out)
{
    static thread_local struct least limits;
    static thread_local pid_t known_for;
    pid_t primary = hand_phase_now(h) == PG_PRIMARY ? h->postmaster : 0;

    if (primary != known_for)
        known_for = primary != 0 && read_control(h, &limits) ? primary : 0;
    *out = limits;
    return known_for != 0;
}

static struct least read_configured(struct hand *h, const struct pg_config_state *s)
{
    struct least out;
    struct pg_config_state own = *s;
    pg_config_read_own(h, &own);
    for (int i = 0; i < LEAST_COUNT; i++)
        out.of[i] = pg_config_wants(h->config, &own, (enum pg_least)i, h->setup.n_members);
    pg_config_forget_own(&own);
    return out;
}

/* Sets s->least to the primary's value for each limit, such as max_connections, that is configured lower on this
 * standby.  Returns true if there is any. */
static bool raise_to_primary(struct hand *h, struct pg_config_state *s)
{
    struct least primary, wants = read_configured(h, s);
    bool raised = false;
    if (!read_control(h, &primary))
        return false;
    /* A configured value of 0 means unknown, except for max_prepared_transactions.  An unknown limit is
     * raised only after a start has failed. */
    for (int i = 0; i < LEAST_COUNT; i++) {
        bool less = wants.of[i] < primary.of[i] && (wants.of[i] || i == LEAST_PREPARED || h->stillborn);
        s->least[i] = less ? primary.of[i] : 0;
        raised = raised || less;
    }
    return raised;
}

/* Reports whether a limit such as max_connections has been lowered since this primary started.  Applying the new value
 * takes a restart and not a switchover, because the promoted standby would keep the old one. */
static void tell_lowered(struct hand *h)
{
    struct least runs;
    bool lowered = false, known = read_running_primary(h, &runs);
    struct least wants = known ? read_configured(h, &h->conf) : runs;
    for (int i = 0; known && i < LEAST_COUNT; i++)
        lowered = lowered || (wants.of[i] < runs.of[i] && (wants.of[i] || i == LEAST_PREPARED));
    hand_edit(h);
    h->sample.restart_here = lowered;
    pthread_mutex_unlock(&h->lock);
}

void pg_standby_limits_settle(struct hand *h)
{
    struct pg_config_state s = h->conf;
    tell_lowered(h);
    if (hand_phase_now(h) != PG_RECOVERY || !h->conf_known)
        return;
    raise_to_primary(h, &s);
    hand_edit(h);
    memcpy(h->conf.least, s.least, sizeof s.least);
    pthread_mutex_unlock(&h->lock);
}

void pg_standby_limits_of_standby(struct hand *h, struct pg_config_state *s)
{
    if (raise_to_primary(h, s))
        log_event(
            LOG_LEVEL_INFO, "settings_of_primary",
            "starting PostgreSQL with the primary's max_connections and related limits, because a standby "
            "must not have lower values");
}

/* ---- a primary and its standbys ------------------------------------------------------------------------ */

static const char RUNNING_SQL[] =
    "SELECT pg_is_in_recovery() AS standby, current_setting('max_connections') AS v0,"
    " current_setting('max_worker_processes') AS v1, current_setting('max_wal_senders') AS v2,"
    " current_setting('max_prepared_transactions') AS v3, current_setting('max_locks_per_transaction') AS v4";

/* Finds the lowest limits among the standbys that answer.  A stopped standby does not matter, because it
 * starts with its primary's values. */
static bool ask_standbys(struct hand *h, struct least *lowest)
{
    PGconn *begun[MEMBERS_MAX] = {NULL};
    unsigned n = h->setup.n_members;
    bool any = false;

    for (unsigned i = 0; i < n; i++) /* Connect to all at once, because the primary's start waits for this. */
        if (h->setup.members[i].id != h->setup.self)
            begun[i] = pg_conn_begin(h, PG_CONN_REWIND, &h->setup.members[i]);

    instant end = instant_add(fence_now(), span_ms(ASK_MS));
    for (unsigned i = 0; i < n; i++) {
        int64_t left = span_to_ms(instant_elapsed_least(end, fence_now()));
        int timeout_ms = left > 1 ? (int)left : 1;
        PGconn *c = begun[i] ? pg_conn_finish(h, begun[i], timeout_ms, true, NULL, NULL, 0) : NULL;
        PGresult *r = c ? pg_conn_query(h, c, RUNNING_SQL, ASK_MS, true) : NULL;
        if (PQresultStatus(r) == PGRES_TUPLES_OK && pg_conn_bool(r, 0, "standby")) {
            for (int k = 0; k < LEAST_COUNT; k++) {
                uint32_t has = (uint32_t)pg_conn_number(r, 0, (char[]){'v', (char)('0' + k), '\0'});
                lowest->of[k] = !any || has < lowest->of[k] ? has : lowest->of[k];
            }
            any = true;
        }
        PQclear(r);
        PQfinish(c);
    }
    return any;
}

void pg_standby_limits_of_primary(struct hand *h, struct pg_config_state *s)
{
    struct least had, lowest, wants = read_configured(h, s);
    bool more = false, held = false;
    if (h->goal.kind == GOAL_INIT || !read_control(h, &had))
        return;
    for (int i = 0; i < LEAST_COUNT; i++)
        more = more || wants.of[i] > had.of[i];
    if (!more || !ask_standbys(h, &lowest))
        return;
    for (int i = 0; i < LEAST_COUNT; i++)
        if (wants.of[i] > had.of[i] && wants.of[i] > lowest.of[i]) {
            uint32_t kept = lowest.of[i] > had.of[i] ? lowest.of[i] : had.of[i];
            s->least[i] = kept != 0 ? kept : LEAST_ZERO;
            held = true;
        }
    if (held)
        log_event(
            LOG_LEVEL_WARNING, "settings_of_standbys",
            "starting PostgreSQL with its previous max_connections and related limits, because a running "
            "standby has lower values and must be restarted first");
}

/* ---- while the server runs ----------------------------------------------------------------------------- */

/* Restarts a standby whose replay has paused because its limits are too low.  PostgreSQL shuts down when such
 * a pause is resumed, and the next start uses the primary's values. */
static void catch_up(struct hand *h)
{
    enum { STANDS = PREFLIGHT_PARAMETERS | PREFLIGHT_REPLAY_PAUSED };
    if ((hand_sample(h).preflight & STANDS) != STANDS || h->goal.kind != GOAL_FOLLOW ||
        !pg_conn_cache_control(h))
        return;
    log_event(
        LOG_LEVEL_WARNING, "settings_too_low",
        "restarting PostgreSQL: replay has stopped because max_connections or a related limit is lower than "
        "on the primary");
    PQclear(pg_conn_query(h, h->control, "SELECT pg_wal_replay_resume()", RESUME_MS, true));
}

void pg_standby_limits_watch(struct hand *h)
{
    struct least primary;
    bool standby = hand_phase_now(h) == PG_RECOVERY, held = false, free = false;
    for (int i = 0; i < LEAST_COUNT; i++)
        held = held || h->conf.least[i];
    tell_lowered(h);
    if (standby)
        catch_up(h);
    if (!held || !h->conf_known || !read_control(h, &primary))
        return;
    hand_edit(h);
    for (int i = 0; i < LEAST_COUNT; i++)
        if (h->conf.least[i] && (!standby || primary.of[i] < h->conf.least[i])) {
            h->conf.least[i] = 0; /* The running server keeps the value, which is on its command line. */
            free = true;
        }
    pthread_mutex_unlock(&h->lock);
    if (free)
        atomic_store(&h->conf_news, true);
}
