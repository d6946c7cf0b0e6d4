/* pg_stamp.h: detects a data directory that was rolled back, for example to a file system snapshot.
 *
 * The cluster assumes that a directory with a given id still has all the WAL that it has acknowledged.  But the id
 * is stored in state_dir, and so survives a rollback of the data.  Therefore a counter, the "stamp", is written to
 * pg_wal/pgmesh.stamp and then to state_dir: before each start of PostgreSQL, once a second while WAL is written
 * (with pauses of up to five seconds on a slow disk), and after the server has stopped.  A directory
 * whose counter is behind has lost WAL.
 *
 * If the last stamp was written while the server ran, more WAL may have followed it, so a copy with the same
 * counter may still lack WAL.  The stamp file must then also have the same creation time.  A rollback to a
 * block-level snapshot taken after the last stamp cannot be detected. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_STAMP_H
#define PGMESH_NODE_PG_DATADIR_PG_STAMP_H

#include "policy/base.h"

#define PG_STAMP_FILE "pgmesh.stamp"

struct hand;

struct pg_stamp_finding {
    dir_id dir;   /* the data directory's id when the counter was last written, or 0 if it never was */
    bool running; /* the server was running when the counter was last written */
    bool stale;   /* the directory may lack WAL that it had under that id */
    bool unknown; /* the data or the WAL cannot be read now, perhaps because a volume is not mounted */
};

struct pg_stamp_finding pg_stamp_check(const struct hand *h);
/* Increments the counter in pg_wal and then in state_dir.  The caller must have checked that the directory has not
 * been rolled back since it got the id `dir`. */
bool pg_stamp_write(const struct hand *h, dir_id dir, bool running) __attribute__((warn_unused_result));

#endif
