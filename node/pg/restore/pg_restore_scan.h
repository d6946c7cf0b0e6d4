/* pg_restore_scan.h: reads the WAL that a restore has replayed, to find a statement that its target has cut in two.
 *
 * DROP DATABASE and DROP TABLESPACE do their damage before they commit, and recovery stops only at the first commit after
 * a target time.  The object is then still in the catalog, but cannot be used. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_SCAN_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_SCAN_H

#include "node/pg/wal/pg_wal_reader.h"

struct pg_restore_scan {
    lsn_t commit;          /* the start of the last commit record, or 0 */
    int64_t commit_us;     /* its time, since 1970 */
    const char *statement; /* the earliest statement that was cut, or NULL */
    lsn_t intact;          /* the start of the last record before that statement did any damage */
};

/* Follows the WAL as recovery does to the target `to_lsn`, or to the time `to_us` if that is 0.  It begins at `redo`, the
 * start of the backup, or with the oldest segment that remains before `replayed`.  Returns false if a read fails. */
bool pg_restore_scan(const char *data_dir, uint32_t timeline, lsn_t redo, lsn_t replayed, lsn_t to_lsn,
                     int64_t to_us, struct pg_restore_scan *out);

#endif
