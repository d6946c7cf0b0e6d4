/* loop.c: the forwarder's event loop.  With no traffic and no connection starting, it sleeps indefinitely. */
#include "node/port/port.h"

#include <sys/epoll.h>
#include <unistd.h>

enum { EVENTS_PER_TURN = 128 };

static void handle_endpoint(struct port *p, struct endpoint *e, uint32_t events)
{
    size_t offset = e->watch.kind == WATCH_CLIENT ? offsetof(struct connection, client)
                                                  : offsetof(struct connection, upstream);
    struct connection *c = (struct connection *)((char *)e - offset);
    e->hung_up |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    e->readable |= (events & EPOLLIN) || e->hung_up;
    e->writable |= (events & (EPOLLOUT | EPOLLHUP | EPOLLERR)) != 0;
    if (c->phase == PHASE_OPEN)
        forward_bytes(p, c);
    else
        startup_advance(p, c);
}

static void handle_event(struct port *p, struct watch *w, uint32_t events)
{
    if (w->fd < 0) /* closed earlier in this turn */
        return;
    switch (w->kind) {
    case WATCH_CLIENT:
    case WATCH_SERVER: handle_endpoint(p, (struct endpoint *)w, events); break;
    case WATCH_LISTENER: startup_accept(p, (struct listener *)w); break;
    case WATCH_PROBE: standby_advance_probe(p, (struct server *)w, events); break;
    case WATCH_CONTROL: control_accept(p); break;
    case WATCH_AGENT: control_read(p); break;
    case WATCH_CONFIRM: confirm_read(p); break;
    case WATCH_BATCH: batch_end_all(p); break;
    }
}

/* Servers are dialed from the timers, after all events: a stale event must not be taken for the new socket's. */
void port_run_turn(struct port *p, bool wait)
{
    struct epoll_event events[EVENTS_PER_TURN];
    int timeout = -1;
    if (p->due != 0)
        timeout = p->due > p->now ? (int)(p->due - p->now) : 0;
    int n = epoll_wait(p->epoll, events, EVENTS_PER_TURN, wait ? timeout : 0);

    p->now = p->read_clock();
    for (int i = 0; i < n; i++)
        handle_event(p, events[i].data.ptr, events[i].events);

    if (p->due != 0 && p->now >= p->due) {
        p->due = 0;
        route_run_timers(p);
        standby_run_timers(p);
        startup_run_timers(p);
        silence_run_timers(p);
        outage_run_timers(p);
        control_run_timers(p);
    }

    if (!TAILQ_EMPTY(&p->closed)) /* the batch must not point to freed memory */
        batch_end_all(p);
    connections_free_closed(p);
    control_report(p);
}

bool port_init(struct port *p, int control, uint32_t fd_limit, port_time (*read_clock)(void))
{
    *p = (struct port){.epoll = epoll_create1(EPOLL_CLOEXEC),
                       .read_clock = read_clock,
                       .fd_limit = fd_limit,
                       .control = {WATCH_CONTROL, control},
                       .control_file = {WATCH_CONTROL, -1},
                       .agent = {WATCH_AGENT, -1},
                       .confirm = {.watch = {WATCH_CONFIRM, -1}},
                       .report = {.kind = PORT_REPORT,
                                  .pid = (uint32_t)getpid(),
                                  .confirms = 1,
                                  .knows_staleness = 1,
                                  .version = PGMESH_VERSION}};
    for (int i = 0; i < SERVER_SLOTS; i++)
        p->servers[i].probe = (struct watch){WATCH_PROBE, -1};
    TAILQ_INIT(&p->starting);
    TAILQ_INIT(&p->open);
    TAILQ_INIT(&p->closed);
    p->now = p->due = p->agent_left_at = p->report.stale_since = read_clock();
    batch_init(p);
    return p->epoll >= 0 && watch_add(p, &p->control, EPOLLIN);
}
