/* route_file.h: the applications' connection strings on an observer's host, each one line, replaced by rename, mode 0644:
 *
 *   FILE       (route_file)  the primary alone: one host, found at once
 *   FILE.all   all databases, the primary first, with target_session_attrs=read-write: good even while it is stale
 *
 * A route never goes back to a lower term, across restarts too: the highest is kept in STATE/route.term. */
#ifndef PGMESH_NODE_ROUTING_ROUTE_FILE_H
#define PGMESH_NODE_ROUTING_ROUTE_FILE_H

#include "mesh/io/config/config.h"
#include "node/connect/databases.h"

/* The highest term that was ever routed to here; 0: none, or it cannot be read. */
uint64_t route_file_term(const struct config *c);
/* Keeps the term, then writes both files.  true when all of it stands. */
bool route_file_write(const struct config *c, const struct hand_member *members, int n,
                      const struct routing *r, struct problem *err);

struct route_file_state {
    uint64_t written; /* the term that the files name; 0 makes them be written again */
    int n_members;    /* how many servers they name */
    bool failed;      /* the last attempt failed, and that was logged */
};
/* Writes the files if the route has a later term than they have, or a server was added, and logs the result.  false: try again later. */
bool route_file_update(struct route_file_state *s, const struct config *c, const struct hand_member *members,
                       int n, const struct routing *r);

#endif
