/* pg_host_only.h: saves what exists only on this host, before a rewind, clone or upgrade overwrites it.
 *
 * That is the server's log, if it is inside the data directory, the WAL that still waits to be archived, and files that
 * somebody has left there, such as a dump.  They go to DATA.saved/TIME, which belongs to the operator.  Files are renamed
 * where possible.  Copies may fill DATA.saved up to a quarter of the space that would be free without it. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_HOST_ONLY_H
#define PGMESH_NODE_PG_DATADIR_PG_HOST_ONLY_H

#include <stdbool.h>

/* Saves the logs and the WAL of the directory `from`.  PostgreSQL must be stopped.  `moves_wal` is only for a directory
 * that nothing will read again.  Returns false, and logs a warning, if anything could not be saved. */
bool pg_host_only_save(const char *data_dir, const char *from, bool moves_wal)
    __attribute__((warn_unused_result));
/* Does the same for every other file that is not PostgreSQL's, except those that the directory `carried` has too. */
bool pg_host_only_save_others(const char *data_dir, const char *carried) __attribute__((warn_unused_result));
/* Tells whether a name at the top of a data directory is known to belong to PostgreSQL, pgmesh or the file system. */
bool pg_host_only_is_servers(const char *name);

#endif
