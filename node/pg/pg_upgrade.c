#include "node/pg/pg_upgrade.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/restore/pg_restore_choice.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_host_only.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/datadir/pg_old_data.h"
#include "node/pg/upgrade/pg_upgrade_bundle.h"
#include "node/pg/upgrade/pg_upgrade_end.h"
#include "node/pg/upgrade/pg_upgrade_logs.h"
#include "node/pg/upgrade/pg_upgrade_program.h"
#include "node/pg/upgrade/pg_upgrade_settings.h"
#include "node/pg/state/pg_record.h"
#include "node/pg/datadir/pg_local_files.h"
#include "policy/wal_name.h"

enum { KILL_WAIT_MS = 5000 };

/* ---- cleaning up after an unfinished upgrade ---- */

/* Restores the old cluster's pg_control, which pg_upgrade --link renames so that nobody starts both clusters.
 * This is safe because the new cluster has not been put into service, so the linked files are unchanged. */
static bool give_control_back(struct hand *h)
{
    char away[FILE_PATH_SIZE], place[FILE_PATH_SIZE];
    if (!hand_path(away, h->config->data_dir, "global/pg_control.old") ||
        !hand_path(place, h->config->data_dir, "global/pg_control") || access(place, F_OK) == 0)
        return true;
    /* The rename must be durable before the job is forgotten. */
    return rename(away, place) == 0 ? pg_dir_sync_file_system(h->config->data_dir) : errno == ENOENT;
}

/* Kills the servers that pg_upgrade started.  They are in sessions of their own, so they survive when it is killed. */
static void end_servers(struct hand *h, const struct pg_dir_copy *c)
{
    struct fence fresh;
    /* Our own server may be running again, if the end of the job could not be recorded. */
    if (!pg_process_server(h) || pg_process_foreign(h))
        fence_kill(&h->setup.fence, KILL_WAIT_MS);
    fence_attach(&fresh, "", c->fresh); /* Without a cgroup, each data directory needs its own kill. */
    fence_kill(&fresh, KILL_WAIT_MS);
}

/* Fills *c with the paths of the new data directory.  A rollback needs no new WAL directory: the old data have one. */
static bool find_made(struct hand *h, struct pg_dir_copy *c, const struct pg_upgrade_note *n)
{
    bool ok = pg_dir_prepare(h, c, NULL, 0, PG_DIR_AGAIN, n->id);
    if (ok && n->how == PG_UPGRADE_BACK && c->wal[0]) {
        rmdir(c->wal);
        c->wal[0] = '\0';
    }
    return ok;
}

bool pg_upgrade_keeps_old_data(const struct pg_upgrade_note *n, const struct pg_dir_copy *c)
{
    return n->how != PG_UPGRADE_LINK && !c->fixed;
}

/* Removes the files of a job.  Returns false with errno if it has to be repeated. */
static bool remove_files(struct hand *h, const struct data_job *job)
{
    struct pg_dir_copy c;
    struct pg_upgrade_note n;

    pg_upgrade_note_parse(job, &n);
    if (job->kind == JOB_BACK && job->step == JOB_READY) /* No files were created yet. */
        return true;

    if (!pg_dir_mark_inherited(h))
        return false;
    bool there = find_made(h, &c, &n);
    if (job->step == JOB_BEGUN)
        end_servers(h, &c);
    if (!give_control_back(h))
        return false;
    if (there && job->kind == JOB_RESTORE)
        pg_restore_links_cut(h, &c);

    /* In a rollback, c.fresh holds the only copy of the old data, so move it back instead of removing it. */
    bool holds_kept = job->kind == JOB_BACK && pg_dir_is_begun(&c);
    if (holds_kept && rename(c.fresh, n.kept) < 0)
        log_event(LOG_LEVEL_ERROR, "upgrade_kept",
                  "could not move the data from before the upgrade out of \"%s\": %s", c.fresh,
                  strerror(errno));
    if (holds_kept) /* Without its mark, pgmesh never removes the directory. */
        return file_tree_sync_parent(c.fresh) && pg_dir_mark(&c, NULL);
    if (there)
        pg_dir_discard(&c);
    return true;
}

