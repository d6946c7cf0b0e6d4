/* node_step.c: see node_step.h. */
#include "mesh/cli/common/node_step.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/cli/common/node_check.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/run.h"

/* A step can be silent for hours, so the far end sends a NUL byte now and then, to show that the connection is alive. */
enum { LINE_SIZE = 65536, KEEPALIVE_MS = 1000, SILENCE_MS = 60000 };

/* ---- finding the member ---- */

static bool try_conf(struct node_step *s, const char *file)
{
    static struct config c;
    struct problem unused;
    if (file == NULL || *file != '/' || !config_load(file, &c, &unused) || strcmp(c.member, s->member) != 0)
        return false;
    snprintf(s->file, sizeof s->file, "%s", file);
    return true;
}

/* A member's directory contains node.conf, and the state directory with the control socket. */
static bool try_socket(struct node_step *s, const char *socket)
{
    char file[CLIENT_PATH + sizeof "/node.conf"];
    snprintf(file, sizeof file, "%s", socket);
    for (int i = 0; i < 2 && strrchr(file, '/'); i++)
        *strrchr(file, '/') = '\0';
    size_t n = strlen(file);
    snprintf(file + n, sizeof file - n, "/node.conf");
    return try_conf(s, file);
}

static bool find_conf(struct node_step *s, const char *named)
{
    const struct client *c = s->client;
    bool found = try_conf(s, named ? named : c->source) || try_conf(s, c->x->config);
    /* Only the member itself reports how its step ends, so it must be the one that answers. */
    for (int i = 0; i < c->n_sockets && !found; i++)
        found = (c->answering < 0 || c->answering == i) && try_socket(s, c->sockets[i]);
    return found;
}

bool node_step_locate(struct node_step *s, const char *named)
{
    struct control_commands *commands = &s->client->commands;
    s->file[0] = '\0';
    if (find_conf(s, named))
        return true;
    int fd = commands->n > 0 && named == NULL ? control_command_dial(commands, s->member) : -1;
    if (fd < 0)
        return false;
    close(fd);
    control_command_end(commands);
    control_command_keep_preferred(commands);
    return true;
}

/* ---- running a step ---- */

struct hearing {
    const struct node_step *step;
    char line[LINE_SIZE];
    size_t n;
    json_t *answer;
};

/* Lines that begin with # tell of progress.  The answer is a line of JSON. */
static void hear_output(void *arg, const char *bytes, size_t n)
{
    struct hearing *h = arg;
    for (size_t i = 0; i < n; i++) {
        if (bytes[i] != '\n' && bytes[i] != '\0' && h->n + 1 < sizeof h->line)
            h->line[h->n++] = bytes[i];
        if (bytes[i] != '\n')
            continue;
        h->line[h->n] = '\0';
        h->n = 0;
        if (h->line[0] == '#')
            h->step->print(h->step->arg, h->line + 1);
        else if (h->line[0] == '{' && h->answer == NULL)
            h->answer = json_loads(h->line, 0, NULL);
    }
}

static void run_here(const struct node_step *s, const char *what, struct hearing *h, struct problem *p)
{
    char path[FILE_PATH_SIZE];
    const char *args[] = {"--config", s->file, "--upgrade", what, "--output", "json", NULL};
    struct run r = {.program = path,
                    .args = args,
                    .heard = hear_output,
                    .arg = h,
                    .output = {.at = (char[256]){0}, .size = 256, .newest = true},
                    .errors = {.at = (char[256]){0}, .size = 256}};
    node_check_find_program(path);
    run_program(&r);
    if (h->answer != NULL)
        return;
    problem_fact(p, "could not run pgmesh-node");
    problem_hint(p,
                 "Check that pgmesh-node is installed on this host in the same version as this command, and "
                 "run this command as root.");
}

static void run_remotely(const struct node_step *s, const char *what, struct hearing *h, struct problem *p)
{
    struct control_commands *commands = &s->client->commands;
    char bytes[4096];

    int fd = control_command_dial(commands, s->member);
    bool open = fd >= 0 && send(fd, what, strlen(what), MSG_NOSIGNAL) == (ssize_t)strlen(what) &&
                send(fd, "\n", 1, MSG_NOSIGNAL) == 1;

    while (open && h->answer == NULL) {
        int ready = poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, SILENCE_MS);
        ssize_t n = ready > 0 ? read(fd, bytes, sizeof bytes) : ready;
        open = n > 0 || (n < 0 && errno == EINTR);
        if (n > 0)
            hear_output(h, bytes, (size_t)n);
    }

    file_close(fd);
    control_command_end(commands);
    if (h->answer != NULL)
        return;

    problem_fact(p, "pgmesh-node on the host of %s did not answer", s->member);
    problem_detail(p, "%s.",
                   fd < 0 && *commands->why ? commands->why
                                            : "The program has failed, or the connection was lost");
    problem_hint(p, "Check \"pgmesh status\", and run the command again.");
}

bool node_step_run(const struct node_step *s, const char *what, json_t **found, struct problem *p)
{
    static struct hearing h;
    h = (struct hearing){.step = s};
    if (s->file[0] != '\0')
        run_here(s, what, &h, p);
    else
        run_remotely(s, what, &h, p);
    *found = h.answer;
    if (*found == NULL || FIELD_FLAG(*found, ok))
        return *found != NULL;
    problem_fact(p, "%s", FIELD_TEXT(*found, message));
    problem_detail(p, "%s", FIELD_TEXT(*found, detail));
    problem_hint(p, "%s", FIELD_TEXT(*found, hint));
    return false;
}

/* ---- the far end ---- */

/* Neither ssh nor kubectl passes an interrupt on, but both close our standard input when they end.  A child waits for
 * that, and then ends the process group, as Ctrl-C would. */
static bool watch_caller(void)
{
    pid_t parent = getpid();
    setpgid(0, 0); /* A session leader cannot do this, but leads its group already. */
    pid_t pid = fork();
    if (pid != 0)
        return pid > 0;
    signal(SIGPIPE, SIG_IGN);
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    while (poll(&input, 1, KEEPALIVE_MS) == 0 && getppid() == parent && write(STDOUT_FILENO, "", 1) == 1) {
    }
    kill(-parent, SIGTERM);
    _exit(0);
}

int node_step_serve(struct client *c, const char *member)
{
    static struct node_step s;
    static char what[LINE_SIZE];
    char path[FILE_PATH_SIZE];
    s = (struct node_step){.client = c};
    snprintf(s.member, sizeof s.member, "%s", member);
    /* The caller tries every host, so being the wrong one is no error.  Nor is a caller that only looked for us. */
    if (!find_conf(&s, NULL) || !control_command_greet(true) || fgets(what, sizeof what, stdin) == NULL ||
        strchr(what, '\n') == NULL)
        return EXIT_OK;
    *strchr(what, '\n') = '\0';
    node_check_find_program(path);
    if (watch_caller())
        // NOLINTNEXTLINE(*.GenericTaint): No shell reads these arguments.
        execlp(path, path, "--config", s.file, "--upgrade", what, "--output", "json", (char *)NULL);
    return output_fail(&c->x->out, EXIT_REFUSED, text("could not run pgmesh-node: %s", strerror(errno)), NULL,
                       NULL);
}
