/* store.h: the bytes of EFFECT_STORE on disk, under a header that shows every damage.
 *
 *    0 16  "pgmesh store ", the number of the format, NULs
 *   16  8  generation, +1 with every save
 *   24  8  length n
 *   32 32  BLAKE2b-256 over the 32 bytes before and the n bytes after
 *   64  n  bytes
 *
 * The header and its checksum are the same in every format, so that a program knows a newer store from a damaged one.  A newer one
 * is refused and left as it is: the votes in it are those of a program that can read it.
 *
 * A save writes state/store.tmp, syncs it, renames it over state/store and syncs the directory; a failure leaves the old
 * store.  The generation before is kept as state/store.1 for people to look at; it is NEVER loaded, since a voter that
 * falls back to an older promise breaks it.  state/lock is held as long as the store is open: one process per folder.
 *
 * Such a save takes four flushes on ext4.  For a failover, the file can be converted to STORE_FORMAT_SLOTS, which is
 * overwritten in place with one flush.  Its header has generation 0 and is padded to a sector, and the rest is described
 * in store_slots.h.  We ignore the checksum in that header, because a power failure can leave it wrong.  It is there
 * so that earlier releases, which read only STORE_FORMAT, recognize the file as newer. */
#ifndef PGMESH_MESH_IO_STORAGE_STORE_H
#define PGMESH_MESH_IO_STORAGE_STORE_H

#include "mesh/io/util/file.h"
#include "policy/base.h"

struct store {
    char dir[FILE_PATH_SIZE];
    int dir_fd, lock_fd;
    uint64_t generation; /* of what was loaded or saved last */
    uint64_t worst_save_us;
    bool wants_slots; /* The caller sets this between saves, to choose the format. */
    bool has_slots;   /* Our own last save succeeded, and left STORE_FORMAT_SLOTS. */
};

enum { STORE_FORMAT = 1, STORE_FORMAT_SLOTS = 6 };
enum store_found { STORE_GOOD, STORE_MISSING, STORE_DAMAGED, STORE_NEWER };

/* Opens the folder (made with mode 0700 if it is missing) and takes the lock. */
bool store_open(struct store *s, const char *dir, struct problem *err);
/* Fills bytes (max room) and *n.  MISSING, DAMAGED: the problem says so for people; the caller starts its core with
 * `stored` NULL, which then does not vote.  What was damaged remains as store.1 after the next save.  NEWER: it must not start at
 * all, since its first save would take the votes away. */
enum store_found store_load(struct store *s, uint8_t *bytes, size_t max, size_t *n, struct problem *err);
/* Durable when it returns true. */
bool store_save(struct store *s, const uint8_t *bytes, size_t n, struct problem *err);
/* Saves the last vote again if the file is not in the wanted format.  After a failure, the file still has that vote. */
bool store_convert(struct store *s, struct problem *err);
void store_close(struct store *s);

/* The first generation of a new member (init): refuses where a store exists. */
bool store_create(const char *dir, const uint8_t *bytes, size_t n, struct problem *err);
/* Checks a whole store file in memory, as a reader of STORE_FORMAT alone does; *payload points into it. */
enum store_found store_check(const uint8_t *file, size_t size, const uint8_t **payload, size_t *n,
                             uint64_t *generation, const char **why);

#endif
