/* conn_limit.h: keeps the number of connections to the relay bounded, those included that have not shown a key yet.  While there
 * are as many as it bears, whoever comes gets no answer, and goes to another relay; those that are there stay. */
#ifndef PGMESH_NODE_HOSTS_RELAY_CONN_LIMIT_H
#define PGMESH_NODE_HOSTS_RELAY_CONN_LIMIT_H

#include "mesh/io/util/address.h"
#include "mesh/io/util/problem.h"

#include <czmq.h>

struct conn_limit {
    zsock_t *router, *events;        /* `events` can be read when conn_limit_serve() has work. */
    int n, listeners[ADDRESSES_MAX]; /* ZeroMQ's own descriptors */
    int size, most;
    bool full;
    int n_fds;
    uint64_t *connection_of; /* by descriptor; 0: none is known */
};

/* Binds the socket, which must outlive it. */
bool conn_limit_open(struct conn_limit *c, zsock_t *router, const struct address *listen, int n, int most,
                     struct problem *err);
/* Accepts one that has failed to open, or is all zeros. */
void conn_limit_close(struct conn_limit *c);
/* Calls `closed` for each connection that has ended, if conn_limit_note() was told of it. */
void conn_limit_serve(struct conn_limit *c, void (*closed)(void *arg, uint64_t connection), void *arg);
/* ZeroMQ names a connection by its routing id in messages, and by its descriptor when it ends. */
bool conn_limit_knows(const struct conn_limit *c, int fd, uint64_t connection);
void conn_limit_note(struct conn_limit *c, int fd, uint64_t connection);

#endif
