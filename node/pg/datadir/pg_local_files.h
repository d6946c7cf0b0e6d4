/* pg_local_files.h: files in the data directory that belong to this host, not to the cluster.
 *
 * A base backup and pg_rewind bring the other host's postgresql.conf, what it includes, and its certificates with their keys.  So
 * whatever lies at the top of the directory and is not PostgreSQL's own is put aside before (state_dir/own), and put back
 * afterwards; so is a link that leads the logs to another disk.  Not postgresql.auto.conf: what ALTER SYSTEM has set on the primary is meant for its copies. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_LOCAL_FILES_H
#define PGMESH_NODE_PG_DATADIR_PG_LOCAL_FILES_H

#include <stdbool.h>

struct hand;

/* Puts them aside.  False with errno: not all of them, and the directory must not be touched. */
bool pg_local_files_save(struct hand *h);
/* Puts them into a copy, or into a directory that was rewound, if there are any. */
bool pg_local_files_restore(struct hand *h, const char *dir);
/* Once they are aside: pg_rewind gives up at a file that it may not write, as a key often is, and at a link where the other host has
 * a file.  The links become files, and all can be written. */
void pg_local_files_make_plain(struct hand *h);
/* They are where they belong. */
void pg_local_files_forget(struct hand *h);

#endif
