/* pg_separate.h: gives a server's tablespaces and WAL directories of their own, before pg_rewind runs.
 *
 * pg_rewind follows the links pg_wal and pg_tblspc/OID, and deletes whatever it finds there that the source lacks.  But
 * such a location may be shared: pg_upgrade puts the new version's directory beside the one that DATA.old uses, and a
 * clone or a restore goes into a subdirectory.  So this server's files move to LOCATION/pgmesh-ID, where a clone would
 * put them, and the link is changed to match.  They are only renamed, and nobody else's files are touched. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_SEPARATE_H
#define PGMESH_NODE_PG_DATADIR_PG_SEPARATE_H

#include "mesh/io/util/problem.h"

struct hand;

/* The data directory must be recorded as torn, because a failure or a crash can leave it without some of its files. */
bool pg_separate_locations(struct hand *h, struct problem *err) __attribute__((warn_unused_result));

#endif
