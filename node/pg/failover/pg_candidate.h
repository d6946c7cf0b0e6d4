/* pg_candidate.h: tries the other servers as future primaries, by connecting to them as their standby would. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_CANDIDATE_H
#define PGMESH_NODE_PG_FAILOVER_PG_CANDIDATE_H

struct hand;

/* Tests the target of a switchover, and puts the result into the sample.  For the worker. */
void pg_candidate_try_successor(struct hand *h);

/* Repeats the test for every other standby, and serves the requests of pg_upgrade_settings.h. */
void *pg_candidate_thread(void *hand);

#endif
