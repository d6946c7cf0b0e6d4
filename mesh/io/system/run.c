#include "mesh/io/system/run.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/system/process.h"
#include "mesh/io/util/problem.h"
#include "mesh/io/util/text.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

enum { LOOK_MS = 1000 }; /* how often `stop` is asked, whatever wakes us */

/* ---- the child: only what may be called between fork and exec -------------------------------------------------------- */

bool run_expand_command(char *out, size_t size, const char *command, const char *letters,
                        const char *const *values)
{
    struct text t = {out, size, 0};
    for (const char *p = command; *p; p++) {
        const char *letter = p[0] == '%' && p[1] ? strchr(letters, p[1]) : NULL;
        if (letter)
            text_put(&t, "%s", values[letter - letters]);
        else
            text_put(&t, "%c", *p);
        p += letter || (p[0] == '%' && p[1] == '%');
    }
    return text_length(&t) > 0;
}

void run_become(const struct run_user *u, mode_t mask, int held)
{
    sigset_t blocked;
    process_child();
    for (int s = 1; s < NSIG; s++)
        signal(s, SIG_DFL);
    sigemptyset(&blocked);
    if (held)
        sigaddset(&blocked, held);
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    if (mask)
        umask(mask);
    if (u && u->bare)
        prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    if (u && u->drop &&
        (setgroups((size_t)u->n_groups, u->groups) < 0 || setgid(u->gid) < 0 || setuid(u->uid) < 0))
        _exit(126);
}

struct pipes {
    int in[2], out[2], errors[2];
};

static void call_function(const struct run *r)
{
    struct problem why = {0};

    if (r->call(r->call_arg, &why))
        _exit(0);
    dprintf(STDERR_FILENO, "error: %s\n", why.fact);
    _exit(1);
}

static void exec_child(const struct run *r, const char *const *argv, const struct pipes *p, bool grouped)
{
    /* The cgroup and the confinement come before the privileges are dropped. */
    if (r->fence_fd > 0 && write(r->fence_fd, "0", 1) != 1)
        _exit(126);
    if (grouped)
        setpgid(0, 0);
    int errors = p->errors[1] >= 0 ? p->errors[1] : p->out[1];
    if (r->confine && !r->confine(r->confine_arg)) {
        dprintf(errors, "could not confine \"%s\": %s\n", r->program, strerror(errno));
        _exit(126);
    }
    run_become(r->user, r->mask, 0);

    if (dup2(p->in[0], STDIN_FILENO) < 0 || (p->out[1] >= 0 && dup2(p->out[1], STDOUT_FILENO) < 0) ||
        (errors >= 0 && dup2(errors, STDERR_FILENO) < 0) || (r->folder && chdir(r->folder) < 0))
        _exit(126);
    close_range(3, ~0U, 0);

    if (r->call)
        call_function(r);
    execvpe(r->program, (char *const *)argv, r->env ? (char *const *)r->env : environ);
    dprintf(STDERR_FILENO, "could not execute \"%s\": %s\n", r->program, strerror(errno));
    _exit(127);
}

/* ---- the parent -------------------------------------------------------------------------------------------------------- */

static void close_one(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

static bool open_pipe(int ends[2], int ours)
{
    return pipe2(ends, O_CLOEXEC) == 0 && fcntl(ends[ours], F_SETFL, O_NONBLOCK) == 0;
}

static void keep_output(struct run_output *o, const char *text, size_t n)
{
    size_t room = o->size - 1, before = o->n + n;
    if (o->newest && n >= room) {
        memcpy(o->at, text + n - room, room);
        o->n = room;
    } else if (o->newest && before > room) {
        memmove(o->at, o->at + before - room, room - n);
        memcpy(o->at + room - n, text, n);
        o->n = room;
    } else {
        size_t kept = n < room - o->n ? n : room - o->n;
        memcpy(o->at + o->n, text, kept);
        o->n += kept;
    }
    o->lost += before - o->n;
    o->at[o->n] = '\0';
}

/* What there is now.  false: the other end is closed. */
static bool read_output(struct run *r, struct run_output *o, int fd)
{
    char text[4096];
    for (;;) {
        ssize_t n = read(fd, text, sizeof text);
        if (n <= 0)
            return n < 0 && (errno == EAGAIN || errno == EINTR);

        keep_output(o, text, (size_t)n);
        if (r->heard)
            r->heard(r->arg, text, (size_t)n);
    }
}

static void feed_input(struct run *r, struct pollfd *in, size_t *fed)
{
    size_t left = r->input ? strlen(r->input + *fed) : 0;
    ssize_t n = left > 0 ? write(in->fd, r->input + *fed, left) : 0;
    *fed += n > 0 ? (size_t)n : 0;
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n < 0 || (size_t)n == left)
        close_one(&in->fd);
}

