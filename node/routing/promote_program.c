#include "node/routing/promote_program.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file.h"
#include "node/routing/hook_program.h"

enum { OUTPUT_SIZE = 4096, STACK_BYTES = 256 * 1024, WHY_SIZE = 160 };

struct promote_program {
    const struct folder *folder;
    struct run_user user;
    char former_file[FILE_PATH_SIZE];
    char output[OUTPUT_SIZE]; /* the thread's own */
    int cancel;               /* eventfd: readable once nobody waits */
    pthread_t thread;
    bool has_thread; /* to be joined */
    pthread_mutex_t lock;
    bool runs;               /* all below: under lock */
    uint64_t term;           /* asked about */
    enum hand_permit answer; /* HAND_PERMIT_WAIT: there is none, as after a run that was cancelled */
    char why[WHY_SIZE];
    struct routing route;
    member_id followed;
    struct hook_names names;
};

bool promote_program_check_timeout(const struct config *c, struct problem *err)
{
    if (c->promote_program[0] && c->promote_program_timeout_ms >= c->core.promote_timeout_ms) {
        problem_fact(err, "promote_program_timeout must be shorter than promote_timeout");
        return problem_hint(
            err, "promote_timeout covers the time from the election until PostgreSQL accepts writes, "
                 "including the time that promote_program runs.");
    }
    return true;
}

bool promote_program_check(const struct config *c, struct problem *err)
{
    struct run_user u = {0};
    return !c->promote_program[0] || (hook_program_user(c, &u, err) &&
                                      hook_program_fit("promote_program", c->promote_program, &u, err));
}

bool promote_program_can_run(const struct promote_program *p, struct problem *err)
{
    const char *path = p->folder->config.promote_program;
    return !path[0] || hook_program_fit("promote_program", path, &p->user, err);
}

/* ---- one run ----------------------------------------------------------------------------------------------------------- */

/* The cluster state does not name the former primary, so a file does, for an agent that restarts before the program has
 * agreed.  It counts only if no other member can have served since. */
static member_id recall_former(const char *path, uint64_t term)
{
    char *text = file_read(path, FILE_TEXT, WHY_SIZE, NULL, NULL), *rest = NULL;
    bool is_current = text != NULL && strtoull(text, &rest, 10) + 1 >= term;
    member_id former = is_current ? (member_id)strtoul(rest, NULL, 10) : MEMBER_NONE;

    free(text);
    return former;
}

/* A promotion must neither wait for the disk nor fail because of it. */
static void remember_former(const char *path, uint64_t term, member_id former)
{
    struct problem why = {0};
    char text[WHY_SIZE];
    int n = snprintf(text, sizeof text, "%llu %u\n", (unsigned long long)term, former);

    if (file_replace_at_once(path, text, (size_t)n, 0600, &why))
        return;
    problem_detail(&why, "If the agent restarts now, promote_program may not be told the former primary.");
    log_problem(LOG_LEVEL_WARNING, "promote_program", &why);
}

static char *build_request(struct promote_program *p, const struct hook_names *names)
{
    pthread_mutex_lock(&p->lock);
    struct routing route = p->route;
    if (route.primary == MEMBER_NONE)
        route.primary = p->followed;
    uint64_t term = p->term;
    pthread_mutex_unlock(&p->lock);

    if (route.primary == MEMBER_NONE)
        route.primary = recall_former(p->former_file, term);
    remember_former(p->former_file, term, route.primary);

    member_id self = names->self;
    json_t *json = hook_program_event(names, "promotion", term);
    /* A primary that crashed and is promoted again was not another host: there is nobody whose power may be cut. */
    json_object_set_new(json, "former",
                        route.primary == self ? json_null() : hook_program_member(names, route.primary));
    json_object_set_new(json, "planned", json_boolean(route.successor == self));
    return hook_program_line(json);
}

static bool is_cancelled(void *arg)
{
    struct promote_program *p = arg;
    uint64_t count;
    return read(p->cancel, &count, sizeof count) == (ssize_t)sizeof count;
}

/* What a refusal is told by, to every member: how it ended, and the last line that it said. */
static void describe_refusal(const struct run *r, char why[static WHY_SIZE])
{
    size_t end = strlen(r->output.at);
    while (end > 0 && strchr("\r\n ", r->output.at[end - 1]))
        end--;
    size_t begin = end;
    while (begin > 0 && r->output.at[begin - 1] != '\n')
        begin--;
    int n = r->timed_out ? snprintf(why, WHY_SIZE, "timed out after %lld ms", (long long)r->took_ms)
                         : snprintf(why, WHY_SIZE, "exit status %d", r->status);
    if (end > begin)
        snprintf(why + n, WHY_SIZE - (size_t)n, ": %.*s", (int)(end - begin), r->output.at + begin);
    for (char *p = why; *p; p++)
        if (*p < ' ' || *p > '~') /* half a letter may be left where it was cut */
            *p = '?';
}

