#include "node/pg/plan/data_plan.h"

#include <string.h>

void data_note_result(struct data_facts *facts, enum data_action action, enum data_result result)
{
    facts->results[action] = result;
    if (action == DATA_RELINK || action == DATA_COPY) /* What was discarded belonged to an earlier job. */
        facts->results[DATA_DISCARD] = RESULT_NOT_TRIED;
}

dir_id data_find_id(const struct data_record *r)
{
    return r->is_torn ? 0 : r->id;
}

bool data_is_swapping(const struct data_record *r)
{
    return r->job.kind != JOB_NONE && r->job.step >= JOB_MOVING_OUT;
}

bool data_is_commanded(const struct data_job *job)
{
    return job->kind >= JOB_UPGRADE;
}

bool data_is_prepared(const struct data_job *job, const struct data_goal *goal)
{
    return data_is_commanded(job) && (job->kind >= JOB_BACK) == goal->is_back &&
           job->system_id == goal->system_id;
}

/* An interrupted promotion is never resumed, because the source may have been restarted since the command.  If the new
 * history file exists already, PostgreSQL can no longer follow the source, which must then be copied again. */
void data_abandon_cutover(struct data_record *r, uint32_t timeline_max)
{
    if (r->cutover.is_set && timeline_max >= r->cutover.parent + CUTOVER_TIMELINES_SKIPPED)
        r->stranded = r->cutover;
    r->cutover = (struct data_cutover){0};
}

static enum data_action fail(struct data_plan *p, const char *why)
{
    p->why = why;
    return DATA_FAIL;
}

static bool is_copy_wanted(const struct data_goal *g)
{
    return g->want == WANT_REWIND || g->want == WANT_CLONE;
}

void data_renew(struct data_record *r, dir_id id)
{
    *r = (struct data_record){.generation = r->generation,
                              .is_created = r->is_created,
                              .is_adopted = r->is_adopted,
                              .has_followed = r->has_followed,
                              /* A backup may have outdated roles of pgmesh, or none. */
                              .owes_roles = r->owes_roles || r->job.kind == JOB_RESTORE,
                              .cutover = r->cutover,
                              .id = id};
}

static enum data_action renew(struct data_record *r, dir_id id)
{
    data_renew(r, id);
    return DATA_REPLACED;
}

/* Nothing of the job is left, so a server may start even if a full disk keeps us from recording that. */
static enum data_action end_job(struct data_plan *p)
{
    p->record.job = (struct data_job){0};
    p->must_store = false;
    return DATA_STORE;
}

/* ---- the swap ---- */

/* This is the only place that lets a swap drop the old directory. */
static enum data_action begin_swap(struct data_job *job, const struct data_facts *f)
{
    job->step = JOB_MOVING_OUT;
    job->keeps_old = pg_evidence_find_objection(&f->evidence) != NULL;
    memcpy(job->root, f->root, sizeof job->root);
    memcpy(job->fresh, f->new_root, sizeof job->fresh);
    return DATA_MOVE_OUT;
}

static enum data_action cancel_swap(struct data_job *job)
{
    job->step = data_is_commanded(job) ? JOB_MADE : JOB_BEGUN;
    return DATA_STORE;
}

static enum data_action finish_swap(struct data_plan *p, const struct data_facts *f)
{
    struct data_record *r = &p->record;
    if (f->results[DATA_FLUSH] == RESULT_NOT_TRIED)
        return DATA_FLUSH;
    if (f->results[DATA_FLUSH] != RESULT_DONE)
        return DATA_FAIL;
    return renew(r, r->job.kind == JOB_CLONE || r->job.kind == JOB_RELINK ? r->job.id : r->id);
}

/* A new goal does not interrupt a swap, because neither directory is usable until it ends. */
static enum data_action plan_swap(struct data_plan *p, const struct data_goal *g, const struct data_facts *f)
{
    struct data_job *job = &p->record.job;
    bool are_both_there = !f->is_fixed && f->data == DATA_PRESENT && f->fresh == DATA_PRESENT;

