#include "node/pg/settings/pg_drift_watch.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_config_fallback.h"
#include "mesh/io/config/pgconf.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"

enum {
    PENDING_MS = 1000, /* a reload that has not taken effect by then is repeated */
    VOID_MS = 3000,    /* Reloads count as failed if a setting is wrong this long, in VOID_PROBES queries. */
    VOID_PROBES = 5,
    /* The probe keeps asking for a repair until the reload has taken effect. */
    RETRY_MS = 1000,
    /* The user's files are validated in advance, so that a failover seldom has to wait for that. */
    CHECK_FILES_MS = 5000,
    SETTLE_MS = 1000, /* how long all server processes may take to apply a reload */
    CONNECT_MS = 2000,
    CHECKPOINT_MS = 120000,
    LIST_SIZE = 160
};

enum {
    STANDBY_NAMES = 1u << GUARDED_STANDBY_NAMES,
    FSYNC = 1u << GUARDED_FSYNC,
    FULL_PAGE_WRITES = 1u << GUARDED_FULL_PAGE_WRITES,
    RESTORE_COMMAND = 1u << GUARDED_RESTORE_COMMAND,
    UPSTREAM = 1u << GUARDED_PRIMARY_CONNINFO | RESTORE_COMMAND,
    ALWAYS_GUARDED = ((1u << GUARDED_COUNT) - 1) & ~RESTORE_COMMAND
};

/* ---- reporting to the core ----------------------------------------------------------------------------- */

static uint32_t find_drift(const struct pg_drift_watch *w)
{
    bool stuck = w->wrong_probes >= VOID_PROBES && hand_ms_since(w->wrong_since) >= VOID_MS;
    unsigned wrong = w->foreign | w->unflushed | (stuck ? pg_drift_find_unsafe(&w->expected, w->pending) : 0);
    return (wrong & STANDBY_NAMES ? DRIFT_SYNC_NAMES : 0) | (wrong & FSYNC ? DRIFT_FSYNC : 0) |
           (wrong & FULL_PAGE_WRITES ? DRIFT_FULL_PAGE_WRITES : 0) | (wrong & UPSTREAM ? DRIFT_UPSTREAM : 0) |
           (w->weak_commits || w->early_subscription ? DRIFT_SYNC_COMMIT : 0) | (stuck ? DRIFT_RELOAD : 0);
}

/* Stores the current drift in h->sample, reports any change to the core, and releases the lock that hand_edit()
 * took.  `found` is the set of settings that were just found to have been changed outside pgmesh. */
static void publish(struct hand *h, unsigned found, bool primary)
{
    HAND_ASSERT_LOCKED(h);

    struct pg_drift_watch *w = &h->drift;
    if (found & (FSYNC | FULL_PAGE_WRITES)) {
        w->unflushed |= found & (FSYNC | FULL_PAGE_WRITES);
        w->unflushed_at = fence_now();
    }
    bool counts = primary && found & STANDBY_NAMES;
    uint32_t was = h->sample.drift, is = find_drift(w);
    h->sample.drift = is;
    h->sample.sync_drifts += counts;
    hand_post_if(h, counts || is != was);
    if (is & ~was & DRIFT_RELOAD)
        log_event(LOG_LEVEL_ERROR, "reload_void",
                  "PostgreSQL does not apply the settings that pgmesh writes; see the PostgreSQL log");
}

static bool runs_as_primary(const struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    return h->sample.phase == PG_PRIMARY || h->sample.phase == PG_PROMOTING;
}

/* ---- observing ------------------------------------------------------------------------------------------------ */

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
        /* These two values may contain a password, so they are not logged. */
        bool secret = i == GUARDED_PRIMARY_CONNINFO || i == GUARDED_RESTORE_COMMAND;
        if (is & ~was & 1u << i && secret)
            log_event(LOG_LEVEL_WARNING, "setting_drift", "%s was changed outside pgmesh", name);
        else if (is & ~was & 1u << i)
            log_event(LOG_LEVEL_WARNING, "setting_drift", "%s was changed to '%.200s' outside pgmesh", name,
                      seen->of[i]);
        else if (was & ~is & 1u << i)
            log_event(LOG_LEVEL_INFO, "setting_restored",
                      "%s has been restored to the value that pgmesh sets", name);
    }
}

