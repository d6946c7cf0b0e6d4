/* pg_tablespace_test.h: times a small write and flush on each file system that holds only tablespaces.
 *
 * The result is a finding, and is no input of the rule for giving up.  A tablespace may hold nothing but old or temporary
 * data, so its sickness must neither cost the primary its sessions nor keep the last standby from taking over. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_TABLESPACE_TEST_H
#define PGMESH_NODE_PG_HEALTH_PG_TABLESPACE_TEST_H

#include "policy/instant.h"

struct hand;
struct pg_tablespace_test;
struct problem;

/* Starts a thread that runs the tests while PostgreSQL is up.  Returns NULL on failure. */
struct pg_tablespace_test *pg_tablespace_test_start(struct hand *h);
/* Returns the finding, or 0.  The caller holds the lock of `h`.  This never waits for a disk. */
uint64_t pg_tablespace_test_judge(struct pg_tablespace_test *t, instant now);
/* Waits briefly for a test that is under way.  If that fails, the agent could not exit, and would lose its lease trying. */
bool pg_tablespace_test_await_idle(struct problem *err);
/* Accepts NULL. */
void pg_tablespace_test_end(struct pg_tablespace_test *t);

#endif