    /* If this run has tried a rename, its result decides. */
    if (f->results[DATA_MOVE_IN] != RESULT_NOT_TRIED)
        return f->results[DATA_MOVE_IN] == RESULT_DONE ? finish_swap(p, f) : DATA_FAIL;
    if (f->results[DATA_MOVE_OUT] == RESULT_FAILED)
        return are_both_there ? cancel_swap(job) : DATA_FAIL;
    if (f->results[DATA_MOVE_OUT] == RESULT_DONE) {
        job->step = JOB_MOVING_IN;
        return DATA_MOVE_IN;
    }

    /* Otherwise the swap was interrupted, and the directories show how far it got. */
    if (f->data == DATA_UNKNOWN || f->fresh == DATA_UNKNOWN)
        return fail(p, "could not examine the directories of an unfinished swap; check their volume");

    /* The volume may not be mounted yet, so the swap is given up only if there is another way to get the data. */
    if (f->fresh == DATA_ABSENT && f->data == DATA_ABSENT && !is_copy_wanted(g))
        return fail(p, "both directories of an unfinished swap are missing; mount their volume");
    if (f->fresh == DATA_ABSENT && (f->data == DATA_ABSENT || job->step == JOB_MOVING_OUT)) {
        p->record.is_torn = p->record.is_torn || f->is_fixed; /* Some entries may have been moved. */
        return cancel_swap(job);
    }
    /* Earlier releases recorded the first rename before they flushed it, so a crash may have undone it.  We cannot be
     * sure of that, so the directory that is in place is kept. */
    if (job->step == JOB_MOVING_IN && are_both_there) {
        job->step = JOB_MOVING_OUT;
        job->keeps_old = true;
    }
    return job->step == JOB_MOVING_OUT ? DATA_MOVE_OUT : DATA_MOVE_IN;
}

/* ---- upgrades, restores and their reversal ---- */

static enum data_action discard_job(struct data_plan *p, const struct data_goal *g,
                                    const struct data_facts *f)
{
    if (f->results[DATA_DISCARD] == RESULT_NOT_TRIED)
        return DATA_DISCARD;
    if (f->results[DATA_DISCARD] == RESULT_DONE)
        return end_job(p);
    /* What is left does not harm the current data, but a copy would need its place. */
    return g->want <= WANT_SERVER && !p->record.is_torn ? DATA_PROCEED : DATA_FAIL;
}

static enum data_action install_made(struct data_plan *p, const struct data_goal *g,
                                     const struct data_facts *f)
{
    struct data_job *job = &p->record.job;
    enum data_result checked = f->results[DATA_CHECK_NEW];
    if (checked == RESULT_NOT_TRIED && f->results[DATA_MOVE_OUT] == RESULT_NOT_TRIED)
        return DATA_CHECK_NEW;
    if (checked == RESULT_UNTOUCHED)
        return finish_swap(p, f);
    if (checked == RESULT_DONE && f->results[DATA_MOVE_OUT] == RESULT_NOT_TRIED)
        return begin_swap(job, f);
    /* An order to copy names a primary that has these data, so ours are not needed. */
    return is_copy_wanted(g) ? discard_job(p, g, f) : DATA_FAIL;
}

static enum data_action plan_command(struct data_plan *p, const struct data_goal *g,
                                     const struct data_facts *f)
{
    struct data_job *job = &p->record.job;

    /* A build that this run has not completed has failed or was interrupted, and is never resumed. */
    if (job->step == JOB_BEGUN && f->results[DATA_BUILD] == RESULT_DONE) {
        job->step = JOB_MADE;
        return DATA_STORE;
    }
    if (job->step == JOB_BEGUN)
        return discard_job(p, g, f);

    if (g->want == WANT_NOTHING)
        return DATA_PROCEED;
    if (g->want == WANT_UPGRADE && !data_is_prepared(job, g))
        return DATA_FAIL;
    if (g->want == WANT_UPGRADE && job->step == JOB_MADE)
        return DATA_PROCEED;
    if (g->want == WANT_UPGRADE) {
        job->step = JOB_BEGUN;
        return DATA_BUILD;
    }

    /* The new data replace the old only once the cluster has adopted their identifier. */
    if (job->step == JOB_MADE && job->system_id == g->system_id)
        return install_made(p, g, f);
    /* The server can start beside a command that fetches a backup, but a copy needs the same directory. */
    if (job->step == JOB_READY && f->is_preparing && is_copy_wanted(g))
        return DATA_AWAIT_COMMAND;
    if (job->step == JOB_READY && f->is_preparing)
        return p->record.is_torn ? DATA_FAIL : DATA_PROCEED;
    return discard_job(p, g, f);
}