enum data_result pg_upgrade_discard(struct hand *h, struct data_run *run)
{
    const char *deed = run->record.job.kind == JOB_RESTORE ? "restore" : "upgrade";
    if (run->record.job.step != JOB_BEGUN)
        log_event(LOG_LEVEL_WARNING, "upgrade_dropped",
                  "the %s was abandoned: keeping the current data, and removing the files prepared for it",
                  deed);
    if (remove_files(h, &run->record.job))
        return RESULT_DONE;
    pg_data_fail(run, "could not clean up after the %s: %s", deed, strerror(errno));
    log_event(LOG_LEVEL_WARNING, "upgrade_kept", "%s", run->why);
    return RESULT_FAILED;
}

void pg_upgrade_forget_ready(struct hand *h, dir_id id)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    if (!data_is_commanded(&r.job) || r.job.step != JOB_READY || (id && r.job.id != id))
        return;
    bool is_removed = remove_files(h, &r.job);
    r.job = (struct data_job){0};
    if (!is_removed || !pg_record_write(h->config->state_dir, &r))
        log_event(LOG_LEVEL_WARNING, "upgrade_kept", "could not remove what was prepared: %s",
                  strerror(errno));
}

void pg_upgrade_forget(struct hand *h)
{
    if (!pg_upgrade_note_is_locked(h, false))
        pg_upgrade_forget_ready(h, 0);
}

bool pg_upgrade_is_ready(struct hand *h)
{
    const struct data_record r = pg_record_get(h->config->state_dir);
    return data_is_prepared(&r.job,
                            &(struct data_goal){.system_id = h->goal.system_id, .is_back = h->goal.back});
}

/* ---- upgrading, after the server has stopped ----------------------------------------------------------- */

/* Moves the new data to an unused timeline and past the end of the old WAL, so that no archived file name is
 * reused.  Also writes that timeline's history file, which standbys request.  It contains only comments. */
static bool begin_timeline(struct hand *h, const struct pg_dir_copy *c, const struct pg_control *stopped,
                           struct pg_run *run, struct problem *err)
{
    char path[PG_DIR_PATH + 32], end[PG_UPGRADE_END_SIZE];
    struct pg_control old, fresh;

    if (!pg_process_control(h, &old, err) || !pg_process_control_of(h, c->fresh, &fresh, err) ||
        !old.segment_bytes)
        return false;

    lsn_t first = (old.lsn > fresh.lsn ? old.lsn : fresh.lsn) + 2 * (lsn_t)old.segment_bytes;
    unsigned timeline = fresh.timeline > h->goal.timeline ? fresh.timeline : h->goal.timeline;
    const struct wal_file segment = wal_file_at(timeline, first, old.segment_bytes);

    *run = (struct pg_run){.program = "pg_resetwal",
                           .data_dir = c->fresh,
                           .in_fence = true,
                           .args = {"-l", segment.name, "-D", c->fresh, NULL}};
    if (pg_run(h, run) != 0)
        return problem_fact(err, "pg_resetwal: %s", pg_run_first_error(run));

    snprintf(path, sizeof path, "%s/pg_wal/%s", c->fresh, wal_file_history(timeline).name);
    hand_files_as_postgres(h, true);
    FILE *f = fopen(path, "we");
    bool ok = f && fputs(PG_RESTORE_UPGRADE_MARK "\n", f) >= 0 &&
              fputs(pg_upgrade_end_format(end, stopped), f) >= 0;
    ok = f && fclose(f) == 0 && ok;
    hand_files_as_postgres(h, false);
    return ok || problem_fact(err, "could not write \"%s\": %s", path, strerror(errno));
}

/* Recovers the old data directory in single-user mode for a rollback.  Its WAL may not have been replayed, because the
 * directory may come from a standby that was killed. */
