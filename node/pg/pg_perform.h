/* pg_perform.h: carries out one step, such as a start or a promotion, that brings PostgreSQL toward its target state.
 *
 * The table in node/pg/plan/pg_step.h chooses the step.  It knows nothing of leases, timelines or directories, so a
 * step checks them just before it depends on them.  Only the worker thread calls these functions. */
#ifndef PGMESH_NODE_PG_PG_PERFORM_H
#define PGMESH_NODE_PG_PG_PERFORM_H

#include "node/pg/plan/pg_step.h"

/* How long the worker sleeps when it has nothing to do. */
enum { PG_PERFORM_TICK_MS = 200 };

struct hand;

enum pg_outcome pg_perform_step(struct hand *h, enum pg_step step);
/* Returns the reason that PostgreSQL logged for a failed start.  The next call overwrites the text. */
const char *pg_perform_read_failure(struct hand *h);

#endif
