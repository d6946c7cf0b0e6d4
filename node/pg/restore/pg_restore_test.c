#include "node/pg/restore/pg_restore_test.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "mesh/io/system/json.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/restore/pg_backup_runner.h"
#include "node/pg/restore/pg_restore_archive.h"
#include "node/pg/restore/pg_restore_files.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/restore/pg_restore_verify.h"
#include "node/pg/restore/pg_throttle.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/restore/pg_restore_choice.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    ASK_MS = 5000,
    /* Our own server is asked for the size of its databases, for which it examines every file. */
    MEASURE_MS = 120000,
    KILL_WAIT_MS = 5000,
    /* The backup's times may come from the clock of another host. */
    CLOCK_SLACK_S = 2
};
/* Barman moves streamed WAL into its archive once a minute. */
enum { ARCHIVE_WAIT_MS = 75000, ARCHIVE_LOOK_MS = 2000 };

struct restore_test {
    struct pg_restore_job job;
    struct pg_throttle throttle;
    struct pg_control present, backup;
    char dir[FILE_PATH_SIZE + 32], mark[FILE_PATH_SIZE];
    const json_t *order;
    lsn_t recent; /* the position that the replay must reach */
    struct backup_damage damage;
};

static bool find_paths(struct restore_test *t, struct problem *err)
{
    struct hand *h = t->job.h;
    struct pg_dir_copy *c = &t->job.copy;
    char *root = realpath(h->config->data_dir, NULL);
    snprintf(c->root, sizeof c->root, "%s", root ? root : h->config->data_dir);
    free(root);
    snprintf(t->dir, sizeof t->dir, "%.*s%s", FILE_PATH_SIZE, c->root,
             pg_dir_is_fixed(h) ? "/" PG_REMOVE_INSIDE "test" : ".pgmesh-test");
    snprintf(c->fresh, sizeof c->fresh, "%s/data", t->dir);
    c->fixed = true; /* The directory must not be recorded as that of a clone. */
    return hand_path(t->mark, h->config->state_dir, PG_RESTORE_TEST_MARK) ||
           problem_fact(err, "the path of the state directory is too long");
}

static bool remove_copy(struct restore_test *t, struct problem *err)
{
    struct fence copy;
    if (access(t->mark, F_OK) < 0)
        return true;
    fence_attach(&copy, "", t->job.copy.fresh);
    fence_kill(&copy, KILL_WAIT_MS);
    pg_restore_links_cut(t->job.h, &t->job.copy);
    struct pg_used *used = pg_used_find(t->job.h->config->data_dir);
    bool ok =
        (access(t->dir, F_OK) < 0 || (pg_remove_unused(used, t->dir) && file_tree_sync_parent(t->dir))) &&
        unlink(t->mark) == 0;
    if (!ok)
        problem_fact(err, "could not remove \"%s\": %s", t->dir, strerror(errno));
    pg_used_free(used);
    return ok;
}

static bool create_dir(struct restore_test *t, struct problem *err)
{
    if (access(t->dir, F_OK) == 0)
        return problem_fact(err, "\"%s\" already exists, and pgmesh did not create it", t->dir);
    return file_replace(t->mark, "", 0, 0600, err) &&
           ((pg_owner_make_dir(t->job.h, t->dir) && pg_owner_make_dir(t->job.h, t->job.copy.fresh)) ||
            problem_fact(err, "could not create \"%s\": %s", t->dir, strerror(errno)));
}

/* Returns the single value that `sql` selects on member `m`, or on this server if that is NULL.  A failure yields "". */
static const char *ask_server(struct hand *h, const struct hand_member *m, const char *sql)
{
    static char value[4 * FILE_PATH_SIZE];
    PGconn *c = pg_conn_open(h, m ? PG_CONN_REWIND : PG_CONN_SUPERUSER, m, ASK_MS, false, NULL, NULL, 0);
    int timeout_ms = m ? ASK_MS : MEASURE_MS;
    PGresult *r = c ? pg_conn_query(h, c, sql, timeout_ms, false) : NULL;
    snprintf(value, sizeof value, "%s", pg_conn_text(r, 0, "value"));
    PQclear(r);
    PQfinish(c);
    return value;
}

static bool check_room(struct restore_test *t, struct problem *err)
{
    uint64_t size = strtoull(
        ask_server(t->job.h, NULL, "SELECT sum(pg_database_size(oid)) AS value FROM pg_database"), NULL, 10);
    if (size == 0)
        return problem_fact(err, "could not ask the standby for the size of its databases");
    if (size + size / 10 <= pg_copy_measure_room(&t->job.runner, t->dir))
        return true;

    t->job.runner.verdict = PG_COPY_NO_ROOM;
    return false;
}

