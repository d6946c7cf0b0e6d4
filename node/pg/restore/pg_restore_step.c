#include "node/pg/restore/pg_restore_step.h"

#include <errno.h>
#include <stdarg.h>
#include <unistd.h>

#include "node/pg/datadir/pg_remove.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { TELL_MS = 1000, PRINT_MS = 5000 };

struct call {
    const struct pg_restore_job *job;
    pg_restore_step *step;
    const void *arg;
};

bool pg_restore_fail(struct pg_restore_job *r, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(r->why, sizeof r->why, format, args);
    va_end(args);
    return false;
}

void pg_restore_tell(struct hand *h, bool first, const char *step, const char *detail)
{
    static instant told; /* used only by the worker thread */

    if (!first && hand_ms_since(told) < (h->wake < 0 ? PRINT_MS : TELL_MS))
        return;
    told = fence_now();
    if (h->wake < 0)
        dprintf(STDOUT_FILENO, "#%s%s%.200s\n", step, first ? "" : ": ", detail);
    else
        hand_progress(h, PG_GOAL_RUNNING, "%s%s%.200s", step, first ? "" : ": ", detail);
}

bool pg_restore_read_control(struct pg_restore_job *r, struct pg_control *control)
{
    struct problem why = {0};

    return pg_process_control_of(r->h, r->copy.fresh, control, &why) || pg_restore_fail(r, "%s", why.fact);
}

static bool call_step(const void *arg, struct problem *err)
{
    const struct call *call = arg;

    if (chdir(call->job->copy.fresh) < 0)
        return pg_restore_step_fail(err, "enter", call->job->copy.fresh);
    return call->step(call->job, call->arg, err);
}

static bool run_step(struct pg_restore_job *r, struct call call, bool is_steady)
{
    /* During "pgmesh restore" (GOAL_UPGRADE), a failover must be able to interrupt the step. */
    struct pg_run run = {.program = "pgmesh-node",
                         .call = call_step,
                         .call_arg = &call,
                         .steady = is_steady,
                         .in_fence = !is_steady,
                         .lasting = r->h->goal.kind != GOAL_UPGRADE};

    if ((is_steady ? pg_run(r->h, &run) : pg_restore_run(r, &run)) == 0)
        return true;
    return pg_restore_fail(r, "%s",
                           run.interrupted ? "the restore was interrupted" : pg_run_first_error(&run));
}

bool pg_restore_step_run(struct pg_restore_job *r, pg_restore_step *step, const void *arg)
{
    return run_step(r, (struct call){r, step, arg}, false);
}

bool pg_restore_step_run_steady(struct pg_restore_job *r, pg_restore_step *step, const void *arg)
{
    return run_step(r, (struct call){r, step, arg}, true);
}

void pg_restore_step_set_up(const struct pg_restore_job *r, struct pg_run *run)
{
    static const char *const inherited[] = {NULL};
    static const char *const of_test[] = {PG_ARCHIVE_GET_SYNCHRONOUS, NULL};

    run->environment = r->runner.scratch ? of_test : inherited;
    run->in_fence = true;

    /* During "pgmesh restore" (GOAL_UPGRADE), a failover must be able to interrupt the command. */
    run->lasting = r->h->goal.kind != GOAL_UPGRADE;
}

bool pg_restore_step_ask_setting(struct pg_restore_job *r, const char *name, struct pg_run *run)
{
    char data[PG_RUN_OPTION], conf[PG_DIR_PATH + 64];
    const char *folder = r->copy.fresh;

    pg_run_data_directory(data, folder);
    snprintf(conf, sizeof conf, "--config_file=%s/pgmesh.restore.conf", folder);
    *run = (struct pg_run){.program = "postgres",
                           .lasting = true,
                           .args = {"-D", folder, data, conf, "--log_min_messages=fatal", "-C", name, NULL}};
    if (pg_run(r->h, run) != 0)
        return false;

    run->output[pg_run_ends_empty(run) ? 0 : strcspn(run->output, "\n")] = '\0';
    return true;
}

bool pg_restore_step_fail(struct problem *err, const char *verb, const char *path)
{
    return problem_fact(err, "could not %s \"%s\": %s", verb, path, strerror(errno));
}

bool pg_restore_step_write(const char *path, const char *text, struct problem *err)
{
    return file_replace_at_once(path, text, strlen(text), 0600, err);
}

bool pg_restore_step_unlink(const char *path, struct problem *err)
{
    return unlink(path) == 0 || errno == ENOENT || pg_restore_step_fail(err, "remove", path);
}

bool pg_restore_step_remove_tree(const struct pg_restore_job *r, const char *path, struct problem *err)
{
    if (access(path, F_OK) < 0 && errno == ENOENT)
        return true;

    struct pg_used *used = pg_used_find_with_copies(r->copy.root, r->copy.fresh);
    bool is_removed = (used && pg_remove_unused(used, path)) || pg_restore_step_fail(err, "remove", path);

    pg_used_free(used);
    return is_removed;
}
