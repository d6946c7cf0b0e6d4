/* pg_upgrade_server.h: work on a server of the new version that nobody else can reach.
 *
 * It runs as pg_upgrade runs it: in binary upgrade mode, on a private socket, and without autovacuum, subscriptions or other workers. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SERVER_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SERVER_H

#include "mesh/io/util/problem.h"

struct hand;
struct pg_run;
struct pg_upgrade_program;

enum pg_rehearsal { PG_REHEARSAL_PASSED, PG_REHEARSAL_LOCKED, PG_REHEARSAL_FAILED };

/* Dumps the schema of the running server and restores it into a copy of the empty cluster `fresh`.  This is the part of pg_upgrade that
 * its --check leaves out.  LOCKED: an application holds a lock that the dump needs, so nothing is known. */
enum pg_rehearsal pg_upgrade_server_rehearse(struct hand *h, const struct pg_upgrade_program *t,
                                             const char *fresh, struct pg_run *run, struct problem *err);
/* Creates the logical slots of the upgraded data `fresh` again, because pg_resetwal has removed the WAL in which they began.  No change
 * is skipped: pg_upgrade has verified that all were consumed, and nobody has written since. */
bool pg_upgrade_server_renew_slots(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                   struct pg_run *run, struct problem *err);

#endif
