#include "node/pg/restore/pg_restore.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/procfs.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/text.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/restore/pg_restore_files.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/restore/pg_restore_choice.h"
#include "node/pg/upgrade/pg_upgrade_end.h"
#include "node/pg/upgrade/pg_upgrade_settings.h"
#include "node/pg/upgrade/pg_upgrade_space.h"
#include "node/pg/upgrade/pg_upgrade_survey.h"

enum {
    ENVIRONMENT_SIZE = 65536,
    /* This is more than a checkpoint record with a page header. */
    CHECKPOINT_BYTES = 256
};

/* These need no lock: they are used either by the agent's worker thread or by a command that has no such thread. */
static struct pg_restore_job job;

static void reset_job(struct hand *h, const struct pg_dir_copy *c)
{
    pg_restore_backup_reset(&job, h, "");
    job.copy = *c;
}

static bool begin_job(struct hand *h, const struct pg_dir_copy *c, const char *to, uint32_t timeline,
                      struct problem *err)
{
    reset_job(h, c);
    job.timeline = timeline;
    job.by_position = strchr(to, '/') != NULL;
    if (job.by_position)
        snprintf(job.to, sizeof job.to, "%s", to);
    if (job.by_position || strcmp(to, "latest") == 0)
        return true;
    return timestamp_parse(&job.to_us, to, err) && timestamp_print(job.to, job.to_us);
}

/* ---- the timeline -------------------------------------------------------------------------------------- */

static bool read_restores(uint32_t present_timeline, struct problem *err)
{
    return pg_restores_add_known(&job.restores, job.copy.root, present_timeline) ||
           problem_fact(err, "could not read " PG_RESTORES_FILE " or the timeline history in \"%s\"",
                        job.copy.root);
}

/* Replays the WAL and starts a new timeline numbered at least `lowest`.  If `made` is NULL, the replay only reaches the
 * target. */
static bool replay(uint32_t lowest, struct pg_control *made, struct problem *err)
{
    if (!pg_restore_files_add_histories(&job, lowest))
        return pg_restore_backup_explain(&job, err);

    bool ok = (made ? pg_restore_backup_replay(&job, made) : pg_restore_backup_reach(&job)) ||
              pg_restore_backup_explain(&job, err);
    return (pg_restore_files_remove_empty_histories(&job) ||
            pg_restore_backup_explain(&job, ok ? err : NULL)) &&
           ok;
}

static bool copy_unarchived(const char *last, bool stopped, struct problem *err)
{
    job.keeps_wal = stopped;
    return pg_restore_files_add_unarchived(&job, last) || pg_restore_backup_explain(&job, err);
}

/* Checks that replay reached `end`.  Without a recovery target, PostgreSQL mistakes a gap in the WAL for its end. */
static bool check_end(lsn_t end, const char *what, struct problem *err)
{
    return job.end >= end ||
           problem_fact(err, "%s ends at %X/%X, before WAL position %X/%X%s%s", what, LSN_ARGS(job.end),
                        LSN_ARGS(end), job.commit[0] ? ", and its last transaction was at " : "", job.commit);
}

/* ---- a copy beside the cluster ---- */

/* It runs in DATA.beside, and listens only on a socket there.  It never archives, and starts no subscriptions or background
 * workers.  Its configuration files say so, in case somebody starts it by hand.  It is a child of the command and not of the
 * agent, so it is outside the fence. */

/* This file also shows that pgmesh has made the directory. */
#define HBA         "pgmesh.beside.hba"

#define BACKUP_CONF "pgmesh.beside.conf"

enum { CONF_MAX = 32 << 20 };

static char beside[PG_DIR_PATH];
static struct pg_run run;

static bool find_copy(struct hand *h, const char *file)
{
    char whole[PG_DIR_PATH + 32], *real = realpath(h->config->data_dir, NULL);
    snprintf(beside, sizeof beside, "%s.beside", real ? real : h->config->data_dir);
    free(real);
    snprintf(whole, sizeof whole, "%s/%s", beside, file);
    return access(whole, F_OK) == 0;
}

/* This also finds the path of the copy, for the two steps below. */
bool pg_restore_beside_check(struct hand *h, struct problem *err)
{
    if (!find_copy(h, ""))
        return true;
    problem_fact(err, "\"%s\" already exists", beside);
    return problem_hint(err, "Remove the earlier copy with \"pgmesh restore --beside --remove\".");
}

