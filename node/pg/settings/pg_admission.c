#include "node/pg/settings/pg_admission.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/procfs.h"
#include "mesh/wire/admission.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_hba_gate.h"

enum { RETRY_MS = 2000, ASK_MS = 500, GATE_ROOM = 256, PROCESSES_MAX = 16384, TITLE_SIZE = 512 };

static const char HBA[] = "pgmesh_hba.conf";

static bool must_close(const struct hand *h, const struct pg_config_state *s)
{
    return !s->nobody && !admission_is_safe(h->setup.self, &h->goal, &s->sync, NULL, 0);
}

void pg_admission_prepare(struct hand *h, const struct pg_config_state *s)
{
    h->closed = must_close(h, s);
}

static void report_state(struct hand *h)
{
    hand_edit(h);
    h->sample.closed = h->closed;
    h->admission.until = 0;
    pthread_mutex_unlock(&h->lock);
    if (h->closed)
        log_event(LOG_LEVEL_INFO, "admission_closed",
                  "refusing application connections until the standbys have received all of this primary's "
                  "WAL");
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Tells from its title whether a child of the postmaster may serve an application.  A session's title has the form
 * "postgres: [CLUSTER: ][walsender ]USER DATABASE HOST(PORT) ...".  Until the client has named its user, the process
 * still has the postmaster's command line. */
static bool may_serve_application(pid_t pid)
{
    char title[TITLE_SIZE];
    if (procfs_read(pid, "cmdline", title, sizeof title) == 0)
        return false;
    if (!starts_with(title, "postgres: "))
        return true;
    const char *user = title;
    /* cluster_name can be any text. */
    for (const char *colon = strstr(user, ": "); colon; colon = strstr(user, ": "))
        user = colon + 2;
    if (starts_with(user, "walsender "))
        user += strlen("walsender ");
    bool is_own = starts_with(user, "pgmesh ") || starts_with(user, "pgmesh_");
    return !is_own && (strchr(user, '(') || strstr(user, " [local]"));
}

/* Terminates the applications' sessions, which would otherwise survive the promotion.  This sends SIGTERM itself,
 * because pg_terminate_backend() would not let our role terminate a superuser's session.
 *
 * A connection that is still logging in keeps the pg_hba rules that the postmaster had when it arrived, and
 * pg_stat_activity does not list it.  So we go through the postmaster's children, and judge those that are not
 * listed by their titles.  That also covers a server that answers no query. */
static void end_sessions(struct hand *h)
{
    static const char sql[] =
        "SELECT pid, datid IS NOT NULL AND backend_type IN ('client backend', 'walsender')"
        " AND application_name <> 'pgmesh' AND NOT starts_with(application_name, 'pgmesh_')"
        " AND pid <> pg_backend_pid() AS is_application"
        " FROM pg_stat_get_activity(NULL)"
        " WHERE backend_type NOT IN ('client backend', 'walsender') OR datid IS NOT NULL";
    static pid_t pids[PROCESSES_MAX]; /* Only the worker thread uses this. */

    PGresult *r = h->seal.sessionless ? NULL : pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    int n = fence_list(&h->setup.fence, pids, PROCESSES_MAX);
    for (int i = 0; i < n; i++) {
        struct procfs_stat stat;
        if (!procfs_read_stat(pids[i], &stat) || stat.parent != h->postmaster)
            continue;

        int row = 0;
        while (row < PQntuples(r) && (pid_t)pg_conn_number(r, row, "pid") != pids[i])
            row++;
        if (row < PQntuples(r) ? pg_conn_bool(r, row, "is_application") : may_serve_application(pids[i]))
            kill(pids[i], SIGTERM);
    }
    PQclear(r);
}

/* Adds the rules that reject applications to the existing pgmesh_hba.conf, without regenerating it.  The user's pg_hba
 * file may since have gained an error or vanished, and PostgreSQL would then keep the old rules, which admit
 * applications. */
static bool close_present_file(struct hand *h)
{
    char *present = pg_config_read_file(h, HBA, NULL);
    size_t size = present ? strlen(present) + GATE_ROOM : 0;
    char *text = present ? realloc(present, size) : NULL;
    if (!text) {
        free(present);
        return false;
    }
    pg_hba_open(text);
    bool ok = pg_hba_close(text, size) != 0 && pg_config_put_file(h, HBA, text, NULL);
    free(text);
    return ok;
}

bool pg_admission_close(struct hand *h)
{
    struct problem why = {0};
    if (!must_close(h, &h->conf))
        return true;
    if (!h->closed) {
        h->closed = true;
        if (!close_present_file(h) && !pg_config_write_hba(h, &why)) {
            h->closed = false;
            log_problem(LOG_LEVEL_ERROR, "pg_hba-failed", &why);
            return false;
        }
        pg_process_reload(h);
        report_state(h);
    }
    end_sessions(h);
    return true;
}

void pg_admission_resume(struct hand *h)
{
    char *text = pg_config_read_file(h, HBA, NULL);
    if (text)
        h->closed = pg_hba_open(text);
    free(text);
    report_state(h);
}

/* Tells whether applications may be admitted again. */
static bool may_open(const struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    if (!h->conf_known)
        return false;
    if (h->sample.phase == PG_RECOVERY) /* The server is a standby: its promotion was canceled. */
        return h->conf.nobody;
    const struct pg_sample *seen = h->admission.until ? &h->sample : NULL;
    return !h->conf.nobody &&
           admission_is_safe(h->setup.self, &h->goal, &h->conf.sync, seen, h->admission.until);
}

void pg_admission_observe(struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    if (!h->closed)
        return;
    if (!h->admission.until)
        h->admission.until = h->sample.lsn;
    if (may_open(h))
        eventfd_write(h->wake, 1);
}

/* Removes the rejecting rules from the existing pgmesh_hba.conf, and regenerates the file only if that fails.
 * A regenerated file could contain an error that the user has made since, and PostgreSQL would then keep the
 * old rules and go on rejecting applications. */
void pg_admission_open(struct hand *h)
{
    struct problem why = {0};
    pthread_mutex_lock(&h->lock);
    bool may = h->closed && may_open(h) && instant_due_any(fence_now(), h->admission.retry_at);
    pthread_mutex_unlock(&h->lock);
    if (!may)
        return;

    char *text = pg_config_read_file(h, HBA, &why);
    bool ok = text && (!pg_hba_open(text) || pg_config_put_file(h, HBA, text, &why));
    free(text);

    /* pg_config_write_hba() leaves the rejecting rules out only if the flag is already clear. */
    h->closed = false;
    if (!ok && !pg_config_write_hba(h, &why)) {
        h->closed = true;
        h->admission.retry_at = instant_add(fence_now(), span_ms(RETRY_MS));
        log_problem(LOG_LEVEL_ERROR, "pg_hba-failed", &why);
        return;
    }

    pg_process_reload(h);
    hand_edit(h);
    h->sample.closed = false;
    hand_post(h);
    log_event(LOG_LEVEL_INFO, "admission_open", "accepting application connections");
}
