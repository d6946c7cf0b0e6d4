/* pg_restore_beside.h: runs a restored copy next to the cluster, in DATA.beside.
 *
 * The copy listens only on a socket in its own directory.  It never archives, and starts no subscriptions or background
 * workers.  Its configuration files say so, in case somebody starts it by hand.  It is a child of the command and not of the
 * agent, so it is outside the fence. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_BESIDE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_BESIDE_H

#include "mesh/io/util/problem.h"

struct hand;
struct json_t;
struct pg_restore_job;

/* Finds the path for the next two functions, and fails if there is a copy already. */
bool pg_restore_beside_check(struct hand *h, struct problem *err);
/* Configures the copy.  Call this before the last replay, which removes the settings that it needs. */
bool pg_restore_beside_configure(struct pg_restore_job *r, struct problem *err);
/* Renames the restored directory and starts it.  These two add its path to `found`. */
bool pg_restore_beside_start(struct pg_restore_job *r, struct json_t *found, struct problem *err);
bool pg_restore_beside_remove(struct hand *h, struct json_t *found, struct problem *err);

#endif
