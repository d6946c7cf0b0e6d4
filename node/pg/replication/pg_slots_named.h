/* pg_slots_named.h: slots of others that follow the primary.
 *
 * Physical ones that the operator names (option `slots`: Barman, pg_receivewal) exist on every database.  On a standby nobody reads
 * them, so each is moved on to where the primary's is.  So a standby always has the WAL that the reader will ask for, and not much more.
 *
 * Logical ones follow from PostgreSQL 17 on, when they were made with failover = true: PostgreSQL copies them (node/pg/state/pg_config.c turns
 * that on where wal_level is logical).  It does not touch a slot of that name that is there already, as on a former primary: that one
 * is dropped as soon as the new primary has it, too. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SLOTS_NAMED_H
#define PGMESH_NODE_PG_REPLICATION_PG_SLOTS_NAMED_H

#include <stdbool.h>

#include "mesh/io/config/config.h"
#include "policy/instant.h"
#include <libpq-fe.h>

struct hand;

/* Can the names in `slots` be used? */
bool pg_slots_named_check(const struct config *c, struct problem *err);

/* The slots of the server that we follow, to be PQclear'ed; NULL when they cannot be had. */
PGresult *pg_slots_named_ask(struct hand *h);
/* Does PostgreSQL copy that one from there? */
bool pg_slots_named_follows(const PGresult *theirs, const char *name);

/* Before a planned switchover: waits until the successor has a copy of each logical slot that is to go along, for half of
 * switchover_timeout since `began` at most.  The sample tells then how many are left behind. */
void pg_slots_named_wait(struct hand *h, instant began);

/* For the worker, now and then, on any server that serves.  Asks the primary every ten seconds at most. */
void pg_slots_named_keep(struct hand *h);

#endif
