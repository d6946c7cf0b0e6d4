/* pg_consistency.h: recognizes a standby that is intact, although it answers every login with "starting up".
 *
 * PostgreSQL admits sessions on a standby only once it knows all of the primary's running transactions.  After a
 * restart it cannot know them while one with more than 64 subtransactions is open.  Such a standby still streams and
 * acknowledges commits, so a failover has to be able to use it. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_CONSISTENCY_H
#define PGMESH_NODE_PG_REPLICATION_PG_CONSISTENCY_H

#include <sys/types.h>

#include "policy/base.h"

struct hand;
struct pg_control;

enum pg_consistency {
    CONSISTENCY_OPEN, /* Replay is still working. */
    CONSISTENCY_REACHED,
    CONSISTENCY_LACKS_WAL,
    CONSISTENCY_LACKS_BACKUP_WAL
};

/* Finds out whether the starting standby has replayed all its WAL, and whether that makes it consistent.  This
 * blocks the worker for up to half a second. */
enum pg_consistency pg_consistency_examine(struct hand *h);
/* Returns the restore_command for which replay is waiting, or 0. */
pid_t pg_consistency_find_command(struct hand *h);
/* Returns the position at which the starting standby waits for more WAL, or 0 if it is not known to wait.  `known` is an
 * earlier result since this start, or 0.  To block the worker only briefly, one call reads at most 64 MB of WAL, so the
 * result is final only when two calls agree. */
lsn_t pg_consistency_find_awaited(struct hand *h, const struct pg_control *control, lsn_t known);

#endif
