#include "node/pg/pg_data_goal.h"

#include <errno.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/pg_install.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/clone/pg_clone.h"
#include "node/pg/clone/pg_rewind.h"
#include "node/pg/datadir/pg_old_data.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/pg_upgrade.h"
#include "node/pg/state/pg_recall.h"
#include "node/pg/state/pg_record.h"

static struct data_run current;

static enum data_result flush_directory(struct hand *h, struct data_run *run)
{
    if (data_is_commanded(&run->record.job))
        pg_old_data_unmark(h);
    if (!pg_archive_forget(h) || (run->record.job.kind == JOB_RELINK && !pg_dir_disable_old(h)) ||
        !pg_dir_sync_server(h->config->data_dir))
        return pg_data_fail(run, "could not flush the data directory to disk: %s", strerror(errno));
    return RESULT_DONE;
}

static enum data_result perform_action(struct hand *h, struct data_run *run, enum data_action action)
{
    switch (action) {
    case DATA_EXAMINE_FORK: return pg_rewind_examine(h, run);
    case DATA_SAVE_LOCAL: return pg_rewind_prepare(h, run);
    case DATA_REWIND: return pg_rewind_run(h, run);
    case DATA_EXAMINE_OLD: return pg_clone_examine(h, run);
    case DATA_RELINK: return pg_clone_make_links(h, run);
    case DATA_COPY: return pg_clone_make_copy(h, run);
    case DATA_RESUME_OLD: pg_clone_resume_old(h, run); return flush_directory(h, run);
    case DATA_BUILD: return pg_upgrade_build(h, run);
    case DATA_CHECK_NEW: return pg_upgrade_check_made(h, run);
    case DATA_FLUSH: return flush_directory(h, run);
    case DATA_DISCARD:
        if (data_is_commanded(&run->record.job))
            return pg_upgrade_discard(h, run);
        pg_dir_discard_unfinished(h);
        return RESULT_DONE;
    default: return RESULT_FAILED;
    }
}

/* Runs the planner until it has a verdict, and reports what has become of the data directory. */
static enum data_action run_plans(struct hand *h, enum data_want want)
{
    pg_data_begin(h, &current, want);
    const struct data_job job = current.record.job;
    current.facts.is_preparing = data_is_commanded(&job) && pg_upgrade_note_is_locked(h, false);

    enum data_action verdict = pg_data_run(h, &current, perform_action);
    if (verdict == DATA_REPLACED) /* The core must learn of the new data before they cease to be announced. */
        pg_process_look(h);

    /* The run may have finished the recorded job, or have gone on to a clone or rewind of its own. */
    bool is_same_job = job.kind != JOB_NONE && current.facts.results[DATA_EXAMINE_OLD] == RESULT_NOT_TRIED &&
                       current.facts.results[DATA_REWIND] == RESULT_NOT_TRIED;
    if (verdict == DATA_REPLACED && (!is_same_job || job.kind == JOB_CLONE || job.kind == JOB_RELINK))
        pg_clone_report_done(h, &current);
    else if (verdict == DATA_REPLACED && data_is_commanded(&job) && job.kind != JOB_RESTORE)
        log_event(LOG_LEVEL_INFO, "upgraded", "the data directory now belongs to PostgreSQL %d",
                  pg_install_version_of(h->config->data_dir));

    /* The core is told of finished data only for as long as they wait to be moved into place. */
    if (want != WANT_UPGRADE && data_is_commanded(&job)) {
        bool waits = data_is_commanded(&current.record.job) && job.step >= JOB_MADE;
        hand_edit(h);
        h->sample.renewed = waits ? job.system_id : 0;
        hand_post(h);
    }

    return verdict;
}

void pg_data_resume(struct hand *h)
{
    static char told[sizeof current.why];
    if (run_plans(h, WANT_NOTHING) != DATA_FAIL)
        current.why[0] = '\0';
    if (current.why[0] && strcmp(told, current.why) != 0)
        log_event(LOG_LEVEL_ERROR, "swap_failed", "%s", current.why);
    memcpy(told, current.why, sizeof told);
}

enum pg_outcome pg_data_pursue(struct hand *h, enum data_want want)
{
    if (want == WANT_REWIND && !pg_clone_source(h))
        return hand_fail(
            h, "cannot rewind the data directory: no other database server is available as the source");
    if (want == WANT_REWIND && pg_clone_waits(h))
        return OUTCOME_AGAIN;

    enum data_action verdict = run_plans(h, want);

    /* The sample may no longer describe the directory.  After a replacement, run_plans() has renewed it. */
    bool is_outdated = current.has_changed || hand_phase_now(h) == PG_BUSY ||
                       (verdict == DATA_FAIL && (want > WANT_SERVER || current.record.is_torn));
    if (is_outdated && verdict != DATA_REPLACED)
        pg_process_look(h);

    switch (verdict) {
    case DATA_PROCEED:
        return want == WANT_UPGRADE ? pg_upgrade_report_made(h, &current.record.job) : OUTCOME_REACHED;
    case DATA_REPLACED: return want == WANT_SERVER ? OUTCOME_REACHED : OUTCOME_AGAIN;
    case DATA_AWAIT_SOURCE: return pg_rewind_await_source(h, current.why);
    case DATA_AWAIT_COMMAND: pg_upgrade_note_is_locked(h, true); return OUTCOME_LATER;
    case DATA_AGAIN: pg_clone_report_postponed(h, &current); return OUTCOME_AGAIN;
    default: break;
    }

    /* Work that a new goal has interrupted is no failure, and must not delay the next clone. */
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    pg_clone_back_off(h, &current);
    if (current.why[0])
        return hand_fail(h, "%s", current.why);
    return hand_fail(h, "%s", want == WANT_UPGRADE ? PG_UPGRADE_NOT_READY : DATA_TORN_TEXT);
}

/* A running server can have no job left but one that its start has discarded, so no plan touches its directory. */
void pg_data_store_again(struct hand *h)
{
    const struct data_job job = pg_record_get(h->config->state_dir).job;
    if (h->postmaster &&
        (job.step == JOB_BEGUN || (job.step == JOB_MADE && job.system_id != h->goal.system_id)))
        run_plans(h, WANT_SERVER);
    else
        pg_recall_set_trust(h, hand_sample(h).distrusted, hand_sample(h).promoted_by_hand);
}
