/* pg_rewind.h: runs pg_rewind, so that a diverged data directory can follow the primary again.
 *
 * The source must have a checkpoint on its timeline.  PostgreSQL 15 would otherwise report "no rewind
 * required", and leave a standby that never catches up.  The diverged WAL is saved beforehand
 * (node/pg/wal/pg_diverged.h), and if that fails the server is cloned beside the old directory instead.  While
 * pg_rewind runs, the directory's record marks the data as inconsistent, because an interrupted rewind can
 * leave them unusable.
 *
 * If a clone is estimated to be much faster, it is tried once in place of the rewind.  While the source cannot read one
 * of its own files, only clones are tried, so that the directory can still be rewound once that is repaired. */
#ifndef PGMESH_NODE_PG_CLONE_PG_REWIND_H
#define PGMESH_NODE_PG_CLONE_PG_REWIND_H

#include "node/pg/plan/pg_step.h"
#include "node/pg/datadir/pg_data.h"

/* Reports where the WAL of a crashed former primary ends, and waits briefly for the consensus core to request a rewind.
 * The core would otherwise learn that position only after all that WAL was replayed.  Returns true if a new target
 * state (h->goal) has arrived. */
bool pg_rewind_await_order(struct hand *h);
/* These are actions of the planner (node/pg/plan/data_plan.h). */
enum data_result pg_rewind_examine(struct hand *h, struct data_run *run);
enum data_result pg_rewind_prepare(struct hand *h, struct data_run *run);
enum data_result pg_rewind_run(struct hand *h, struct data_run *run);
enum pg_outcome pg_rewind_await_source(struct hand *h, const char *why);
/* Tells whether the data directory has been rewound, and has not served since. */
bool pg_rewind_is_unproven(struct hand *h);
/* Marks a rewound or cloned data directory that cannot become consistent as unusable, like one whose rewind has failed.  The
 * clone that follows has the same directory ID, and would otherwise count as done. */
void pg_rewind_abandon(struct hand *h);

#endif
