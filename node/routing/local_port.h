/* local_port.h: the agent's side of the local port, for application hosts and observers.
 *
 * A separate process, pgmesh-port, carries the connections (node/port/README.md).  This module finds or
 * starts it, gives it its listening sockets and routes, and collects its reports.  Routes are sent from the
 * caller's thread without blocking; everything that may be slow happens in a thread of this module.
 *
 * Every function accepts NULL for "no port is configured". */
#ifndef PGMESH_NODE_ROUTING_LOCAL_PORT_H
#define PGMESH_NODE_ROUTING_LOCAL_PORT_H

#include "mesh/io/cluster/folder.h"
#include "mesh/wire/pg.h"
#include "node/port/protocol.h"

struct json_t;
struct local_port;

bool local_port_check(const struct config *c, struct problem *err);

struct local_port_setup {
    const struct folder *folder; /* must outlive the port */
    struct cluster_id cluster;
    void (*changed)(void *arg); /* called on the module's thread when pooler state or outage has changed */
    void *arg;
};
/* Sets *port to NULL if no port is configured, and then stops a forwarder that an earlier agent left.  A
 * port that cannot be bound is no failure here: it is logged, shown in the status, and tried again. */
bool local_port_open(struct local_port **port, const struct local_port_setup *setup, struct problem *err);
/* The forwarder and its connections stay, unless the state directory was removed. */
void local_port_close(struct local_port **port);

/* Call this after the directory's cluster file or roster has changed. */
void local_port_update_members(struct local_port *port);

struct local_port_route {
    struct routing routing;
    bool promoting, doubted, keep_replicas; /* as in struct port_route */
    bool cannot_ask;                        /* the primary's member has never answered this host directly */
    uint32_t delay_ms;
    long long
        vouched_until; /* by clock_ms(); after that, only the server's own member can confirm the primary */
    long long
        fresh_until; /* by clock_ms(); until then, the replicas are known to keep up with a working primary */
};
void local_port_set_route(struct local_port *port, const struct local_port_route *route);

/* Combines the port's state with PgBouncer's: the result is "held" only if all that exist are. */
enum pooler_state local_port_pooler_state(struct local_port *port, enum pooler_state pgbouncer);
/* The forwarder's latest report; all zero if there is none. */
struct port_report local_port_report(struct local_port *port);
struct json_t *local_port_status(struct local_port *port);

#endif
