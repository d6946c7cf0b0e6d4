/* pg_act.h: the worker, the thread that takes one step after the other (node/pg/plan/pg_step.h) until the goal is reached. */
#ifndef PGMESH_NODE_PG_PG_ACT_H
#define PGMESH_NODE_PG_PG_ACT_H

/* The worker. */
void *pg_act_thread(void *hand);

#endif
