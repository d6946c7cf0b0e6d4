/* pg_observer.h: the observer's question to one database, over libpq. */
#ifndef PGMESH_NODE_ROUTING_PG_OBSERVER_H
#define PGMESH_NODE_ROUTING_PG_OBSERVER_H

#include "mesh/io/config/config.h"
#include "node/connect/databases.h"
#include "node/connect/pg_link.h"

/* WRITTEN: a primary, and the write that was asked for is committed: flushed, and confirmed by its synchronous standbys. */
enum pg_observer_answer { PG_OBSERVER_SILENT, PG_OBSERVER_STANDBY, PG_OBSERVER_PRIMARY, PG_OBSERVER_WRITTEN };

struct pg_observer_question {
    const struct config *config; /* the observer's */
    member_id self;
    const struct hand_member *to;
    uint64_t nonce;
    bool write; /* a WAL message in a transaction of its own: needs no table and no privilege */
    struct pg_link_wait wait; /* for the login, if one is needed, and the answer together */
};
/* Asks over *conn (opened when NULL, closed and NULL after a failure).  Sets *timeline to 0 unless a primary answers. */
enum pg_observer_answer pg_observer_ask(void **conn, const struct pg_observer_question *q, uint32_t *timeline);
void pg_observer_hang_up(void **conn);

#endif