/* Makes the job fetch the last backup of pgBackRest that ended in the given time. */
static bool choose_backup(struct restore_test *t, int64_t since_s, int64_t before_s, struct problem *err)
{
    struct pg_restore_job *r = &t->job;
    const char *archive = ask_server(r->h, NULL, "SELECT current_setting('archive_command') AS value");

    r->tested_lsn = (lsn_t)json_number(t->order, "lsn", 0);
    r->since_us = since_s * 1000000;
    r->to_us = before_s * 1000000;
    if (!pg_restore_choice_derive(r, archive, err))
        return false;

    r->to_us = 0; /* The time is no recovery target. */
    return true;
}

static bool fetch_backup(struct restore_test *t, struct problem *err)
{
    struct pg_restore_job *r = &t->job;
    int64_t finished_s = json_number(t->order, "finished_at", 0);
    int64_t began_s = finished_s - json_number(t->order, "duration_s", finished_s);

    /* The backup of another schedule may have ended in the first second. */
    int64_t since_s = MIN(began_s + 1, finished_s - CLOCK_SLACK_S);

    r->from = json_text(t->order, "from");
    if (r->from[0] == '\0' && !choose_backup(t, since_s, finished_s + CLOCK_SLACK_S, err)) {
        if (!r->is_damaged || !json_is_true(json_object_get(t->order, "unseen")))
            return false;

        r->is_damaged = false;
        return problem_fact(
            err,
            "the command took no backup of pgBackRest; a dump cannot be tested, and another tool needs --test-from");
    }
    if (!pg_restore_backup_fetch(r))
        return pg_restore_backup_explain(r, err);
    if (!pg_process_control_of(r->h, r->copy.fresh, &t->backup, err))
        return false;
    r->is_damaged = t->backup.system_id != t->present.system_id;
    return !r->is_damaged || problem_fact(err, "the base backup belongs to another database system");
}

static bool verify_manifest(struct restore_test *t, struct problem *err)
{
    t->throttle.counts_reads = true;
    bool ok = pg_restore_verify_manifest(&t->job, t->backup.redo, err);
    t->throttle.counts_reads = false;

    return ok;
}

/* Returns the start of the segment whose name, without its timeline, `sql` selects on the primary, or 0. */
static lsn_t ask_segment(struct restore_test *t, const char *sql)
{
    struct hand *h = t->job.h;
    const struct hand_member *primary = hand_member(h, (member_id)json_number(t->order, "primary", 0));
    uint64_t name = primary ? strtoull(ask_server(h, primary, sql), NULL, 16) : 0;

    return wal_number(name, t->present.segment_bytes) * t->present.segment_bytes;
}

/* Returns the first segment that the primary has not marked as archived, or 0.  pg_stat_archiver would not do, because
 * a new primary has archived nothing yet. */
static lsn_t ask_unarchived(struct restore_test *t)
{
    static const char sql[] =
        "SELECT min(right(f, 16) COLLATE \"C\") AS value FROM (SELECT pg_walfile_name(pg_current_wal_insert_lsn())"
        " UNION ALL (SELECT pg_ls_dir('pg_wal', true, false) EXCEPT SELECT replace(s, '.done', '')"
        " FROM pg_ls_dir('pg_wal/archive_status', true, false) s)) x(f) WHERE f ~ '^[0-9A-F]{24}$'";

    return ask_segment(t, sql);
}

static enum archive_found ask_archive(struct restore_test *t, lsn_t segment)
{
    enum archive_found found = ARCHIVE_ABSENT;

    for (uint32_t timeline = t->job.timeline;
         found == ARCHIVE_ABSENT && timeline > 0 && timeline >= t->backup.timeline; timeline--)
        found =
            pg_restore_archive_check(&t->job, wal_file_at(timeline, segment, t->present.segment_bytes).name);
    return found;
}

/* Waits until a replay that ends before `segment` shows a gap, and not an archive that is merely late.  A streamed archive
 * leaves no marks on the primary, and must be asked.  So must any archive if the replay will not read that segment. */
static bool await_archive(struct restore_test *t, lsn_t segment, bool is_replayed, struct problem *err)
{
    struct hand *h = t->job.h;
    bool has_marks =
        ask_server(h, NULL, "SELECT current_setting('archive_mode') <> 'off' AS value")[0] == 't';
    instant advanced = fence_now();
    enum archive_found found = ARCHIVE_ABSENT;
    lsn_t reached = 0;

    if (!pg_restore_archive_open(&t->job))
        return pg_restore_backup_explain(&t->job, err);

    while (hand_ms_since(advanced) < ARCHIVE_WAIT_MS && !hand_ends(h)) {
        lsn_t unarchived = has_marks ? ask_unarchived(t) : 0;

        if (!has_marks || !is_replayed)
            found = ask_archive(t, segment);
        else if (unarchived > segment)
            found = ARCHIVE_PRESENT;
        if (found == ARCHIVE_PRESENT)
            return true;

        /* A busy primary's archive can be minutes behind, and still work. */
        if (unarchived > reached && unarchived <= segment) {
            reached = unarchived;
            advanced = fence_now();
        }
        poll(&(struct pollfd){h->end, POLLIN, 0}, 1, ARCHIVE_LOOK_MS);
    }

    if (found == ARCHIVE_ERROR)
        return problem_fact(err, "%s", t->job.archive.why);
    problem_fact(err, "the archive has not reached the primary's last complete WAL segment, at %X/%X",
                 LSN_ARGS(segment));
    return problem_hint(err,
                        "Check that archiving works, and that restore_command reads from the same archive.");
}

