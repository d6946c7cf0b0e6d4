#include "node/pg/restore/pg_restore_backup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/timestamp.h"
#include "mesh/io/util/text.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/restore/pg_restore_timeline.h"
#include "node/pg/restore/pg_restore_damage.h"
#include "node/pg/restore/pg_restore_saved.h"
#include "node/pg/restore/pg_restore_scan.h"
#include "node/pg/restore/pg_restore_stage.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_version.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/state/pg_record.h"

enum { COMMAND_SIZE = 4 * FILE_PATH_SIZE, KILL_WAIT_MS = 5000, TELL_MS = 1000, PRINT_MS = 5000 };
/* This file marks a restored data directory until take_restored() has recorded the restore in state_dir. */
#define MARK   "pgmesh.restored"
/* This file in the restored directory lists the backup's tablespaces.  Any other was created by WAL replay. */
#define SPACES "pgmesh.restore.spaces"
/* This file marks a restore within a running cluster, where a server may be using the current data directory. */
#define BESIDE "pgmesh.restore.beside"

/* Only the worker thread uses these variables. */
static struct pg_run run;
static instant told;
static struct {
    bool failed;
    instant at;
    int64_t took_ms;
    char why[PG_DETAIL_SIZE];
} last;

static bool fail_restore(struct pg_restore_job *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static bool fail_restore(struct pg_restore_job *r, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(r->why, sizeof r->why, format, args);
    va_end(args);
    return false;
}

/* Reports progress, at a limited rate unless `first` is set.  Outside an agent (h->wake < 0), the report goes to
 * standard output, where "pgmesh restore" reads and prints it. */
static void tell(struct hand *h, bool first, const char *step, const char *detail)
{
    if (!first && hand_ms_since(told) < (h->wake < 0 ? PRINT_MS : TELL_MS))
        return;
    told = fence_now();
    if (h->wake < 0)
        dprintf(STDOUT_FILENO, "#%s%s%.200s\n", step, first ? "" : ": ", detail);
    else
        hand_progress(h, PG_GOAL_RUNNING, "%s%s%.200s", step, first ? "" : ": ", detail);
}

/* Runs the long-running command in `run` as PostgreSQL's user, with the environment that archive_command has.
 * Returns its exit status.  `command` is as for pg_copy_run(). */
static int run_long(struct pg_restore_job *r, const char *command)
{
    static const char *const nothing_more[] = {NULL};
    run.environment = nothing_more;
    run.in_fence = true;
    /* During "pgmesh restore" (GOAL_UPGRADE), a failover must be able to interrupt the command. */
    run.lasting = r->h->goal.kind != GOAL_UPGRADE;
    return pg_copy_run(r->h, &r->runner, &r->copy, &run, command);
}

/* ---- the base backup ----------------------------------------------------------------------------------- */

/* Reports a line of the restore tool's output as progress.  pgBackRest's lines of the form "restore file PATH
 * (8KB, 45.30%) checksum ..." are reduced to the percentage. */
static int show_tool(struct hand *h, const char *line)
{
    char percent[16];
    const char *at = strstr(line, " restore file ") && strstr(line, "%)") ? strrchr(line, ',') : NULL;
    if (at)
        snprintf(percent, sizeof percent, "%ld %%", strtol(at + 1, NULL, 10));
    tell(h, false, "restoring the base backup", at ? percent : line);
    return 0;
}

static const char *name_source(const struct pg_restore_job *r)
{
    return r->timeline ? "the restore command" : "restore_from";
}

static bool fetch_backup(struct pg_restore_job *r)
{
    char target[PG_RESTORE_STAGE_PATH];
    static char command[COMMAND_SIZE];
    const char *from = r->from;
    struct stat st;
    bool folder = from[0] == '/' && stat(from, &st) == 0 && S_ISDIR(st.st_mode);
    const char *const values[] = {target, r->to};
    pg_restore_stage_open(r, target);
    if (!folder && !run_expand_command(command, sizeof command, from, "dt", values))
        return fail_restore(r, "%s is too long", name_source(r));
    tell(r->h, true, "restoring the base backup", "");
    run = (struct pg_run){.program = "/bin/sh", .args = {"-c", command, NULL}, .progress = show_tool};
    if (folder)
        run = (struct pg_run){.program = "/bin/cp", .args = {"-aHT", "--", from, target, NULL}};
    int status = run_long(r, folder || r->is_derived ? NULL : command);
    pg_restore_stage_note_mapped(r, folder ? "" : command);
    if (r->runner.verdict != PG_COPY_UNHINDERED)
        return fail_restore(r, "%s", r->runner.why.fact);
    r->is_damaged = status > 0 && pg_restore_damage_in_fetch(run.output);
    if (!pg_restore_stage_close(r, target) && status == 0)
        return fail_restore(r, "%s did not put a base backup into %s: %s", name_source(r), target,
                            strerror(errno));
    if (!pg_dir_mark(&r->copy, r->copy.fresh) && status == 0) /* The command may have recreated it. */
        return fail_restore(r, "could not record the directory that %s has made: %s", name_source(r),
                            strerror(errno));
    return status == 0 ||
           fail_restore(r, "%s exited with status %d: %s", name_source(r), status, pg_run_first_error(&run));
}

/* Checks that the new directory holds a base backup of a suitable major version, which began before the recovery
 * target time.  PostgreSQL itself would accept a later backup if nothing was committed while it was taken. */
static bool check_backup(struct pg_restore_job *r)
{
    char began[MOMENT_TEXT_SIZE];
    struct pg_control control;
    struct problem why = {0};
    int major = pg_install_version_of(r->copy.fresh);
    run = (struct pg_run){.program = "/bin/sh",
                          .args = {"-c", "ls \"$1\"/base.tar*", "sh", r->copy.fresh, NULL}};
    if (!major && run_long(r, NULL) == 0)
        return fail_restore(r, "the base backup is in tar format: use a command that unpacks it, such as "
                               "\"tar -xf DIRECTORY/base.tar -C %%d\"");
    r->is_damaged = !pg_restore_stage_has_backup(r);
    if (!major || r->is_damaged)
        return fail_restore(r, "%s did not put a base backup into %s", name_source(r), r->copy.fresh);
    if (!pg_version_fits_backup(r->h, r->copy.fresh, &why) ||
        !pg_process_control_of(r->h, r->copy.fresh, &control, &why))
        return fail_restore(r, "%s", why.fact);
    if (r->to_us == 0 || control.checkpoint_s < r->to_us / 1000000)
        return true;
    return fail_restore(r, "the base backup is newer than the recovery target %s: the backup started at %s",
                        r->to, timestamp_print(began, control.checkpoint_s * 1000000));
}

/* ---- the archive --------------------------------------------------------------------------------------- */

/* Returns the configuration for WAL replay in a malloc'd string, or NULL on failure.  It uses this member's normal
 * settings, because the archive may hold WAL that only an extension can replay. */
static char *write_text(struct pg_restore_job *r)
{
    static struct config restored;
    struct hand *h = r->h;
    struct pg_config_state s = {.major = pg_install_version_of(r->copy.fresh)};
    static struct parameters cluster;
    char *text = malloc(PG_CONFIG_TEXT);
    pthread_mutex_lock(&h->lock);
    parameters_copy(&cluster, &h->parameters.taken);
    pthread_mutex_unlock(&h->lock);
    s.cluster = r->timeline ? &cluster : NULL;
    restored = *h->config;
    int n = snprintf(restored.data_dir, sizeof restored.data_dir, "%s", r->copy.fresh);
    if (text && n < (int)sizeof restored.data_dir &&
        pg_config_text(text, PG_CONFIG_TEXT, &restored, h->setup.self, &s, h->setup.members,
                       h->setup.n_members))
        return text;
    free(text);
    fail_restore(r, "the PostgreSQL configuration is too long");
    return NULL;
}

/* Writes recovery.signal and the configuration for the replay.  Fails if the replay could write into the current data
 * or into the backup itself: through a link, through tablespace_map, from which PostgreSQL recreates the links, or by
 * replaying the creation of a tablespace that is in use.  The last check is skipped for an old data directory,
 * whose WAL creates no such tablespace, and for a copy that keeps its tablespaces to itself. */
static bool prepare_replay(struct pg_restore_job *r)
{
    static const char script[] =
        "cd \"$1\" && chmod 700 . || exit\n"
        "[ ! -e tablespace_map ] || while read oid place; do\n"
        "    ln -sfn -- \"$place\" \"pg_tblspc/$oid\" || exit\n"
        "done <tablespace_map\n"
        "[ -e " SPACES " ] || ls pg_tblspc >" SPACES " || exit\n"
        "for part in pg_wal pg_tblspc/*; do\n"
        "    place=$(readlink \"$part\") || continue\n"
        "    case $place in \"$1\"" PG_RESTORE_SPACES "/*) rm $part && mv \"$place\" $part || exit ;; esac\n"
        "    for other in \"$2/pg_wal\" \"$2\"/pg_tblspc/* \"$2\".beside/pg_tblspc/* \"$3/pg_wal\" \"$3\"/pg_tblspc/*; do\n"
        "        [ \"$part\" -ef \"$other\" ] || continue\n"
        "        echo \"error: $part points to $place, which is in use: restore it to another directory\"\n"
        "        exit 1\n"
        "    done\n"
        "done\n"
        "[ -z \"$4\" ] || for other in \"$2\"/pg_tblspc/*/PG_*; do\n"
        "    space=${other%/*}\n"
        "    [ -e \"$other\" ] && [ ! -L \"pg_tblspc/${space##*/}\" ] || continue\n"
        "    grep -qx ${space##*/} " SPACES
        " && why='in use: move it with --from' || why=\"newer than the backup: $4\"\n"
        "    echo \"error: tablespace $(readlink \"$space\") is $why\"\n"
        "    exit 1\n"
        "done\n"
        "[ -z \"$5\" ] || : >\"$5\" || exit\n"
        "rm -f standby.signal postmaster.pid && : >recovery.signal &&\n"
        "    echo local all all reject >pgmesh.restore.hba && cat >pgmesh.restore.conf\n";
    bool within_cluster = r->timeline != 0, is_safe = r->own_wal || (r->is_copy && !r->is_dry_run);
    const char *remedy = within_cluster ? "use a later backup, or restore into a new cluster"
                                        : "move its contents to another directory";
    char *conf = write_text(r);
    if (!conf)
        return false;
    run = (struct pg_run){.program = "/bin/sh",
                          .args = {"-c", script, "sh", r->copy.fresh, r->copy.root, r->from,
                                   is_safe ? "" : remedy, within_cluster ? BESIDE : "", NULL},
                          .input = conf};
    bool good = run_long(r, NULL) == 0 || fail_restore(r, "%s", pg_run_first_error(&run));
    free(conf);
    pg_restore_stage_tidy(r);
    return good;
}

/* Finds the last occurrence of `before` in the server's output, and returns the text after it, up to a double
 * quote or the end of the line.  Returns "" if there is none. */
static const char *last_named(char out[static 64], const char *before)
{
    out[0] = '\0';
    for (const char *at = run.output; (at = strstr(at, before)) != NULL;) {
        at += strlen(before);
        snprintf(out, 64, "%.*s", (int)strcspn(at, "\"\r\n"), at);
    }
    return out;
}

#define RESTORED_FILE "restored log file \""
#define LAST_COMMIT   "last completed transaction was at log time "
static const char *replays_in; /* the data directory of the replaying server; NULL once it is told to stop */

/* Watches the output of the replaying server, and reports its progress.  Requests a fast shutdown once the server
 * has been promoted and accepts connections. */
static int watch_replay(struct hand *h, const char *line)
{
    char file[64];
    (void)line;
    if (replays_in && strstr(run.output, "ready to accept connections")) {
        struct postmaster_pid server;
        if (postmaster_pid_read(replays_in, &server) && server.pid > 1 && kill(server.pid, SIGINT) == 0)
            replays_in = NULL;
    } else if (last_named(file, RESTORED_FILE)[0]) {
        tell(h, false, "replaying the WAL archive", file);
    }
    return 0;
}

static bool explain_replay(struct pg_restore_job *r)
{
    char file[64], commit[64];
    r->is_damaged = pg_restore_damage_in_replay(run.output);
    if (strstr(run.output, "WAL file is from different database system"))
        return fail_restore(r, "the WAL archive and the base backup belong to different database systems");
    if (strstr(run.output, "must specify restore_command"))
        return fail_restore(r, "no command is configured to fetch WAL from the archive: set "
                               "pg.restore_command");
    if (strstr(run.output, "before consistent recovery point"))
        return fail_restore(r, "the base backup had not finished yet at the recovery target %s", r->to);
    if (r->timeline && (strstr(run.output, "is not a child of this server's history") ||
                        strstr(run.output, "does not contain minimum recovery point")))
        return fail_restore(
            r, "the base backup is not in the history of timeline %u: specify an earlier one with --from",
            r->timeline);
    if (r->timeline && strstr(run.output, "FATAL:  recovery target timeline"))
        return fail_restore(r, "timeline %u is neither in the cluster's history nor in the archive",
                            r->timeline);
    if (strstr(run.output, "could not locate required checkpoint record"))
        return fail_restore(r, "the archive lacks the first WAL segment of the base backup");
    if (!strstr(run.output, "recovery ended before configured recovery target was reached"))
        return fail_restore(r, "WAL replay failed: %s", pg_run_first_error(&run));
    last_named(file, RESTORED_FILE);
    last_named(commit, LAST_COMMIT);
    return fail_restore(
        r, "the archive does not reach the recovery target %s: the archived WAL ends too early%s%s%s%s",
        r->to[0] ? r->to : "latest", file[0] ? ", after " : "", file,
        commit[0] ? ", and its last transaction was at " : "", commit);
}

static bool replay_wal(struct pg_restore_job *r, bool promote)
{
    char data[PG_RUN_OPTION], conf[PG_DIR_PATH + 64], hba[PG_DIR_PATH + 64], to[MOMENT_TEXT_SIZE + 32],
        named[48];
    pg_run_data_directory(data, r->copy.fresh);
    snprintf(conf, sizeof conf, "--config_file=%s/pgmesh.restore.conf", r->copy.fresh);
    snprintf(hba, sizeof hba, "--hba_file=%s/pgmesh.restore.hba", r->copy.fresh);
    snprintf(to, sizeof to, "--recovery_target_%s=%s", r->by_position || r->stop[0] ? "lsn" : "time",
             r->stop[0] ? r->stop : r->to);
    if (strcmp(r->to, PG_RESTORE_IMMEDIATE) == 0)
        snprintf(to, sizeof to, "--recovery_target=immediate");
    snprintf(named, sizeof named, "--recovery_target_timeline=%u", r->timeline);
    const char *timeline = r->timeline ? named : pg_restore_timeline_choose(r, conf, &run);
    const char *fetch = r->own_wal ? "--restore_command=false" : pg_restore_timeline_confine(r, conf, &run);
    if (!fetch)
        return fail_restore(r, "%s", pg_run_first_error(&run));
    /* wal_recycle is off because a discarded segment, once renamed, would pass for WAL of the new timeline. */
    // clang-format off
    run = (struct pg_run){.program = "postgres", .progress = watch_replay, .args = {
        "-D", r->copy.fresh, data, conf, hba, "--hot_standby=off", "--wal_recycle=off", "--log_min_messages=warning", "--lc_messages=C",
        "--recovery_target=", "--recovery_target_lsn=", "--recovery_target_name=", "--recovery_target_time=",
        "--recovery_target_xid=", "--recovery_target_inclusive=on",
        promote ? "--recovery_target_action=promote" : "--recovery_target_action=shutdown",
        promote || r->to[0] || r->stop[0] ? to : "--recovery_target=immediate"}};
    /* pg_restore_scan() reads the last of the WAL. */
    const char *keep = r->own_wal || r->keeps_wal ? "--wal_keep_size=2000000" : promote ? NULL : "--wal_keep_size=1024";
    const char *const optional[] = {timeline, fetch, keep, r->is_copy ? "--allow_in_place_tablespaces=on" : NULL};
    // clang-format on
    size_t n = 0;
    while (run.args[n])
        n++;
    for (size_t i = 0; i < sizeof optional / sizeof *optional; i++)
        if (optional[i])
            run.args[n++] = optional[i];
    for (size_t i = 0; (run.args[n] = pg_copy_get_override(r->h, &r->runner, i)); i++)
        n++;
    tell(r->h, true, r->own_wal ? "preparing the data from before the restore" : "replaying the WAL archive",
         "");
    replays_in = r->copy.fresh;
    int status = run_long(r, NULL);
    bool done =
        status == 0 && (promote ? !replays_in : strstr(run.output, "shutdown at recovery target") != NULL);
    replays_in = NULL;
    return done || explain_replay(r);
}

/* ---- installing the restored directory ---- */

/* Checks that the restored server shut down cleanly, removes our temporary files, and moves the WAL to r->copy.wal if that
 * is set.  The new timeline's history file is marked as ready to archive, because archiving was off during the replay. */
static bool finish_restore(struct pg_restore_job *r, struct pg_control *control)
{
    static const char script[] =
        "cd \"$1\" && rm -f pgmesh.restore.* && { [ -z \"$4\" ] || : >\"$4\"; } || exit\n"
        "[ ! -e pg_wal/$2.history ] || : >pg_wal/archive_status/$2.history.ready || exit\n"
        "[ -z \"$3\" ] || [ -L pg_wal ] ||\n"
        "    { cp -a pg_wal/. \"$3\" && rm -r pg_wal && ln -s \"$3\" pg_wal; }\n";
    char timeline[16];
    struct problem why = {0};
    if (!pg_process_control_of(r->h, r->copy.fresh, control, &why))
        return fail_restore(r, "%s", why.fact);
    if (!control->clean || control->standby)
        return fail_restore(r, "the restored server was not shut down cleanly");
    if (r->is_copy) /* Its removal needs our files. */
        return true;
    snprintf(timeline, sizeof timeline, "%08X", control->timeline);
    run = (struct pg_run){
        .program = "/bin/sh",
        .args = {"-c", script, "sh", r->copy.fresh, timeline, r->copy.wal, r->timeline ? "" : MARK, NULL}};
    return run_long(r, NULL) == 0 || fail_restore(r, "%s", pg_run_first_error(&run));
}

static bool put_in_place(struct pg_restore_job *r, bool keep)
{
    return (pg_dir_sync(&r->copy) &&
            pg_data_install(r->h, &r->copy, keep ? ORIGIN_COPY : ORIGIN_LATER_COPY)) ||
           fail_restore(r, "could not move the restored data to \"%s\": %s", r->copy.root, strerror(errno));
}

/* Removes the pg_wal and tablespace links of a restored directory.  The targets of links that the restore tool created
 * are left alone, because they may be the backup itself.  But what a failed replay has written into a new tablespace is
 * removed, because the next replay may stop earlier.
 *
 * If the old data directory links to the same tablespace, prepare_replay() has checked that it has no files there.  Any
 * other location may be in use by another server, so only directories created after the replay began are removed.  In a
 * restore within a cluster, the running server may have created a tablespace there since that check, so nothing that it
 * links to is removed, under any OID. */
void pg_restore_backup_cut_links(struct hand *h, const struct pg_dir_copy *c)
{
    static const char script[] =
        "rm -rf \"$1\"" PG_RESTORE_SPACES "; cd \"$1\" && [ -e " SPACES " ] || exit 0\n"
        "made_at() { LC_ALL=C stat -c %.6W \"$1\" | tr -d .; }\n" /* prints 0 if the time is unknown */
        "began=$(made_at " SPACES ")\n"
        "for space in pg_tblspc/*; do\n"
        "    [ -L \"$space\" ] && ! grep -qx \"${space##*/}\" " SPACES " || continue\n"
        "    for used in \"$2\"/pg_tblspc/*; do"
        " [ ! -e " BESIDE " ] || [ ! \"$space\" -ef \"$used\" ] || continue 2; done\n"
        "    for made in \"$space\"/PG_*; do\n"
        "        [ -d \"$made\" ] || continue\n"
        "        [ \"$space\" -ef \"$2/$space\" ] || { [ \"$began\" -gt 0 ] && [ \"$(made_at \"$made\")\" -gt \"$began\" ]; } ||\n"
        "            continue\n"
        "        rm -rf \"$made\"\n"
        "    done\n"
        "done\n";
    bool interrupted = run.interrupted;
    run = (struct pg_run){.program = "/bin/sh", .args = {"-c", script, "sh", c->fresh, c->root, NULL}};
    pg_run(h, &run);
    run.interrupted = interrupted;
    pg_restore_stage_remove_mapped(h, c);
    pg_restore_stage_remove_links(c);
}

/* Creates an empty directory for the restore, after removing what an interrupted attempt has left there. */
static bool make_room(struct pg_restore_job *r, dir_id id)
{
    bool found = pg_dir_prepare(r->h, &r->copy, NULL, 0, PG_DIR_AGAIN, id);
    int failure = errno;
    pg_restore_backup_cut_links(r->h, &r->copy);
    errno = failure;
    return (found && pg_dir_prepare(r->h, &r->copy, NULL, 0, 0, id)) ||
           fail_restore(r, "could not create \"%s\": %s", r->copy.fresh, strerror(errno));
}

bool pg_restore_backup_fetch(struct pg_restore_job *r)
{
    r->runner.owns_links = false;
    if (!fetch_backup(r) || !check_backup(r) || !prepare_replay(r))
        return false;

    /* A new cluster may fill a location that was emptied for it, and to which the old data still link. */
    r->runner.owns_links = r->timeline == 0;
    return pg_restore_saved_add(r, &run);
}

bool pg_restore_backup_reach(struct pg_restore_job *r)
{
    struct pg_control backup, reached;
    struct pg_restore_scan scan;
    struct problem why = {0};
    lsn_t to = 0;
    if (!pg_process_control_of(r->h, r->copy.fresh, &backup, &why) || !prepare_replay(r) ||
        !replay_wal(r, false) || !pg_process_control_of(r->h, r->copy.fresh, &reached, &why) ||
        (r->timeline != 0 && !prepare_replay(r))) /* The replay may have linked to a location in use. */
        return why.fact[0] && fail_restore(r, "%s", why.fact);
    if (!lsn_parse(r->stop[0] ? r->stop : r->to, &to) && r->to_us == 0)
        return true;
    hand_files_as_postgres(r->h, true);
    uint32_t timeline = r->timeline ? r->timeline : reached.timeline;
    bool read = pg_restore_scan(r->copy.fresh, timeline, backup.redo, reached.redo, to, r->to_us, &scan);
    hand_files_as_postgres(r->h, false);
    if (!read)
        return fail_restore(r, "could not read the replayed WAL in \"%s\"", r->copy.fresh);
    if (scan.commit)
        timestamp_print(r->commit, scan.commit_us);
    if (!scan.statement || r->stop[0])
        return true;
    snprintf(r->stop, sizeof r->stop, "%X/%X", LSN_ARGS(scan.intact));
    if (scan.commit > scan.intact)
        return fail_restore(
            r,
            "%s was running at the recovery target, and what it drops would be unusable: choose an "
            "earlier target (it began after WAL position %s)",
            scan.statement, r->stop);
    tell(r->h, true, "starting again, to stop before a DROP that had not committed at the target", "");
    dir_id id = r->copy.wal[0] ? strtoull(strrchr(r->copy.wal, '-') + 1, NULL, 16) : 0;
    pg_restore_backup_cut_links(r->h, &r->copy);
    pg_dir_discard(&r->copy);
    return make_room(r, id) && pg_restore_backup_fetch(r);
}

bool pg_restore_backup_replay(struct pg_restore_job *r, struct pg_control *control)
{
    /* Within a running cluster, repeat the checks, because the server may have created a tablespace meanwhile. */
    if ((r->timeline != 0 && !prepare_replay(r)) || !replay_wal(r, true))
        return false;
    if (!r->commit[0])
        last_named(r->commit, LAST_COMMIT);
    return finish_restore(r, control);
}

static bool run_restore(struct pg_restore_job *r)
{
    struct pg_control control;
    if (!make_room(r, r->h->goal.dir) || !pg_restore_saved_check_file(r) || !pg_restore_backup_fetch(r) ||
        (r->to[0] && !pg_restore_backup_reach(r)) || !pg_restore_backup_replay(r, &control) ||
        !pg_restore_saved_check_end(r, control.timeline) || !put_in_place(r, true))
        return false;
    log_event(LOG_LEVEL_INFO, "restored",
              "restored the backup on timeline %u; time of the last transaction: %s", control.timeline,
              r->commit[0] ? r->commit : "before the backup");
    return true;
}

/* ---- for a standby ---- */

static bool make_standby(struct pg_restore_job *r)
{
    static const char script[] =
        "cd \"$1\" && rm -f pgmesh.restore.* recovery.signal && : >standby.signal && : >" PG_RESTORE_STANDBY_MARK
        " || exit\n"
        "[ -z \"$2\" ] || [ -L pg_wal ] || { cp -a pg_wal/. \"$2\" && rm -r pg_wal && ln -s \"$2\" pg_wal; }\n";
    run =
        (struct pg_run){.program = "/bin/sh", .args = {"-c", script, "sh", r->copy.fresh, r->copy.wal, NULL}};
    return run_long(r, NULL) == 0 || fail_restore(r, "%s", pg_run_first_error(&run));
}

bool pg_restore_backup_for_standby(struct hand *h, bool keep, char why[static PG_DETAIL_SIZE])
{
    static struct pg_restore_job r;
    r = (struct pg_restore_job){.h = h, .from = h->config->restore_from};
    dir_id name = pg_dir_is_empty(h)
                      ? h->goal.dir
                      : (dir_id)clock_wall_us(); /* A second restore needs a WAL directory of its own. */
    if (make_room(&r, name) && pg_restore_backup_fetch(&r) && make_standby(&r) && put_in_place(&r, keep))
        return true;
    if (!pg_dir_is_between(h)) {
        pg_restore_backup_cut_links(h, &r.copy);
        pg_dir_discard(&r.copy);
    }
    snprintf(why, PG_DETAIL_SIZE, "%s", r.why);
    return false;
}

/* ---- bootstrap = restore ---- */

bool pg_restore_backup_is_due(struct hand *h)
{
    return h->config->bootstrap == CONFIG_BOOTSTRAP_RESTORE &&
           !pg_record_get(h->config->state_dir).is_created;
}

static enum pg_outcome take_restored(struct hand *h, const char *mark)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    r.owes_roles = r.is_created = true;
    return pg_record_write(h->config->state_dir, &r) && unlink(mark) == 0
               ? OUTCOME_REACHED
               : hand_fail(h, "could not write to state_dir; check its free space and permissions");
}

