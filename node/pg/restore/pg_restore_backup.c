#include "node/pg/restore/pg_restore_backup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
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
#include "mesh/io/util/listing.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/clone/pg_tool_command.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/restore/pg_restore_archive.h"
#include "node/pg/restore/pg_restore_choice.h"
#include "node/pg/restore/pg_restore_files.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/archive/pg_damage.h"
#include "node/pg/restore/pg_restore_saved.h"
#include "node/pg/restore/pg_restore_scan.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_version.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/wal/pg_wal_reader.h"

enum { PATH_SIZE = PG_DIR_PATH + 32, COMMAND_SIZE = 4 * FILE_PATH_SIZE };

/* Only the worker thread uses this. */
static struct pg_run run;

/* A compound literal could be built on the stack, and would take much of the worker's. */
void pg_restore_backup_reset(struct pg_restore_job *r, struct hand *h, const char *from)
{
    memset(r, 0, sizeof *r);
    r->h = h;
    r->from = from;
}

/* Runs the long-running command in `run`, and returns its exit status.  `command` is as for pg_copy_run(). */
static int run_long(struct pg_restore_job *r, const char *command)
{
    pg_restore_step_set_up(r, &run);

    int status = pg_copy_run(r->h, &r->runner, &r->copy, &run, command);
    r->is_interrupted = run.interrupted;
    return status;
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
    pg_restore_tell(h, false, "restoring the base backup", at ? percent : line);
    return 0;
}

static const char *name_source(const struct pg_restore_job *r)
{
    return r->timeline ? "the restore command" : "restore_from";
}

static const char *extend_path(char out[static PATH_SIZE], const struct pg_restore_job *r, const char *suffix)
{
    snprintf(out, PATH_SIZE, "%s%s", r->copy.fresh, suffix);
    return out;
}

/* Behind the wall (node/pg/clone/pg_wall.h), nothing can be created or removed next to the data directory.  So a command
 * that may replace its directory gets a "stage" inside the copy, whose entries are moved up afterwards. */
static bool needs_stage(const struct pg_restore_job *r)
{
    /* A name such as %d.fast must stay outside the copy, which is renamed later. */
    for (const char *at = strstr(r->from, "%d"); at; at = strstr(at + 1, "%d"))
        if (!strchr("/ \t'\";&|)", at[2]))
            return false;

    return !r->runner.scratch && pg_tool_command_has(r->from, "rm|rmdir|mv");
}

/* Sets `target` to the directory that %d stands for.  The command itself reports a directory that could not be made. */
static void open_target(const struct pg_restore_job *r, char target[static PATH_SIZE])
{
    if (strstr(r->from, PG_RESTORE_SPACES))
        pg_owner_make_dir(r->h, extend_path(target, r, PG_RESTORE_SPACES));

    if (needs_stage(r))
        pg_owner_make_dir(r->h, extend_path(target, r, "/pgmesh.restore.data"));
    else
        extend_path(target, r, "");
}

/* A link takes the stage's place, because pgBackRest writes that path into restore_command. */
static bool move_entries_up(const char *stage)
{
    char above[FILE_PATH_SIZE];
    struct listing entries = listing_open_at(AT_FDCWD, stage, O_NOFOLLOW);
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&entries));)
        ok = file_path(above, "..", name) && renameat(entries.fd, name, entries.fd, above) == 0;
    return listing_close(&entries) && ok && rmdir(stage) == 0 && symlink(".", stage) == 0;
}

/* Makes what the command has left in `target` the copy.  Returns false with errno on failure. */
static bool close_target(const struct pg_restore_job *r, const char *target)
{
    bool ok = true;

    hand_files_as_postgres(r->h, true);
    if (unlink(target) == 0) {
        /* The command has left a link, through which the replay would change the backup itself. */
        errno = ENOTDIR;
        ok = false;
    } else if (needs_stage(r)) {
        ok = move_entries_up(target);
    }
    hand_files_as_postgres(r->h, false);
    return ok;
}

