/* pg_dir.h: builds a new data directory (the clone) beside the old one, and swaps the two.
 *
 *   the data directory   The clone is built in DATA.new and then renamed.  A mount point cannot be renamed, so
 *                        there the clone is built in a subdirectory, and the entries are moved one by one.
 *   pg_wal, if a link    The clone's WAL gets its own directory in the same location: LOCATION/pgmesh-ID.
 *   tablespaces          Each also gets LOCATION/pgmesh-ID if its location is in use.  pg_basebackup cannot write a
 *                        tablespace inside the data directory, so that is copied beside the clone and moved in.
 *
 * The old directory and all its links thus stay intact until the clone is complete.  It is then renamed to one of:
 *
 *   DATA.old.drop        The cluster has all its data.  It is removed, with its external WAL and tablespaces,
 *                        once the clone is streaming.
 *   DATA.old             It has data that the cluster lacks (another cluster's, or diverged WAL that was not
 *                        saved), and is left to the operator.  pgmesh never overwrites or removes one, so the
 *                        next is named DATA.old.2, and so on.
 *
 * Inside a mount point the names are pgsql_tmp.pgmesh.new and .old, because base backups skip that prefix.
 *
 * pgmesh removes only directories that it has marked as its own and that are not in use (pg_remove.h).  If
 * DATA.new or DATA.old.drop belongs to somebody else, pgmesh appends .2 to the name, and so on. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DIR_H
#define PGMESH_NODE_PG_DATADIR_PG_DIR_H

#include "mesh/io/util/file.h"
#include "policy/base.h"

struct hand;

enum { PG_DIR_PATH = FILE_PATH_SIZE + 48, PG_DIR_SPACES = 32 };

/* A tablespace of the server that is copied. */
struct pg_dir_space {
    uint32_t oid;
    char location[FILE_PATH_SIZE];
};

/* The locations in which a new data directory is built. */
struct pg_dir_copy {
    char root[PG_DIR_PATH];  /* the data directory, with links resolved */
    bool fixed;              /* the data directory cannot be renamed */
    char fresh[PG_DIR_PATH]; /* the directory in which the clone is built */
    char wal[PG_DIR_PATH];   /* the clone's WAL directory, or "" if it is inside */
    char state_dir[FILE_PATH_SIZE], data_dir[FILE_PATH_SIZE]; /* as configured */
    int n_spaces;
    char spaces[PG_DIR_SPACES][PG_DIR_PATH]; /* the clone's directory for each tablespace */
    struct pg_dir_inner { /* for each tablespace, its final location if inside the data directory, or "" */
        uint32_t oid;
        char location[PG_DIR_PATH];
    } inner[PG_DIR_SPACES];
};
/* Flags for pg_dir_prepare(), which finds the current locations and creates the clone's directories.  It
 * returns false with errno on failure. */
enum pg_dir_how {
    PG_DIR_OURS = 1,  /* the old directory is this cluster's, so reuse its tablespace locations */
    PG_DIR_AGAIN = 2, /* keep what an earlier attempt left, so that it can be resumed */
};
bool pg_dir_prepare(struct hand *h, struct pg_dir_copy *c, const struct pg_dir_space *spaces, int n,
                    unsigned how, dir_id id);

/* Tells whether the data directory is missing, or as empty as a new file system. */
bool pg_dir_is_empty(struct hand *h);
/* Tells whether the data directory cannot be renamed, and so cannot be kept beside a clone. */
bool pg_dir_is_fixed(struct hand *h);

/* Tells whether there is a DATA.new that is not recorded as pgmesh's own, and puts its path into `out`. */
bool pg_dir_find_foreign(struct hand *h, char out[static PG_DIR_PATH]);
/* Marks the directory at `path` as the clone, which allows pgmesh to remove it.  Call this before renaming it
 * to c->fresh, or after a command has recreated it.  NULL clears the mark. */
bool pg_dir_mark(const struct pg_dir_copy *c, const char *path) __attribute__((warn_unused_result));
/* Marks an unmarked DATA.new as pgmesh's own, so that it can be removed.  The caller must have proof in state_dir
 * that an older version of pgmesh created it. */
bool pg_dir_mark_inherited(struct hand *h) __attribute__((warn_unused_result));

/* Tells whether an earlier attempt has left files in the clone's directory. */
bool pg_dir_is_begun(const struct pg_dir_copy *c);

/* Sets the clone's mode, and moves into it the tablespaces that belong inside.  Returns false with errno on
 * failure. */
bool pg_dir_settle(const struct hand *h, const struct pg_dir_copy *c);
/* Flushes the whole file system that holds the directory `path`, which is faster than flushing file by file. */
bool pg_dir_sync_file_system(const char *path);
/* Flushes the whole clone to disk, on all its file systems. */
bool pg_dir_sync(const struct pg_dir_copy *c);
/* Flushes a data directory to disk, with its WAL and its tablespaces. */
bool pg_dir_sync_server(const char *data_dir);
/* Tells whether a swap of directories has begun but not finished.  PostgreSQL must not be started then. */
bool pg_dir_is_between(struct hand *h);
/* Makes the directory that a relink has replaced unable to start, because its server would write into the new one's
 * tables.  Returns false with errno on failure. */
bool pg_dir_disable_old(struct hand *h) __attribute__((warn_unused_result));

/* Removes a clone that was not completed. */
void pg_dir_discard(const struct pg_dir_copy *c);
/* Removes an incomplete clone without its pg_dir_copy, for example one that an earlier agent process began. */
void pg_dir_discard_unfinished(struct hand *h);
/* Starts to remove, in the background, the directory that a clone has replaced.  This is cheap if there is
 * none. */
void pg_dir_tidy(struct hand *h);

#endif