/* Puts a setting whose value is the copy's final directory, followed by `suffix`. */
static void put_path(struct text *t, const char *name, const char *suffix)
{
    text_put(t, "%s = '", name);
    for (const char *p = beside; *p; p++)
        text_put(t, "%.*s%c", *p == '\'' || *p == '\\', p, *p);
    text_put(t, "%s'\n", suffix);
}

/* The configuration of the replay becomes the copy's, and includes the backup's under another name. */
static void put_configuration(const struct pg_restore_job *r, struct text *t, const char *replayed)
{
    static const char include[] = "include_if_exists ";

    (void)r;
    for (const char *line = replayed; *line; line += *line == '\n') {
        int n = (int)strcspn(line, "\n");

        if (strncmp(line, include, strlen(include)) == 0)
            text_put(t, "%s'" BACKUP_CONF "'\n", include);
        else
            text_put(t, "%.*s\n", n, line);
        line += n;
    }
    put_path(t, "data_directory", "");
}

static void put_overrides(const struct pg_restore_job *r, struct text *t, const char *altered)
{
    const char *option;

    text_put(t, "%s\n", altered);
    put_path(t, "hba_file", "/" HBA);
    text_put(t, "port = 5432\ncluster_name = 'beside'\nallow_in_place_tablespaces = on\n");
    for (size_t i = 0; (option = pg_copy_get_override(r->h, &r->runner, i)); i++) {
        const char *name = option + strlen("--");
        int n = (int)strcspn(name, "=");

        text_put(t, "%.*s = '%s'\n", n, name, name + n + 1);
    }
}

/* Writes the file `to` with what `put` makes of the file `from`, which may be missing. */
static bool rewrite_file(const struct pg_restore_job *r, const char *from, const char *to,
                         void (*put)(const struct pg_restore_job *, struct text *, const char *),
                         struct problem *err)
{
    char *before = file_read(from, FILE_ANYBODYS, CONF_MAX, NULL, err);
    if (!before && errno != ENOENT)
        return false;

    char *after = malloc(CONF_MAX);
    struct text t = {after, CONF_MAX, 0};
    if (after)
        put(r, &t, before ? before : "");

    bool ok = after && text_length(&t) > 0 ? pg_restore_step_write(to, after, err)
                                           : problem_fact(err, "\"%s\" is too long", from);
    free(after);
    free(before);
    return ok;
}

/* Run this step before the last replay, which removes the settings that it needs. */
static bool configure_beside(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    (void)unused;
    if (rename("postgresql.conf", BACKUP_CONF) < 0 && errno != ENOENT)
        return pg_restore_step_fail(err, "rename", "postgresql.conf");

    return rewrite_file(r, "pgmesh.restore.conf", "postgresql.conf", put_configuration, err) &&
           pg_restore_step_write(HBA, "local all all peer\n", err) &&
           rewrite_file(r, "postgresql.auto.conf", "postgresql.auto.conf", put_overrides, err);
}

/* Renames the restored directory and starts it. */
static bool start_beside(struct pg_restore_job *r, json_t *found, struct problem *err)
{
    char *fresh = r->copy.fresh;
    char log[PG_DIR_PATH + 32];
    if (rename(fresh, beside) < 0)
        return problem_fact(err, "could not rename \"%s\": %s", fresh, strerror(errno));
    memcpy(fresh, beside, sizeof beside);
    json_object_set_new(found, "kept", json_string(beside));
    json_object_set_new(found, "role", json_string(r->h->config->user));
    snprintf(log, sizeof log, "%s/beside.log", beside);
    run = (struct pg_run){.program = "pg_ctl",
                          .args = {"start", "-w", "-t", "600", "-D", beside, "-l", log, NULL}};
    if (pg_restore_run(r, &run) == 0)
        return true;
    problem_fact(err, "the restored copy did not start");
    return problem_hint(err, "See \"%s\". \"pgmesh restore --beside --remove\" removes the copy.", log);
}

