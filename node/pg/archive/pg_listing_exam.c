#include "node/pg/archive/pg_listing_exam.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/config/pgbackrest.h"
#include "node/pg/archive/pg_archive_doubt.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_listing_take.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    LOCAL_MS = 45000,
    HOST_MS = 5 * 60000, /* A repository host may itself use an object store. */
    STORE_MS = 60 * 60000,
    POSTPONE_MS = 2000,
    COMMAND_MS = 10 * 60000,
    HOST_SKEW_S = 60
};

struct examiner {
    struct hand *h;
    struct backup_examination *exam;
    struct pgbackrest tool;
    char command[4096];
    struct pg_control control;
    struct wal_timeline history[WAL_TIMELINES_MAX];
    int n_timelines;
    lsn_t archived;
    struct pg_listing listing;
};

static pthread_rwlock_t in_use = PTHREAD_RWLOCK_INITIALIZER;
static atomic_bool is_closing;

/* ---- before the listing ---- */

/* Returns BACKUP_EXAM_ANSWERED if we can run the pgBackRest to which our server archives.  A command that archives twice
 * has repositories that we do not know. */
static enum backup_exam_outcome find_tool(struct examiner *e)
{
    PGresult *r = pg_archive_ask(
        e->h, NULL,
        "SELECT c AS command, current_setting('archive_mode') <> 'off' AND current_setting('archive_library') = ''"
        " AND c !~ 'archive-push.*archive-push' AS archives FROM current_setting('archive_command') c");
    enum backup_exam_outcome outcome = BACKUP_EXAM_IMPOSSIBLE;

    if (PQresultStatus(r) != PGRES_TUPLES_OK)
        outcome = BACKUP_EXAM_POSTPONED;
    else if (pg_conn_bool(r, 0, "archives") &&
             pgbackrest_inspect(&e->tool, pg_conn_text(r, 0, "command"), (const char *const *)environ) &&
             pgbackrest_put_command(&(struct text){e->command, sizeof e->command, 0}, &e->tool))
        outcome = BACKUP_EXAM_ANSWERED;

    PQclear(r);
    return outcome;
}

/* Returns false if it is not known yet how far we have archived. */
static bool read_server(struct examiner *e)
{
    const struct pg_sample s = hand_sample(e->h);
    const struct wal_folder wal = pg_archive_wal_folder(e->h);

    if (s.phase != PG_PRIMARY || s.timeline != e->exam->timeline)
        return false;

    struct wal_reader *r = wal_reader_open(wal.data_dir, s.timeline);
    if (r == NULL)
        return false;
    e->n_timelines = r->n_timelines;
    memcpy(e->history, r->timelines, sizeof e->history);
    wal_reader_close(r);

    /* The placeholder for a skipped timeline may follow the first segment of ours. */
    for (uint32_t timeline = e->history[0].id + 1; timeline < s.timeline; timeline++)
        if (timeline > s.history_filled ||
            wal_status(&wal, wal_file_history(timeline).name) == WAL_STATUS_READY)
            return false;

    e->archived = pg_archive_doubt_find_reach(e->h, &wal, s, (struct archive_answer){0});
    return e->archived != 0 && pg_process_control(e->h, &e->control, NULL);
}

static int find_pause(const struct pgbackrest *tool, int repository)
{
    enum pgbackrest_storage farthest = PGBACKREST_LOCAL;

    for (int i = 1; i <= PGBACKREST_REPOSITORIES_MAX; i++)
        if ((repository == 0 || repository == i) && tool->storage[i] > farthest)
            farthest = tool->storage[i];

    if (farthest == PGBACKREST_STORE)
        return STORE_MS;
    return farthest == PGBACKREST_HOST ? HOST_MS : LOCAL_MS;
}

/* ---- the listing ---- */

static bool must_stop(void *arg)
{
    (void)arg;
    return atomic_load(&is_closing);
}

static int run_command(void *arg, struct pg_run *run)
{
    const struct examiner *e = arg;

    run->limit_ms = COMMAND_MS;
    run->must_stop = must_stop;
    return pg_run(e->h, run);
}

/* pgBackRest says the same of an emptied repository and of one whose file system is not mounted. */
static bool check_mounted(struct examiner *e)
{
    for (int i = 0; e->listing.lacks_stanza && i < e->tool.n_repositories; i++) {
        struct pg_run run = {.program = "/usr/bin/test", .args = {"-d", e->tool.dirs[i]}, .lasting = true};

        if (run_command(e, &run) != 0)
            return problem_fact(&e->exam->why, "the directory \"%s\" does not exist", e->tool.dirs[i]);
    }
    return true;
}

/* ---- the verdicts ---- */

static struct listing_reach find_reach(const struct examiner *e, const struct listed_backup *b)
{
    return pg_listing_find_reach(&e->listing, b,
                                 (struct listing_target){e->history, e->n_timelines, b->repository == 0});
}

static struct backup_found describe_backup(const struct examiner *e, const struct listed_backup *b)
{
    const struct listing_reach reach = find_reach(e, b);
    const struct listed_backup *full = b;
    struct backup_found found = {
        .ended_s = (uint64_t)b->ended_s, .timeline = b->timeline, .lsn = b->end, .has_files = true};

