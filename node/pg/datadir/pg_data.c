#include "node/pg/datadir/pg_data.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/state/pg_record.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_recall.h"

static_assert((int)DATA_PATH_SIZE == (int)PG_DIR_PATH, "the record must hold any path of a swap");

enum data_result pg_data_fail(struct data_run *run, const char *format, ...)
{
    int error = errno;
    va_list args;
    va_start(args, format);
    vsnprintf(run->why, sizeof run->why, format, args);
    va_end(args);
    errno = error;
    return RESULT_FAILED;
}

void pg_data_begin(struct hand *h, struct data_run *run, enum data_want want)
{
    memset(run, 0, sizeof *run);
    run->goal = (struct data_goal){want, h->goal.dir, h->goal.system_id, h->goal.back};
    run->facts.is_record_unreadable = pg_record_read(h->config->state_dir, &run->record) == RECORD_UNREADABLE;
    if (run->facts.is_record_unreadable) {
        pg_data_fail(run, "could not read \"%s/" PG_RECORD_FILE "\": %s", h->config->state_dir,
                     strerror(errno));
        return;
    }
    pg_recall_record(h, &run->record);
    /* These may not have reached the disk yet. */
    run->record.distrusted = hand_sample(h).distrusted;
    run->record.is_promoted_by_hand = hand_sample(h).promoted_by_hand;
}

bool pg_data_offer(struct data_run *run)
{
    const struct pg_dir_copy *c = &run->copy;
    memcpy(run->facts.root, c->root, sizeof c->root);
    memcpy(run->facts.new_root, c->fresh, sizeof c->fresh);
    if (!pg_evidence_find_objection(&run->facts.evidence))
        return pg_dir_remove_old(c);
    errno = EBUSY;
    return !c->fixed;
}

/* The record has forgotten the previous contents of the directory, and so does the agent. */
static void forget_contents(struct hand *h)
{
    pg_local_files_forget(h);
    hand_edit(h);
    h->conf_known = false;
    h->sample.distrusted = h->sample.diverged_term = 0;
    h->sample.promoted_by_hand = false;
    hand_post(h);
}

static bool store_plan(struct hand *h, struct data_run *run, struct data_plan *plan)
{
    if (pg_record_is_same(&run->record, &plan->record))
        return true;
    if (!pg_recall_store(h, &plan->record) && plan->must_store) {
        pg_data_fail(run, "could not write \"%s/" PG_RECORD_FILE "\": %s", h->config->state_dir,
                     strerror(errno));
        return false;
    }
    run->record = plan->record;
    run->has_changed = true;
    if (plan->action == DATA_REPLACED)
        forget_contents(h);
    pg_recall_record(h, &run->record);
    return true;
}

static enum data_result move_directory(struct hand *h, struct data_run *run, enum data_action action)
{
    if (action == DATA_MOVE_OUT ? pg_swap_move_out(h, &run->record.job)
                                : pg_swap_move_in(h, &run->record.job))
        return RESULT_DONE;
    return pg_data_fail(run, "could not replace the old data directory with the new one: %s",
                        strerror(errno));
}

enum data_action pg_data_run(struct hand *h, struct data_run *run, data_performer *perform)
{
    for (;;) {
        pg_swap_observe(h, &run->record, &run->facts);
        run->facts.is_interrupted = atomic_load(&h->interrupt);
        struct data_plan plan = data_plan(&run->goal, &run->record, &run->facts);
        if (plan.why)
            snprintf(run->why, sizeof run->why, "%s", plan.why);
        if (!store_plan(h, run, &plan))
            return DATA_FAIL;
        if (plan.action > DATA_STORE)
            return plan.action;
        if (plan.action == DATA_MOVE_OUT || plan.action == DATA_MOVE_IN)
            data_note_result(&run->facts, plan.action, move_directory(h, run, plan.action));
        else if (plan.action < DATA_ACTIONS)
            data_note_result(&run->facts, plan.action, perform(h, run, plan.action));
    }
}

/* ---- the first data of a cluster ---- */

static struct data_run install;

/* Whoever made the directory has flushed it, and removes it after a failure. */
static enum data_result perform_install(struct hand *h, struct data_run *run, enum data_action action)
{
    (void)h;
    return action == DATA_FLUSH && run->record.job.kind == JOB_CREATE ? RESULT_DONE : RESULT_FAILED;
}

bool pg_data_install(struct hand *h, const struct pg_dir_copy *copy, enum pg_data_origin origin)
{
    struct data_record *r = &install.record;
    pg_data_begin(h, &install, WANT_NOTHING);
    install.copy = *copy;
    install.facts.results[DATA_COPY] = RESULT_DONE;
    install.facts.evidence.holding = pg_dir_is_empty(h) ? HOLDING_NOTHING : HOLDING_FOREIGN;
    if (origin == ORIGIN_LATER_COPY)
        install.facts.evidence = (struct pg_evidence){HOLDING_OURS, BASE_SHARED, .chain = CHAIN_EMPTY};
    r->job = (struct data_job){.kind = JOB_CREATE, .step = JOB_BEGUN};
    r->is_created = r->is_created || origin == ORIGIN_INITDB;
    r->owes_roles = r->owes_roles || origin == ORIGIN_INITDB;
    return pg_data_offer(&install) && pg_data_run(h, &install, perform_install) == DATA_REPLACED;
}

bool pg_data_finish_install(struct hand *h)
{
    pg_data_begin(h, &install, WANT_NOTHING);
    return pg_data_run(h, &install, perform_install) != DATA_FAIL;
}
