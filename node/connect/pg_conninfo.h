/* pg_conninfo.h: checks the connection strings in node.conf with libpq's own parser. */
#ifndef PGMESH_NODE_CONNECT_PG_CONNINFO_H
#define PGMESH_NODE_CONNECT_PG_CONNINFO_H

#include "mesh/io/config/config.h"

/* Checks the syntax of follow_from, without connecting.  A server that may have data passes, because a cluster can have
 * made its cutover with the mistake corrected on only one server. */
bool pg_conninfo_check_follow(const struct config *c, struct problem *err);

#endif