static bool fetch_backup(struct pg_restore_job *r)
{
    char target[PATH_SIZE];
    static char command[COMMAND_SIZE];
    const char *from = r->from;
    struct stat st;
    bool folder = from[0] == '/' && stat(from, &st) == 0 && S_ISDIR(st.st_mode);
    const char *const values[] = {target, r->to};

    r->is_damaged = false;
    open_target(r, target);
    if (!folder && !run_expand_command(command, sizeof command, from, "dt", values))
        return pg_restore_fail(r, "%s is too long", name_source(r));

    pg_restore_tell(r->h, true, "restoring the base backup", "");
    run = (struct pg_run){.program = "/bin/sh", .args = {"-c", command, NULL}, .progress = show_tool};
    if (folder)
        run = (struct pg_run){.program = "/bin/cp", .args = {"-aHT", "--", from, target, NULL}};
    int status = run_long(r, folder || r->is_derived ? NULL : command);
    pg_restore_links_note_mapped(r, folder ? "" : command);

    if (r->runner.verdict != PG_COPY_UNHINDERED)
        return pg_restore_fail(r, "%s", r->runner.why.fact);
    r->is_damaged = status > 0 && pg_damage_in_fetch(run.output);
    if (!close_target(r, target) && status == 0)
        return pg_restore_fail(r, "%s did not put a base backup into %s: %s", name_source(r), target,
                               strerror(errno));
    if (!pg_dir_mark(&r->copy, r->copy.fresh) && status == 0) /* The command may have recreated it. */
        return pg_restore_fail(r, "could not record the directory that %s has made: %s", name_source(r),
                               strerror(errno));
    return status == 0 || pg_restore_fail(r, "%s exited with status %d: %s", name_source(r), status,
                                          pg_run_first_error(&run));
}

static bool has_tar_file(const struct pg_restore_job *r)
{
    struct listing files = listing_open(r->copy.fresh, "");
    bool is_found = false;

    for (const char *name; !is_found && (name = listing_next(&files));)
        is_found = strncmp(name, "base.tar", strlen("base.tar")) == 0;
    listing_abandon(&files);
    return is_found;
}

/* Checks that the new directory holds a base backup of a suitable major version, which began before the recovery
 * target time.  PostgreSQL itself would accept a later backup if nothing was committed while it was taken. */
static bool check_backup(struct pg_restore_job *r)
{
    char began[MOMENT_TEXT_SIZE], path[PATH_SIZE];
    struct pg_control control;
    struct problem why = {0};
    int major = pg_install_version_of(r->copy.fresh);
    if (!major && has_tar_file(r))
        return pg_restore_fail(r, "the base backup is in tar format: use a command that unpacks it, such as "
                                  "\"tar -xf DIRECTORY/base.tar -C %%d\"");
    r->is_damaged = access(extend_path(path, r, "/PG_VERSION"), F_OK) != 0 ||
                    access(extend_path(path, r, "/global/pg_control"), F_OK) != 0;
    if (!major || r->is_damaged)
        return pg_restore_fail(r, "%s did not put a base backup into %s", name_source(r), r->copy.fresh);
    if (!pg_version_fits_backup(r->h, r->copy.fresh, &why) ||
        !pg_process_control_of(r->h, r->copy.fresh, &control, &why))
        return pg_restore_fail(r, "%s", why.fact);
    if (r->to_us == 0 || control.checkpoint_s < r->to_us / 1000000)
        return true;
    return pg_restore_fail(r,
                           "the base backup is newer than the recovery target %s: the backup started at %s",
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
    s.cluster = &cluster;
    restored = *h->config;
    int n = snprintf(restored.data_dir, sizeof restored.data_dir, "%s", r->copy.fresh);
    if (text && n < (int)sizeof restored.data_dir &&
        pg_config_text(text, PG_CONFIG_TEXT, &restored, h->setup.self, &s, h->setup.members,
                       h->setup.n_members))
        return text;
    free(text);
    pg_restore_fail(r, "the PostgreSQL configuration is too long");
    return NULL;
}

static bool prepare_replay(struct pg_restore_job *r)
{
    char spaces[PATH_SIZE], *conf = write_text(r);
    bool is_prepared = conf && pg_restore_files_prepare(r, conf);

    free(conf);
    rmdir(extend_path(spaces, r, PG_RESTORE_SPACES)); /* Its tablespaces have been moved into the copy. */
    return is_prepared;
}

/* Finds the last occurrence of `before` in the server's output, and returns the text after it, up to a double
 * quote or the end of the line.  Returns "" if there is none. */
static const char *last_named(char out[static 64], const char *before)
{
    out[0] = '\0';
    for (const char *at = strstr(run.output, before); at; at = strstr(at, before)) {
        at += strlen(before);
        snprintf(out, 64, "%.*s", (int)strcspn(at, "\"\r\n"), at);
    }
    return out;
}

#define RESTORED_FILE "restored log file \""
#define LAST_COMMIT   "last completed transaction was at log time "

/* Returns the last WAL segment that the server has fetched, or "".  History files may have followed it. */
static const char *find_last_segment(char out[static 64])
{
    struct wal_file file;

    out[0] = '\0';
    for (const char *at = strstr(run.output, RESTORED_FILE); at; at = strstr(at, RESTORED_FILE)) {
        at += strlen(RESTORED_FILE);
        if (wal_file_parse_start(&file, at) && !file.history)
            snprintf(out, 64, "%s", file.name);
    }
    return out;
}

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
        pg_restore_tell(h, false, "replaying the WAL archive", file);
    }
    return 0;
}

