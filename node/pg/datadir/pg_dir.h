/* pg_dir.h: the parts of a data directory, where a copy of each is made, and how the copy takes the old one's place.
 *
 *   the directory itself     DATA.new is made beside it and renamed.  A mount point cannot be renamed: there the copy is made inside,
 *                            and the entries change places
 *   pg_wal as a link         the copy's WAL gets a folder of its own on the same disk: PLACE/pgmesh-ID
 *   tablespaces              the same, where their folder is in use: PLACE/pgmesh-ID.  One inside the data directory is copied beside the
 *                            copy, since pg_basebackup cannot put it there, and moved in
 *
 * So the old directory is whole until the copy is, with all its links, and one rename decides between them.  What then becomes of it:
 *
 *   DATA.old.drop            the cluster has all of it: removed, with its folders elsewhere, once the copy streams
 *   DATA.old                 it holds what the cluster has not (another cluster's data; WAL that was not put aside): the operator's.
 *                            When there is one already, the next is DATA.old.2, and so on: none is ever overwritten or removed
 *
 * Inside a mount point the names are pgsql_tmp.pgmesh.new and .old: base backups leave out what begins so.
 *
 * Only what pgmesh has marked is removed, and nothing that is in use (node/pg/datadir/pg_remove.h).  If DATA.new or DATA.old.drop is somebody
 * else's, the name with .2 is taken, and so on. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DIR_H
#define PGMESH_NODE_PG_DATADIR_PG_DIR_H

#include <stdbool.h>

#include "mesh/io/util/file.h"
#include "policy/base.h"

struct hand;

enum { PG_DIR_PATH = FILE_PATH_SIZE + 48, PG_DIR_SPACES = 32 };

/* A tablespace of the server that is copied. */
struct pg_dir_space {
    uint32_t oid;
    char location[FILE_PATH_SIZE];
};

/* Where a new directory is made. */
struct pg_dir_copy {
    char root[PG_DIR_PATH];  /* the data directory, a link at its name resolved */
    bool fixed;              /* it cannot be renamed */
    char fresh[PG_DIR_PATH]; /* where the copy is made */
    char wal[PG_DIR_PATH];   /* its WAL; "": inside */
    char state_dir[FILE_PATH_SIZE], data_dir[FILE_PATH_SIZE]; /* as configured */
    int n_spaces;
    char spaces[PG_DIR_SPACES][PG_DIR_PATH]; /* of each tablespace, in their order */
    struct pg_dir_inner {                    /* those that belong inside: where; "": none */
        uint32_t oid;
        char location[PG_DIR_PATH];
    } inner[PG_DIR_SPACES];
};
/* Looks where things lie now and makes the folder for the copy.  False with errno. */
enum pg_dir_how {
    PG_DIR_OURS =
        1, /* the old directory is of the same cluster: its tablespaces tell where this host has them */
    PG_DIR_AGAIN = 2, /* what an earlier try left may be gone on with */
};
bool pg_dir_prepare(struct hand *h, struct pg_dir_copy *c, const struct pg_dir_space *spaces, int n,
                    unsigned how, dir_id id);

/* Is there anything but what a new file system has? */
bool pg_dir_is_empty(struct hand *h);
/* Can the data directory be kept under another name? */
bool pg_dir_is_fixed(struct hand *h);

/* Is there a DATA.new that pgmesh has not marked?  `out` is its path. */
bool pg_dir_find_foreign(struct hand *h, char out[static PG_DIR_PATH]);
/* Marks the directory at `path` as the copy, before it is renamed to c->fresh or after a command has made it anew.  NULL: none is. */
bool pg_dir_mark(const struct pg_dir_copy *c, const char *path);
/* For a caller whose note proves that a version without marks has made DATA.new. */
void pg_dir_mark_inherited(struct hand *h);

/* Has an earlier try left anything in it? */
bool pg_dir_is_begun(const struct pg_dir_copy *c);

/* Tablespaces that belong inside of the copy come there.  False with errno. */
bool pg_dir_settle(const struct hand *h, const struct pg_dir_copy *c);
/* All of the copy is on disk afterwards, wherever its parts are. */
bool pg_dir_sync(const struct pg_dir_copy *c);
/* The same for a server's directory, with its WAL and its tablespaces. */
bool pg_dir_sync_server(const char *data_dir);
/* Flushes the directory that holds `path`, so that a rename or a removal of it lasts. */
bool pg_dir_sync_parent(const char *path);
/* Puts the copy, complete and on disk, in the place of the old directory, which is kept when `keep`.  False with errno.  The caller
 * removes the note "swap" when it has noted whose copy is there now. */
bool pg_dir_replace(struct hand *h, const struct pg_dir_copy *c, bool keep, dir_id id);
/* Has one begun that is not at its end?  Then nothing in the directory may be started. */
bool pg_dir_is_between(struct hand *h);
/* Goes on with a change of places that was cut short.  True: a copy is in place now, of that id. */
bool pg_dir_resume(struct hand *h, dir_id *id);
/* Gives up a swap of which neither directory is left.  False if one is. */
bool pg_dir_abandon_swap(struct hand *h);

/* Removes a copy that was not completed. */
void pg_dir_discard(const struct pg_dir_copy *c);
/* Removes what may go, without waiting.  Cheap when there is nothing. */
void pg_dir_tidy(struct hand *h);

#endif
