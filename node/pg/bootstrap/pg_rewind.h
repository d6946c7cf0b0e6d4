/* pg_rewind.h: runs pg_rewind, so that a diverged data directory can follow the primary again.
 *
 * The source must have a checkpoint on its timeline.  PostgreSQL 15 would otherwise report "no rewind
 * required", and leave a standby that never catches up.  The diverged WAL is saved beforehand
 * (node/pg/datadir/pg_diverged.h), and if that fails the server is cloned beside the old directory instead.  While
 * pg_rewind runs, a file in the state directory marks the data as inconsistent, because an interrupted rewind can
 * leave them unusable.
 *
 * If a clone is estimated to be much faster, it is tried once in place of the rewind. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_REWIND_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_REWIND_H

#include "node/pg/state/pg_step.h"

struct hand;

/* Reports where the WAL of a crashed former primary ends, and waits briefly for the consensus core to request a rewind.
 * The core would otherwise learn that position only after all that WAL was replayed.  Returns true if a new target
 * state (h->goal) has arrived. */
bool pg_rewind_await_order(struct hand *h);
enum pg_outcome pg_rewind_directory(struct hand *h);
/* Marks a rewound or cloned data directory that cannot become consistent as unusable, like one whose rewind has failed.  The
 * clone that follows has the same directory ID, and would otherwise count as done. */
void pg_rewind_abandon(struct hand *h);

#endif
