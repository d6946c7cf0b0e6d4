/* host.h: an application host: follows clusters of which it is no member, over links to relays; for each cluster two, in two sites. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_HOST_H
#define PGMESH_NODE_HOSTS_CLIENT_HOST_H

#include <stdbool.h>

/* `files`: host.conf of each cluster.  Until a signal asks for the end; the exit status.  `check`: only looks whether it could start. */
int host_run(const char *const *files, int n, bool check);

#endif
