/* pg_write_test.h: the agent's test write on a primary, and what its answer shows.
 *
 * If it is rejected, applications cannot write there either, so the cluster is not healthy.  A failover would not help,
 * because a cause such as transaction ID wraparound is in the data, which the standbys share.
 *
 * A transaction ID between those of two test writes belongs to another session.  Following one of them to its commit shows
 * that applications commit, however little WAL they write. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_WRITE_TEST_H
#define PGMESH_NODE_PG_HEALTH_PG_WRITE_TEST_H

#include "node/pg/server/pg_conn.h"
#include "policy/instant.h"

struct pg_write_test {
    uint64_t own, followed; /* the transaction of the last test, and one of another session; 0: none */
    instant followed_since;
    char sql[160];
};

/* Returns the statement of the next test. */
const char *pg_write_test_compose(struct pg_write_test *t);
/* Sets or clears the finding PREFLIGHT_CANNOT_WRITE according to `r`, the result of a test write, and counts the commit of
 * another session.  If `r` is NULL because the server did not answer, the finding does not change. */
void pg_write_test_judge(struct hand *h, struct pg_write_test *t, const PGresult *r);
/* Sets or clears PREFLIGHT_CANNOT_WRITE according to default_transaction_read_only, which the test write ignores. */
void pg_write_test_observe_default(struct hand *h, bool read_only);
/* Clears PREFLIGHT_CANNOT_WRITE.  Call this when the server is no longer a primary. */
void pg_write_test_forget(struct hand *h, struct pg_write_test *t);
bool pg_write_test_fails(struct hand *h);

#endif
