#include "node/pg/restore/pg_restore_timeline.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/util/listing.h"
#include "node/pg/restore/pg_restore_archive.h"
#include "node/pg/restore/pg_restore_confine.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

/* This ends the search even if restore_command returns a file for every name. */
enum { TIMELINES_MAX = 10000 };

#define PROGRAM "pgmesh.restore.node"

/* ---- the timeline ---- */

void pg_restore_timeline_add(struct pg_restore_job *r, uint32_t timeline, const char *history)
{
    static struct pg_restores listed;
    struct pg_restore_target *chosen = &r->followed;

    listed.n = 0;
    pg_restores_add_history(&listed, history);
    for (int i = 0; i < listed.n; i++)
        pg_restores_add(&r->restores, listed.of[i]);
    chosen->newest = timeline;

    /* Only the file's own restores count here, because a foreign timeline does not descend from the others. */
    if (pg_restores_find_timeline(&r->restores, r->to_us != 0 ? r->to_us : INT64_MAX) == 0) {
        chosen->discarded = listed.n > 0 ? listed.of[listed.n - 1].ended : 0;
        chosen->discarded_s = listed.n > 0 ? listed.of[listed.n - 1].wall_s : 0;
    }
}

uint32_t pg_restore_timeline_find_target(const struct pg_restore_job *r, uint32_t own)
{
    uint32_t at_target = r->to_us != 0 ? pg_restores_find_timeline(&r->restores, r->to_us) : 0;

    return at_target >= own && at_target < r->followed.newest ? at_target : r->followed.newest;
}

/* Adds the history files after the backup's timeline, up to `limit` or the first that is absent, except those that lie beyond
 * a major upgrade.  Returns the last timeline that has such a file, or 0 after an error. */
static uint32_t read_histories(struct pg_restore_job *r, uint32_t own, uint32_t limit)
{
    for (uint32_t last = own; last < limit; last++) {
        char *text;
        enum archive_found found = pg_restore_archive_read_history(r, last + 1, &text);

        if (found != ARCHIVE_PRESENT)
            return found == ARCHIVE_ABSENT ? last : 0;
        if (!strstr(text, PG_RESTORE_UPGRADE_MARK) || wal_history_find_fork(text, own) != 0)
            pg_restore_timeline_add(r, last + 1, text);
        free(text);
    }
    return MAX(own, limit);
}

bool pg_restore_timeline_choose(struct pg_restore_job *r, char option[static PG_RESTORE_TIMELINE_OPTION])
{
    static struct pg_run run;
    struct pg_restore_target *chosen = &r->followed;
    struct pg_control backup;

    if (!pg_restore_archive_open(r))
        return false;
    if (!pg_process_control_of(r->h, r->copy.fresh, &backup, NULL) ||
        !pg_restore_step_ask_setting(r, "recovery_target_timeline", &run))
        return pg_restore_fail(r, "could not read the timeline of the base backup");

    uint32_t named = (uint32_t)strtoul(run.output, NULL, 0);
    *chosen = (struct pg_restore_target){.timeline = named ? named : backup.timeline,
                                         .is_latest = strcmp(run.output, "latest") == 0,
                                         .newest = backup.timeline};

    /* The timelines after one that the user has chosen may be foreign. */
    uint32_t last = read_histories(r, backup.timeline,
                                   chosen->is_latest ? backup.timeline + TIMELINES_MAX : chosen->timeline);
    if (last == 0)
        return pg_restore_fail(r, "%s", r->archive.why);

    option[0] = '\0';
    if (chosen->is_latest)
        chosen->timeline = pg_restore_timeline_find_target(r, backup.timeline);
    if (!chosen->is_latest || chosen->timeline == last)
        return true;

    if (chosen->timeline == chosen->newest)
        log_event(LOG_LEVEL_WARNING, "restore_before_upgrade",
                  "the base backup was taken before a major upgrade, so recovery stays on timeline %u and "
                  "cannot go past the upgrade",
                  chosen->timeline);

    /* A timeline that is named by its number must have a history file in the archive. */
    if (chosen->timeline == backup.timeline)
        snprintf(option, PG_RESTORE_TIMELINE_OPTION, "--recovery_target_timeline=current");
    else
        snprintf(option, PG_RESTORE_TIMELINE_OPTION, "--recovery_target_timeline=%u", chosen->timeline);
    return true;
}

/* ---- the WAL on its way to the replay ---- */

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
    if (pg_restore_step_ask_setting(r, "restore_command", run) && run->output[0])
        snprintf(option, sizeof option,
                 "--restore_command=(%s\n) && { [ ! -f %%p ] || ./" PROGRAM
                 " --query confine %%p %d %d || exit 126; }",
                 run->output, r->is_copy, checks_locations(r));
    else
        snprintf(option, sizeof option, "--restore_command=");

    return pg_restore_step_run(r, confine_present_wal, NULL) ? option : NULL;
}