/* Cleans up after a failed restore, and makes the next attempt wait as long as this one took.  A restore can take
 * hours, and the pause gives the operator time to fix the cause. */
static enum pg_outcome pause_after_failure(struct pg_restore_job *r, instant begun)
{
    fence_kill(&r->h->setup.fence, KILL_WAIT_MS);
    if (!pg_dir_is_between(r->h)) {
        pg_restore_backup_cut_links(r->h, &r->copy);
        pg_dir_discard(&r->copy);
    }
    pg_process_look(r->h);
    if (run.interrupted)
        return OUTCOME_AGAIN;
    last.failed = true;
    last.at = fence_now();
    last.took_ms = hand_ms_since(begun);
    snprintf(last.why, sizeof last.why, "%s", r->why);
    return hand_fail(r->h, "%s", r->why);
}

enum pg_outcome pg_restore_backup(struct hand *h)
{
    static struct pg_restore_job r;
    char mark[FILE_PATH_SIZE];
    struct problem why = {0};
    if (hand_path(mark, h->config->data_dir, MARK) && access(mark, F_OK) == 0)
        return take_restored(h, mark);
    pid_t foreign = pg_process_foreign(h);
    if (foreign)
        return hand_fail(h, "process %d is using the data directory: stop it, and restart this member",
                         (int)foreign);
    if (pg_dir_is_fixed(h) && !pg_dir_is_empty(h))
        return hand_fail(h, "the data directory is a mount point and is not empty: move its files elsewhere");
    if (last.failed && hand_ms_since(last.at) < last.took_ms)
        return hand_fail(h, "%s", last.why);
    r = (struct pg_restore_job){.h = h, .from = h->config->restore_from};
    r.saved_wal = h->config->restore_wal[0] ? h->config->restore_wal : NULL;
    if (text_choice("latest", h->config->restore_to) != 0) {
        if (!timestamp_parse(&r.to_us, h->config->restore_to, &why))
            return hand_fail(h, "restore_to: %s", why.fact);
        timestamp_print(r.to, r.to_us);
    }
    instant begun = fence_now();
    hand_phase(h, PG_BUSY);
    if (!run_restore(&r))
        return pause_after_failure(&r, begun);
    last.failed = false;
    pg_process_look(h);
    return OUTCOME_AGAIN;
}
