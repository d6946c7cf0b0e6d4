/* pg_liveness.h: does PostgreSQL answer?  A primary writes and flushes four times a second, a standby answers whoever asks for its status, and
 * both take a new connection every three seconds. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_LIVENESS_H
#define PGMESH_NODE_PG_HEALTH_PG_LIVENESS_H

#include "mesh/wire/pg.h"
#include "node/pg/server/pg_conn.h"

/* Is it in a phase in which it should? */
bool pg_liveness_check(enum pg_phase phase);
/* How long any answer may take. */
int pg_liveness_within_ms(const struct hand *h);
/* Between two questions.  True: something new called for an earlier one. */
bool pg_liveness_rest(struct hand *h, int nudge, int ms);
/* What became of a question: `ok` is the hand's writer_ok or fresh_ok.  `epoch` is the guard's count of freezes when the question was put: an
 * answer that was late because of a freeze says nothing. */
void pg_liveness_note(struct hand *h, bool *ok, enum pg_conn_trouble trouble, uint32_t epoch,
                      enum pg_phase asked, const char *what, const char *why);

#endif