static bool run_once(struct promote_program *p, const struct hook_names *names, char why[static WHY_SIZE])
{
    static const char *const args[] = {"promotion", NULL};
    const struct config *c = &p->folder->config;
    struct problem unfit = {0};

    if (!promote_program_can_run(p, &unfit)) {
        snprintf(why, WHY_SIZE, "%s", unfit.fact);
        return false;
    }

    char *json = build_request(p, names);
    struct run r = {.program = c->promote_program,
                    .args = args,
                    .input = json,
                    .timeout_ms = c->promote_program_timeout_ms,
                    .wake_fd = p->cancel,
                    .stop = is_cancelled,
                    .arg = p,
                    .output = {.at = p->output, .size = sizeof p->output, .newest = true}};
    bool allowed = json && hook_program_run(&r, &p->user);
    free(json);
    if (allowed)
        unlink(p->former_file);

    if (allowed)
        log_event(LOG_LEVEL_INFO, "promote_program", "promote_program allowed the promotion after %lld ms",
                  (long long)r.took_ms);
    else if (r.stopped)
        log_event(LOG_LEVEL_WARNING, "promote_program",
                  "killed promote_program after %lld ms: the promotion was cancelled", (long long)r.took_ms);
    else
        describe_refusal(&r, why);
    hook_program_tell(&r.output);
    return allowed;
}

static void *run_hook(void *arg)
{
    struct promote_program *p = arg;
    char why[WHY_SIZE] = "";
    pthread_mutex_lock(&p->lock);
    const struct hook_names names = p->names;
    pthread_mutex_unlock(&p->lock);
    log_as(names.cluster, names.member);
    bool allowed = run_once(p, &names, why);
    pthread_mutex_lock(&p->lock);
    p->runs = false;
    if (allowed || why[0])
        p->answer = allowed ? HAND_PERMIT_GIVEN : HAND_PERMIT_REFUSED;
    memcpy(p->why, why, sizeof p->why);
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

/* ---- from outside -------------------------------------------------------------------------------------------------------- */

struct promote_program *promote_program_open(const struct folder *f, struct problem *err)
{
    struct promote_program *p = calloc(1, sizeof *p);
    if (!p) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    p->folder = f;
    file_path(p->former_file, f->config.state_dir, "promotion");
    p->cancel = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init(&p->lock, NULL);
    promote_program_members(p);
    if (p->cancel >= 0 && (!f->config.promote_program[0] || hook_program_user(&f->config, &p->user, err)))
        return p;
    promote_program_close(&p);
    return NULL;
}

/* Under the lock.  The former run has ended. */
static bool begin_run(struct promote_program *p, uint64_t term)
{
    uint64_t count;
    if (p->has_thread)
        pthread_join(p->thread, NULL);
    // NOLINTNEXTLINE(*.BlockInCriticalSection): The descriptor does not block.
    if (read(p->cancel, &count, sizeof count) < 0 && errno != EAGAIN) /* meant for the one before */
        return false;
    p->term = term;
    p->answer = HAND_PERMIT_WAIT;
    p->runs = p->has_thread = workers_start_joinable(&p->thread, run_hook, p, STACK_BYTES);
    return p->runs;
}

enum hand_permit promote_program_ask(struct promote_program *p, uint64_t term, char *why, size_t size)
{
    enum hand_permit answer = HAND_PERMIT_WAIT;
    if (!p->folder->config.promote_program[0])
        return HAND_PERMIT_GIVEN;
    pthread_mutex_lock(&p->lock);
    if (p->runs && p->term != term) {
        eventfd_write(p->cancel, 1);
    } else if (!p->runs && p->answer != HAND_PERMIT_WAIT && p->term == term) {
        answer = p->answer;
        snprintf(why, size, "%s", p->why);
    } else if (!p->runs && !begin_run(p, term)) {
        answer = HAND_PERMIT_REFUSED;
        snprintf(why, size, "it could not be started");
    }
    pthread_mutex_unlock(&p->lock);
    return answer;
}

void promote_program_route(struct promote_program *p, const struct routing *route)
{
    pthread_mutex_lock(&p->lock);
    p->route = *route;
    pthread_mutex_unlock(&p->lock);
}

void promote_program_follow(struct promote_program *p, member_id primary)
{
    pthread_mutex_lock(&p->lock);
    if (primary != MEMBER_NONE)
        p->followed = primary;
    pthread_mutex_unlock(&p->lock);
}

void promote_program_members(struct promote_program *p)
{
    pthread_mutex_lock(&p->lock);
    hook_program_copy_names(&p->names, p->folder);
    pthread_mutex_unlock(&p->lock);
}

void promote_program_cancel(struct promote_program *p)
{
    pthread_mutex_lock(&p->lock);
    if (p->runs)
        eventfd_write(p->cancel, 1);
    pthread_mutex_unlock(&p->lock);
}

void promote_program_close(struct promote_program **program)
{
    struct promote_program *p = *program;
    *program = NULL;
    if (!p)
        return;
    promote_program_cancel(p);
    if (p->has_thread)
        pthread_join(p->thread, NULL);
    if (p->cancel >= 0)
        close(p->cancel);
    pthread_mutex_destroy(&p->lock);
    free(p);
}
