/* pg_dir_parts.h: the parts of a swap of directories.  Only the files of this directory include it. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DIR_PARTS_H
#define PGMESH_NODE_PG_DATADIR_PG_DIR_PARTS_H

#include "node/pg/datadir/pg_dir.h"
#include "node/pg/plan/data_plan.h"

/* Fills in the paths of `c` for the data directory at `data_dir`, without creating anything. */
void pg_dir_find_root(const struct hand *h, const char *data_dir, struct pg_dir_copy *c);
/* Tells whether the directory is empty or does not exist. */
bool pg_dir_is_empty_at(const char *path);
/* Names LOCATION/pgmesh-ID, where `place` is that location or another such directory in it.  Returns false with errno
 * if the name is too long. */
bool pg_dir_name_place(char out[static PG_DIR_PATH], const char *place, dir_id id);
/* Tells whether an entry in a tablespace's location belongs to the server whose directories begin with `version`.  If that
 * is NULL, tells whether the entry belongs in pg_wal. */
bool pg_dir_is_servers_entry(const char *name, const char *version);
/* Finds the name of the old directory that is to be removed. */
void pg_dir_name_dropped(const struct pg_dir_copy *c, char out[static PG_DIR_PATH]);
/* Chooses the name for the old directory and, unless it is kept, marks it for removal.  Returns false with
 * errno on failure. */
bool pg_dir_name_old(const struct pg_dir_copy *c, bool keep, char out[static PG_DIR_PATH]);
/* Clears the old directory's mark for removal, if it is still in place as the data directory. */
void pg_dir_unmark_old(const struct pg_dir_copy *c);
/* Removes the old directory that an earlier swap left for removal.  Returns false and sets errno if that directory
 * still blocks the next swap. */
bool pg_dir_remove_old(const struct pg_dir_copy *c);
bool pg_dir_remove_unused(const struct pg_dir_copy *c, const char *path);

/* Observes which directories exist. */
void pg_swap_observe(struct hand *h, const struct data_record *r, struct data_facts *f);
/* These return false with errno on failure. */
bool pg_swap_move_out(const struct hand *h, const struct data_job *job) __attribute__((warn_unused_result));
bool pg_swap_move_in(const struct hand *h, const struct data_job *job) __attribute__((warn_unused_result));

#endif
