#include "node/pg/archive/pg_archive_late.h"

#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"

/* PostgreSQL's archiver and Barman's cron job both try again once a minute. */
enum { LATE_S = 60 };

/* A slot that has no reader.  Only the archive thread uses this. */
static struct {
    char name[PG_SLOT_SIZE]; /* "" if there is none */
    instant since;
} idle;

/* A slot that was idle before comes first, so that its time goes on.  The names were checked with the configuration. */
static void find_idle_slot(struct hand *h)
{
    char sql[CONFIG_TEXT_SIZE + PG_SLOT_SIZE + 400];

    snprintf(
        sql, sizeof sql,
        "SELECT name FROM regexp_split_to_table('%s', '[^a-z0-9_]+') name WHERE name <> '' AND NOT EXISTS"
        " (SELECT FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid"
        " WHERE slot_name = name AND state IN ('catchup', 'streaming')) ORDER BY name <> '%s', name LIMIT 1",
        h->config->slots, idle.name);
    PGresult *r = pg_archive_ask(h, NULL, sql);
    const char *name = pg_conn_text(r, 0, "name");

    if (PQresultStatus(r) == PGRES_TUPLES_OK && strcmp(name, idle.name) != 0) {
        snprintf(idle.name, sizeof idle.name, "%s", name);
        idle.since = fence_now();
    }
    PQclear(r);
}

static void log_change(struct archive_backlog backlog, bool is_late)
{
    if (is_late && idle.name[0])
        log_event(
            LOG_LEVEL_WARNING, "archive_late",
            "nothing has read replication slot \"%s\" for %lld s, so WAL is not archived: check the program "
            "that streams it",
            idle.name, (long long)backlog.wait_s);
    else if (is_late)
        log_event(LOG_LEVEL_WARNING, "archive_late",
                  "%u WAL files are waiting to be archived, the oldest for %lld s: archive_command fails or "
                  "hangs; see the PostgreSQL log",
                  (unsigned)backlog.files, (long long)backlog.wait_s);
    else if (backlog.is_primary)
        log_event(LOG_LEVEL_INFO, "archive_current", "WAL archiving has caught up");
}

void pg_archive_late_watch(struct hand *h, struct archive_backlog backlog)
{
    if (backlog.is_primary && !backlog.has_archiver && h->config->slots[0])
        find_idle_slot(h);
    else
        idle.name[0] = '\0';
    if (idle.name[0])
        backlog.wait_s = hand_ms_since(idle.since) / 1000;

    /* We do not know how far a streamed archive is behind while its slot is read. */
    bool is_late = backlog.wait_s >= LATE_S;
    bool is_known = backlog.is_primary && backlog.is_listed && (backlog.has_archiver || is_late);

    hand_edit(h);
    h->sample.archive_wait_s = is_known ? (uint32_t)backlog.wait_s : EVIDENCE_NEVER;
    snprintf(h->sample.idle_slot, sizeof h->sample.idle_slot, "%s", is_late ? idle.name : "");
    pthread_mutex_unlock(&h->lock);

    if (backlog.is_listed && hand_set_finding(h, PREFLIGHT_ARCHIVE_LATE, is_late))
        log_change(backlog, is_late);
}
