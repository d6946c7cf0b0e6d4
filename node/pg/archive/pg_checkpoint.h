/* pg_checkpoint.h: speeds up the first checkpoint after a promotion.
 *
 * PostgreSQL spreads it over most of checkpoint_timeout.  Until it is complete, pg_rewind and backup tools take the
 * server to be on its old timeline, and a crash is followed by a replay from the standby's last restartpoint. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_CHECKPOINT_H
#define PGMESH_NODE_PG_ARCHIVE_PG_CHECKPOINT_H

#include <stdint.h>

struct hand;

/* Returns the timeline of the latest checkpoint, or 0 if pg_control cannot be read.  The file is read directly,
 * which is cheaper than pg_controldata or a query. */
uint32_t pg_checkpoint_read_timeline(const struct hand *h);
/* Asks a new primary to complete its first checkpoint now, and does not wait for the result.  The worker thread calls
 * this whenever it has nothing else to do on a primary. */
void pg_checkpoint_request_first(struct hand *h);

#endif
