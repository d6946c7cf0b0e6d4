/* pg_witness.h: passes the keys and addresses for a witness log from the event loop to the other threads.
 *
 * They are kept for one witness, because a server either sends to a log or copies from one. */
#ifndef PGMESH_NODE_PG_STATE_PG_WITNESS_H
#define PGMESH_NODE_PG_STATE_PG_WITNESS_H

#include "mesh/io/wal_log/wal_access.h"

struct folder;
struct hand;

struct pg_witness {
    member_id id; /* MEMBER_NONE: no log has been needed */
    struct wal_access access;
    struct problem problem; /* why there is no access */
};

/* The event loop calls this before it names a witness in an order, and whenever keys or addresses may have changed.
 * If `id` is not a witness, the one that was chosen last is kept up to date. */
void pg_witness_update(struct hand *h, member_id id, const struct folder *folder);
/* Any thread may call this, without the hand's lock. */
bool pg_witness_get_access(struct hand *h, member_id id, struct wal_access *access, struct problem *err);

#endif
