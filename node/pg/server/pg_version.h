/* pg_version.h: are the programs in bin_dir of the data directory's version?  Minor versions mix, major ones do not. */
#ifndef PGMESH_NODE_PG_SERVER_PG_VERSION_H
#define PGMESH_NODE_PG_SERVER_PG_VERSION_H

#include "mesh/io/util/problem.h"

struct hand;

/* False when PostgreSQL is too old for pgmesh; or, with both versions in the fact, when bin_dir/postgres is known to be of another major version than PG_VERSION in the
 * data directory says.  What cannot be read is PostgreSQL's to judge.  Runs the program once for each that it finds there.
 * For the worker. */
bool pg_version_fits(struct hand *h, struct problem *err);
/* The same of a base backup in that folder. */
bool pg_version_fits_backup(struct hand *h, const char *folder, struct problem *err);

/* False: below that version pgmesh's roles and its way to rewind are not to be had.  0: not known. */
bool pg_version_is_served(int major, struct problem *err);
/* The major version of bin_dir/postgres; 0: it does not say. */
int pg_version_of_programs(struct hand *h);

#endif