static bool wake_kept(struct hand *h, const struct pg_upgrade_note *n, const struct pg_dir_copy *c,
                      struct pg_run *run, struct problem *err)
{
    char path[PG_DIR_PATH + 32], target[64], prepared[64];
    struct pg_control control;
    if (!pg_process_control_of(h, c->fresh, &control, err))
        return false;
    struct pg_upgrade_end end;
    if (!pg_upgrade_end_read(h, n->system_id, &end, err))
        return false;

    snprintf(path, sizeof path, "%s/standby.signal", c->fresh);
    unlink(path);

    /* Crash recovery stays on pg_control's timeline, but a killed standby may have WAL of a later one. */
    bool switches = control.timeline < end.timeline;
    snprintf(target, sizeof target, "recovery_target_timeline=%u",
             switches ? end.timeline : control.timeline);
    snprintf(path, sizeof path, "%s/recovery.signal", c->fresh);
    hand_files_as_postgres(h, true);
    int fd = switches ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    hand_files_as_postgres(h, false);
    file_close(fd);

    snprintf(prepared, sizeof prepared, "--max_prepared_transactions=%u", control.max_prepared);
    *run = (struct pg_run){.program = "postgres",
                           .data_dir = c->fresh,
                           .in_fence = true,
                           .input = "",
                           .args = {"--single",
                                    "-D",
                                    c->fresh,
                                    "-c",
                                    PG_UPGRADE_NO_CONF,
                                    "-c",
                                    "archive_mode=off",
                                    "-c",
                                    "wal_level=logical",
                                    "-c",
                                    "max_replication_slots=1000",
                                    "-c",
                                    "hot_standby=off",
                                    "-c",
                                    "restore_command=false",
                                    "-c",
                                    target,
                                    prepared,
                                    PG_RUN_MIN_WAL_SIZE,
                                    PG_RUN_MAX_WAL_SIZE,
                                    "template1",
                                    NULL}};
    bool ok = pg_run(h, run) == 0 && pg_process_control_of(h, c->fresh, &control, err);
    unlink(path);
    return ok && (control.lsn >= end.lsn ||
                  problem_fact(err,
                               "WAL replay of the old data ended before %X/%X, the position at which "
                               "the primary stopped for the upgrade",
                               (unsigned)(end.lsn >> 32), (unsigned)end.lsn));
}

/* pg_resetwal records wal_level = minimal.  Until a server has run again, the data could not start as a standby, which
 * they must if their first start as the primary fails. */
static bool renew_kept(struct hand *h, const struct pg_upgrade_note *n, const struct pg_dir_copy *c,
                       const struct pg_control *stopped, struct pg_run *run, struct problem *err)
{
    return wake_kept(h, n, c, run, err) && begin_timeline(h, c, stopped, run, err) &&
           wake_kept(h, n, c, run, err);
}

static bool go_back(struct hand *h, const struct pg_upgrade_note *n, const struct pg_dir_copy *c,
                    const struct pg_control *stopped, struct pg_run *run, struct problem *err)
{
    struct pg_control kept;
    struct pg_upgrade_end end;
    if (!pg_upgrade_end_read(h, n->system_id, &end, err))
        return false;

    if ((rmdir(c->fresh) < 0 && errno != ENOENT) || !pg_dir_mark(c, n->kept) ||
        rename(n->kept, c->fresh) < 0 || !file_tree_sync_parent(c->fresh) ||
        !pg_process_control_of(h, c->fresh, &kept, err))
        return false;
    /* Unlike an upgrade, a restore keeps the system identifier. */

    bool undo = kept.system_id == stopped->system_id;
    bool replays = undo && !pg_restore_undo_was_cut_short(c, end.timeline, kept.timeline);
    if (undo && !replays)
        log_event(LOG_LEVEL_WARNING, "backup_needed",
                  "an earlier undo was interrupted, so existing base backups will not reach any later time");

    /* Recovery without an archive and pg_resetwal both remove WAL that is not archived. */
    if (!replays && !pg_host_only_save(h->config->data_dir, c->fresh, false))
        return problem_fact(err,
                            "could not save the unarchived WAL of the previous data; free some disk space");

    bool ok = (!undo || !kept.clean || kept.standby || pg_restore_move_unlogged(h, c, true, err)) &&
              (replays ? pg_restore_undo(h, c, end.timeline, end.lsn, err)
                       : renew_kept(h, n, c, stopped, run, err));
    if (!ok)
        return false;

    /* Only the data go back.  The present rules and settings replace the host's files in the old directory. */
    if (!pg_host_only_save_others(h->config->data_dir, c->fresh, h->config->data_dir))
        return problem_fact(err, "could not save your files in the previous data; free some disk space");
    return undo ? pg_restore_record(h, c, stopped, err) : pg_upgrade_settings_carry(h, c->fresh, err);
}