/* Until the process has ended; false: it has to be killed. */
static bool pump_pipes(struct run *r, struct pipes *p, int pidfd, instant end)
{
    enum { ENDED, OUT, ERRORS, IN, WAKE, COUNT };
    struct pollfd on[COUNT] = {[ENDED] = {pidfd, POLLIN, 0},
                               [OUT] = {p->out[0], POLLIN, 0},
                               [ERRORS] = {p->errors[0], POLLIN, 0},
                               [IN] = {p->in[1], POLLOUT, 0},
                               [WAKE] = {r->stop ? r->wake_fd : -1, POLLIN, 0}};
    size_t fed = 0;
    int look_ms = r->look_ms > 0 ? r->look_ms : LOOK_MS;
    bool ended = false;

    p->in[1] = -1; /* feed_input() closes it */
    r->stopped = r->stop && r->stop(r->arg);
    while (!ended && !r->stopped && !r->timed_out) {
        int64_t left = r->timeout_ms ? span_to_ms(instant_elapsed_least(end, clock_now())) : LOOK_MS;
        r->timed_out = left < 0;
        if (r->timed_out || poll(on, COUNT, left < look_ms ? (int)left + 1 : look_ms) < 0)
            continue;

        ended = on[ENDED].revents != 0;
        if (on[OUT].fd >= 0 && !read_output(r, &r->output, on[OUT].fd))
            on[OUT].fd = -1;
        if (on[ERRORS].fd >= 0 && !read_output(r, &r->errors, on[ERRORS].fd))
            on[ERRORS].fd = -1;
        if (on[IN].fd >= 0 && on[IN].revents)
            feed_input(r, &on[IN], &fed);
        r->stopped = !ended && r->stop && r->stop(r->arg);
    }

    close_one(&on[IN].fd);
    return ended;
}

static void watch_child(struct run *r, struct pipes *p, pid_t pid, bool grouped, instant begun)
{
    int status = 0, pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
    if (pidfd < 0 || !pump_pipes(r, p, pidfd, instant_add(begun, span_ms(r->timeout_ms))))
        kill(grouped ? -pid : pid, SIGKILL);
    close_one(&pidfd);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if ((r->stopped || r->timed_out) && p->out[0] >= 0) /* Its last words tell how far it got. */
        read_output(r, &r->output, p->out[0]);
    r->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static bool open_all(const struct run *r, struct pipes *p)
{
    return open_pipe(p->in, 1) && (r->output.size == 0 || open_pipe(p->out, 0)) &&
           (r->errors.size == 0 || open_pipe(p->errors, 0));
}

static void reset_result(struct run *r)
{
    r->status = -1;
    r->timed_out = r->stopped = false;
    r->took_ms = 0;
    for (struct run_output *o = &r->output; o; o = o == &r->output ? &r->errors : NULL) {
        o->n = o->lost = 0;
        if (o->size > 0)
            o->at[0] = '\0';
    }
}

/* The program, then its arguments; to be freed.  NULL: out of memory. */
static const char **make_argv(const struct run *r)
{
    size_t n = 0;
    while (r->args && r->args[n])
        n++;
    const char **argv = calloc(n + 2, sizeof *argv);
    if (argv == NULL)
        return NULL;
    argv[0] = r->program;
    for (size_t i = 0; i < n; i++)
        argv[i + 1] = r->args[i];
    return argv;
}

bool run_program(struct run *r)
{
    struct pipes p = {{-1, -1}, {-1, -1}, {-1, -1}};
    const char **argv = make_argv(r);
    /* A program that may have to be killed gets a process group, so that its children die with it. */
    bool grouped = r->timeout_ms > 0 || r->stop;
    instant begun = clock_now();
    reset_result(r);

    pid_t pid = argv && open_all(r, &p) ? fork() : -1;
    if (pid == 0)
        exec_child(r, argv, &p, grouped);
    free(argv);
    close_one(&p.out[1]);
    close_one(&p.errors[1]);

    /* The child sets its group too, because either process may run first. */
    if (pid > 0) {
        if (grouped)
            setpgid(pid, pid);
        watch_child(r, &p, pid, grouped, begun);
    }

    int *left[] = {&p.in[0], &p.in[1], &p.out[0],
                   &p.errors[0]}; /* in[0]: until now, so that no write raises SIGPIPE */
    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++)
        close_one(left[i]);
    r->took_ms = span_to_ms(instant_elapsed_most(clock_now(), begun));
    return r->status == 0 && !r->timed_out && !r->stopped;
}
