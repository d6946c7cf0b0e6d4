/* local_port_sockets.c: see local_port_sockets.h. */
#include "node/routing/local_port_sockets.h"

#include "mesh/io/system/log.h"
#include "mesh/io/system/port_owner.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/util/file_tree.h"
#include "node/routing/local_port_servers.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { BACKLOG = 4096, LISTENER_TEXT_SIZE = 128 };

static bool make_unix_address(struct sockaddr_un *to, const char *directory, const char *name)
{
    *to = (struct sockaddr_un){.sun_family = AF_UNIX};
    int n = snprintf(to->sun_path, sizeof to->sun_path, "%s%s%s", directory, name[0] ? "/" : "", name);
    return n > 0 && (size_t)n < sizeof to->sun_path;
}

/* Removes a socket file that nothing listens on.  Any other file stays, and makes bind() fail. */
static void remove_stale_socket(const struct sockaddr_un *at, int type)
{
    struct stat st;
    if (lstat(at->sun_path, &st) != 0 || !S_ISSOCK(st.st_mode) || st.st_uid != geteuid())
        return;
    int fd = port_owner_connect(at->sun_path, type);
    if (fd >= 0)
        close(fd);
    else if (errno == ECONNREFUSED)
        unlink(at->sun_path);
}

/* ---- listeners ---------------------------------------------------------------------------------------- */

static bool add_listener(struct port_listeners *l, const char *where, uint16_t port, bool for_replicas,
                         bool optional, struct problem *err)
{
    char name[32];
    struct port_listener one = {.for_replicas = for_replicas, .optional = optional, .fd = -1};
    memset(&one.at, 0, sizeof one.at);
    snprintf(name, sizeof name, ".s.PGSQL.%u", port);

    if (where[0] == '/') {
        if (!make_unix_address(&one.at.local, where, name))
            return problem_fact(err, "local_port_listen: directory \"%s\" is too long for a socket", where);
    } else if (!port_servers_make_address(&one.at.inet, where, port)) {
        return problem_fact(err, "local_port_listen: invalid address \"%s\"", where);
    }

    for (int i = 0; i < l->n; i++)
        if (memcmp(l->of[i].at.bytes, one.at.bytes, sizeof one.at) == 0)
            return true;
    if (l->n == PORT_LISTENERS_MAX)
        return problem_fact(err, "local_port_listen has too many entries");
    l->of[l->n++] = one;
    return true;
}

static bool add_entry(struct port_listeners *l, const char *entry, uint16_t port, bool for_replicas,
                      struct problem *err)
{
    bool any = strcmp(entry, "*") == 0;
    if (port == 0)
        return true;
    if (!any && strcmp(entry, "localhost") != 0)
        return add_listener(l, entry, port, for_replicas, false, err);
    return add_listener(l, any ? "0.0.0.0" : "127.0.0.1", port, for_replicas, false, err) &&
           add_listener(l, any ? "::" : "::1", port, for_replicas, true, err);
}

bool port_listeners_parse(struct port_listeners *l, const struct config *c, struct problem *err)
{
    char list[sizeof c->local_port_listen], *rest = NULL;
    memcpy(list, c->local_port_listen, sizeof list);
    l->n = 0;
    for (char *entry = strtok_r(list, ", \t", &rest); entry; entry = strtok_r(NULL, ", \t", &rest))
        if (!add_entry(l, entry, c->local_port, false, err) ||
            !add_entry(l, entry, c->local_port_replicas, true, err))
            return false;
    return true;
}

void port_listeners_adopt(struct port_listeners *l, struct port_fds *fds)
{
    for (int k = 0; k < fds->n; k++) {
        struct port_listener found;
        socklen_t size = sizeof found.at;
        memset(&found, 0, sizeof found);
        if (getsockname(fds->fd[k], &found.at.inet.any, &size) != 0)
            continue;

        struct port_listener *wanted = NULL;
        for (int i = 0; i < l->n; i++)
            if (memcmp(l->of[i].at.bytes, found.at.bytes, sizeof found.at) == 0)
                wanted = &l->of[i];

        /* A Unix socket whose file is gone cannot be reached, so it is bound again rather than adopted. */
        bool is_unix = found.at.local.sun_family == AF_UNIX;
        if (!wanted && is_unix)
            unlink(found.at.local.sun_path);
        if (wanted && wanted->fd < 0 && (!is_unix || access(found.at.local.sun_path, F_OK) == 0)) {
            wanted->fd = fds->fd[k];
            fds->fd[k] = -1;
        }
    }
    port_close_fds(fds);
}

