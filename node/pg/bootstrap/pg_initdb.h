/* pg_initdb.h: runs initdb with pgmesh's defaults and the user's `initdb_options`. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_INITDB_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_INITDB_H

#include "mesh/io/util/problem.h"

struct hand;
struct pg_run;

/* Runs initdb in `folder`, with the WAL in `wal` unless that is "".  Returns the exit status from
 * pg_run(). */
int pg_initdb(struct hand *h, const char *folder, const char *wal, struct pg_run *r);

/* Checks that initdb accepts initdb_options on this host, by running it in a temporary directory.  A locale
 * must be installed on every database server, or a clone would be unusable there. */
bool pg_initdb_check(struct hand *h, struct problem *err);

#endif