static bool is_discarded(struct pg_restore_job *r)
{
    struct pg_control backup;

    return pg_process_control_of(r->h, r->copy.fresh, &backup, NULL) &&
           pg_restore_backup_is_discarded(r, backup.timeline, backup.checkpoint_s);
}

static bool explain_replay(struct pg_restore_job *r)
{
    char file[64], commit[64];
    r->is_damaged = pg_damage_in_replay(run.output);
    if (strstr(run.output, "WAL file is from different database system"))
        return pg_restore_fail(r, "the WAL archive and the base backup belong to different database systems");
    if (strstr(run.output, "must specify restore_command"))
        return pg_restore_fail(r, "no command is configured to fetch WAL from the archive: set "
                                  "pg.restore_command");
    if (strstr(run.output, "before consistent recovery point"))
        return pg_restore_fail(r, "the base backup had not finished yet at the recovery target %s", r->to);

    bool is_off_history = strstr(run.output, "is not a child of this server's history") ||
                          strstr(run.output, "does not contain minimum recovery point");
    if (is_off_history && (r->timeline || is_discarded(r)))
        return pg_restore_fail(
            r, "the base backup is not in the history of timeline %u: specify an earlier one with %s",
            r->followed.timeline, r->timeline ? "--from" : "restore_from");
    if (r->timeline && strstr(run.output, "FATAL:  recovery target timeline"))
        return pg_restore_fail(r, "timeline %u is neither in the cluster's history nor in the archive",
                               r->timeline);

    /* PostgreSQL says the same of a command that fails and of an archive that ends. */
    bool lacks_first = strstr(run.output, "could not locate required checkpoint record") != NULL;
    bool ends_early =
        strstr(run.output, "recovery ended before configured recovery target was reached") != NULL;
    last_named(file, RESTORED_FILE);
    if ((lacks_first || ends_early || strstr(run.output, "WAL ends before")) && !r->own_wal &&
        pg_restore_archive_blame_command(r, file))
        return false;

    if (lacks_first)
        return pg_restore_fail(r, "the archive lacks the first WAL segment of the base backup");
    if (!ends_early)
        return pg_restore_fail(r, "WAL replay failed: %s", pg_run_first_error(&run));
    last_named(commit, LAST_COMMIT);
    return pg_restore_fail(
        r, "the archive does not reach the recovery target %s: the archived WAL ends too early%s%s%s%s",
        r->to[0] ? r->to : "latest", file[0] ? ", after " : "", file,
        commit[0] ? ", and its last transaction was at " : "", commit);
}

/* A test restore limits its WAL to 1 GB, which PostgreSQL refuses if that is only one segment. */
static bool has_largest_segments(struct pg_restore_job *r)
{
    struct pg_control control;
    return pg_process_control_of(r->h, r->copy.fresh, &control, NULL) && control.segment_bytes == 1U << 30;
}

