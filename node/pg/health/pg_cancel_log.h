/* pg_cancel_log.h: reads PostgreSQL's log as it grows, and counts cancelled waits for synchronous replication.
 *
 * Two files are read: state/postgresql.log, and the logging collector's current file.  How far they were read is kept
 * in the state directory, so that what was logged while no agent ran is counted too. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_CANCEL_LOG_H
#define PGMESH_NODE_PG_HEALTH_PG_CANCEL_LOG_H

#include <stdint.h>
#include <sys/types.h>

#include "mesh/io/util/file.h"
#include "node/pg/health/pg_cancel_count.h"
#include "policy/instant.h"

struct hand;

struct pg_followed_log {
    int fd;         /* -1 if no file is open */
    uint64_t inode; /* 0 if unknown */
    off_t offset;
    char path[FILE_PATH_SIZE];
    char tail[PG_CANCEL_LONGEST]; /* the bytes before `offset` */
    size_t n_tail;
};

struct pg_cancel_log {
    struct pg_followed_log own, collected;
    uint32_t count;
    uint32_t held; /* commits that the commit library kept waiting despite a cancellation */
    uint32_t saved_count;
    /* Points to the number of warnings that the consensus core has saved to disk, or is NULL.  We save the read offsets
     * only when that number equals `count`, because a restarted agent would otherwise skip unsaved warnings. */
    const _Atomic uint32_t *taken;
    bool behind;   /* a file could not be read to its end */
    bool unsaved;  /* an offset has moved since the last save */
    instant saved; /* when the offsets were last written */
};

void pg_cancel_log_open(struct hand *h, struct pg_cancel_log *log);
/* Counts the warnings that were logged since the last call.  The server need not be running. */
void pg_cancel_log_read(struct hand *h, struct pg_cancel_log *log);
void pg_cancel_log_close(struct hand *h, struct pg_cancel_log *log);

#endif
