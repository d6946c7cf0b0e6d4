/* pg_dir_parts.h: what pg_dir.c and pg_swap.c share.  No other part of the agent includes it. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DIR_PARTS_H
#define PGMESH_NODE_PG_DATADIR_PG_DIR_PARTS_H

#include "node/pg/datadir/pg_dir.h"

/* Fills in the paths of `c` for the data directory at `data_dir`, without creating anything. */
void pg_dir_find_root(const struct hand *h, const char *data_dir, struct pg_dir_copy *c);
/* Tells whether the directory is empty or does not exist. */
bool pg_dir_is_empty_at(const char *path);
/* Chooses the name for the old directory and, unless it is kept, marks it for removal.  Returns false with
 * errno on failure. */
bool pg_dir_name_old(const struct pg_dir_copy *c, bool keep, char out[static PG_DIR_PATH]);
/* Clears the old directory's mark for removal, if it is still in place as the data directory. */
void pg_dir_unmark_old(const struct pg_dir_copy *c);
/* Removes the old directory that an earlier swap left for removal.  Returns false and sets errno if that directory
 * still blocks the next swap. */
bool pg_dir_remove_old(const struct pg_dir_copy *c);
bool pg_dir_remove_unused(const struct pg_dir_copy *c, const char *path);

struct pg_swap {
    bool out;  /* The old directory has yet to be moved away. */
    bool keep; /* The old directory is kept for the operator. */
    dir_id id;
};

/* Reads hand.swap, which describes an interrupted swap.  Returns false if it is missing or incomplete. */
bool pg_swap_read_note(const struct hand *h, struct pg_dir_copy *c, struct pg_swap *s);

#endif
