#include "node/pg/restore/pg_backup_watch.h"

#include <inttypes.h>

#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

enum {
    LOOK_MS = 1000,   /* A command that must stop waits for this. */
    ASK_MS = 3000,    /* The history files are read only once, so a busy server gets more time. */
    REOPEN_MS = 5000, /* Each refused login is a line in the server's log. */
    SQL_SIZE = 1024
};

void pg_backup_watch_look(struct pg_backup_watch *w, struct hand *h, const struct backup_order *order)
{
    char sql[SQL_SIZE];

    if (w->has_seen_backup || (w->session == NULL && hand_ms_since(w->opened) < REOPEN_MS))
        return;
    if (w->session == NULL) {
        w->session = pg_conn_open(h, PG_CONN_LOCAL, NULL, LOOK_MS, false, NULL, NULL, 0);
        w->opened = fence_now();
    }
    if (w->session == NULL)
        return;

    /* A session shows its last statement until the next one, and so for most of a backup.  A backup command may borrow
     * our role, but only a clone does so from another host. */
    snprintf(sql, sizeof sql,
             "SELECT bool_or(NOT is_ours) AS backup, bool_or(is_ours) AS clone FROM"
             " (SELECT usename = 'pgmesh_replication' AND client_addr IS NOT NULL FROM pg_stat_activity"
             " WHERE pid <> pg_backend_pid() AND query_start >= to_timestamp(%" PRIu64 ")"
             " AND strpos(query, '" WAL_CLONE_LABEL "') = 0"
             " AND query ~* '^BASE_BACKUP|pg_backup_(start|stop) *[(]') s(is_ours)",
             order->run->assigned_at);
    PGresult *r = pg_conn_query(h, w->session, sql, LOOK_MS, false);
    bool is_answered = PQresultStatus(r) == PGRES_TUPLES_OK;

    w->has_seen_backup = is_answered && pg_conn_bool(r, 0, "backup");
    w->has_seen_clone = w->has_seen_clone || (is_answered && pg_conn_bool(r, 0, "clone"));
    PQclear(r);

    if (!is_answered || w->has_seen_backup) {
        PQfinish(w->session);
        w->session = NULL;
    }
}

/* Asks a server for the last base backup that ended in the given time.  The first second is left out, because the backup
 * of another schedule may have ended in it.  With `may_be_cloned`, pg_basebackup's default label does not count either. */
static struct backup_evidence ask_history(struct hand *h, member_id id, uint64_t after_s, uint64_t until_s,
                                          bool may_be_cloned)
{
    const struct hand_member *other = id != h->setup.self ? hand_member(h, id) : NULL;
    struct backup_evidence found = {.nature = BACKUP_UNEXAMINED};
    char sql[SQL_SIZE];

    snprintf(
        sql, sizeof sql,
        "WITH files AS MATERIALIZED (SELECT 'pg_wal/' || f AS path FROM pg_ls_dir('pg_wal', true, false) f"
        " WHERE f LIKE '%%.backup')"
        " SELECT substring(t FROM 'STOP WAL LOCATION: ([0-9A-F/]+)')::pg_lsn AS lsn,"
        " substring(t FROM 'STOP TIMELINE: ([0-9]+)') AS timeline"
        " FROM files, encode(pg_read_binary_file(path, 0, 4096, true), 'escape') t, pg_stat_file(path, true) s"
        " WHERE s.modification > to_timestamp(%" PRIu64 ") AND s.modification <= to_timestamp(%" PRIu64 ")"
        " AND t !~ 'LABEL: (" WAL_CLONE_LABEL "%s)' ORDER BY 1 DESC LIMIT 1",
        after_s, until_s, may_be_cloned ? "|pg_basebackup base backup" : "");
    PGconn *c =
        pg_conn_open(h, other ? PG_CONN_REWIND : PG_CONN_SUPERUSER, other, ASK_MS, false, NULL, NULL, 0);
    PGresult *r = c ? pg_conn_query(h, c, sql, ASK_MS, false) : NULL;

    if (PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 0)
        found.nature = BACKUP_UNSEEN;
    else if (PQresultStatus(r) == PGRES_TUPLES_OK)
        found = (struct backup_evidence){BACKUP_PHYSICAL, (uint32_t)pg_conn_number(r, 0, "timeline"),
                                         pg_conn_lsn(r, 0, "lsn")};

    PQclear(r);
    PQfinish(c);
    return found;
}

struct backup_evidence pg_backup_watch_judge(struct pg_backup_watch *w, struct hand *h,
                                             const struct backup_order *order,
                                             const struct backup_result *result)
{
    if (w->is_judged)
        return w->evidence;

    /* A command that runs on a standby may still start its backup on the primary, as pgBackRest does.  We have not
     * watched the primary's sessions for a clone then. */
    struct backup_evidence found =
        ask_history(h, order->primary, order->run->assigned_at, result->finished_at,
                    w->has_seen_clone || !order->run->on_primary);

    /* A backup of our standby may end later than one that somebody else has taken of the primary meanwhile. */
    if (!order->run->on_primary)
        found = (struct backup_evidence){.nature = found.nature};
    if (w->has_seen_backup && result->exit_status == 0)
        found.nature = BACKUP_PHYSICAL;

    pg_backup_watch_end(w);
    w->is_judged = true;
    w->evidence = found;
    return found;
}

void pg_backup_watch_end(struct pg_backup_watch *w)
{
    PQfinish(w->session);
    *w = (struct pg_backup_watch){.opened = instant_never()};
}

bool pg_backup_watch_find_past(struct hand *h, const struct backup_success *success)
{
    uint64_t began = success->finished_at - success->duration_s;

    for (unsigned i = 0; i < h->setup.n_members; i++) {
        const struct hand_member *m = &h->setup.members[i];

        if (m->pg.host[0] &&
            ask_history(h, m->id, began, success->finished_at, false).nature == BACKUP_PHYSICAL)
            return true;
    }
    return false;
}
