#include "node/pg/restore/pg_restore_timeline.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

enum { TIMELINES_MAX = 10000, COMMAND_SIZE = 4096, FETCH_MS = 120000 };
enum history { HISTORY_ABSENT, HISTORY_OF_UPGRADE, HISTORY_ORDINARY };
#define FETCHED "pgmesh.restore.history"
#define PROGRAM "pgmesh.restore.node"
#define SCRIPT  "pgmesh.restore.sh"

/* Reads the setting `name` with "postgres -C" into run->output.  Returns false on failure or if it is empty. */
static bool ask_setting(struct hand *h, const char *folder, const char *conf, const char *name,
                        struct pg_run *run)
{
    char data[PG_RUN_OPTION];
    pg_run_data_directory(data, folder);
    *run = (struct pg_run){.program = "postgres",
                           .lasting = true,
                           .args = {"-D", folder, data, conf, "--log_min_messages=fatal", "-C", name, NULL}};
    bool ok = pg_run(h, run) == 0 && !pg_run_ends_empty(run);
    run->output[strcspn(run->output, "\n")] = '\0';
    return ok;
}

static bool ask_restore_command(struct pg_restore_job *r, const char *conf, struct pg_run *run)
{
    return ask_setting(r->h, r->copy.fresh, conf, "restore_command", run);
}

/* Fetches the file `name` from the archive, as FETCHED in the copy. */
static bool fetch_file(struct pg_restore_job *r, const char *command, const char *name, struct pg_run *run)
{
    static const char script[] = "rm -f " FETCHED " && sh -c \"$1\" && [ -f " FETCHED " ]";
    static const char *const environment[] = {NULL};
    const char *const values[] = {name, FETCHED, "000000000000000000000000"};
    char expanded[COMMAND_SIZE];

    if (!run_expand_command(expanded, sizeof expanded, command, "fpr", values))
        return false;

    *run = (struct pg_run){.program = "/bin/sh",
                           .folder = r->copy.fresh,
                           .environment = environment,
                           .lasting = true,
                           .in_fence = true,
                           .limit_ms = FETCH_MS,
                           .args = {"-c", script, "sh", expanded, NULL}};
    return pg_restore_run(r, run) == 0;
}

bool pg_restore_timeline_has_file(struct pg_restore_job *r, const char *name, struct pg_run *run)
{
    char conf[PG_DIR_PATH + 64];

    snprintf(conf, sizeof conf, "--config_file=%s/pgmesh.restore.conf", r->copy.fresh);
    return ask_restore_command(r, conf, run) && fetch_file(r, run->output, name, run);
}

bool pg_restore_timeline_copy_history(struct pg_restore_job *r, uint32_t timeline, struct pg_run *run)
{
    static const char script[] = "mv -f " FETCHED " pg_wal/$1 && : >pg_wal/archive_status/$1.done";
    char name[32];

    snprintf(name, sizeof name, "%08X.history", timeline);
    if (!pg_restore_timeline_has_file(r, name, run))
        return false;

    *run = (struct pg_run){.program = "/bin/sh",
                           .folder = r->copy.fresh,
                           .steady = true,
                           .args = {"-c", script, "sh", name, NULL}};
    return pg_run(r->h, run) == 0;
}

/* Fetches the history file of `timeline` from the archive.  Returns HISTORY_OF_UPGRADE if it has the upgrade mark
 * and does not list `own`, the backup's timeline, as an ancestor.  Each ancestor's line begins with its number. */
