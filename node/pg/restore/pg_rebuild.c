#include "node/pg/restore/pg_rebuild.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/text.h"
#include "node/pg/datadir/pg_stamp.h"
#include "node/pg/restore/pg_restore_choice.h"
#include "node/pg/restore/pg_restore_files.h"
#include "node/pg/restore/pg_restore_saved.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/pg_record.h"

enum { KILL_WAIT_MS = 5000 };

/* The last failure.  Only the worker thread uses it. */
static struct {
    bool failed;
    instant at;
    int64_t took_ms;
    char why[PG_DETAIL_SIZE];
} last;

/* Tells whether the copy's pg_control shows that the old cluster allowed more prepared transactions than we knew.  Neither
 * a replay nor a primary can start without room for those that are open. */
static bool learn_max_prepared(struct pg_restore_job *r)
{
    struct pg_control control;

    if (!pg_process_control_of(r->h, r->copy.fresh, &control, NULL) ||
        control.max_prepared <= r->max_prepared)
        return false;
    r->max_prepared = control.max_prepared;
    return true;
}

/* Fetches the best backup whose files are intact.  If there is none, r->why tells of the last one's damage. */
static bool fetch_chosen(struct pg_restore_job *r)
{
    struct problem why = {0};

    if (!pg_restore_backup_make_room(r, r->h->goal.dir) || !pg_restore_saved_check_file(r))
        return false;

    while (pg_restore_choice_amend(r, r->h->config->restore_from, &why)) {
        if (pg_restore_backup_fetch(r))
            return true;
        if (!pg_restore_choice_reject(r) || !pg_restore_backup_start_over(r))
            return false;
    }

    return r->choice.n_rejected == 0 && pg_restore_fail(r, "%s", why.fact);
}

static bool make_data(struct pg_restore_job *r, struct pg_control *control)
{
    if (!fetch_chosen(r))
        return false;

    learn_max_prepared(r);
    if (!pg_restore_files_allow_prepared(r))
        return false;

    /* The backup is fetched again if the target cuts a DROP in two. */
    if (r->to[0] && !(pg_restore_backup_reach(r) && (!r->stop[0] || pg_restore_files_allow_prepared(r))))
        return false;
    return pg_restore_backup_replay(r, control);
}

/* The limit may have been raised after the backup, which the failed replay has then recorded in pg_control. */
static bool raise_max_prepared(struct pg_restore_job *r)
{
    if (!strstr(r->why, "maximum number of prepared transactions") || !learn_max_prepared(r))
        return false;

    hand_progress(r->h, PG_GOAL_RUNNING, "starting again with a higher max_prepared_transactions");
    pg_restore_backup_discard(r);
    return true;
}

/* The next restore must be able to find the commits that earlier ones have left behind.  This one leaves some too, unless it
 * has followed the newest timeline to its end. */
static bool record_restore(struct pg_restore_job *r, const struct pg_control *made)
{
    const struct pg_data_id id = {made->system_id, made->data_id};
    const char *fresh = r->copy.fresh;
    uint32_t ended = MAX(MAX(r->followed.newest, r->followed.timeline), pg_restore_saved_find_timeline(r));

    if (r->to_us != 0 || !r->followed.is_latest)
        pg_restores_add(&r->restores, pg_restores_make_entry(clock_wall_us(), ended));

    hand_files_as_postgres(r->h, true);
    bool is_written = pg_restores_add_known(&r->restores, fresh, made->timeline) &&
                      (r->restores.n == 0 || pg_restores_write(&r->restores, fresh, made->timeline, id, ""));
    hand_files_as_postgres(r->h, false);
    return is_written ||
           pg_restore_fail(r, "could not record the restore in \"%.160s\": %s", fresh, strerror(errno));
}

/* A restored cluster reads the pg_hba.conf in its data directories.  If a directory shows that the lost one did not, that
 * file would admit logins that nobody has declared. */