static const char *print_listener(char out[static LISTENER_TEXT_SIZE], const struct port_listener *one)
{
    char host[INET6_ADDRSTRLEN];
    const union port_address *a = &one->at.inet;
    if (a->any.sa_family == AF_UNIX)
        snprintf(out, LISTENER_TEXT_SIZE, "\"%s\"", one->at.local.sun_path);
    else if (a->any.sa_family == AF_INET)
        snprintf(out, LISTENER_TEXT_SIZE, "%s:%u", inet_ntop(AF_INET, &a->v4.sin_addr, host, sizeof host),
                 ntohs(a->v4.sin_port));
    else
        snprintf(out, LISTENER_TEXT_SIZE, "[%s]:%u", inet_ntop(AF_INET6, &a->v6.sin6_addr, host, sizeof host),
                 ntohs(a->v6.sin6_port));
    return out;
}

/* Returns 0 or an errno.  Like PostgreSQL's own socket, a Unix socket is open to everybody who can reach it. */
static int bind_listener(struct port_listener *one)
{
    static const int on = 1;
    int family = one->at.inet.any.sa_family;
    int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;

    if (family == AF_UNIX)
        remove_stale_socket(&one->at.local, SOCK_STREAM);
    else
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);

    socklen_t size = family == AF_UNIX ? sizeof one->at.local : sizeof one->at.inet;
    if (bind(fd, &one->at.inet.any, size) != 0 ||
        (family == AF_UNIX && chmod(one->at.local.sun_path, 0777) != 0) || listen(fd, BACKLOG) != 0) {
        int error = errno;
        close(fd);
        return error;
    }
    one->fd = fd;
    return 0;
}

static void explain_bind_error(const struct port_listener *one, int error, struct problem *err)
{
    char text[LISTENER_TEXT_SIZE];
    problem_fact(err, "could not listen on %s: %s", print_listener(text, one), strerror(error));
    if (error == EADDRINUSE)
        problem_hint(err, "Stop the program that uses this port, or choose another local_port. If it is the "
                          "forwarder of a removed cluster, run \"systemctl stop 'pgmesh-port@*'\".");
    else if (one->at.local.sun_family == AF_UNIX)
        problem_hint(
            err, "The directory must exist and be writable by the service (ReadWritePaths= in its unit).");
    else
        problem_hint(err, "Use an address of this host in local_port_listen, and a port above 1023.");
}

bool port_listeners_bind(struct port_listeners *l, struct problem *err)
{
    bool complete = true, taken = false, fresh[PORT_LISTENERS_MAX] = {false};

    for (int i = 0; i < l->n && !taken; i++) {
        struct port_listener *one = &l->of[i];
        if (one->fd >= 0)
            continue;
        int error = bind_listener(one);
        fresh[i] = error == 0;
        if (error == 0 || (one->optional && (error == EADDRNOTAVAIL || error == EAFNOSUPPORT)))
            continue;
        explain_bind_error(one, error, err);
        complete = false;
        taken = error == EADDRINUSE;
    }

    /* If another program has 127.0.0.1 and we took ::1, "localhost" would lead to two different databases. */
    for (int i = 0; taken && i < l->n; i++)
        if (fresh[i]) {
            close(l->of[i].fd);
            l->of[i].fd = -1;
        }
    return complete;
}

void port_listeners_close(struct port_listeners *l)
{
    for (int i = 0; i < l->n; i++)
        file_close(l->of[i].fd);
    l->n = 0;
}

/* ---- the forwarder ------------------------------------------------------------------------------------ */

static bool find_program(char path[static FILE_PATH_SIZE])
{
    return reexec_find_sibling(path, "pgmesh-port") && access(path, X_OK) == 0;
}

