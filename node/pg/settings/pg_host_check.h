/* pg_host_check.h: will a server find on this host what it needs: its addresses, its port, its folders?  Looked at before one that
 * runs is stopped for it. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_HOST_CHECK_H
#define PGMESH_NODE_PG_SETTINGS_PG_HOST_CHECK_H

#include "mesh/io/util/problem.h"

struct hand;

/* Port and socket may be in use by the server that runs on our own data directory, and by no other. */
bool pg_host_check(struct hand *h, struct problem *err);

/* May PostgreSQL's user make files in it?  False with errno. */
bool pg_host_check_may_write(struct hand *h, const char *folder);

#endif