static bool drop_unused_rules(struct hand *h, const char *data, struct problem *why)
{
    char unused[FILE_PATH_SIZE];

    hand_files_as_postgres(h, true);
    bool ok = pg_config_drop_unused_rules(data, unused, why);
    hand_files_as_postgres(h, false);

    if (ok && unused[0] != '\0')
        log_event(LOG_LEVEL_INFO, "pg_hba-ignored",
                  "the lost cluster did not read its pg_hba.conf, so that file is now %s",
                  strrchr(unused, '/') + 1);
    return ok;
}

bool pg_rebuild_inherit_data(struct hand *h, struct problem *why)
{
    bool is_inherited = h->config->bootstrap == CONFIG_BOOTSTRAP_RESTORE && pg_stamp_check(h).dir == 0;

    return !is_inherited || drop_unused_rules(h, h->config->data_dir, why);
}

/* pgBackRest's archive-mode=off may be all that keeps a rehearsal out of the real repository, so it is not overridden. */
static void report_archiving_off(const struct hand *h)
{
    char *text = file_read_in(h->config->data_dir, "postgresql.auto.conf", FILE_ITSELF | FILE_ANYBODYS,
                              FILE_TEXT_MAX, NULL);

    if (text && strstr(text, "\narchive_mode = 'off'"))
        log_event(
            LOG_LEVEL_WARNING, "restored",
            "archive_mode is off in the restored postgresql.auto.conf, so this cluster archives nothing: unless it is "
            "a rehearsal, run ALTER SYSTEM RESET archive_mode on every server, and restart");
    free(text);
}

static bool run_restore(struct pg_restore_job *r)
{
    struct pg_control control;
    struct problem why = {0};

    while (!make_data(r, &control))
        if (!raise_max_prepared(r))
            return false;

    if (!drop_unused_rules(r->h, r->copy.fresh, &why))
        return pg_restore_fail(r, "%s", why.fact);
    if (!record_restore(r, &control) || !pg_restore_backup_install(r, true))
        return false;
    pg_restore_backup_log_end(r, control.timeline);
    report_archiving_off(r->h);
    if (r->choice.has_bad_pages)
        log_event(LOG_LEVEL_WARNING, "restored",
                  "the base backup %s has damaged pages, which the restored data may contain",
                  r->choice.label);
    return true;
}

bool pg_rebuild_is_due(struct hand *h)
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
    if (!pg_dir_is_between(r->h))
        pg_restore_backup_discard(r);
    pg_process_look(r->h);
    if (r->is_interrupted || hand_ends(r->h))
        return OUTCOME_AGAIN;
    last.failed = true;
    last.at = fence_now();
    last.took_ms = hand_ms_since(begun);
    snprintf(last.why, sizeof last.why, "%s", r->why);
    return hand_fail(r->h, "%s", r->why);
}

enum pg_outcome pg_rebuild_run(struct hand *h)
{
    static struct pg_restore_job r;
    char mark[FILE_PATH_SIZE];
    struct problem why = {0};

    /* The mark shows that restored data are in place, and have only to be recorded. */
    if (hand_path(mark, h->config->data_dir, PG_RESTORE_MARK) && access(mark, F_OK) == 0)
        return take_restored(h, mark);

    pid_t foreign = pg_process_foreign(h);
    if (foreign)
        return hand_fail(h, "process %d is using the data directory: stop it, and restart this member",
                         (int)foreign);
    if (pg_dir_is_fixed(h) && !pg_dir_is_empty(h))
        return hand_fail(h, "the data directory is a mount point and is not empty: move its files elsewhere");
    if (last.failed && hand_ms_since(last.at) < last.took_ms)
        return hand_fail(h, "%s", last.why);

    pg_restore_backup_reset(&r, h, h->config->restore_from);
    r.saved_wal = h->config->restore_wal[0] ? h->config->restore_wal : NULL;
    if (text_choice("latest", h->config->restore_to) != 0) {
        if (!timestamp_parse(&r.to_us, h->config->restore_to, &why))
            return hand_fail(h, "restore_to: %s", why.fact);
        timestamp_print(r.to, r.to_us);
    }
    r.checks_end = !r.to[0];

    instant begun = fence_now();
    hand_phase(h, PG_BUSY);
    if (!run_restore(&r))
        return pause_after_failure(&r, begun);

    last.failed = false;
    pg_process_look(h);
    return OUTCOME_AGAIN;
}
