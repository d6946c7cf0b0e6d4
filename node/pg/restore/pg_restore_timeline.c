#include "node/pg/restore/pg_restore_timeline.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/listing.h"
#include "node/pg/restore/pg_restore_confine.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

enum {
    /* This ends the search even if restore_command returns a file for every name. */
    TIMELINES_MAX = 10000,
    FETCH_MS = 120000
};
enum history { HISTORY_ABSENT, HISTORY_OF_UPGRADE, HISTORY_ORDINARY };

#define PROGRAM "pgmesh.restore.node"

/* Reads the setting `name` with "postgres -C" into run->output.  Returns false on failure or if it is empty. */
static bool ask_setting(struct pg_restore_job *r, const char *name, struct pg_run *run)
{
    char data[PG_RUN_OPTION], conf[PG_DIR_PATH + 64];
    const char *folder = r->copy.fresh;

    pg_run_data_directory(data, folder);
    snprintf(conf, sizeof conf, "--config_file=%s/pgmesh.restore.conf", folder);
    *run = (struct pg_run){.program = "postgres",
                           .lasting = true,
                           .args = {"-D", folder, data, conf, "--log_min_messages=fatal", "-C", name, NULL}};
    bool ok = pg_run(r->h, run) == 0 && !pg_run_ends_empty(run);
    run->output[strcspn(run->output, "\n")] = '\0';
    return ok;
}

bool pg_restore_timeline_ask_command(struct pg_restore_job *r, char command[static PG_RESTORE_FETCH_COMMAND],
                                     struct pg_run *run)
{
    return ask_setting(r, "restore_command", run) &&
           snprintf(command, PG_RESTORE_FETCH_COMMAND, "%s", run->output) < PG_RESTORE_FETCH_COMMAND;
}

static const char *name_fetched(const struct pg_restore_job *r, char path[static PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/" PG_RESTORE_FETCHED, r->copy.fresh);
    return path;
}

void pg_restore_timeline_drop_fetched(const struct pg_restore_job *r)
{
    char path[PATH_MAX];

    hand_files_as_postgres(r->h, true);
    unlink(name_fetched(r, path));
    hand_files_as_postgres(r->h, false);
}

int pg_restore_timeline_fetch(struct pg_restore_job *r, const char *command, const char *name,
                              struct pg_run *run)
{
    static const char *const environment[] = {NULL};
    const char *const values[] = {name, PG_RESTORE_FETCHED, "000000000000000000000000"};
    char expanded[PG_RESTORE_FETCH_COMMAND], path[PATH_MAX];

    if (!run_expand_command(expanded, sizeof expanded, command, "fpr", values))
        return -1;

    /* During "pgmesh restore" (GOAL_UPGRADE), a failover must be able to interrupt the command. */
    pg_restore_timeline_drop_fetched(r);
    *run = (struct pg_run){.program = "/bin/sh",
                           .folder = r->copy.fresh,
                           .environment = environment,
                           .lasting = r->h->goal.kind != GOAL_UPGRADE,
                           .in_fence = true,
                           .limit_ms = FETCH_MS,
                           .args = {"-c", expanded, NULL}};
    int status = pg_restore_run(r, run);
    return status == 0 && access(name_fetched(r, path), F_OK) < 0 ? 1 : status;
}

static bool fetch_file(struct pg_restore_job *r, const char *name, struct pg_run *run)
{
    char command[PG_RESTORE_FETCH_COMMAND];

    return pg_restore_timeline_ask_command(r, command, run) &&
           pg_restore_timeline_fetch(r, command, name, run) == 0;
}

bool pg_restore_timeline_has_file(struct pg_restore_job *r, const char *name, struct pg_run *run)
{
    bool is_fetched = fetch_file(r, name, run);

    pg_restore_timeline_drop_fetched(r);
    return is_fetched;
}

bool pg_restore_timeline_copy_history(struct pg_restore_job *r, uint32_t timeline, struct pg_run *run)
{
    const struct wal_folder wal = {.data_dir = r->copy.fresh, .uid = (uid_t)-1};
    char name[WAL_NAME_SIZE], fetched[PATH_MAX], path[PATH_MAX];

    snprintf(name, sizeof name, "%08X.history", timeline);
    if (!fetch_file(r, name, run))
        return false;

    snprintf(path, sizeof path, "%s/pg_wal/%s", r->copy.fresh, name);
    hand_files_as_postgres(r->h, true);
    bool is_copied =
        rename(name_fetched(r, fetched), path) == 0 && wal_status_set(&wal, name, WAL_STATUS_DONE);
    hand_files_as_postgres(r->h, false);
    return is_copied;
}

/* Fetches the history file of `timeline` from the archive, and lists the restores in it.  Returns HISTORY_OF_UPGRADE if it
 * has the upgrade mark and does not list `own`, the backup's timeline, as an ancestor.  Each ancestor's line begins with
 * its number. */
static enum history fetch_history(struct pg_restore_job *r, const char *command, uint32_t timeline,
                                  uint32_t own, struct pg_restores *restores, struct pg_run *run)
{
    char name[WAL_NAME_SIZE], path[PATH_MAX], line[1024];
    bool has_mark = false, lists_own = false;

    snprintf(name, sizeof name, "%08X.history", timeline);
    if (pg_restore_timeline_fetch(r, command, name, run) != 0)
        return HISTORY_ABSENT;

    hand_files_as_postgres(r->h, true);
    FILE *file = fopen(name_fetched(r, path), "re");
    hand_files_as_postgres(r->h, false);

    restores->n = 0;
    while (file && fgets(line, sizeof line, file)) {
        line[strcspn(line, "\n")] = '\0';
        has_mark = has_mark || strcmp(line, PG_RESTORE_UPGRADE_MARK) == 0;
        lists_own = lists_own || strtoul(line, NULL, 10) == own;
        pg_restores_add_history(restores, line);
    }
    if (file)
        fclose(file);
    return has_mark && !lists_own ? HISTORY_OF_UPGRADE : HISTORY_ORDINARY;
}

/* Reads the history files after the backup's timeline, up to `limit` or the first that is missing, and adds their restores
 * to the job's.  Returns the last timeline that has such a file. */
static uint32_t read_histories(struct pg_restore_job *r, const char *command, uint32_t own, uint32_t limit,
                               struct pg_restore_target *chosen, struct pg_run *run)
{
    static struct pg_restores listed;
    const int64_t to_us = r->to_us != 0 ? r->to_us : INT64_MAX;
    uint32_t last = own;

    for (chosen->newest = own; last < limit; last++) {
        enum history history = fetch_history(r, command, last + 1, own, &listed, run);
        if (history == HISTORY_ABSENT)
            break;
        if (history != HISTORY_ORDINARY)
            continue;

        chosen->newest = last + 1;
        for (int i = 0; i < listed.n; i++)
            pg_restores_add(&r->restores, listed.of[i]);

        /* Only the file's own restores count here, because a foreign timeline does not descend from the others. */
        if (pg_restores_find_timeline(&r->restores, to_us) == 0) {
            chosen->discarded = listed.n > 0 ? listed.of[listed.n - 1].ended : 0;
            chosen->discarded_s = listed.n > 0 ? listed.of[listed.n - 1].wall_s : 0;
        }
    }

    pg_restore_timeline_drop_fetched(r);
    return last;
}

/* PostgreSQL's user may be unable to reach this program where it is, and then gets a copy. */
static void lend_program(struct hand *h, const char *folder)
{
    char self[FILE_PATH_SIZE] = "", path[FILE_PATH_SIZE];
    size_t n = 0;
    reexec_find_sibling(self, "pgmesh-node");
    char *program = file_read(self, FILE_ANYBODYS, 1 << 30, &n, NULL);
    hand_files_as_postgres(h, true);
    if (program && file_path(path, folder, PROGRAM) &&
        (symlink(self, path) < 0 || faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) < 0) && errno != EEXIST)
        file_replace_at_once(path, program, n, 0700, NULL);
    hand_files_as_postgres(h, false);
    free(program);
}

