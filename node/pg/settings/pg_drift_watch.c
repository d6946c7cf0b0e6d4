#include "node/pg/settings/pg_drift_watch.h"

#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"

enum {
    PENDING_MS = 1000, /* a reload that has not taken effect by then is repeated */
    RETRY_MS = 1000,
    LIST_SIZE = 160
};

struct pg_drift pg_drift_expected(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    struct pg_drift expected = h->drift.expected;
    pthread_mutex_unlock(&h->lock);
    return expected;
}

static struct pg_guarded_values read_values(const PGresult *r)
{
    struct pg_guarded_values seen = {0};
    for (int i = 0; i < GUARDED_COUNT; i++) {
        int column = PQfnumber(r, pg_drift_name((enum pg_guarded)i));
        if (column >= 0 && !PQgetisnull(r, 0, column))
            seen.of[i] = PQgetvalue(r, 0, column);
    }
    return seen;
}

static void tell_changes(unsigned was, unsigned is, const struct pg_guarded_values *seen)
{
    for (int i = 0; i < GUARDED_COUNT; i++) {
        const char *name = pg_drift_name((enum pg_guarded)i);
        bool secret = i == GUARDED_PRIMARY_CONNINFO || i == GUARDED_RESTORE_COMMAND; /* may hold a password */
        if (is & ~was & 1u << i && secret)
            log_event(LOG_LEVEL_WARNING, "setting_drift", "%s was changed outside pgmesh", name);
        else if (is & ~was & 1u << i)
            log_event(LOG_LEVEL_WARNING, "setting_drift", "%s was changed to '%.200s' outside pgmesh", name,
                      seen->of[i]);
        else if (was & ~is & 1u << i)
            log_event(LOG_LEVEL_INFO, "setting_restored", "%s has pgmesh's value again", name);
    }
}

void pg_drift_observe(struct hand *h, const struct pg_drift *before, const PGresult *r)
{
    struct pg_drift_watch *w = &h->drift;
    if (!r || PQntuples(r) == 0)
        return;
    struct pg_guarded_values seen = read_values(r);
    pthread_mutex_lock(&h->lock);
    struct pg_drift_verdict v = pg_drift_judge(&w->expected, before, &seen);
    unsigned was = w->foreign;
    w->foreign = v.foreign;
    if (!v.pending)
        w->pending_since = instant_never();
    else if (instant_is_never(w->pending_since))
        w->pending_since = fence_now();
    bool overdue = v.pending && hand_ms_since(w->pending_since) >= PENDING_MS;
    pthread_mutex_unlock(&h->lock);
    tell_changes(was, v.foreign, &seen);
    atomic_store(&w->repair, v.foreign || overdue);
    if (v.foreign & ~was)
        eventfd_write(h->wake, 1);
}

/* Has the file been replaced, written to or removed since *known? */
static bool has_changed(struct hand *h, const char *name, const struct stat *known, struct stat *now)
{
    char path[FILE_PATH_SIZE];
    if (!hand_path(path, h->config->data_dir, "%s", name) || stat(path, now) < 0)
        memset(now, 0, sizeof *now);
    return !pg_config_same_file(known, now);
}

static bool strip_overrides(struct hand *h, unsigned *removed, struct problem *why)
{
    char list[LIST_SIZE];
    struct pg_drift expected = pg_drift_expected(h);
    if (!pg_config_strip_guarded(h, pg_drift_guarded(&expected), removed, why))
        return false;
    pg_drift_list(list, sizeof list, *removed);
    if (*removed)
        log_event(LOG_LEVEL_WARNING, "setting_removed",
                  "removed %s from postgresql.auto.conf: ALTER SYSTEM cannot change what pgmesh manages",
                  list);
    return true;
}

void pg_drift_repair(struct hand *h)
{
    struct pg_drift_watch *w = &h->drift;
    struct problem why = {0};
    struct stat auto_conf, own_conf;
    if (!h->conf_known || !instant_due_any(fence_now(), w->retry_at))
        return;
    bool asked = atomic_exchange(&w->repair, false);
    bool altered = has_changed(h, "postgresql.auto.conf", &w->auto_conf, &auto_conf);
    bool edited = has_changed(h, "pgmesh.conf", &w->own_conf, &own_conf);
    if (!asked && !altered && !edited)
        return;
    if (edited && !w->failure_told)
        log_event(LOG_LEVEL_WARNING, "setting_removed",
                  "pgmesh.conf was changed outside pgmesh, and is written again");
    unsigned removed = 0;
    bool ok = strip_overrides(h, &removed, &why);
    if (ok)
        w->auto_conf = auto_conf;
    if (asked || edited)
        ok = pg_config_write(h, &h->conf, &why) && ok;
    if (asked || edited || removed)
        pg_process_reload(h);
    if (!ok && !w->failure_told)
        log_problem(LOG_LEVEL_ERROR, "configuration_failed", &why);
    w->failure_told = !ok;
    if (!ok || (asked && !edited && !removed)) /* no cause was found, so the same may be needed again */
        w->retry_at = instant_add(fence_now(), span_ms(RETRY_MS));
}