static bool replay_wal(struct pg_restore_job *r, bool promote)
{
    char data[PG_RUN_OPTION], conf[PG_DIR_PATH + 64], hba[PG_DIR_PATH + 64], to[MOMENT_TEXT_SIZE + 32],
        timeline[PG_RESTORE_TIMELINE_OPTION];
    pg_run_data_directory(data, r->copy.fresh);
    snprintf(conf, sizeof conf, "--config_file=%s/pgmesh.restore.conf", r->copy.fresh);
    snprintf(hba, sizeof hba, "--hba_file=%s/pgmesh.restore.hba", r->copy.fresh);
    snprintf(to, sizeof to, "--recovery_target_%s=%s", r->by_position || r->stop[0] ? "lsn" : "time",
             r->stop[0] ? r->stop : r->to);
    if (strcmp(r->to, PG_RESTORE_IMMEDIATE) == 0)
        snprintf(to, sizeof to, "--recovery_target=immediate");
    snprintf(timeline, sizeof timeline, "--recovery_target_timeline=%u", r->timeline);

    r->followed = (struct pg_restore_target){.timeline = r->timeline};
    if (r->timeline == 0 && !pg_restore_choice_find_timeline(r, timeline))
        return false;
    if (promote && r->checks_end && !pg_restore_archive_survey(r))
        return false;

    const char *fetch = r->own_wal ? "--restore_command=false" : pg_restore_files_confine(r, &run);
    if (!fetch)
        return false;

    /* wal_recycle is off because a discarded segment, once renamed, would pass for WAL of the new timeline. */
    // clang-format off
    run = (struct pg_run){.program = "postgres", .progress = watch_replay, .args = {
        "-D", r->copy.fresh, data, conf, hba, "--hot_standby=off", "--wal_recycle=off", "--log_min_messages=warning", "--lc_messages=C",
        "--recovery_target=", "--recovery_target_lsn=", "--recovery_target_name=", "--recovery_target_time=",
        "--recovery_target_xid=", "--recovery_target_inclusive=on",
        promote ? "--recovery_target_action=promote" : "--recovery_target_action=shutdown",
        promote || r->to[0] || r->stop[0] ? to : "--recovery_target=immediate"}};
    // clang-format on

    const char *keep = NULL;
    if (r->own_wal || r->keeps_wal)
        keep = "--wal_keep_size=2000000";
    else if (!promote) /* pg_restore_scan() reads the last of the WAL. */
        keep = "--wal_keep_size=1024";

    const char *const optional[] = {timeline[0] ? timeline : NULL, fetch, keep,
                                    r->is_copy ? "--allow_in_place_tablespaces=on" : NULL};
    size_t n = 0;
    while (run.args[n])
        n++;
    for (size_t i = 0; i < sizeof optional / sizeof *optional; i++)
        if (optional[i])
            run.args[n++] = optional[i];
    for (size_t i = 0;; i++, n++) {
        run.args[n] = pg_copy_get_override(r->h, &r->runner, i);
        if (!run.args[n])
            break;
    }
    if (r->runner.scratch && has_largest_segments(r))
        run.args[n] = PG_RUN_MAX_WAL_SIZE;

    pg_restore_tell(r->h, true,
                    r->own_wal ? "preparing the data from before the restore" : "replaying the WAL archive",
                    "");
    replays_in = r->copy.fresh;
    int status = run_long(r, NULL);
    bool done =
        status == 0 && (promote ? !replays_in : strstr(run.output, "shutdown at recovery target") != NULL);
    replays_in = NULL;
    return done || explain_replay(r);
}

/* ---- installing the restored directory ---- */

static bool finish_restore(struct pg_restore_job *r, struct pg_control *control)
{
    char end[64], restored[64];

    if (!pg_restore_read_control(r, control))
        return false;
    if (!control->clean || control->standby)
        return pg_restore_fail(r, "the restored server was not shut down cleanly");

    r->end = wal_reader_find_fork(r->copy.fresh, control->timeline);
    if (!pg_restore_saved_check_end(r, control->timeline) ||
        (r->checks_end && !pg_restore_archive_check_end(r, control->timeline, find_last_segment(restored))))
        return false;
    snprintf(end, sizeof end, "%X/%X", LSN_ARGS(r->end));
    pg_restore_tell(r->h, true, "the replay ended at WAL position ", end);

    /* The removal of a copy needs our files. */
    return r->is_copy || pg_restore_files_finish(r, control->timeline);
}

void pg_restore_backup_log_end(const struct pg_restore_job *r, uint32_t timeline)
{
    log_event(LOG_LEVEL_INFO, "restored",
              "%s up to WAL position %X/%X, on timeline %u; time of the last transaction: %s",
              r->own_wal ? "restored the previous data" : "restored the backup", LSN_ARGS(r->end), timeline,
              r->commit[0] ? r->commit : "before the replayed WAL");
}

