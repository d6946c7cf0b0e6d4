/* pg_admission.h: keeps applications out of a primary until its standbys have everything that it shows.
 *
 * A commit that was waiting for a standby when PostgreSQL ended is visible after the restart, although no standby may
 * have it.  A client that repeats its transaction would find the row and be told "done".  So such a primary starts with a
 * pg_hba that admits only pgmesh's roles, physical replication and the local superuser.  It is opened once as many
 * standbys as confirm a commit have flushed all WAL up to the end of its recovery, or no commit waits for any.
 *
 * A promoted standby is not closed: the inherited sync set names it, so no later takeover can do without what it shows. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_ADMISSION_H
#define PGMESH_NODE_PG_SETTINGS_PG_ADMISSION_H

#include "node/pg/state/pg_config.h"

/* For the worker, before the files of a start with `s` are written. */
void pg_admission_prepare(struct hand *h, const struct pg_config_state *s);
/* For the worker, when a server has answered for the first time: an earlier agent may have closed it. */
void pg_admission_resume(struct hand *h);
/* For the probe, with the hand's lock held, when the sample has a primary's position and standbys. */
void pg_admission_observe(struct hand *h);
/* For the worker, while a primary runs: opens it if it may be. */
void pg_admission_open(struct hand *h);

#endif
