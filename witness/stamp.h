/* stamp.h: detects a witness log that was rolled back, for example to a snapshot of its file system.
 *
 * The log's id and seal are copied to the state directory before each acknowledgment.  The copy is flushed only about
 * twice a second, so that a commit waits for one disk.  A rollback goes unnoticed only if it reaches back no further
 * than that flush and the host also loses power, or if the state directory is rolled back too.
 *
 * A function that returns false sets errno. */
#ifndef PGMESH_WITNESS_STAMP_H
#define PGMESH_WITNESS_STAMP_H

#include "policy/witness_log.h"

/* The previous log is remembered too, because it returns if its disk was merely not mounted. */
enum { STAMP_LOGS = 2 };

struct stamp {
    int fd;
    bool is_dirty;
    bool is_idle; /* Nothing was written between the last two calls of stamp_flush(). */
    struct stamp_log {
        dir_id id;
        struct wal_position complete;
    } logs[STAMP_LOGS];
};

/* A missing or damaged file vouches for no log. */
bool stamp_open(struct stamp *stamp, const char *path);
bool stamp_vouches_for(const struct stamp *stamp, dir_id id, struct wal_position complete);
/* The first write after an idle period is flushed at once. */
bool stamp_write(struct stamp *stamp, dir_id id, struct wal_position complete);
bool stamp_flush(struct stamp *stamp);

#endif
