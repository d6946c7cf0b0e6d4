/* pg_restore_links.h: the links by which a restored copy could reach files that are not its own. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_LINKS_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_LINKS_H

#include "node/pg/restore/pg_restore_backup.h"

/* This file in the copy lists the backup's tablespaces.  Any other was created by WAL replay. */
#define PG_RESTORE_LINKS_LIST "pgmesh.restore.spaces"

/* Fails if a replay could write into the current data or into the backup itself: through a link, through tablespace_map,
 * from which PostgreSQL recreates the links, or by replaying the creation of a tablespace that is in use.  This is part of
 * a step (pg_restore_step.h). */
bool pg_restore_links_check(const struct pg_restore_job *r, struct problem *err);
/* Records in the copy where `command` has put tablespaces by an option of its tool, or for a new cluster by pgBackRest.
 * Unlike the target of any other
 * link, that cannot be the backup itself. */
void pg_restore_links_note_mapped(const struct pg_restore_job *r, const char *command);
/* Removes the pg_wal and tablespace links of a restored directory.  Call this before the directory is removed, or
 * the files behind the links could be removed with it. */
void pg_restore_links_cut(const struct hand *h, const struct pg_dir_copy *c);

#endif
