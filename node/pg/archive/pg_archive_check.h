/* pg_archive_check.h: finds out whether pgBackRest could archive on this host, before it has to.
 *
 * A standby does not run archive_command, so a missing mount or a wrong pg1-path would show only after a failover.
 * The checks run as PostgreSQL's user and in the service's sandbox, and write nothing to the repository.  They run
 * pgBackRest to list the stanza, which may be on another host.  An archive_command that does not use pgBackRest is
 * not checked. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_CHECK_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_CHECK_H

#include "mesh/io/util/problem.h"

struct hand;

/* Checks the archive_command of an existing server that pgmesh is about to take over ("adopt"), while that can still be
 * refused without an outage. */
bool pg_archive_check_adoption(struct hand *h, struct problem *err);
/* Checks archive_command periodically while PostgreSQL runs, sets PREFLIGHT_ARCHIVE_SETUP, and logs each new problem
 * once.  Only the archive thread calls this. */
void pg_archive_check_watch(struct hand *h, bool archives);

#endif