static enum history fetch_history(struct pg_restore_job *r, const char *command, uint32_t timeline,
                                  uint32_t own, struct pg_run *run)
{
    static const char script[] = "grep -qxF \"$1\" " FETCHED " && ! grep -q \"^$2[[:space:]]\" " FETCHED;
    char ancestor[16], name[32];

    snprintf(name, sizeof name, "%08X.history", timeline);
    if (!fetch_file(r, command, name, run))
        return HISTORY_ABSENT;

    snprintf(ancestor, sizeof ancestor, "%u", own);
    *run = (struct pg_run){.program = "/bin/sh",
                           .folder = r->copy.fresh,
                           .steady = true,
                           .args = {"-c", script, "sh", PG_RESTORE_UPGRADE_MARK, ancestor, NULL}};
    return pg_run(r->h, run) == 0 ? HISTORY_OF_UPGRADE : HISTORY_ORDINARY;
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

const char *pg_restore_timeline_confine(struct pg_restore_job *r, const char *conf, struct pg_run *run)
{
    /* A record from before the backup is not replayed, and a location that the restored data link to is their own. */
    static const char script[] =
        "copy=$1 checks=$2; shift 2\n"
        "for file; do\n"
        "    [ -f \"$file\" ] || continue\n"
        "    made=$(./" PROGRAM " --query confine \"$file\" $copy)\n"
        "    [ -z \"$made\" ] || [ $checks = 0 ] || printf '%s\\n' \"$made\" | while read -r at place; do\n"
        "        start=$(sed -n '1s|.*: \\(.*\\)/\\(.*\\) (.*|(0x\\1<<32)+0x\\2|p' backup_label* 2>/dev/null || :)\n"
        "        for own in pg_tblspc/*; do [ ! \"$own\" -ef \"$place\" ] || continue 2; done\n"
        "        [ $at -ge $((${start:-0})) ] && ls -d \"$place/PG_$(cat PG_VERSION)\"_* >/dev/null 2>&1 || continue\n"
        "        echo \"error: the WAL creates a tablespace in $place, which is in use: use a later backup or another host\" >&2\n"
        "        exit 1\n"
        "    done\n"
        "done\n";
    static char option[PG_RUN_KEEP + 128];
    char check[64], all[128];
    snprintf(check, sizeof check, "sh -e " SCRIPT " %d %d", r->is_copy, !r->is_copy || r->is_dry_run);
    snprintf(all, sizeof all, "cat >" SCRIPT " && %s pg_wal/0*", check);
    lend_program(r->h, r->copy.fresh);
    /* PostgreSQL takes a lower exit status for the end of the archive. */
    bool is_set = ask_restore_command(r, conf, run);
    snprintf(option, sizeof option,
             is_set ? "--restore_command=(%s\n) && { %s %%p || exit 126; }" : "--restore_command=",
             run->output, check);
    *run =
        (struct pg_run){.program = "/bin/sh", .folder = r->copy.fresh, .input = script, .args = {"-c", all}};
    return pg_restore_run(r, run) == 0 ? option : NULL;
}

const char *pg_restore_timeline_choose(struct pg_restore_job *r, const char *conf, struct pg_run *run)
{
    struct hand *h = r->h;
    const char *folder = r->copy.fresh;
    static char option[64];
    char command[COMMAND_SIZE];
    struct pg_control backup;
    if (!pg_process_control_of(h, folder, &backup, NULL) ||
        !ask_setting(h, folder, conf, "recovery_target_timeline", run) ||
        strcmp(run->output, "latest") != 0 || !ask_restore_command(r, conf, run))
        return NULL;
    snprintf(command, sizeof command, "%s", run->output);
    uint32_t target = backup.timeline, newest = backup.timeline;
    for (; newest - backup.timeline < TIMELINES_MAX; newest++) {
        enum history history = fetch_history(r, command, newest + 1, backup.timeline, run);
        if (history == HISTORY_ABSENT)
            break;
        if (history == HISTORY_ORDINARY)
            target = newest + 1;
    }
    if (target == newest)
        return NULL;
    log_event(LOG_LEVEL_WARNING, "restore_before_upgrade",
              "the base backup was taken before a major upgrade, so recovery stays on timeline %u and "
              "cannot go past the upgrade",
              target);
    /* A timeline that is named by its number must have a history file in the archive. */
    snprintf(option, sizeof option, "--recovery_target_timeline=%u", target);
    return target == backup.timeline ? "--recovery_target_timeline=current" : option;
}
