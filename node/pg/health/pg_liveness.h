/* pg_liveness.h: tests whether PostgreSQL responds.  A primary must write and flush four times a second, a
 * standby must answer the status query, and both must accept a new connection every three seconds. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_LIVENESS_H
#define PGMESH_NODE_PG_HEALTH_PG_LIVENESS_H

#include "mesh/wire/pg.h"
#include "node/pg/server/pg_conn.h"

/* A primary is late if it has answered no test write for so long, which is the pause between two tests and as much again. */
enum { PG_LIVENESS_LATE_MS = 500 };

/* Tells whether PostgreSQL is expected to respond in this phase. */
bool pg_liveness_check(enum pg_phase phase);
/* Returns the time limit for one test. */
int pg_liveness_within_ms(const struct hand *h);
/* Sleeps between two tests.  Returns true if the thread was woken early. */
bool pg_liveness_rest(struct hand *h, int nudge, int ms);
/* Call this before replacing a session that has timed out.  Its backend cannot exit while the disk is stalled, so new
 * ones would use up max_connections.  Waits for up to ten seconds while that is so, or until `fd` (-1: none) is readable. */
void pg_liveness_await_disk(struct hand *h, int fd);
/* Records a failed write test if a primary's is long overdue.  The thread that runs it may be waiting for a stalled disk
 * itself, because opening a session reads files. */
void pg_liveness_check_overdue(struct hand *h);
/* Records the result of a test in `ok`, which points to h->writer_ok or h->fresh_ok.  `epoch` is the result of
 * hand_read_epoch() when the test began, and `asked` is the server's phase at that time.  The result is ignored if
 * PostgreSQL was frozen or paused meanwhile, because that makes a healthy server look unresponsive. */
void pg_liveness_note(struct hand *h, bool *ok, enum pg_conn_trouble trouble, uint32_t epoch,
                      enum pg_phase asked, const char *what, const char *why);
/* Sets or clears PREFLIGHT_CANNOT_WRITE according to default_transaction_read_only, which the test write ignores. */
void pg_liveness_observe_default(struct hand *h, bool read_only);

#endif