/* The replay must reach the start of the primary's last complete segment.  PostgreSQL refuses a target within the backup,
 * and --test-from may have restored an older backup than the schedule's, so in doubt the whole archive is replayed. */
static bool choose_target(struct restore_test *t, struct problem *err)
{
    lsn_t backup_end = (lsn_t)json_number(t->order, "lsn", 0);
    lsn_t open = ask_segment(t, "SELECT right(pg_walfile_name(pg_current_wal_insert_lsn()), 16) AS value");

    if (open == 0)
        return problem_fact(err, "could not ask the primary for its WAL position");

    t->recent = open - t->present.segment_bytes;
    bool is_replayed = t->recent > t->backup.redo;

    t->job.by_position = true;
    if (!is_replayed)
        snprintf(t->job.to, sizeof t->job.to, PG_RESTORE_IMMEDIATE);
    else if (t->recent > backup_end)
        snprintf(t->job.to, sizeof t->job.to, "%X/%X", LSN_ARGS(t->recent));
    printf("recovery target: %s\n", t->job.to[0] ? t->job.to : "latest");

    return (!is_replayed && open <= backup_end) || await_archive(t, t->recent, is_replayed, err);
}

static bool replay_archive(struct restore_test *t, struct problem *err)
{
    struct pg_control made;

    if (!pg_restore_files_add_histories(&t->job, 0) || !pg_restore_backup_replay(&t->job, &made))
        return pg_restore_backup_explain(&t->job, err);

    lsn_t end = wal_reader_find_fork(t->job.copy.fresh, made.timeline);
    if (end > t->recent)
        return true;
    problem_fact(err, "the replay ended at %X/%X, before the primary's last complete WAL segment at %X/%X",
                 LSN_ARGS(end), LSN_ARGS(t->recent));
    return problem_hint(
        err, "Check that the command restores the newest backup, and that the archive has no gap.");
}

static bool verify_pages(struct restore_test *t, struct problem *err)
{
    static const char sql[] =
        "SELECT current_setting('block_size') = '8192' AND current_setting('segment_size') = '1GB' AS value";
    const char *has_default_sizes = ask_server(t->job.h, NULL, sql);

    if (has_default_sizes[0] == '\0')
        return problem_fact(err, "could not ask the standby for its block size");
    if (t->backup.checksums && has_default_sizes[0] == 't')
        return pg_restore_verify_pages(&t->job, t->throttle.rate, err);

    printf("pages: not verified, which requires data checksums and the default block and segment sizes\n");
    return true;
}

/* ---- which backups the damage affects ---- */

/* Unless we learn better, damaged files may belong to the full backup, on which all others of its set build. */
static void blame_set(struct restore_test *t)
{
    const struct pg_restore_set *set = &t->job.set;

    t->damage =
        (struct backup_damage){set->repository, (uint64_t)set->full_began, (uint64_t)set->next_began, 0};
}

/* pgBackRest does not tell from which backup a damaged file comes, so we fetch the full one alone. */
static void acquit_full_backup(struct restore_test *t)
{
    struct pg_restore_job *r = &t->job;
    const struct pg_restore_set set = r->set;

    if (!r->is_damaged || !set.is_partial)
        return;

    if (remove_copy(t, NULL) && create_dir(t, NULL) &&
        choose_backup(t, set.full_ended, set.full_ended + 1, NULL) && r->set.full_ended == set.full_ended &&
        !r->set.is_partial && pg_restore_backup_fetch(r))
        t->damage.after_s = (uint64_t)set.partial_began;

    /* The verdict on the tested backup stands, whatever became of this attempt. */
    r->is_damaged = true;
    r->runner.verdict = PG_COPY_UNHINDERED;
}

static void note_restored(void *last, const struct wal_file *f)
{
    if (!f->history && f->place > *(uint64_t *)last)
        *(uint64_t *)last = f->place;
}

