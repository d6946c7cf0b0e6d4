/* pg_sender.h: the thread that sends a primary's WAL to a witness log, when the core orders it.
 *
 * It exists only once an order has named a witness.  While idle it stays connected to the log, to trim it and to
 * notice that it cannot be reached, but has no session with PostgreSQL.  It ends that session when a shutdown
 * begins, which would otherwise wait for the witness.  On a standby, it only tests that it can connect to the log. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SENDER_H
#define PGMESH_NODE_PG_REPLICATION_PG_SENDER_H

#include "mesh/wire/log_news.h"

struct hand;

/* Never blocks.  Only the event loop's thread calls this, after pg_witness_update(). */
void pg_sender_order(struct hand *h, const struct sender_order *order);
/* Ends the thread, after h->closing has been set. */
void pg_sender_close(struct hand *h);

#endif