/* A dry run must fail where the restore would. */
static bool checks_locations(const struct pg_restore_job *r)
{
    return !r->is_copy || r->is_dry_run;
}

static bool confine_present_wal(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    char path[PATH_MAX];
    struct wal_file file;
    struct listing wal = listing_open(".", "pg_wal");
    bool ok = true;

    (void)unused;
    for (const char *name; ok && (name = listing_next(&wal));) {
        snprintf(path, sizeof path, "pg_wal/%s", name);
        if (wal_file_parse(&file, name) && !file.history)
            ok = pg_restore_confine(path, r->is_copy, checks_locations(r), err);
    }
    return (listing_close(&wal) || pg_restore_step_fail(err, "list the WAL of", r->copy.fresh)) && ok;
}

const char *pg_restore_timeline_confine(struct pg_restore_job *r, struct pg_run *run)
{
    static char option[PG_RUN_KEEP + 256];

    /* PostgreSQL takes a lower exit status for the end of the archive. */
    lend_program(r->h, r->copy.fresh);
    if (ask_setting(r, "restore_command", run))
        snprintf(option, sizeof option,
                 "--restore_command=(%s\n) && { [ ! -f %%p ] || ./" PROGRAM
                 " --query confine %%p %d %d || exit 126; }",
                 run->output, r->is_copy, checks_locations(r));
    else
        snprintf(option, sizeof option, "--restore_command=");

    return pg_restore_step_run(r, confine_present_wal, NULL) ? option : NULL;
}

const char *pg_restore_timeline_choose(struct pg_restore_job *r, struct pg_restore_target *chosen,
                                       struct pg_run *run)
{
    static char option[64];
    char command[PG_RESTORE_FETCH_COMMAND];
    struct pg_control backup;

    if (!pg_process_control_of(r->h, r->copy.fresh, &backup, NULL) ||
        !ask_setting(r, "recovery_target_timeline", run))
        return NULL;

    uint32_t named = (uint32_t)strtoul(run->output, NULL, 0);
    *chosen = (struct pg_restore_target){.timeline = named ? named : backup.timeline,
                                         .is_latest = strcmp(run->output, "latest") == 0};
    if (!pg_restore_timeline_ask_command(r, command, run))
        return NULL;

    /* The timelines after one that the user has chosen may be foreign. */
    uint32_t limit = chosen->is_latest ? backup.timeline + TIMELINES_MAX : chosen->timeline;
    uint32_t last = read_histories(r, command, backup.timeline, limit, chosen, run);
    if (!chosen->is_latest)
        return NULL;

    uint32_t at_target = r->to_us != 0 ? pg_restores_find_timeline(&r->restores, r->to_us) : 0;
    bool is_discarded = at_target >= backup.timeline && at_target < chosen->newest;
    uint32_t target = is_discarded ? at_target : chosen->newest;
    chosen->timeline = target;
    if (target == last)
        return NULL;

    if (!is_discarded)
        log_event(LOG_LEVEL_WARNING, "restore_before_upgrade",
                  "the base backup was taken before a major upgrade, so recovery stays on timeline %u and "
                  "cannot go past the upgrade",
                  target);
    /* A timeline that is named by its number must have a history file in the archive. */
    snprintf(option, sizeof option, "--recovery_target_timeline=%u", target);
    return target == backup.timeline ? "--recovery_target_timeline=current" : option;
}
