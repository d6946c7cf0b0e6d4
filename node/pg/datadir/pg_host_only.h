/* pg_host_only.h: saves what exists only on this host, before a rewind, clone or upgrade overwrites it.
 *
 * That is the server's log, if it is inside the data directory, the WAL that still waits to be archived, and files that
 * somebody has left there, such as a dump.  They go to DATA.saved/TIME, which belongs to the operator.  Files are renamed
 * where possible.  Copies may fill DATA.saved up to a quarter of the space that would be free without it.
 *
 * WAL that the primary is looking for waits in DATA.saved/unarchived-ID instead, and returns to pg_wal afterwards. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_HOST_ONLY_H
#define PGMESH_NODE_PG_DATADIR_PG_HOST_ONLY_H

#include "node/pg/server/pg_wal_status.h"

enum wal_fate {
    WAL_FATE_NONE, /* It exists elsewhere. */
    WAL_FATE_COPY, /* It may yet be read where it is. */
    WAL_FATE_MOVE,
    WAL_FATE_RETURN
};
typedef enum wal_fate wal_judge(const void *arg, const char *name, bool is_ready);

/* Saves the logs and the WAL of the directory `from`.  PostgreSQL must be stopped.  `moves_wal` is only for a directory
 * that nothing will read again.  Returns false, and logs a warning, if anything could not be saved. */
bool pg_host_only_save(const char *data_dir, const char *from, bool moves_wal)
    __attribute__((warn_unused_result));
/* Does the same for the data directory, with a decision for each file in pg_wal. */
bool pg_host_only_save_judged(const char *data_dir, uint64_t data_id, wal_judge *judge, const void *arg)
    __attribute__((warn_unused_result));
/* Does the same for every other file of `from` that is not PostgreSQL's, except those that `carried` has too. */
bool pg_host_only_save_others(const char *data_dir, const char *from, const char *carried)
    __attribute__((warn_unused_result));
/* Moves the files with WAL_FATE_RETURN back, unless an upgrade or a restore has given the data another ID.  PostgreSQL
 * must be stopped.  What does not fit stays for the next call. */
void pg_host_only_return_wal(const struct wal_folder *wal, uint64_t data_id);
/* Removes the other server's logs, which a rewind or a clone has just copied into `dir`. */
void pg_host_only_drop_copied_logs(const char *dir);
/* Tells whether a name at the top of a data directory is known to belong to PostgreSQL, pgmesh or the file system. */
bool pg_host_only_is_servers(const char *name);

#endif