/* ---- clones ---- */

static enum data_action plan_copy(struct data_plan *p, const struct data_goal *g, const struct data_facts *f)
{
    struct data_job *job = &p->record.job;
    bool is_canceled = f->results[DATA_MOVE_OUT] != RESULT_NOT_TRIED;
    if (f->results[job->kind == JOB_RELINK ? DATA_RELINK : DATA_COPY] == RESULT_DONE && !is_canceled)
        return begin_swap(job, f);
    /* A program could write to the data through a relink's hard links.  What a clone has left may be resumed. */
    return job->kind == JOB_RELINK || (job->kind == JOB_CLONE && is_canceled) ? discard_job(p, g, f)
                                                                              : end_job(p);
}

/* No copy could be made.  Whole data that have not diverged follow the primary again.  They take the new id, which
 * counts nowhere until the cluster admits it. */
static enum data_action give_up_clone(struct data_plan *p, const struct data_goal *g,
                                      const struct data_facts *f)
{
    const struct pg_evidence *e = &f->evidence;
    bool can_serve = f->results[DATA_EXAMINE_OLD] == RESULT_DONE && f->may_resume &&
                     e->holding == HOLDING_OURS && e->chain == CHAIN_EMPTY &&
                     !pg_evidence_find_objection(e) && !p->record.distrusted;
    if (f->results[DATA_RESUME_OLD] == RESULT_DONE)
        return renew(&p->record, g->id);
    if (f->is_interrupted || f->prefers_clone)
        return DATA_AGAIN;
    return can_serve && f->results[DATA_RESUME_OLD] == RESULT_NOT_TRIED ? DATA_RESUME_OLD : DATA_FAIL;
}

static enum data_action plan_clone(struct data_plan *p, const struct data_goal *g, const struct data_facts *f)
{
    struct data_record *r = &p->record;
    enum data_result examined = f->results[DATA_EXAMINE_OLD];
    if (examined == RESULT_NOT_TRIED)
        return f->is_interrupted ? DATA_AGAIN : DATA_EXAMINE_OLD;
    if (examined == RESULT_LATER)
        return DATA_AGAIN;
    if (examined != RESULT_DONE || f->is_interrupted || f->results[DATA_COPY] != RESULT_NOT_TRIED ||
        f->results[DATA_MOVE_OUT] != RESULT_NOT_TRIED)
        return give_up_clone(p, g, f);
    r->is_unique = f->is_fixed && pg_evidence_find_objection(&f->evidence) != NULL;
    if (r->is_unique)
        return fail(
            p, "the data directory has data that the cluster lacks, and cannot be renamed to preserve it: "
               "move its contents elsewhere");
    bool relinks = f->may_relink && f->results[DATA_RELINK] == RESULT_NOT_TRIED && !r->distrusted &&
                   !r->is_only_copy && !r->is_torn;
    r->job = (struct data_job){.kind = relinks ? JOB_RELINK : JOB_CLONE, .step = JOB_BEGUN, .id = g->id};
    return relinks ? DATA_RELINK : DATA_COPY;
}

/* ---- rewinds ---- */

