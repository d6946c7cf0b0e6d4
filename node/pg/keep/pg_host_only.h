/* pg_host_only.h: saves what exists only on this host, before a rewind, clone or upgrade overwrites it.
 *
 * That is the server's log, if it is inside the data directory, and the WAL that still waits to be archived.  They go to
 * DATA.saved/TIME, which belongs to the operator.  Files are renamed where possible.  Copies may fill DATA.saved up to a
 * quarter of the space that would be free without it. */
#ifndef PGMESH_NODE_PG_KEEP_PG_HOST_ONLY_H
#define PGMESH_NODE_PG_KEEP_PG_HOST_ONLY_H

#include <stdbool.h>

/* PostgreSQL must be stopped.  The WAL is copied, because pg_rewind still reads it.  Returns false, and logs a warning,
 * if anything could not be saved. */
bool pg_host_only_save(const char *data_dir) __attribute__((warn_unused_result));
/* Does the same for the directory `from`.  `moves_wal` is only for a directory that will never be started again. */
bool pg_host_only_save_from(const char *data_dir, const char *from, bool moves_wal);

#endif
