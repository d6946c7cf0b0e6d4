/* control.c: the forwarder's side of the conversation with its agent, which may come and go. */
#include "node/port/port.h"

#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>

enum {
    REPORT_MS = 250,
    LINGER_MS = 10000, /* long enough for a stopped agent to be upgraded and started again */
    ORPHAN_CHECK_MS = 500,
    RESERVED_FDS = 256 /* for listeners, probes, and connections that are being refused */
};

static void lose_agent(struct port *p)
{
    watch_close(&p->agent);
    p->agent_left_at = p->now;
    p->doubted = false; /* nobody would tell us when the doubt is over */
    route_set_upgrading(p, false);
    port_schedule(p, p->now);
}

/* The newest agent wins.  It gets the listeners, because it could not bind their addresses again. */
void control_accept(struct port *p)
{
    int fd = accept4(p->control.fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0)
        return;
    watch_close(&p->agent);
    p->agent.fd = fd;
    p->agent_stopped = false;

    struct port_setup hello = p->setup;
    struct port_fds fds = {.n = p->n_listeners};
    hello.kind = PORT_HELLO;
    for (int i = 0; i < fds.n; i++)
        fds.fd[i] = p->listeners[i].watch.fd;
    port_send(fd, &hello, sizeof hello, &fds); /* an agent that only says PORT_QUIT does not wait for it */
    if (!watch_add(p, &p->agent, EPOLLIN))
        lose_agent(p);

    p->reported = (struct port_report){0};
    p->reported_at = 0;
}

static void close_listeners(struct port *p)
{
    for (int i = 0; i < p->n_listeners; i++) {
        /* The agent has the same socket open, so closing it would not remove it from epoll. */
        epoll_ctl(p->epoll, EPOLL_CTL_DEL, p->listeners[i].watch.fd, NULL);
        watch_close(&p->listeners[i].watch);
    }
    p->n_listeners = 0;
}

static void apply_setup(struct port *p, const struct port_setup *setup, struct port_fds *fds)
{
    if (memcmp(setup->cluster_id, p->setup.cluster_id, sizeof setup->cluster_id) != 0)
        route_forget(p);
    p->setup = *setup;
    p->setup.cluster[PORT_NAME_SIZE - 1] = '\0';

    /* Each connection takes two descriptors. */
    uint32_t possible = p->fd_limit > RESERVED_FDS + 2 ? (p->fd_limit - RESERVED_FDS) / 2 : 1;
    p->report.max_connections = setup->max_connections < possible ? setup->max_connections : possible;

    close_listeners(p);
    p->n_listeners = fds->n;
    for (int i = 0; i < fds->n; i++) {
        p->listeners[i] = (struct listener){{WATCH_LISTENER, fds->fd[i]}, setup->for_replicas[i] != 0};
        watch_add(p, &p->listeners[i].watch, EPOLLIN | EPOLLET);
    }
    fds->n = 0;
}

static void keep_control_file(struct port *p, struct port_fds *fds)
{
    watch_close(&p->control_file);
    p->control_file.fd = fds->fd[--fds->n];
}

void control_read(struct port *p)
{
    static union port_message message;
    struct port_fds fds;
    enum port_received got;
    while ((got = port_receive(p->agent.fd, &message, &fds)) == PORT_RECEIVED) {
        if (message.kind == PORT_SETUP)
            apply_setup(p, &message.setup, &fds);
        else if (message.kind == PORT_ROUTE)
            route_apply(p, &message.route);
        else if (message.kind == PORT_SOCKET_FILE && fds.n == 1)
            keep_control_file(p, &fds);
        p->agent_stopped = p->agent_stopped || message.kind == PORT_GOODBYE;
        p->quit = p->quit || message.kind == PORT_QUIT;
        port_close_fds(&fds);
    }
    if (got == PORT_CLOSED)
        lose_agent(p);
}

/* What a switchover waits for is reported at once; counters are reported a few times a second. */
void control_report(struct port *p)
{
    struct port_report *r = &p->report;
    r->connections = p->n_connections;
    r->drained = p->hold_until != 0 && p->n_draining == 0;
    if (p->agent.fd < 0 || memcmp(r, &p->reported, sizeof *r) == 0)
        return;
    bool urgent = r->drained != p->reported.drained || r->outage_term != p->reported.outage_term;
    if ((urgent || p->now - p->reported_at >= REPORT_MS) && port_send(p->agent.fd, r, sizeof *r, NULL)) {
        p->reported = *r;
        p->reported_at = p->now;
    } else {
        port_schedule(p, p->now + REPORT_MS);
    }
}

/* The path would not do, because systemd hides the state directory from this process. */
static bool control_socket_is_gone(const struct port *p)
{
    struct stat file;
    return p->control_file.fd >= 0 && fstat(p->control_file.fd, &file) == 0 && file.st_nlink == 0;
}

/* After a crash of the agent the forwarder stays indefinitely.  If its control socket was removed,
 * no agent can find it again, so it frees its addresses.  It exits only when it has no connections, and the agent
 * was stopped on purpose or no listener is left. */
void control_run_timers(struct port *p)
{
    if (p->agent.fd >= 0)
        return;
    if (control_socket_is_gone(p))
        close_listeners(p);
    if (p->n_connections == 0 && p->now - p->agent_left_at >= LINGER_MS)
        p->quit = p->quit || p->agent_stopped || p->n_listeners == 0;
    port_schedule(p, p->now + ORPHAN_CHECK_MS);
}