bool pg_restore_beside_remove(struct hand *h, json_t *found, struct problem *err)
{
    enum { NOT_RUNNING = 3 };

    if (!find_copy(h, HBA)) {
        problem_fact(err, "there is no restored copy in \"%s\"", beside);
        return problem_hint(err, "Run the command on the host on which the copy was started.");
    }

    /* The stop also fails if the copy is not running, so only its status counts. */
    run = (struct pg_run){.program = "pg_ctl",
                          .data_dir = beside,
                          .args = {"stop", "-w", "-m", "immediate", "-D", beside, NULL}};
    pg_run(h, &run);
    run = (struct pg_run){.program = "pg_ctl", .data_dir = beside, .args = {"status", "-D", beside, NULL}};
    if (pg_run(h, &run) != NOT_RUNNING)
        return problem_fact(err, "could not stop the restored copy in \"%s\"", beside);
    json_object_set_new(found, "kept", json_string(beside));

    static struct pg_dir_copy copy;
    snprintf(copy.root, sizeof copy.root, "%s", h->config->data_dir);
    snprintf(copy.fresh, sizeof copy.fresh, "%s", beside);
    pg_restore_links_cut(h, &copy);
    struct pg_used *used = pg_used_find(h->config->data_dir);
    bool ok = pg_remove_unused(used, beside) ||
              problem_fact(err, "could not remove \"%s\": %s", beside, strerror(errno));
    pg_used_free(used);
    return ok;
}

/* ---- preparing, while the server runs ------------------------------------------------------------------ */

/* Copies the postmaster's environment, as the backup tool needs the variables that are set for archive_command. */
static void inherit_environment(pid_t server)
{
    static char text[ENVIRONMENT_SIZE];
    size_t n = procfs_read(server, "environ", text, sizeof text);
    for (char *entry = text; entry < text + n; entry += strlen(entry) + 1)
        if (strchr(entry, '='))
            putenv(entry);
}

static bool names_new_directory(const char *command)
{
    for (const char *p = strchr(command, '%'); p && p[1] != '\0'; p = strchr(p + 2, '%'))
        if (p[1] == 'd')
            return true;
    return false;
}

bool pg_restore_check_source(const char *from, struct problem *err)
{
    struct stat st;
    if (from[0] == '\0' || names_new_directory(from) ||
        (from[0] == '/' && stat(from, &st) == 0 && S_ISDIR(st.st_mode)))
        return true;
    problem_fact(err, "invalid backup source \"%.200s\"", from);
    problem_detail(err, "It is neither the absolute path of a directory on the primary's host, nor a command "
                        "that contains %%d.");
    return problem_hint(err,
                        "Use --from /backup/2026-11-21, or a command that restores the backup into %%d.");
}

static bool check_present(struct hand *h, const struct pg_dir_copy *c, json_t *found, struct problem *err)
{
    if (c->fixed) {
        problem_fact(err, "the data directory cannot be set aside, because it cannot be renamed");
        problem_detail(err, "\"%s\" is a mount point, or its parent directory is not writable.", c->root);
        return problem_hint(err, "Switch over to another server, or restore into a new cluster. See "
                                 "docs/runbooks/restore.md.");
    }
    return pg_upgrade_check_space(c, pg_install_version_of(h->config->data_dir), false,
                                  "Free some disk space.", found, err);
}

static bool fetch(const struct pg_control *present, struct problem *err)
{
    struct pg_control backup;
    if (!pg_restore_backup_fetch(&job))
        return pg_restore_backup_explain(&job, err);
    if (!pg_process_control_of(job.h, job.copy.fresh, &backup, err))
        return false;
    if (backup.system_id != present->system_id) {
        problem_fact(err, "the base backup belongs to another cluster, or was taken before a major upgrade");
        return problem_hint(err, "Restore it into a new cluster. See docs/runbooks/restore.md.");
    }
    if (!wal_reader_is_abandoned(job.copy.root, job.timeline, backup.timeline, backup.lsn))
        return true;
    problem_fact(err, "the base backup is not in the history of timeline %u", job.timeline);
    problem_detail(err, "It was taken at %X/%X on timeline %u.", LSN_ARGS(backup.lsn), backup.timeline);
    return problem_hint(err, "Specify another backup with --from.");
}

static bool choose_command(const char *from, const char *archive_command, struct problem *err)
{
    return from[0] ? pg_restore_choice_amend(&job, from, err)
                   : pg_restore_choice_derive(&job, archive_command, err);
}

