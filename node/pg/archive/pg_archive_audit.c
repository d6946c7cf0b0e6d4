#include "node/pg/archive/pg_archive_audit.h"

#include <inttypes.h>
#include <sys/param.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    ANSWER_MS = 10000, /* The archive thread does nothing else meanwhile. */
    RETRY_MS = 30000,
    DOUBTS_MS = 2000 /* A call asks for no further segment after this time. */
};

/* The state of one call. */
static struct inquiry {
    struct hand *h;
    uint32_t timeline, bytes;
    struct pgbackrest tool;
    char command[4096];       /* a restore_command for its repositories */
    char name[WAL_NAME_SIZE]; /* the segment for which we have asked last */
    lsn_t written;            /* the end of the server's WAL */
    bool has_hung;            /* pgBackRest did not answer that in time. */
    bool is_answered;         /* The server has answered. */
    bool has_failed; /* archive_command has failed for a segment that was unarchived at the last call. */
} q;

static enum archive_found ask_for_segment(lsn_t segment)
{
    struct archive_source source = {.h = q.h, .command = q.command, .limit_ms = ANSWER_MS};

    strcpy(q.name, wal_file_at(q.timeline, segment, q.bytes).name);
    enum archive_found found = pg_archive_get_check(&source, q.name, NULL);

    q.has_hung = source.has_hung;
    return found;
}

static void report_loss(lsn_t end, const char *cause)
{
    pg_archive_gap_set_lost(q.h, end);
    log_event(
        LOG_LEVEL_WARNING, "archive_gap",
        "%s is missing in the archive, although archive_command has succeeded for it: %s, so take a base backup now",
        q.name, cause);
}

static void examine_doubt(struct archive_audit *a)
{
    const struct wal_folder wal = {.data_dir = q.h->config->data_dir};
    enum archive_found found = ask_for_segment(a->doubt);

    if (found == ARCHIVE_ERROR) {
        a->failed = fence_now();
        return;
    }

    bool precedes_backup = wal_last_backup(&wal) > wal_place(a->doubt, q.bytes);
    a->doubt += q.bytes;
    if (found == ARCHIVE_PRESENT)
        return;

    /* A later backup may have expired the segment, which is no news.  But no earlier backup gets past it either way. */
    if (precedes_backup) {
        pg_archive_gap_set_lost(q.h, a->doubt);
        return;
    }

    /* We do not ask for the rest, so that counts as lost too. */
    a->doubt = a->doubt_end;
    report_loss(a->doubt_end, "pgBackRest may have dropped it (archive-push-queue-max)");
}

/* The segment for which the command kept failing counts as archived now.  If the repository is still out of order, it was
 * dropped.  Waiting for an answer would leave the backups good meanwhile, and a restart would forget the doubt. */
static void examine_refused(const struct archive_audit *a)
{
    if (ask_for_segment(a->archived) == ARCHIVE_ERROR && !q.has_hung)
        report_loss(a->archived + q.bytes,
                    "the repository cannot be read, and archive-push-queue-max is set");
}

/* Extends the doubt to those of the newly archived segments that may have been dropped.  A burst of WAL can exceed the limit
 * between two calls, without any failure or delay.  But the queue from a segment on was never longer than the WAL that
 * now follows it, and one segment for history files. */
static void raise_doubts(struct archive_audit *a, lsn_t archived)
{
    if (q.written + q.bytes - a->archived <= q.tool.queue_max_bytes)
        return;

    lsn_t end = q.written + q.bytes - q.tool.queue_max_bytes;
    if (a->doubt == a->doubt_end)
        a->doubt = a->archived;
    a->doubt_end = MIN(archived, roundup(end, q.bytes));

    if (a->has_waited && q.has_failed)
        examine_refused(a);
}

/* Returns true if our server archives with a pgBackRest that we can run too. */
static bool ask_server(struct archive_audit *a)
{
    struct wal_file refused;
    PGresult *r = pg_archive_ask(
        q.h, NULL,
        "SELECT c AS command, c ~ '^ *((/usr)?(/bin/)?true|:|exit 0|cd [.]) *(#|$)' AS discards, last_failed_wal,"
        " pg_current_wal_lsn() AS written FROM current_setting('archive_command') c, pg_stat_archiver"
        " WHERE current_setting('archive_library') = ''");

    q.is_answered = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (q.is_answered)
        a->discards = pg_conn_bool(r, 0, "discards");
    q.written = pg_conn_lsn(r, 0, "written");
    q.has_failed = wal_file_parse(&refused, pg_conn_text(r, 0, "last_failed_wal")) &&
                   refused.place >= wal_place(a->archived, q.bytes);

    bool is_pgbackrest =
        pgbackrest_inspect(&q.tool, pg_conn_text(r, 0, "command"), (const char *const *)environ);
    PQclear(r);
    return is_pgbackrest && !q.tool.in_script &&
           pg_archive_duplicate_put_get(&(struct text){q.command, sizeof q.command, 0}, &q.tool);
}

void pg_archive_audit_watch(struct hand *h, struct archive_audit *a, lsn_t archived, uint32_t segment_bytes,
                            bool is_behind)
{
    q.h = h;
    q.bytes = segment_bytes;
    q.timeline = hand_sample(h).timeline;

    /* The WAL of earlier timelines is left to pg_archive_gap.h. */
    lsn_t fork = wal_reader_find_fork(h->config->data_dir, q.timeline);
    if (a->archived == 0 && archived + q.bytes > fork)
        a->archived = a->doubt = a->doubt_end = archived;

    /* An idle server is not asked anything. */
    bool has_advanced = a->archived != 0 && archived > a->archived;
    bool has_discarded = a->discards;
    bool can_ask = (has_advanced || a->discards || a->doubt < a->doubt_end) && ask_server(a);

    /* Such a command may have been set for only a moment, to get rid of a backlog. */
    if (has_discarded && !a->discards)
        pg_archive_gap_set_lost(h, a->archived);

    if (has_advanced && can_ask)
        raise_doubts(a, archived);

    /* A server that is too busy to answer is the most likely to have a long queue, so the next call covers this WAL. */
    if (has_advanced && q.is_answered)
        a->archived = archived;
    a->has_waited = is_behind;

    const instant began = fence_now();
    while (can_ask && a->doubt < a->doubt_end && hand_ms_since(a->failed) >= RETRY_MS &&
           hand_ms_since(began) < DOUBTS_MS)
        examine_doubt(a);
}