static void report_unarchived(struct hand *h)
{
    int64_t since;
    uint32_t n = wal_waiting(&(struct wal_folder){.data_dir = h->config->data_dir}, &since);

    if (n > 0)
        log_event(
            LOG_LEVEL_WARNING, "backup_needed",
            "%u WAL files were not archived before the upgrade, so existing base backups do not reach it",
            (unsigned)n);
}

static bool upgrade_data(struct hand *h, const struct pg_upgrade_note *n, const struct pg_dir_copy *c,
                         const struct pg_control *stopped, struct pg_run *run, struct problem *err)
{
    struct pg_upgrade_program *t = calloc(1, sizeof *t);
    struct pg_trial_folder work;

    bool ok = t && pg_upgrade_find(h, t, pg_install_version_of(c->fresh), err) &&
              (pg_upgrade_open_work(h, t, &work) ||
               problem_fact(err, "could not create a directory in /tmp: %s", strerror(errno)));
    if (ok) {
        pg_upgrade_bundle_announce(h);
        report_unarchived(h);
        ok = pg_upgrade_ask_options(h, t, n->tables, run) &&
             pg_upgrade_call(h, t, c->fresh, n->how == PG_UPGRADE_LINK, false, run, err);
        /* The old data stay startable until the cluster commits to the upgrade. */
        ok = ok && (n->how != PG_UPGRADE_LINK || give_control_back(h));
        if (ok) { /* pg_upgrade resets the new WAL after it has transferred the files, and so do we next. */
            pg_upgrade_bundle_read_writes(h, &t->writes, h->config->data_dir, stopped->lsn);
            pg_upgrade_bundle_read_writes(h, &t->writes, c->fresh, 0);
        }

        ok = ok && begin_timeline(h, c, stopped, run, err) &&
             pg_upgrade_renew_slots(h, t, c->fresh, run, err) && pg_upgrade_settings_carry(h, c->fresh, err);

        /* Save pg_upgrade's logs, which also removes them from the new data directory. */
        pg_upgrade_logs_keep(h, c->fresh, t->work, t->output);
        ok = ok && pg_upgrade_bundle_make(h, t, c->fresh, stopped,
                                          !pg_upgrade_keeps_old_data(n, c) && !n->no_rollback, run, err);
        pg_dry_run_dir_remove(&work);
    }

    free(t);
    return ok;
}

static bool make_data(struct hand *h, const struct pg_upgrade_note *n, const struct pg_dir_copy *c,
                      const struct pg_control *stopped, struct pg_run *run, struct problem *err)
{
    if (n->how == PG_UPGRADE_RESTORE)
        return pg_restore_make(h, c, n->to, n->timeline, stopped, err) &&
               pg_restore_record(h, c, stopped, err);

    bool back = n->how == PG_UPGRADE_BACK;
    hand_progress(h, PG_GOAL_RUNNING, "%s", back ? "preparing the previous data" : "running pg_upgrade");
    if (back)
        return go_back(h, n, c, stopped, run, err);
    return upgrade_data(h, n, c, stopped, run, err);
}

