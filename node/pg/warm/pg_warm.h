/* pg_warm.h: the thread that keeps a standby's cache ready for a promotion.
 *
 * A standby replays what the primary writes, but never sees what it only reads.  So the primary lists its buffers and
 * announces each list in its heartbeat, and the standbys read those pages at the pace of a scrub. */
#ifndef PGMESH_NODE_PG_WARM_PG_WARM_H
#define PGMESH_NODE_PG_WARM_PG_WARM_H

#include <stdint.h>

void *pg_warm_thread(void *hand);

/* Passes on which list the primary offers (policy/warm.h).  This never blocks. */
void pg_warm_note_offer(uint16_t list);

#endif
