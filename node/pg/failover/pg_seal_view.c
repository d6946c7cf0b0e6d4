#include "node/pg/failover/pg_seal_view.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_stop.h"
#include "node/pg/state/hand_state.h"

enum {
    ASK_MS = 2000,
    /* Sessions that hold up replay are terminated after this time, because the failover waits for it. */
    BLOCKED_MS = 20,
    PRESS_MS = 100, /* how long the WAL receiver may take to exit before we signal it */
    PRESS_AGAIN_MS = 500,
    /* This is the last resort, because killing the receiver crashes the server. */
    PRESS_HARD_MS = 3000,
    RESTORE_MS = 300 /* how long we wait for a running restore_command before killing it */
};

/* Reads the standby's WAL sources and replay state.  It avoids the view pg_stat_activity, which would lock pg_authid
 * and pg_database, and pg_stat_wal_receiver, which hides a receiver that is still connecting. */
static const char VIEW_SQL[] =
    "SET LOCAL lock_timeout = 500;"
    "WITH a AS (SELECT pid, backend_type, wait_event, wait_event_type FROM pg_stat_get_activity(NULL))"
    " SELECT current_setting('primary_conninfo') <> '' OR current_setting('restore_command') <> '' AS source,"
    " (SELECT max(pid) FROM a WHERE backend_type = 'walreceiver') AS receiver,"
    " pg_last_wal_receive_lsn() AS received, pg_last_wal_replay_lsn() AS replayed,"
    " pg_is_wal_replay_paused() AS paused, pid AS startup, wait_event AS doing, " PG_SWITCH_HELD_UP
    " AS held_up FROM (SELECT 1) one LEFT JOIN a ON backend_type = 'startup'";

bool pg_seal_view_read(struct hand *h, struct pg_seal_view *v)
{
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h), VIEW_SQL, ASK_MS, true);
    bool ok = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (ok) {
        const char *doing = pg_conn_text(r, 0, "doing");
        *v = (struct pg_seal_view){.has_source = pg_conn_bool(r, 0, "source"),
                                   .receiver = (pid_t)pg_conn_number(r, 0, "receiver"),
                                   .startup = (pid_t)pg_conn_number(r, 0, "startup"),
                                   .paused = pg_conn_bool(r, 0, "paused"),
                                   .waits = strcmp(doing, "RecoveryRetrieveRetryInterval") == 0,
                                   .conflict = pg_conn_bool(r, 0, "held_up"),
                                   .restoring = strcmp(doing, "RestoreCommand") == 0,
                                   .received = pg_conn_lsn(r, 0, "received"),
                                   .replayed = pg_conn_lsn(r, 0, "replayed")};
    }
    PQclear(r);
    return ok;
}

void pg_seal_view_signal(struct hand *h, pid_t pid, int signal)
{
    if (pid > 1 && fence_has(&h->setup.fence, pid))
        kill(pid, signal);
}

/* Terminates the sessions that match `condition`. It uses a signal, because pg_terminate_backend() would
 * refuse to end a superuser's. */
static void terminate_sessions(struct hand *h, const char *condition, const char *why)
{
    char sql[320];
    snprintf(sql, sizeof sql,
             "WITH a AS (SELECT * FROM pg_stat_get_activity(NULL)) SELECT pid FROM a WHERE %s", condition);
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    int n = r ? PQntuples(r) : 0;
    for (int i = 0; i < n; i++)
        pg_seal_view_signal(h, (pid_t)pg_conn_number(r, i, "pid"), SIGTERM);
    if (n)
        log_event(LOG_LEVEL_WARNING, "sessions_terminated", "terminated %d sessions that %s", n, why);
    PQclear(r);
}

bool pg_seal_view_identify(struct hand *h, uint32_t *timeline)
{
    struct pg_control control = {0};

    /* Free a replication connection if all are in use.  No standby needs to stream from us during a failover. */
    if (!pg_conn_cache_walsender(h))
        terminate_sessions(h,
                           "backend_type = 'walsender' AND current_setting('max_wal_senders')::int"
                           " <= (SELECT count(*) FROM a WHERE backend_type = 'walsender')",
                           "used the last free replication connection");

    /* Fall back to the control file if the connection is refused or waits for a lock.  Its timeline can lag
     * behind replay, but the files in pg_wal then show the later one. */
    PGresult *id = pg_conn_query(h, h->walsender, "IDENTIFY_SYSTEM", ASK_MS, true);
    if (PQresultStatus(id) == PGRES_TUPLES_OK) {
        control.timeline = (uint32_t)pg_conn_number(id, 0, "timeline");
        control.system_id = pg_conn_number(id, 0, "systemid");
    } else if (!atomic_load(&h->interrupt)) {
        pg_process_control(h, &control, NULL);
    }
    PQclear(id);
    if (control.timeline == 0)
        return false;

    *timeline = control.timeline;
    hand_edit(h);
    h->sample.system_id = control.system_id;
    pthread_mutex_unlock(&h->lock);
    return true;
}

/* Forces the WAL receiver to exit.  The startup process normally stops it, but may be busy, and either may have been
 * suspended by SIGSTOP.  Killing the receiver crashes the server, which is then restarted without a WAL source. */
static void press_receiver(struct hand *h, const struct pg_seal_view *v, int64_t waited_ms)
{
    bool hard = waited_ms >= PRESS_HARD_MS;
    pg_seal_view_signal(h, v->startup, SIGCONT);
    if (!v->receiver)
        return;
    log_event(LOG_LEVEL_WARNING, "receiver_ended",
              "the WAL receiver did not exit within %d ms and is being %s", (int)waited_ms,
              hard ? "killed" : "terminated");
    pg_seal_view_signal(h, v->receiver, hard ? SIGKILL : SIGTERM);
    pg_seal_view_signal(h, v->receiver, SIGCONT);
}

void pg_seal_view_push(struct hand *h, const struct pg_seal_view *v, struct pg_seal_push *push)
{
    int64_t waited_ms = hand_ms_since(push->began);
    if (v->paused)
        pg_conn_command(h, pg_conn_cache_control(h), "SELECT pg_wal_replay_resume()", ASK_MS, true);
    if (v->conflict && !push->terminated_sessions && waited_ms > BLOCKED_MS) {
        terminate_sessions(h, "backend_type = 'client backend' AND application_name <> 'pgmesh'",
                           "could block WAL replay");
        push->terminated_sessions = true;
    }
    /* Kill a restore_command that is still running, because it could deliver WAL after we have reported the end of the
     * WAL.  PostgreSQL then stops, and is restarted without a WAL source. */
    if (v->restoring && waited_ms >= RESTORE_MS && pg_stop_commands(h, v->startup) > 0)
        log_event(LOG_LEVEL_WARNING, "restore_ended",
                  "restore_command did not finish within %d ms and is being killed", (int)waited_ms);
    if (waited_ms >= PRESS_MS + (int64_t)push->presses * PRESS_AGAIN_MS) {
        press_receiver(h, v, waited_ms);
        push->presses++;
    }
}