void pg_drift_observe(struct hand *h, const struct pg_drift *before, const PGresult *r)
{
    struct pg_drift_watch *w = &h->drift;
    if (!r || PQntuples(r) == 0)
        return;
    struct pg_guarded_values seen = read_values(r);
    hand_edit(h);
    struct pg_drift_verdict v = pg_drift_judge(&w->expected, before, &seen);
    if (h->sample.phase == PG_PRIMARY)
        pg_drift_note_primary(&w->expected, &seen);

    unsigned was = w->foreign;
    w->foreign = v.foreign;
    w->pending = v.pending;
    w->wrong_probes = v.foreign || v.pending ? w->wrong_probes + 1 : 0;
    if (w->wrong_probes == 1)
        w->wrong_since = fence_now();
    bool overdue = v.pending && hand_ms_since(w->wrong_since) >= PENDING_MS;
    publish(h, v.foreign & ~(was & STANDBY_NAMES), runs_as_primary(h));
    tell_changes(was, v.foreign, &seen);
    atomic_store(&w->repair, v.foreign || overdue);
    if (v.foreign & ~was)
        eventfd_write(h->wake, 1);
}

void pg_drift_observe_commits(struct hand *h, bool weak, bool early_subscription)
{
    hand_edit(h);
    bool was = h->drift.weak_commits, was_early = h->drift.early_subscription;
    h->drift.weak_commits = weak;
    h->drift.early_subscription = early_subscription;
    publish(h, 0, false);
    if (early_subscription && !was_early)
        log_event(LOG_LEVEL_WARNING, "setting_drift",
                  "a subscription can confirm rows that the standbys have not received yet, so a failover "
                  "before they have caught up is not proven");
    if (weak && !was)
        log_event(LOG_LEVEL_WARNING, "setting_drift",
                  "synchronous_commit is off, local or remote_write for the server, a role, a database or a "
                  "subscription, so commits can be lost in a failover; pgmesh leaves the setting unchanged");
    else if (was && !weak)
        log_event(LOG_LEVEL_INFO, "setting_restored",
                  "synchronous_commit has a safe value again for the "
                  "server and for all roles, databases and subscriptions");
}

void pg_drift_forget(struct hand *h)
{
    hand_edit(h);
    h->drift.foreign = h->drift.pending = h->drift.wrong_probes = 0;
    publish(h, 0, false);
}

static unsigned find_guarded(struct hand *h)
{
    struct pg_drift expected = pg_drift_expected(h);
    return ALWAYS_GUARDED | pg_drift_guarded(&expected);
}

/* Returns the settings in `set` that postgresql.auto.conf overrides, directly or through an include. */
static unsigned find_overrides(struct hand *h, unsigned set)
{
    char path[FILE_PATH_SIZE];
    hand_files_as_postgres(h, true);
    char *text = hand_path(path, h->config->data_dir, "postgresql.auto.conf") ? pgconf_flatten(path) : NULL;
    hand_files_as_postgres(h, false);
    unsigned found = text ? pg_drift_strip(text, set) : 0;
    free(text);
    return found;
}

static void report_found(struct hand *h, unsigned found)
{
    hand_edit(h);
    publish(h, found, runs_as_primary(h));
}

void pg_drift_observe_auto(struct hand *h)
{
    unsigned found = find_overrides(h, find_guarded(h));
    if (!found)
        return;
    report_found(h, found);
    eventfd_write(h->wake, 1);
}

/* ---- repairing ------------------------------------------------------------------------------------------------ */

/* Tells whether the file has been replaced, modified or removed since its status was *known.  Sets *now. */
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
    *removed = find_overrides(h, find_guarded(h));
    if (!*removed)
        return true;
    report_found(h, *removed);
    if (!pg_config_strip_guarded(h, *removed, why))
        return false;
    pg_drift_list(list, sizeof list, *removed);
    log_event(LOG_LEVEL_WARNING, "setting_removed",
              "removed %s from postgresql.auto.conf: ALTER SYSTEM must not be used for parameters that "
              "pgmesh manages",
              list);
    return true;
}

/* Validates the user's configuration files periodically, so that a failover need not wait for the validation
 * when it disconnects this standby from its primary.  Returns true if the files have changed. */
static bool check_owners_files(struct hand *h)
{
    if (!h->files.replaced && !instant_due_any(fence_now(), h->drift.check_at))
        return false;
    h->drift.check_at = instant_add(fence_now(), span_ms(CHECK_FILES_MS));
    return pg_config_fallback_check(h);
}

/* A standby's pgmesh.conf repeats the user's restore_command, and would hide a new value, so this updates the copy.
 * The server is reloaded only if the copy changes, because the user may not want other edits applied yet. */
