/* pg_recall.h: keeps what the agent knows of the data directory in step with the record.  Only the worker uses it. */
#ifndef PGMESH_NODE_PG_STATE_PG_RECALL_H
#define PGMESH_NODE_PG_STATE_PG_RECALL_H

#include "node/pg/plan/data_record.h"

struct hand;

/* Takes the directory's id, and any reason to distrust it, from the record. */
void pg_recall_record(struct hand *h, const struct data_record *r);
/* Writes the record.  A failure is logged, and sets h->is_record_unsaved so that the worker tries again. */
bool pg_recall_store(struct hand *h, struct data_record *r) __attribute__((warn_unused_result));
/* Reports and records whether the directory can be trusted.  The worker repeats a write that fails. */
void pg_recall_set_trust(struct hand *h, dir_id distrusted, bool is_promoted_by_hand);

#endif
