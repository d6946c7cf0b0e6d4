#include "node/pg/restore/pg_restore_test.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/json.h"
#include "node/pg/restore/pg_backup_runner.h"
#include "node/pg/restore/pg_throttle.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/restore/pg_restore.h"

enum { ASK_MS = 5000, MEASURE_MS = 120000, KILL_WAIT_MS = 5000, CLOCK_SLACK_S = 2, RESERVE_MAX_MB = 8192 };

struct restore_test {
    struct pg_restore_job job;
    struct pg_throttle throttle;
    struct pg_control present;
    char dir[FILE_PATH_SIZE + 32], mark[FILE_PATH_SIZE], command[PG_RESTORE_COMMAND_SIZE];
    const json_t *order;
    bool is_disproved;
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
    pg_restore_backup_cut_links(t->job.h, &t->job.copy);
    struct pg_used *used = pg_used_find(t->job.h->config->data_dir);
    bool ok = (access(t->dir, F_OK) < 0 || (pg_remove_unused(used, t->dir) && pg_dir_sync_parent(t->dir))) &&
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
    static char value[PG_RESTORE_COMMAND_SIZE];
    PGconn *c = pg_conn_open(h, m ? PG_CONN_REWIND : PG_CONN_SUPERUSER, m, ASK_MS, false, NULL, NULL, 0);
    PGresult *r = c ? pg_conn_query(h, c, sql, m ? ASK_MS : MEASURE_MS, false) : NULL;
    snprintf(value, sizeof value, "%s", pg_conn_text(r, 0, "value"));
    PQclear(r);
    PQfinish(c);
    return value;
}

/* A quarter of the free space, within a limit, is left to the standby at all times. */
static bool check_room(struct restore_test *t, struct problem *err)
{
    uint64_t size = strtoull(
        ask_server(t->job.h, NULL, "SELECT sum(pg_database_size(oid)) AS value FROM pg_database"), NULL, 10);
    uint64_t room = pg_throttle_read_free(t->dir), most = (uint64_t)RESERVE_MAX_MB << 20;
    if (size == 0)
        return problem_fact(err, "could not ask the standby for the size of its databases");
    t->throttle.reserve = room / 4 < most ? room / 4 : most;
    t->throttle.is_full = room < size + size / 10 + t->throttle.reserve;
    return !t->throttle.is_full;
}

/* A tool may restore a tablespace to its original location, over the files of the running server. */
static bool check_tablespaces(struct hand *h, struct problem *err)
{
    static const char sql[] =
        "SELECT count(*) AS value FROM pg_tablespace WHERE pg_tablespace_location(oid) LIKE '/%'";

    return strcmp(ask_server(h, NULL, sql), "0") == 0 ||
           problem_fact(err, "cannot run the restore command, because it could overwrite a tablespace");
}

static bool fetch_backup(struct restore_test *t, struct problem *err)
{
    struct pg_restore_job *r = &t->job;
    struct pg_control backup;
    r->from = json_text(t->order, "from");
    if (r->from[0] != '\0' && !check_tablespaces(r->h, err))
        return false;
    if (r->from[0] == '\0') {
        /* The time only selects the schedule's own backup among those in the repository. */
        r->to_us = (json_number(t->order, "finished_at", 0) + CLOCK_SLACK_S) * 1000000;
        const char *archive = ask_server(r->h, NULL, "SELECT current_setting('archive_command') AS value");
        if (!pg_restore_derive_command(r, t->command, archive, err))
            return false;
        size_t n = strlen(t->command);
        snprintf(t->command + n, sizeof t->command - n, " --process-max=1 --buffer-size=65536");
        r->from = t->command;
        r->to_us = 0;
    }
    if (!pg_restore_backup_fetch(r))
        return problem_fact(err, "%s", r->why);
    if (!pg_process_control_of(r->h, r->copy.fresh, &backup, err))
        return false;
    t->is_disproved = backup.system_id != t->present.system_id;
    return !t->is_disproved || problem_fact(err, "the base backup belongs to another database system");
}

/* The target is the start of the segment before the first one that is not archived, or the end of the backup if that is
 * later.  pg_stat_archiver would not do, because a new primary has archived nothing yet. */
