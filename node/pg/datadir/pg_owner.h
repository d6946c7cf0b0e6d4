/* pg_owner.h: gives directories to PostgreSQL's user when the agent runs as root.
 *
 * That user can replace any part of such a path with a symbolic link.  So the path is opened one part at a time,
 * owner and mode are changed through the descriptor, and root's privileges are not used behind a link that root
 * did not make. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_OWNER_H
#define PGMESH_NODE_PG_DATADIR_PG_OWNER_H

struct hand;

/* Creates the directory `path` if it is missing, and makes PostgreSQL's user its owner.  Refuses a symbolic link
 * at `path`.  Returns false and sets errno on failure. */
bool pg_owner_make_dir(const struct hand *h, const char *path);
/* Makes PostgreSQL's user the owner of the directory `path`.  Returns false and sets errno on failure. */
bool pg_owner_take_dir(const struct hand *h, const char *path);
/* Sets the mode that PostgreSQL requires on a data directory, acting as PostgreSQL's user.  Returns false and sets
 * errno on failure. */
bool pg_owner_set_mode(const struct hand *h, const char *path);

#endif
