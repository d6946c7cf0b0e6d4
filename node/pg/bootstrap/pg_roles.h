/* pg_roles.h: a new or adopted directory, and the roles that pgmesh works under, none of them a superuser:
 *
 *   pgmesh              this agent, over the socket: monitoring, checkpoints, promotion
 *   pgmesh_replication  standbys, base backups
 *   pgmesh_rewind       pg_rewind's reads of the source's files
 *   pgmesh_observer     probes of the observers: connects, nothing else
 *
 * Their passwords are in pg.pass (pg_passwords.h).  Whatever a dump or a hand has made of the roles is put right by the superuser
 * (`user`, over the socket) in each term of a primary (pg_access.h). */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_ROLES_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_ROLES_H

#include <libpq-fe.h>

#include "mesh/io/util/problem.h"
#include "node/pg/plan/pg_step.h"

struct hand;

/* The roles' settings that exist only in newer versions of PostgreSQL, or with an extension, as SQL rows of name and
 * value.  Roles lack them after an upgrade, although nobody has altered the roles. */
#define PG_ROLES_OPTIONAL_SETTINGS \
    "('auto_explain.log_min_duration', '-1'), ('pgaudit.log', 'none'), ('transaction_timeout', '0')," \
    " ('event_triggers', 'off')"

/* GOAL_INIT without data. */
enum pg_outcome pg_roles_initdb(struct hand *h);
/* GOAL_INIT with data: REACHED when it may be started. */
enum pg_outcome pg_roles_adopt(struct hand *h);
/* Could the roles be made in the server that runs on a directory to adopt?  It notices a transaction that is rolled back.  True as well
 * when there is none, it is a standby, or it cannot be asked. */
bool pg_roles_try(struct hand *h, struct problem *err);
/* Makes the roles, once, on the directory that was made or adopted here. Not under GOAL_INIT alone: the mesh decides the
 * record of a primary as soon as it runs, and the goal is then another. */
bool pg_roles_ensure(struct hand *h, struct problem *err);

/* Opens the superuser's session that pg_roles_make() needs, or returns NULL. */
PGconn *pg_roles_connect(struct hand *h, struct problem *err);
/* Creates the roles that are missing, and gives all of them their attributes, passwords and privileges.  `end` is
 * "COMMIT" or "ROLLBACK". */
bool pg_roles_make(struct hand *h, PGconn *c, const char *end, struct problem *err);

#endif