/* Every earlier backup needs the segment at which the replay has failed, which follows the last one that it has fetched. */
static void blame_wal(struct restore_test *t)
{
    const struct wal_folder wal = {.data_dir = t->job.copy.fresh};
    uint32_t bytes = t->present.segment_bytes;
    uint64_t last = wal_place(t->backup.redo - bytes, bytes);

    /* These failures show that the backup does not belong to the archive, and not that the archive is damaged. */
    if (strstr(t->job.why, "not in the history") || strstr(t->job.why, "different database system"))
        return;

    wal_each(&wal, note_restored, &last);
    t->damage.wal_end = (wal_number(last, bytes) + 2) * bytes;
}

/* ---- the test ---- */

/* The replay has had the standby's history files.  A restore with only the archive would end at the first that is missing. */
static bool verify_histories(struct restore_test *t, struct problem *err)
{
    struct pg_restore_job *r = &t->job;
    uint32_t timeline = t->backup.timeline + 1;
    enum archive_found answer = ARCHIVE_ERROR;

    if (timeline <= r->timeline && !pg_restore_archive_open(r))
        return pg_restore_backup_explain(r, err);

    for (instant found = fence_now();
         timeline <= r->timeline && hand_ms_since(found) < ARCHIVE_WAIT_MS && !hand_ends(r->h);) {
        answer = pg_restore_archive_check(r, wal_file_history(timeline).name);
        if (answer == ARCHIVE_PRESENT) {
            timeline++;
            found = fence_now();
        } else {
            poll(&(struct pollfd){r->h->end, POLLIN, 0}, 1, ARCHIVE_LOOK_MS);
        }
    }
    if (timeline > r->timeline)
        return true;

    /* The archive is not merely late if it has delivered WAL of the present timeline. */
    r->is_damaged = (answer == ARCHIVE_ABSENT || r->archive.is_damaged) &&
                    r->end > wal_reader_find_fork(r->copy.root, r->timeline);
    t->damage = (struct backup_damage){.repository = r->set.repository,
                                       .wal_end = wal_reader_find_fork(r->copy.root, timeline)};
    if (answer == ARCHIVE_ERROR && !r->is_damaged)
        return problem_fact(err, "%s", r->archive.why);
    problem_fact(err, "could not fetch %s from the archive", wal_file_history(timeline).name);
    return problem_hint(err, "Archive that file from the primary's pg_wal by hand, or take a base backup.");
}

static bool restore_copy(struct restore_test *t, struct problem *err)
{
    bool is_fetched = fetch_backup(t, err);

    blame_set(t);
    if (!is_fetched)
        acquit_full_backup(t);
    if (!is_fetched || !verify_manifest(t, err) || !choose_target(t, err))
        return false;
    if (replay_archive(t, err))
        return verify_histories(t, err);

    t->damage = (struct backup_damage){.repository = t->job.set.repository};
    blame_wal(t);
    return false;
}

static bool run_test(struct restore_test *t, struct problem *err)
{
    if (!pg_process_control(t->job.h, &t->present, err) || !create_dir(t, err) || !check_room(t, err) ||
        !pg_throttle_start(&t->throttle, err))
        return false;

    bool ok = restore_copy(t, err);
    pg_throttle_stop(&t->throttle);

    return ok && verify_pages(t, err);
}

int pg_restore_test_run(struct hand *h, const struct json_t *order)
{
    static struct restore_test t;
    struct problem why = {0};
    uint64_t rate = (uint64_t)json_number(order, "rate", 0) << 20;

    h->postmaster = pg_process_server(h); /* Sessions are opened only with our own server. */
    t.order = order;
    t.job = (struct pg_restore_job){.h = h,
                                    .runner.scratch = t.dir,
                                    .is_copy = true,
                                    .timeline = (uint32_t)json_number(order, "timeline", 0)};
    t.throttle = (struct pg_throttle){.h = h, .dir = t.dir, .rate = rate};

    bool ok = find_paths(&t, &why) && remove_copy(&t, &why) && (rate == 0 || run_test(&t, &why));
    bool is_interrupted = hand_ends(h);
    h->end = -1; /* An interrupt must not end the programs that clean up. */
    if (remove_copy(&t, ok ? &why : NULL) && ok)
        return 0;

    bool is_full = t.job.runner.verdict == PG_COPY_NO_ROOM;
    if (is_full)
        problem_fact(&why, "not enough disk space for a second copy of the data in \"%s\"", t.dir);
    if (is_interrupted)
        problem_fact(&why, "the test was interrupted");
    problem_print(stdout, "error", &why);
    if (is_full)
        return BACKUP_EXIT_NO_ROOM;
    if (is_interrupted || !t.job.is_damaged)
        return 1;

    printf(PG_RESTORE_TEST_DAMAGE, t.damage.repository, (unsigned long long)t.damage.after_s,
           (unsigned long long)t.damage.until_s, LSN_ARGS(t.damage.wal_end));
    return BACKUP_EXIT_UNRESTORABLE;
}
