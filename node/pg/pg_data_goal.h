/* pg_data_goal.h: brings the data directory into the state that a goal needs.  Only the worker uses it. */
#ifndef PGMESH_NODE_PG_PG_DATA_GOAL_H
#define PGMESH_NODE_PG_PG_DATA_GOAL_H

#include "node/pg/plan/data_plan.h"
#include "node/pg/plan/pg_step.h"

struct hand;

/* Returns OUTCOME_REACHED if the goal's own step may run now, or the new data of WANT_UPGRADE are complete. */
enum pg_outcome pg_data_pursue(struct hand *h, enum data_want want);
/* Finishes or undoes what a crash has interrupted, and reports new data that wait for the cluster's decision. */
void pg_data_resume(struct hand *h);
/* Repeats a write of the record that has failed. */
void pg_data_store_again(struct hand *h);

#endif