static enum data_action finish_rewind(struct data_plan *p, const struct data_goal *g,
                                      const struct data_facts *f)
{
    struct data_record *r = &p->record;
    enum data_result rewound = f->results[DATA_REWIND];
    if (rewound == RESULT_DONE && f->results[DATA_FLUSH] == RESULT_NOT_TRIED)
        return DATA_FLUSH;
    if (rewound == RESULT_DONE)
        return f->results[DATA_FLUSH] == RESULT_DONE ? renew(r, g->id) : DATA_FAIL;
    if (rewound != RESULT_FAILED) {
        r->is_torn = false;
        r->saved = f->saved; /* pg_rewind may have run crash recovery, which changes pg_control. */
    }
    if (rewound == RESULT_LATER)
        return f->is_interrupted ? DATA_AGAIN : DATA_AWAIT_SOURCE;
    return plan_clone(p, g, f);
}

static enum data_action plan_rewind(struct data_plan *p, const struct data_goal *g,
                                    const struct data_facts *f)
{
    struct data_record *r = &p->record;
    enum data_result examined = f->results[DATA_EXAMINE_FORK];

    if (f->results[DATA_REWIND] != RESULT_NOT_TRIED)
        return finish_rewind(p, g, f);
    if (r->is_torn || f->data == DATA_ABSENT || f->results[DATA_EXAMINE_OLD] != RESULT_NOT_TRIED)
        return plan_clone(p, g, f);
    if (f->is_interrupted)
        return DATA_AGAIN;

    if (examined == RESULT_NOT_TRIED)
        return DATA_EXAMINE_FORK;
    if (examined == RESULT_LATER)
        return DATA_AWAIT_SOURCE;
    if (examined != RESULT_DONE)
        return plan_clone(p, g, f);

    /* The verdict is recorded, because a rewind destroys the evidence, and the primary may recycle its part of it. */
    p->why = pg_evidence_find_objection(&f->evidence);
    r->is_only_copy = p->why != NULL;
    if (r->is_only_copy)
        return plan_clone(p, g, f);

    r->saved = f->saved;
    if (f->prefers_clone)
        return plan_clone(p, g, f);
    if (f->results[DATA_SAVE_LOCAL] != RESULT_DONE)
        return f->results[DATA_SAVE_LOCAL] == RESULT_NOT_TRIED ? DATA_SAVE_LOCAL : DATA_FAIL;

    /* This is stored before pg_rewind starts, so that the directory counts as unusable after a crash. */
    r->is_torn = true;
    return DATA_REWIND;
}

/* ---- the plan ---- */

static enum data_action choose_action(struct data_plan *p, const struct data_goal *g,
                                      const struct data_facts *f)
{
    const struct data_record *r = &p->record;
    if (f->is_record_unreadable)
        return DATA_FAIL;

    /* A recorded job comes before whatever the goal asks for. */
    if (data_is_swapping(r))
        return plan_swap(p, g, f);
    /* Without its volume, nothing of an interrupted job can be undone. */
    if (g->want == WANT_NOTHING && r->job.kind != JOB_CREATE && f->data != DATA_PRESENT)
        return DATA_PROCEED;
    if (data_is_commanded(&r->job))
        return plan_command(p, g, f);
    if (r->job.kind != JOB_NONE)
        return plan_copy(p, g, f);

    /* The directory may already be the copy that the goal asks for. */
    if (is_copy_wanted(g) && g->id != 0 && data_find_id(r) == g->id)
        return DATA_AGAIN;

    switch (g->want) {
    case WANT_NOTHING: return DATA_PROCEED;
    case WANT_SERVER: return r->is_torn ? fail(p, DATA_TORN_TEXT) : DATA_PROCEED;
    case WANT_REWIND: return plan_rewind(p, g, f);
    case WANT_CLONE: return plan_clone(p, g, f);
    case WANT_UPGRADE: break;
    }
    return DATA_FAIL;
}

struct data_plan data_plan(const struct data_goal *goal, const struct data_record *record,
                           const struct data_facts *facts)
{
    struct data_plan p = {.record = *record, .must_store = true};
    p.action = choose_action(&p, goal, facts);
    return p;
}
