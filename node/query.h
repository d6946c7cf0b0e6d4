/* query.h: "pgmesh-node --query", which reads and edits PostgreSQL's configuration files for pgmesh-member.
 *
 * Only "disable", "enable" and "confine" change files.  The others print their answer to standard output. */
#ifndef PGMESH_NODE_QUERY_H
#define PGMESH_NODE_QUERY_H

#include "mesh/io/util/problem.h"

bool query_answer(const char *query, int n_arguments, char *const *arguments, struct problem *err);

#endif
