/* pg_initdb.h: initdb as its owner wants it: pgmesh's defaults and `initdb_options`. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_INITDB_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_INITDB_H

#include <stdbool.h>

#include "mesh/io/util/problem.h"

struct hand;
struct pg_run;

/* Makes a cluster in `folder`, with its WAL in `wal` unless that is "".  The exit status, as of pg_run(). */
int pg_initdb(struct hand *h, const char *folder, const char *wal, struct pg_run *r);

/* Does initdb take the options on this host?  A locale must be there on every database's host: a copy could not be used
 * otherwise.  Makes a cluster below /tmp and removes it, if there are options. */
bool pg_initdb_check(struct hand *h, struct problem *err);

#endif