/* Fetches the best backup whose files are intact.  If there is none, `err` tells of the last one's damage. */
static bool fetch_chosen(const char *from, const char *archive_command, const struct pg_control *present,
                         struct problem *err)
{
    struct problem damage = {0};

    if (!choose_command(from, archive_command, err))
        return false;

    while (!fetch(present, &damage)) {
        if (!pg_restore_choice_reject(&job) || !pg_restore_backup_start_over(&job) ||
            !choose_command(from, archive_command, NULL)) {
            *err = damage;
            return false;
        }
        damage = (struct problem){0};
    }
    return true;
}

static void report_bad_pages(json_t *found)
{
    pg_upgrade_survey_add(
        found, true,
        "Run \"pgbackrest info --set=LABEL\" for the affected files, and check them with pg_amcheck.",
        "the base backup %s has damaged pages, which the restored data may contain", job.choice.label);
}

static bool check_position(const struct pg_upgrade_archive *archive, struct problem *err)
{
    lsn_t target;
    if (job.timeline != archive->timeline || !lsn_parse(job.to, &target) || target <= archive->end)
        return true;
    problem_fact(err, "the recovery target %s is beyond the end of the WAL, which is at %X/%X", job.to,
                 LSN_ARGS(archive->end));
    return problem_hint(err, "If you meant a date, write it as in '2026-11-21 18:04:00+00'.");
}

/* Replays the WAL while the server runs, so that whatever would fail does so before writes stop.  The segment is switched
 * again, because the fetch may have taken hours.  Only a dry run waits for the archive, which it is meant to test. */
static bool reach_target(struct problem *err)
{
    struct pg_upgrade_archive now;
    if (!pg_upgrade_survey_restore(job.h, &now, NULL, err))
        return false;
    if (job.is_dry_run)
        pg_upgrade_survey_await_archive(job.h, &now);
    bool current = job.timeline == now.timeline;
    if (current && !job.to[0])
        snprintf(job.stop, sizeof job.stop, "%X/%X", LSN_ARGS(now.end));
    job.checks_end = !current && !job.to[0];
    bool had_stop = job.stop[0] != '\0';
    if ((current && !copy_unarchived(now.segment, false, err)) || !replay(0, NULL, err))
        return false;
    bool fetched_again = job.stop[0] && !had_stop;
    return !fetched_again || ((!current || copy_unarchived(now.segment, false, err)) && replay(0, NULL, err));
}

static bool prepare(const struct pg_restore_wish *wish, bool rehearse, json_t *found, struct problem *err)
{
    struct pg_upgrade_archive archive;
    struct pg_control present, made;
    struct hand *h = job.h;

    job.is_copy = rehearse;
    job.is_dry_run = rehearse && !wish->beside;
    if ((wish->beside && !pg_restore_beside_check(h, err)) || !pg_process_control(h, &present, err) ||
        !check_present(h, &job.copy, found, err) ||
        !pg_upgrade_survey_restore(h, &archive, wish->beside ? NULL : found, err))
        return false;

    if (!read_restores(archive.timeline, err))
        return false;
    if (job.timeline == 0 && job.to_us != 0)
        job.timeline = pg_restores_find_timeline(&job.restores, job.to_us);
    if (job.timeline == 0)
        job.timeline = archive.timeline;
    json_object_set_new(found, "timeline", json_integer(job.timeline));

    if (!check_position(&archive, err) || !fetch_chosen(wish->from, archive.command, &present, err) ||
        !reach_target(err))
        return false;
    if (job.choice.has_bad_pages)
        report_bad_pages(found);

    if (!rehearse) {
        if (job.to[0] && job.commit[0])
            json_object_set_new(found, "last_transaction", json_string(job.commit));
        return true;
    }

    /* A dry run, or a copy beside the cluster, is completed now, because the server will not stop for it. */
    if (wish->beside && !pg_restore_step_run(&job, configure_beside, NULL))
        return pg_restore_backup_explain(&job, err);
    if (!replay(0, &made, err))
        return false;
    json_object_set_new(found, "last_transaction", job.commit[0] ? json_string(job.commit) : json_null());
    json_object_set_new(found, "end_lsn", json_sprintf("%X/%X", LSN_ARGS(job.end)));
    return !wish->beside || start_beside(&job, found, err);
}