static void refresh_restore_command(struct hand *h)
{
    if (!h->conf.upstream || h->conf.sealed || h->files.verdict != FILES_ACCEPTED)
        return;
    char *before = pg_config_read_file(h, "pgmesh.conf", NULL);
    char *after =
        before && pg_config_write(h, &h->conf, NULL) ? pg_config_read_file(h, "pgmesh.conf", NULL) : NULL;
    if (after && strcmp(before, after) != 0)
        pg_process_reload(h);
    free(before);
    free(after);
}

void pg_drift_repair(struct hand *h)
{
    struct pg_drift_watch *w = &h->drift;
    struct problem why = {0};
    struct stat auto_conf, own_conf;

    if (!h->conf_known || (w->failure_told && !instant_due_any(fence_now(), w->retry_at)))
        return;
    bool asked = instant_due_any(fence_now(), w->retry_at) && atomic_exchange(&w->repair, false);
    bool altered = has_changed(h, "postgresql.auto.conf", &w->auto_conf, &auto_conf);
    bool edited = has_changed(h, "pgmesh.conf", &w->own_conf, &own_conf);
    bool owners_changed = check_owners_files(h);

    /* If pgmesh.conf uses a saved copy in place of the user's invalid files, rewrite it when those files change,
     * because they may be valid again. */
    bool write = (owners_changed && h->files.replaced) || asked || edited;
    if (owners_changed && !write)
        refresh_restore_command(h);
    if (!write && !altered)
        return;

    /* We do not know what an edit changed, so assume that it affected all of these settings.  A file that is missing or
     * on a failed disk changes none, because PostgreSQL then ignores a reload.  The standbys must stay able to take over. */
    if (edited && S_ISREG(own_conf.st_mode) && !w->failure_told) {
        report_found(h, STANDBY_NAMES | FSYNC | FULL_PAGE_WRITES);
        log_event(LOG_LEVEL_WARNING, "setting_removed",
                  "pgmesh.conf was changed outside pgmesh; rewriting it");
    }

    unsigned removed = 0;
    bool ok = strip_overrides(h, &removed, &why);
    if (ok)
        w->auto_conf = auto_conf;
    if (write || removed) {
        ok = pg_config_write(h, &h->conf, &why) && ok;
        pg_process_reload(h);
    }

    if (!ok && !w->failure_told)
        log_problem(LOG_LEVEL_ERROR, "configuration_failed", &why);
    w->failure_told = !ok;
    /* Limit the retries, because the probe keeps requesting a repair until the reload has taken effect. */
    if (!ok || asked)
        w->retry_at = instant_add(fence_now(), span_ms(RETRY_MS));
}

void pg_drift_review(struct hand *h)
{
    struct pg_control control;
    struct stat auto_conf;
    if (!has_changed(h, "postgresql.auto.conf", &h->drift.auto_conf, &auto_conf))
        return;
    h->drift.auto_conf = auto_conf;
    unsigned found = find_overrides(h, STANDBY_NAMES | FSYNC | FULL_PAGE_WRITES);
    /* Overrides in an existing server that pgmesh is just taking over are not drift, because pgmesh has never relied on
     * that server's settings. */
    if (!found || pg_process_adopts(h))
        return;
    bool primary = !pg_process_control(h, &control, NULL) || !control.standby;
    hand_edit(h);
    publish(h, found, primary);
}

/* ---- flushing ------------------------------------------------------------------------------------------------- */

static bool run_checkpoint(struct hand *h)
{
    PGconn *c = pg_conn_open(h, PG_CONN_DUTY, NULL, CONNECT_MS, false, NULL, NULL, 0);
    bool done = c && pg_conn_command(h, c, "CHECKPOINT", CHECKPOINT_MS, false);
    PQfinish(c);
    return done;
}

void pg_drift_flush(struct hand *h)
{
    struct pg_drift_watch *w = &h->drift;
    pthread_mutex_lock(&h->lock);
    unsigned owed = w->unflushed;
    instant found_at = w->unflushed_at;
    enum pg_phase phase = h->sample.phase;
    bool restored = !((w->foreign | w->pending) & owed) && hand_ms_since(found_at) >= SETTLE_MS;
    pthread_mutex_unlock(&h->lock);
    if (!owed || !restored || (phase != PG_PRIMARY && phase != PG_RECOVERY))
        return;
    if (owed & FSYNC && !pg_dir_sync_server(h->config->data_dir))
        return;
    /* Only a primary needs a checkpoint, because a standby writes no WAL. */
    if (owed & FULL_PAGE_WRITES && phase == PG_PRIMARY && !run_checkpoint(h))
        return;
    hand_edit(h);
    if (w->unflushed_at.boot_ns == found_at.boot_ns)
        w->unflushed = 0;
    publish(h, 0, false);
}
