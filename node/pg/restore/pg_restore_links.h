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
/* Removes the tablespaces that a failed replay has created, because the next replay may stop earlier, and those that were
 * fetched but not yet moved into the copy. */
void pg_restore_links_remove_made(const struct hand *h, const struct pg_dir_copy *c);

#endif