bool pg_restore_prepare(struct hand *h, const struct pg_restore_wish *wish, const struct pg_dir_copy *c,
                        bool rehearse, uint32_t *timeline, char to[static MOMENT_TEXT_SIZE],
                        struct json_t *found, struct problem *err)
{
    h->postmaster = pg_process_server(h); /* Sessions are opened only with our own server. */
    inherit_environment(h->postmaster);
    bool ok = begin_job(h, c, wish->to, wish->timeline, err) && prepare(wish, rehearse, found, err);
    *timeline = job.to[0] ? job.timeline : wish->timeline;
    const char *target = job.stop[0] ? job.stop : job.to;
    snprintf(to, MOMENT_TEXT_SIZE, "%s", job.to[0] ? target : "latest");
    return ok;
}

/* ---- restoring, after the server has stopped ----------------------------------------------------------- */

bool pg_restore_make(struct hand *h, const struct pg_dir_copy *c, const char *to, uint32_t timeline,
                     const struct pg_control *stopped, struct problem *err)
{
    struct pg_control made = {0};
    timeline = timeline ? timeline : stopped->timeline;
    bool current = timeline == stopped->timeline;
    /* The shutdown checkpoint is the last record, and may end in the next segment. */
    const struct wal_file last =
        wal_file_at(timeline, stopped->lsn + CHECKPOINT_BYTES, stopped->segment_bytes);
    if (!begin_job(h, c, to, timeline, err))
        return false;

    job.checks_end = !current && !job.to[0];
    if ((current && !copy_unarchived(last.name, true, err)) || !replay(h->goal.timeline, &made, err) ||
        (current && !job.to[0] && !check_end(stopped->lsn + 1, "the archive", err)))
        return false;
    pg_restore_backup_log_end(&job, made.timeline);
    return true;
}

bool pg_restore_undo(struct hand *h, const struct pg_dir_copy *c, uint32_t timeline, lsn_t end,
                     struct problem *err)
{
    struct pg_control made = {0};
    begin_job(h, c, "latest", timeline, err);
    job.own_wal = job.runner.owns_links = true;
    if (!replay(h->goal.timeline, &made, err) || !check_end(end, "the WAL of the old data", err))
        return false;
    pg_restore_backup_log_end(&job, made.timeline);
    return true;
}

bool pg_restore_move_unlogged(struct hand *h, const struct pg_dir_copy *c, bool save, struct problem *err)
{
    reset_job(h, c);
    return pg_restore_files_move_unlogged(&job, save) ||
           problem_fact(err, "could not keep the unlogged tables: %s", job.why);
}

bool pg_restore_undo_was_cut_short(const struct pg_dir_copy *c, uint32_t ended_on, uint32_t timeline)
{
    char path[PG_DIR_PATH + 32];
    snprintf(path, sizeof path, "%s/pgmesh.restore.conf", c->fresh);
    return timeline > ended_on || access(path, F_OK) == 0;
}

bool pg_restore_record(struct hand *h, const struct pg_dir_copy *c, const struct pg_control *stopped,
                       struct problem *err)
{
    char end[PG_UPGRADE_END_SIZE];
    const struct pg_data_id id = {.system_id = stopped->system_id, .data_id = h->goal.system_id};
    struct pg_control made = {0};

    if (!pg_restore_move_unlogged(h, c, false, err) || !pg_upgrade_settings_carry(h, c->fresh, err) ||
        !pg_process_control_of(h, c->fresh, &made, err))
        return false;

    /* Remove any files left by an interrupted undo.  Otherwise pg_restore_undo_was_cut_short() would take every later
     * undo to this directory for an interrupted one. */
    reset_job(h, c);
    if (!pg_restore_files_remove_temporary(&job))
        return pg_restore_backup_explain(&job, err);

    if (!read_restores(stopped->timeline, err))
        return false;
    pg_restores_add(&job.restores, pg_restores_make_entry(clock_wall_us(), stopped->timeline));

    hand_files_as_postgres(h, true);
    bool ok =
        pg_restores_write(&job.restores, c->fresh, made.timeline, id, pg_upgrade_end_format(end, stopped));
    hand_files_as_postgres(h, false);
    return ok || problem_fact(err, "could not write to \"%s\": %s", c->fresh, strerror(errno));
}
