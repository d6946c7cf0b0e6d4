/* pg_standbys.h: what the primary's PostgreSQL says of its standbys. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_STANDBYS_H
#define PGMESH_NODE_PG_HEALTH_PG_STANDBYS_H

#include "node/pg/state/hand_setup.h"

struct hand;
#include "node/pg/server/pg_conn.h"

/* Rows of pg_stat_replication into the sample, which the caller has locked (hand_edit). */
void pg_standbys_read(struct hand *h, const PGresult *r);
/* The same standbys, each streaming or not as before? */
bool pg_standbys_same(const struct pg_sample *a, const struct pg_sample *b);

#endif
