#include "node/pg/server/pg_run.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_environment.h"

static void as_postgres(struct run_user *u, const struct hand *h)
{
    *u = (struct run_user){
        .drop = h->drop, .bare = true, .uid = h->uid, .gid = h->gid, .n_groups = h->n_groups};
    memcpy(u->groups, h->groups, (size_t)h->n_groups * sizeof u->groups[0]);
}

void pg_run_become(const struct hand *h, int fence_fd, int held)
{
    struct run_user user;
    if (fence_fd >= 0 && write(fence_fd, "0", 1) != 1)
        _exit(126); /* outside of the fence nothing may touch the data directory */
    as_postgres(&user, h);
    run_become(&user, 077, held);
}

/* Copies the line around `at`, so that what the program says next joins what it has said. */
static const char *line_around(struct pg_run *r, const char *at)
{
    while (at > r->output && at[-1] != '\n' && at[-1] != '\r')
        at--;
    snprintf(r->line, sizeof r->line, "%.*s", (int)strcspn(at, "\r\n"), at);
    return r->line;
}

const char *pg_run_last_line(struct pg_run *r)
{
    size_t i = strlen(r->output);
    while (i > 0 && strchr("\r\n ", r->output[i - 1]))
        i--;
    return i == 0 ? "no error message" : line_around(r, r->output + i);
}

void pg_run_data_directory(char out[static PG_RUN_OPTION], const char *folder)
{
    snprintf(out, PG_RUN_OPTION, "--data_directory=%s", folder);
}

bool pg_run_ends_empty(const struct pg_run *r)
{
    size_t n = strlen(r->output);
    return n == 0 || (r->output[n - 1] == '\n' && (n == 1 || r->output[n - 2] == '\n'));
}

const char *pg_run_first_error(struct pg_run *r)
{
    static const char *const marks[] = {"error: ", "FATAL: ", "ERROR: ", "PANIC: ", ": unrecognized option"};
    const char *first = NULL;
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        const char *at = strstr(r->output, marks[i]);
        if (at && (!first || at < first))
            first = at + (marks[i][0] == ':' ? strlen(": ") : strlen(marks[i]));
    }
    if (!first)
        return pg_run_last_line(r);
    first += strspn(first, " ");
    snprintf(r->line, sizeof r->line, "%.*s", (int)strcspn(first, "\r\n"), first);
    return r->line;
}

struct running {
    struct hand *h;
    struct pg_run *r;
    struct run run;
};

enum { WATCH_MS = 10 };

static bool must_stop(const struct pg_run *r)
{
    return r->must_stop && r->must_stop(r->must_stop_arg);
}

static bool stop(void *arg)
{
    struct running *x = arg;
    return !hand_wait(x->h, -1, 0, 0) || must_stop(x->r);
}

static bool ends(void *arg)
{
    struct running *x = arg;
    return hand_ends(x->h) || must_stop(x->r);
}

static void heard(void *arg, const char *text, size_t n)
{
    struct running *x = arg;

    if (x->r->copy)
        (void)fwrite(text, 1, n, x->r->copy);
    if (x->r->progress)
        x->r->progress(x->h, pg_run_last_line(x->r));
}

static void append(struct pg_environment *env, const char *entry)
{
    size_t n = 0;
    while (env->of[n])
        n++;
    if (n <= PG_ENVIRONMENT_MAX) {
        env->of[n] = entry;
        env->of[n + 1] = NULL;
    }
}

/* PostgreSQL's own programs need next to nothing; a command of the operator's has what archive_command has. */
static void make_environment(struct pg_environment *env, const struct hand *h, const struct pg_run *r)
{
    env->of[0] = NULL;
    if (r->environment) {
        pg_environment_make(env, environ, h->config->user, h->home);
        for (const char *const *p = r->environment; *p; p++)
            append(env, *p);
    } else {
        append(env, "LC_ALL=C");
        append(env, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    }
}

int pg_run(struct hand *h, struct pg_run *r)
{
    char bin[FILE_PATH_SIZE], path[FILE_PATH_SIZE + 64], pass[FILE_PATH_SIZE + 32];
    struct pg_environment env;
    struct run_user user;
    int fence_fd = r->in_fence ? fence_entry_fd(&h->setup.fence) : -1;
    bool lasting = r->lasting || h->wake < 0;
    struct running x = {.h = h,
                        .r = r,
                        .run = {.program = path,
                                .args = r->args,
                                .env = env.of,
                                .folder = r->folder ? r->folder : "/",
                                .input = r->input,
                                .timeout_ms = (uint32_t)r->limit_ms,
                                .user = &user,
                                .mask = 077,
                                .fence_fd = fence_fd > 0 ? fence_fd : 0,
                                .confine = r->confine,
                                .confine_arg = r->confine_arg,
                                .call = r->call,
                                .call_arg = r->call_arg,
                                .look_ms = r->must_stop ? WATCH_MS : 0,
                                .wake_fd = lasting ? h->end : h->wake, /* what comes then stays unread */
                                .stop = r->steady ? NULL
                                        : lasting ? ends
                                                  : stop,
                                .heard = heard,
                                .arg = &x,
                                .output = {.at = r->output, .size = sizeof r->output, .newest = true}}};
    r->interrupted = false;
    r->n_output = 0;
    if (r->in_fence && h->setup.fence.cgroup[0] && fence_fd < 0) {
        snprintf(r->output, sizeof r->output, "could not enter cgroup \"%s\"", h->setup.fence.cgroup);
        return -1;
    }
    /* whole: they look for each other beside themselves */
    pg_install_programs(bin, h->config->bin_dir, r->data_dir ? r->data_dir : hand_version_dir(h));
    bool ours = r->program[0] != '/';
    snprintf(path, sizeof path, "%s%s%s", ours ? bin : "", ours ? "/" : "", r->program);
    make_environment(&env, h, r);
    if (h->config->data_dir
            [0]) { /* a copy of it that is lent to them (node/pg/clone/pg_clone.h), which another user can read */
        snprintf(pass, sizeof pass, "PGPASSFILE=%s.pass", h->config->data_dir);
        if (!h->drop && access(strchr(pass, '/'), F_OK) != 0)
            snprintf(pass, sizeof pass, "PGPASSFILE=%s", h->config->pg_pass_file);
        append(&env, pass);
    }
    as_postgres(&user, h);
    run_program(&x.run);
    file_close(fence_fd);
    r->n_output = x.run.output.n;
    r->interrupted = x.run.stopped || x.run.timed_out;
    return x.run.stopped || x.run.status > 127 ? -1 : x.run.status;
}