bool pg_restore_backup_install(struct pg_restore_job *r, bool keep)
{
    return (pg_dir_sync(&r->copy) &&
            pg_data_install(r->h, &r->copy, keep ? ORIGIN_COPY : ORIGIN_LATER_COPY)) ||
           pg_restore_fail(r, "could not move the restored data to \"%s\": %s", r->copy.root,
                           strerror(errno));
}

void pg_restore_backup_discard(struct pg_restore_job *r)
{
    pg_restore_links_cut(r->h, &r->copy);
    pg_dir_discard(&r->copy);
}

bool pg_restore_backup_make_room(struct pg_restore_job *r, dir_id id)
{
    bool found = pg_dir_prepare(r->h, &r->copy, NULL, 0, PG_DIR_AGAIN, id);
    int failure = errno;
    pg_restore_links_cut(r->h, &r->copy);
    errno = failure;
    return (found && pg_dir_prepare(r->h, &r->copy, NULL, 0, 0, id)) ||
           pg_restore_fail(r, "could not create \"%s\": %s", r->copy.fresh, strerror(errno));
}

bool pg_restore_backup_start_over(struct pg_restore_job *r)
{
    dir_id id = r->copy.wal[0] ? strtoull(strrchr(r->copy.wal, '-') + 1, NULL, 16) : 0;

    pg_restore_backup_discard(r);
    return pg_restore_backup_make_room(r, id);
}

bool pg_restore_backup_fetch(struct pg_restore_job *r)
{
    r->runner.owns_links = false;
    if (!fetch_backup(r) || !check_backup(r) || !prepare_replay(r))
        return false;

    /* A new cluster may fill a location that was emptied for it, and to which the old data still link. */
    r->runner.owns_links = r->timeline == 0;
    return pg_restore_saved_add(r);
}

/* Replays up to the target without a promotion.  If the target cuts a DROP in two, this sets r->stop to an earlier
 * position and fetches the backup again. */
bool pg_restore_backup_reach(struct pg_restore_job *r)
{
    struct pg_control backup, reached;
    struct pg_restore_scan scan;
    lsn_t to = 0;

    if (!pg_restore_read_control(r, &backup) || !prepare_replay(r) || !replay_wal(r, false) ||
        !pg_restore_read_control(r, &reached) ||
        (r->timeline != 0 && !prepare_replay(r))) /* The replay may have linked to a location in use. */
        return false;
    if (!lsn_parse(r->stop[0] ? r->stop : r->to, &to) && r->to_us == 0)
        return true;

    hand_files_as_postgres(r->h, true);
    uint32_t timeline = r->timeline ? r->timeline : reached.timeline;
    bool read = pg_restore_scan(r->copy.fresh, timeline, backup.redo, reached.redo, to, r->to_us, &scan);
    hand_files_as_postgres(r->h, false);
    if (!read)
        return pg_restore_fail(r, "could not read the replayed WAL in \"%s\"", r->copy.fresh);
    if (scan.commit)
        timestamp_print(r->commit, scan.commit_us);

    if (!scan.statement || r->stop[0])
        return true;
    snprintf(r->stop, sizeof r->stop, "%X/%X", LSN_ARGS(scan.intact));
    if (scan.commit > scan.intact)
        return pg_restore_fail(
            r,
            "%s was running at the recovery target, and what it drops would be unusable: choose an "
            "earlier target (it began after WAL position %s)",
            scan.statement, r->stop);

    pg_restore_tell(r->h, true, "starting again, to stop before a DROP that had not committed at the target",
                    "");
    return pg_restore_backup_start_over(r) && pg_restore_backup_fetch(r);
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

/* ---- for a standby ---- */

bool pg_restore_backup_for_standby(struct hand *h, bool keep, char why[static PG_DETAIL_SIZE])
{
    static struct pg_restore_job r;
    pg_restore_backup_reset(&r, h, h->config->restore_from);
    dir_id name = pg_dir_is_empty(h)
                      ? h->goal.dir
                      : (dir_id)clock_wall_us(); /* A second restore needs a WAL directory of its own. */
    if (pg_restore_backup_make_room(&r, name) && pg_restore_backup_fetch(&r) &&
        pg_restore_files_make_standby(&r) && pg_restore_backup_install(&r, keep))
        return true;
    if (!pg_dir_is_between(h))
        pg_restore_backup_discard(&r);
    snprintf(why, PG_DETAIL_SIZE, "%s", r.why);
    return false;
}
