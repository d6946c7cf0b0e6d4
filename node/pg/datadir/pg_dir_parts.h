/* pg_dir_parts.h: what pg_dir.c provides to pg_swap.c.  Nothing else includes it. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DIR_PARTS_H
#define PGMESH_NODE_PG_DATADIR_PG_DIR_PARTS_H

#include "node/pg/datadir/pg_dir.h"

/* Fills in the paths of `c` for the data directory at `data_dir`, without creating anything. */
void pg_dir_find_root(const struct hand *h, const char *data_dir, struct pg_dir_copy *c);
/* True as well if it does not exist. */
bool pg_dir_is_empty_at(const char *path);
/* The name that the old directory gets, and its mark if it is to be removed later.  False with errno. */
bool pg_dir_name_old(const struct pg_dir_copy *c, bool keep, char out[static PG_DIR_PATH]);
/* Takes that mark back if the old directory is still in place. */
void pg_dir_unmark_old(const struct pg_dir_copy *c);
/* Removes what an earlier swap left to be removed.  False with errno if it is still in the way. */
bool pg_dir_remove_old(const struct pg_dir_copy *c);
bool pg_dir_remove_unused(const struct pg_dir_copy *c, const char *path);

#endif
