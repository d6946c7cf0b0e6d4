/* pg_slots_named.h: keeps the slots of other programs usable after a failover.
 *
 * The physical slots that the option `slots` names, as for Barman or pg_receivewal, exist on every database server.  On
 * a standby they have no reader, so each is advanced to the position of the same slot on the primary.  A standby thus
 * has the WAL that the reader will ask for, and little more.
 *
 * From version 17 on, PostgreSQL synchronizes logical slots that were created with failover = true
 * (node/pg/state/pg_config.c turns that on if wal_level is logical).  It skips a slot whose name already exists, as on
 * a former primary, so we drop the local slot once the new primary has it too. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SLOTS_NAMED_H
#define PGMESH_NODE_PG_REPLICATION_PG_SLOTS_NAMED_H

#include "mesh/io/config/config.h"
#include "policy/instant.h"
#include <libpq-fe.h>

struct hand;

/* Checks that the names in the option `slots` are valid and not reserved. */
bool pg_slots_named_check(const struct config *c, struct problem *err);

/* Returns the upstream's slots, or NULL if it does not answer.  The caller calls PQclear(). */
PGresult *pg_slots_named_ask(struct hand *h);
/* Tells whether `name` is a failover slot in the result of pg_slots_named_ask(). */
bool pg_slots_named_follows(const PGresult *theirs, const char *name);

/* Before a switchover, waits until the next primary has a copy of every failover slot, for at most half of
 * switchover_timeout after `began`.  Sets h->sample.slots_left to the number of logical slots that would be lost. */
void pg_slots_named_wait(struct hand *h, instant began);

/* Creates, advances and checks the slots, at most every ten seconds.  The worker calls this on any running
 * server. */
void pg_slots_named_keep(struct hand *h);

#endif
