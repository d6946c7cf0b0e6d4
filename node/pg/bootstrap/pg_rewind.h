/* pg_rewind.h: makes our directory the primary's again by pg_rewind.
 *
 * It is asked for only after a CHECKPOINT on the source (on PostgreSQL 15 it would otherwise say "no rewind required" after a
 * promotion, and leave a standby that never catches up), and after what the lost timeline held was put aside
 * (node/pg/datadir/pg_diverged.h); what cannot be put aside is not overwritten, but copied beside.  While it runs, a note in the state
 * directory marks ours as torn: a torn directory is good for nothing but to be cloned. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_REWIND_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_REWIND_H

#include "node/pg/state/pg_step.h"

struct hand;

enum pg_outcome pg_rewind_directory(struct hand *h);

#endif