    if (reach.verdict == LISTING_LACKS_FILES)
        found.has_files = false;
    if (reach.verdict < LISTING_INCONSISTENT || b->system_id != e->control.system_id)
        return found;

    while (full->prior[0] != '\0')
        full = pg_listing_find_backup(&e->listing, b->repository, full->prior);
    found.full_began_s = (uint64_t)full->began_s;

    /* What we have yet to archive is late, and not lost. */
    found.is_good = reach.lsn >= e->archived;
    if (!found.is_good)
        memcpy(found.missing, reach.missing.name, sizeof found.missing);
    return found;
}

/* The end of a backup that ran on the primary is known exactly.  Otherwise we rely on the clock of the host that took it. */
static const struct listed_backup *find_own(const struct examiner *e, const struct backup_run *run)
{
    const struct listed_backup *own = NULL;
    int64_t ended_s = (int64_t)run->success.finished_at, began_s = ended_s - run->success.duration_s;

    for (int i = 0; run->success.serial != 0 && i < e->listing.n_backups; i++) {
        const struct listed_backup *b = &e->listing.backups[i];

        if (b->timeline == run->success_timeline && b->end == run->success_lsn)
            return b;

        int skew_s = e->tool.storage[b->repository] == PGBACKREST_HOST ? HOST_SKEW_S : 0;
        if (b->ended_s + skew_s >= began_s && b->began_s - skew_s <= ended_s &&
            (run->success_lsn == 0 || b->start <= run->success_lsn))
            own = b;
    }
    return own;
}

/* The physical backup of another tool is not in the listing, but the WAL that it needs is. */
static void examine_foreign(struct examiner *e, struct backup_inquiry *inquiry)
{
    const struct listed_backup foreign = {.system_id = e->control.system_id,
                                          .timeline = inquiry->run.success_timeline,
                                          .segment_bytes = e->control.segment_bytes,
                                          .start = inquiry->run.success_lsn,
                                          .end = inquiry->run.success_lsn,
                                          .has_directory = true};
    const struct backup_found found = describe_backup(e, &foreign);

    inquiry->lacks_later_wal = found.missing[0] != '\0';
    memcpy(inquiry->own.missing, found.missing, sizeof found.missing);
}

static void examine_backups(struct examiner *e)
{
    struct backup_examination *exam = e->exam;

    for (int i = e->listing.n_backups - 1; i >= 0 && !exam->newest.is_good; i--)
        if (find_reach(e, &e->listing.backups[i]).verdict == LISTING_RESTORES)
            exam->newest = describe_backup(e, &e->listing.backups[i]);

    for (struct backup_inquiry *inquiry = exam->of; inquiry < exam->of + BACKUP_SCHEDULES_MAX; inquiry++) {
        if (!inquiry->is_asked || (!inquiry->runs_pgbackrest && inquiry->run.nature == BACKUP_UNSEEN))
            continue;

        const struct listed_backup *own = find_own(e, &inquiry->run);
        if (own != NULL)
            inquiry->own = describe_backup(e, own);
        else if (!inquiry->runs_pgbackrest && inquiry->run.nature == BACKUP_PHYSICAL)
            examine_foreign(e, inquiry);
    }
}

static enum backup_exam_outcome run_examination(struct examiner *e)
{
    struct backup_examination *exam = e->exam;
    enum backup_exam_outcome outcome = find_tool(e);

    if (outcome != BACKUP_EXAM_ANSWERED)
        return outcome;
    if (!read_server(e))
        return BACKUP_EXAM_POSTPONED;

    /* Without --repo, pgBackRest uses the first repository that is configured, whatever its number. */
    int repository = e->tool.storage[exam->repository] != PGBACKREST_UNSET ? exam->repository : 0;
    const struct listing_order order = {e->command, repository, e->control.segment_bytes, run_command, e};

    exam->at = (uint64_t)time(NULL);
    exam->pause_ms = find_pause(&e->tool, repository);
    if (!pg_listing_take(&e->listing, &order, &exam->why) || !check_mounted(e))
        return BACKUP_EXAM_FAILED;

    examine_backups(e);
    return BACKUP_EXAM_ANSWERED;
}

void pg_listing_examine(struct hand *h, struct backup_examination *exam)
{
    struct examiner *e = calloc(1, sizeof *e);

    exam->outcome = BACKUP_EXAM_POSTPONED;
    exam->pause_ms = LOCAL_MS;
    if (e == NULL)
        return;

    e->h = h;
    e->exam = exam;
    pthread_rwlock_rdlock(&in_use);
    exam->outcome = run_examination(e);
    pthread_rwlock_unlock(&in_use);

    if (exam->outcome == BACKUP_EXAM_POSTPONED)
        exam->pause_ms = POSTPONE_MS;
    else if (exam->outcome == BACKUP_EXAM_FAILED && exam->pause_ms > HOST_MS)
        exam->pause_ms = HOST_MS;

    pg_listing_free(&e->listing);
    free(e);
}

void pg_listing_exam_close(void)
{
    atomic_store(&is_closing, true);
    pthread_rwlock_wrlock(&in_use);
}