bool port_forwarder_check(const struct config *c, struct problem *err)
{
    char program[FILE_PATH_SIZE];
    struct sockaddr_un control;
    if (!make_unix_address(&control, c->state_dir, "port.sock")) {
        problem_fact(err, "state directory \"%s\" is too long for the socket of the local port",
                     c->state_dir);
        return problem_hint(err, "Choose a shorter state_dir.");
    }
    if (find_program(program))
        return true;
    problem_fact(err, "local_port requires the program \"%s\": %s", program, strerror(errno));
    return problem_hint(err, "Install the package pgmesh-hosts.");
}

static void send_socket_file(int link, const char *path)
{
    static const uint32_t kind = PORT_SOCKET_FILE;
    struct port_fds fds = {1, {open(path, O_PATH | O_CLOEXEC)}};
    if (fds.fd[0] < 0)
        return;
    port_send(link, &kind, sizeof kind, &fds);
    port_close_fds(&fds);
}

int port_forwarder_connect(const struct config *c)
{
    struct sockaddr_un control;
    errno = ENAMETOOLONG;
    if (!make_unix_address(&control, c->state_dir, "port.sock"))
        return -1;
    int link = port_owner_connect(control.sun_path, SOCK_SEQPACKET);
    if (link >= 0)
        send_socket_file(link, control.sun_path);
    return link;
}

/* Runs in the child of a threaded process, so it makes system calls only.  The second fork leaves the
 * forwarder to init, and /dev/null keeps it from holding the agent's log pipe open. */
static void exec_forwarder(const char *program, int input)
{
    sigset_t none;
    pid_t child = setsid() < 0 ? -1 : fork();
    if (child != 0)
        _exit(child < 0);
    int null = open("/dev/null", O_WRONLY);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (null < 0 || dup2(input, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0 ||
        dup2(null, STDERR_FILENO) < 0)
        _exit(1);
    close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
    execve(program, (char *const[]){(char *)program, NULL}, (char *const[]){NULL});
    _exit(1);
}

static int fork_forwarder(void)
{
    char program[FILE_PATH_SIZE];
    int pair[2];
    if (!find_program(program) || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
        return -1;
    pid_t child = fork();
    if (child == 0)
        exec_forwarder(program, pair[1]);
    close(pair[1]);
    if (child > 0)
        waitpid(child, NULL, 0);
    return pair[0];
}

/* systemd kills a service's children when it restarts the service, so the units name a socket at which
 * systemd itself starts a forwarder for each connection.  Returns the new process's standard input. */
static int spawn_forwarder(void)
{
    struct sockaddr_un spawner;
    const char *path = getenv("PGMESH_PORT_SOCKET");
    if (!path || !make_unix_address(&spawner, path, ""))
        return fork_forwarder();
    int fd = port_owner_connect(spawner.sun_path, SOCK_SEQPACKET);
    if (fd >= 0)
        return fd;
    log_event(
        LOG_LEVEL_WARNING, "port_failed",
        "could not connect to \"%s\": %s; until pgmesh-port.socket is started, a restart of this service "
        "closes the connections of the local port",
        path, strerror(errno));
    return fork_forwarder();
}

int port_forwarder_start(const struct config *c, struct problem *err)
{
    static const uint32_t start = PORT_START;
    struct sockaddr_un control;
    struct port_fds fds = {1, {socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)}};
    int input = -1, link = -1;

    make_unix_address(&control, c->state_dir, "port.sock");
    remove_stale_socket(&control, SOCK_SEQPACKET);
    /* Whoever can connect decides where passwords are sent, so the mode is set before listen(). */
    if (fds.fd[0] >= 0 && bind(fds.fd[0], (struct sockaddr *)&control, sizeof control) == 0 &&
        chmod(control.sun_path, 0600) == 0 && listen(fds.fd[0], 8) == 0)
        input = spawn_forwarder();
    if (input >= 0 && port_send(input, &start, sizeof start, &fds))
        link = port_forwarder_connect(c);

    if (link < 0)
        problem_fact(err, "could not start pgmesh-port with socket \"%s\": %s", control.sun_path,
                     strerror(errno));
    file_close(input);
    port_close_fds(&fds);
    return link;
}
