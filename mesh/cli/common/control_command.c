/* control_command.c: see control_command.h. */
#include "mesh/cli/common/control_command.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"

enum {
    NEXT_MS = 1500, /* The next command then starts too, so that one dead host does not use up DIAL_MS. */
    DIAL_MS = 20000 /* for all commands together, unless the caller allows more */
};

/* Sent once the socket is connected.  A request is sent only after it, so a request never goes to two members. */
static const char greeting[] = "pgmesh-control 1\n";
/* A forced command of ssh drops the option that asks for a step, so the greeting has to show that it has arrived. */
static const char step_greeting[sizeof greeting] = "pgmesh-prepare 1\n";

struct attempt {
    pid_t pid; /* 0: it is over */
    int command, fd, errors;
    const char *greeting;
    size_t greeted; /* bytes of the greeting that have come */
};

static void end_process(pid_t pid)
{
    kill(pid, SIGKILL);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
}

static bool begin_attempt(struct attempt *a, struct control_commands *c, int command, const char *prepare)
{
    int ends[2] = {-1, -1};
    *a = (struct attempt){.command = command,
                          .errors = memfd_create("errors", MFD_CLOEXEC),
                          .greeting = prepare ? step_greeting : greeting};
    bool open = a->errors >= 0 && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0;
    pid_t pid = open ? fork() : -1;

    if (pid == 0) {
        signal(SIGPIPE, SIG_DFL);
        if (dup2(ends[1], STDIN_FILENO) >= 0 && dup2(ends[1], STDOUT_FILENO) >= 0 &&
            dup2(a->errors, STDERR_FILENO) >= 0)
            execl("/bin/sh", "sh", "-c", "eval \"exec $0 ${1:+--prepare $1}\"", c->of[command], prepare,
                  (char *)NULL);
        _exit(127);
    }

    file_close(ends[1]);
    a->pid = pid < 0 ? 0 : pid;
    a->fd = pid < 0 ? -1 : ends[0];
    if (pid < 0) {
        snprintf(c->why, sizeof c->why, "could not run a command: %s", strerror(errno));
        file_close(ends[0]);
        file_close(a->errors);
    }
    return pid > 0;
}

static void end_attempt(struct attempt *a)
{
    close(a->fd);
    close(a->errors);
    end_process(a->pid);
    a->pid = 0;
    a->fd = -1;
}

static void note_failure(struct control_commands *c, const struct attempt *a, const char *otherwise)
{
    char said[sizeof c->why] = "";
    if (c->why[0] != '\0')
        return;
    if (pread(a->errors, said, sizeof said - 1, 0) > 0)
        said[strcspn(said, "\r\n")] = '\0';
    snprintf(c->why, sizeof c->why, "%s", said[0] != '\0' ? said : otherwise);
}

/* False if the command has ended, or prints something else. */
static bool read_greeting(struct attempt *a)
{
    char bytes[sizeof greeting];
    ssize_t n = recv(a->fd, bytes, sizeof greeting - 1 - a->greeted, 0);
    if (n <= 0 || memcmp(bytes, a->greeting + a->greeted, (size_t)n) != 0)
        return false;
    a->greeted += (size_t)n;
    return true;
}

static struct attempt *await_greeting(struct control_commands *c, struct attempt *all, int *begun,
                                      const char *prepare)
{
    struct pollfd fds[MEMBERS_MAX];
    long long until = clock_ms() + (c->timeout_ms > DIAL_MS ? c->timeout_ms : DIAL_MS), next = 0;
    int running = 0;

    for (long long now = clock_ms(); now < until && (running > 0 || *begun < c->n); now = clock_ms()) {
        if (*begun < c->n && (running == 0 || now >= next)) {
            running += begin_attempt(&all[*begun], c, (c->preferred + *begun) % c->n, prepare);
            ++*begun;
            next = now + NEXT_MS;
            continue;
        }

        for (int i = 0; i < *begun; i++)
            fds[i] = (struct pollfd){.fd = all[i].fd, .events = POLLIN};
        poll(fds, (nfds_t)*begun, (int)((*begun < c->n ? next : until) - now));

        for (int i = 0; i < *begun; i++) {
            if (fds[i].revents != 0 && !read_greeting(&all[i])) {
                note_failure(c, &all[i], prepare ? "" : "the command did not start \"pgmesh control\"");
                end_attempt(&all[i]);
                running--;
            } else if (all[i].greeted == sizeof greeting - 1) {
                return &all[i];
            }
        }
    }
    return NULL;
}

int control_command_dial(struct control_commands *c, const char *prepare)
{
    struct attempt all[MEMBERS_MAX];
    int begun = 0;
    c->why[0] = '\0';
    const struct attempt *winner = await_greeting(c, all, &begun, prepare);
    for (int i = 0; i < begun; i++)
        if (&all[i] != winner && all[i].pid != 0) {
            note_failure(c, &all[i], "the command did not answer in time");
            end_attempt(&all[i]);
        }

    if (winner == NULL)
        return -1;
    close(winner->errors);
    c->preferred = winner->command;
    c->running = winner->pid;
    return winner->fd;
}

void control_command_keep_preferred(struct control_commands *c)
{
    memmove(c->of[0], c->of[c->preferred], sizeof c->of[0]);
    c->n = 1;
    c->preferred = 0;
}

void control_command_drop(struct control_commands *c, const char *part)
{
    for (int i = c->n - 1; i >= 0 && c->n > 1; i--) {
        if (strstr(c->of[i], part) == NULL)
            continue;
        c->n--;
        memmove(c->of + i, c->of + i + 1, (size_t)(c->n - i) * sizeof c->of[0]);
    }
    c->preferred = 0;
}

void control_command_end(struct control_commands *c)
{
    if (c->running != 0)
        end_process(c->running);
    c->running = 0;
}

bool control_command_greet(bool prepare)
{
    return file_write_all(STDOUT_FILENO, prepare ? step_greeting : greeting, sizeof greeting - 1);
}

void control_command_serve(int socket)
{
    struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = socket, .events = POLLIN}};
    const int to[] = {socket, STDOUT_FILENO};
    static char bytes[65536];
    bool open = control_command_greet(false);
    while (open) {
        if (poll(fds, 2, -1) < 0) {
            open = errno == EINTR;
            continue;
        }
        for (int i = 0; open && i < 2; i++) {
            if (fds[i].revents == 0)
                continue;
            ssize_t n = read(fds[i].fd, bytes, sizeof bytes);
            open = n > 0 && file_write_all(to[i], bytes, (size_t)n);
        }
    }
}
