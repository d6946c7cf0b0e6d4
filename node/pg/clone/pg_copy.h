/* pg_copy.h: the steps of cloning a running server, whether it is a member or the source of a new cluster.
 *
 * The clone gets its own directories for data, WAL and tablespaces (node/pg/datadir/pg_dir.h), so the old data
 * directory stays intact until the clone is complete.  Only the worker thread calls these functions. */
#ifndef PGMESH_NODE_PG_CLONE_PG_COPY_H
#define PGMESH_NODE_PG_CLONE_PG_COPY_H

#include "node/pg/clone/pg_clone_check.h"
#include "node/pg/server/pg_run.h"

/* Creates the clone's directories, and checks that there is enough space.  `how` is a set of enum
 * pg_dir_how. */
bool pg_copy_prepare(struct hand *h, struct pg_dir_copy *copy, const struct pg_source *source, unsigned how,
                     dir_id id, char why[static PG_SOURCE_WHY]);

/* Runs pg_basebackup, and returns its exit status.  The caller must have set the fields of `run` that control
 * progress reports and interruption. */
int pg_copy_fetch(struct hand *h, const struct pg_dir_copy *copy, const struct pg_source *source,
                  const char *conninfo, struct pg_run *run);

/* Gives the clone this host's own files, and flushes it to disk.  Returns false and sets errno on failure. */
bool pg_copy_finish(struct hand *h, const struct pg_dir_copy *copy) __attribute__((warn_unused_result));

#endif