/* Returns the timeline of the new data directory, or 0 if it does not have the identifier recorded in `n`. */
static uint32_t find_timeline(struct hand *h, const struct pg_upgrade_note *n, const struct pg_dir_copy *c)
{
    struct pg_control control;
    return pg_process_control_of(h, c->fresh, &control, NULL) && control.data_id == n->system_id
               ? control.timeline
               : 0;
}

enum pg_outcome pg_upgrade_report_made(struct hand *h, const struct data_job *job)
{
    static struct pg_dir_copy c; /* Only the worker thread uses this. */
    struct pg_upgrade_note n;
    pg_upgrade_note_parse(job, &n);
    uint32_t timeline = find_made(h, &c, &n) ? find_timeline(h, &n, &c) : 0;
    hand_edit(h);
    bool highest = timeline >= h->goal.timeline && timeline >= h->sample.timeline_max &&
                   timeline >= atomic_load(&h->archive_timeline);
    if (highest) {
        h->sample.renewed = n.system_id;
        h->sample.timeline_max = timeline; /* This value is copied into the cluster state. */
    }
    hand_post(h);
    return highest ? OUTCOME_REACHED
                   : hand_fail(h, "timeline %u of the new data is already in use", timeline);
}

enum data_result pg_upgrade_build(struct hand *h, struct data_run *run)
{
    static struct pg_run program; /* Only the worker thread uses this. */
    struct pg_dir_copy *c = &run->copy;
    struct pg_upgrade_note n;
    struct pg_control control;
    struct problem why = {0};

    pg_upgrade_note_parse(&run->record.job, &n);
    if (!pg_process_control(h, &control, &why) || !control.clean)
        return pg_data_fail(run, "PostgreSQL was not shut down cleanly");

    hand_phase(h, PG_BUSY);
    if (!find_made(h, c, &n) || !make_data(h, &n, c, &control, &program, &why)) {
        if (!why.fact[0])
            problem_fact(&why, "%s", program.n_output ? pg_run_first_error(&program) : strerror(errno));
        return pg_data_fail(run, "%s%s%s", why.fact, why.detail[0] ? ": " : "", why.detail);
    }

    hand_progress(h, PG_GOAL_RUNNING, "syncing the new data to disk");
    if (find_timeline(h, &n, c) == 0)
        return pg_data_fail(run, "%s does not contain the data that was prepared", c->fresh);
    return pg_dir_sync(c)
               ? RESULT_DONE
               : pg_data_fail(run, "could not write the files for the upgrade: %s", strerror(errno));
}

enum data_result pg_upgrade_check_made(struct hand *h, struct data_run *run)
{
    struct pg_dir_copy *c = &run->copy;
    struct pg_upgrade_note n;
    struct pg_control control;
    pg_upgrade_note_parse(&run->record.job, &n);
    if (pg_process_control(h, &control, NULL) && control.data_id == n.system_id)
        return RESULT_UNTOUCHED; /* An earlier release has made the swap. */
    if (!pg_dir_mark_inherited(h) || !find_made(h, c, &n) || find_timeline(h, &n, c) == 0)
        return pg_data_fail(run, "the new data is not in \"%s\"", c->fresh);
    run->facts.evidence = (struct pg_evidence){
        n.how == PG_UPGRADE_LINK ? HOLDING_CARRIED : HOLDING_SUPERSEDED, .is_fixed = c->fixed};
    bool is_kept = pg_evidence_find_objection(&run->facts.evidence) != NULL;
    if (!is_kept) {
        bool has_logs = pg_host_only_save(h->config->data_dir, h->config->data_dir, true);
        run->facts.evidence.has_unsaved = !pg_local_files_save_rest(h, c->fresh) || !has_logs;
    }
    if ((is_kept && !pg_old_data_mark(h, n.system_id)) || !pg_data_offer(run))
        return pg_data_fail(run, "could not move the new data into place: %s", strerror(errno));
    return RESULT_DONE;
}
