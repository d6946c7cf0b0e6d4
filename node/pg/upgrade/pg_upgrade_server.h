/* pg_upgrade_server.h: tasks that need a temporary server of the new major version.
 *
 * The server runs as under pg_upgrade: in binary upgrade mode, on a private socket, and without autovacuum,
 * subscriptions or other workers. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SERVER_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SERVER_H

#include "mesh/io/util/problem.h"

struct hand;
struct pg_control;
struct pg_run;
struct pg_upgrade_program;

enum pg_rehearsal { PG_REHEARSAL_PASSED, PG_REHEARSAL_LOCKED, PG_REHEARSAL_FAILED };

/* Dumps the schema of the running server and restores it into a copy of the empty cluster `fresh`, because pg_upgrade
 * --check does not test that step.  Returns PG_REHEARSAL_LOCKED if an application's lock has blocked the dump. */
enum pg_rehearsal pg_upgrade_server_rehearse(struct hand *h, const struct pg_upgrade_program *t,
                                             const char *fresh, struct pg_run *run, struct problem *err);
/* Recreates the logical slots in the upgraded data directory `fresh`, because pg_resetwal has removed the WAL in which
 * they began.  No change is skipped: pg_upgrade has verified that all were consumed, and nobody has written since. */
bool pg_upgrade_server_renew_slots(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                   struct pg_run *run, struct problem *err);
/* Starts and stops a server on the upgraded directory, because pg_resetwal has recorded wal_level = minimal, which a
 * standby refuses.  While it runs, we create the physical slots named in `slots` (separated by spaces), so that they
 * retain all later WAL.  We also list the relations whose files pg_upgrade has carried over, in the file
 * PG_UPGRADE_CARRIED in t->work. */
#define PG_UPGRADE_CARRIED "carried"
bool pg_upgrade_server_prepare_standbys(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                        const struct pg_control *stopped, const char *slots,
                                        struct pg_run *run, struct problem *err);

#endif
