/* relay.h: the relay: passes on what the members beside it know to the application hosts that connect to it (mesh/hosts/relay.h).
 *
 * One port for all clusters.  A process of its own, so that a storm of hosts cannot hold up a vote: it has no real-time priority, and less
 * processor time than others where they compete for it. */
#ifndef PGMESH_NODE_HOSTS_RELAY_RELAY_H
#define PGMESH_NODE_HOSTS_RELAY_RELAY_H

#include "mesh/io/util/problem.h"

/* `files`: node.conf of the members.  Until a signal asks for the end; the exit status.  `check`: only looks whether it could start. */
int serve_run(const char *const *files, int n, bool check);

#endif