static bool choose_target(struct restore_test *t, struct problem *err)
{
    static const char sql[] =
        "SELECT min(right(f, 16) COLLATE \"C\") AS value FROM (SELECT pg_walfile_name(pg_current_wal_insert_lsn())"
        " UNION ALL (SELECT pg_ls_dir('pg_wal', true, false) EXCEPT SELECT replace(s, '.done', '')"
        " FROM pg_ls_dir('pg_wal/archive_status', true, false) s)) x(f) WHERE f ~ '^[0-9A-F]{24}$'";
    struct hand *h = t->job.h;
    const struct hand_member *primary = hand_member(h, (member_id)json_number(t->order, "primary", 0));
    uint64_t open = primary ? strtoull(ask_server(h, primary, sql), NULL, 16) : 0;
    if (open == 0)
        return problem_fact(err, "could not ask the primary which WAL it has archived");
    lsn_t target = (wal_number(open, t->present.segment_bytes) - 1) * t->present.segment_bytes;
    t->job.by_position = true;
    snprintf(t->job.to, sizeof t->job.to,
             target > (lsn_t)json_number(t->order, "lsn", 0) ? "%X/%X" : PG_RESTORE_IMMEDIATE,
             (unsigned)(target >> 32), (unsigned)target);
    printf("recovery target: %s\n", t->job.to);
    return true;
}

/* The copy must not compete for the standby's disk. */
static bool replay_archive(struct restore_test *t, struct problem *err)
{
    static const char script[] =
        "cp -p \"$2\"/pg_wal/*.history \"$1/pg_wal\" 2>/dev/null; cat >>\"$1/postgresql.auto.conf\"";
    static struct pg_run run;
    struct pg_control made;
    run =
        (struct pg_run){.program = "/bin/sh",
                        .args = {"-c", script, "sh", t->job.copy.fresh, t->job.copy.root, NULL},
                        .input = "\nfsync = off\nmax_wal_size = 1GB\n"
                                 "wal_keep_size = 0\nrecovery_min_apply_delay = 0\nexternal_pid_file = ''\n"};
    if (pg_run(t->job.h, &run) != 0)
        return problem_fact(err, "%s", pg_run_first_error(&run));
    return pg_restore_backup_replay(&t->job, &made) || problem_fact(err, "%s", t->job.why);
}

/* Tells whether a failure lies in the backup or the archive, and not in this host or its network.  pgBackRest exits with
 * 26 for a wrong checksum, 29 for a file that it cannot decode, and 55 for a missing one. */
static bool shows_damage(const struct pg_restore_job *r)
{
    static const char *const signs[] = {"status 26: ",
                                        "status 29: ",
                                        "did not put a base backup",
                                        "does not reach the",
                                        "lacks the first WAL",
                                        "is not in the history of",
                                        "different database systems"};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        if (strstr(r->why, signs[i]))
            return !r->is_archive_failing;
    return strstr(r->why, "status 55: ") && (strstr(r->why, "/pg_data/") || strstr(r->why, "/bundle/"));
}

static bool run_test(struct restore_test *t, struct problem *err)
{
    if (!pg_process_control(t->job.h, &t->present, err) || !create_dir(t, err) || !check_room(t, err) ||
        !pg_throttle_start(&t->throttle, err))
        return false;
    bool ok = fetch_backup(t, err) && choose_target(t, err) && replay_archive(t, err);
    pg_throttle_stop(&t->throttle);
    return ok;
}

int pg_restore_test_run(struct hand *h, const struct json_t *order)
{
    static struct restore_test t;
    struct problem why = {0};
    uint64_t rate = (uint64_t)json_number(order, "rate", 0) << 20;
    h->postmaster = pg_process_server(h); /* Sessions are opened only with our own server. */
    t.order = order;
    t.job = (struct pg_restore_job){
        .h = h, .is_copy = true, .timeline = (uint32_t)json_number(order, "timeline", 0)};
    t.throttle = (struct pg_throttle){.h = h, .dir = t.dir, .rate = rate};
    bool ok = find_paths(&t, &why) && remove_copy(&t, &why) && (rate == 0 || run_test(&t, &why));
    bool is_interrupted = hand_ends(h);
    h->end = -1; /* An interrupt must not end the programs that clean up. */
    if (remove_copy(&t, ok ? &why : NULL) && ok)
        return 0;
    if (t.throttle.is_full)
        problem_fact(&why, "not enough disk space for a second copy of the data in \"%s\"", t.dir);
    printf("error: %s\n", is_interrupted ? "the test was interrupted" : why.fact);
    if (t.throttle.is_full)
        return BACKUP_EXIT_NO_ROOM;
    return !is_interrupted && (t.is_disproved || shows_damage(&t.job)) ? BACKUP_EXIT_UNRESTORABLE : 1;
}
