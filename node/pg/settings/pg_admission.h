/* pg_admission.h: keeps applications out of a new primary until its standbys have all its visible commits.
 *
 * A commit that was waiting for a standby is visible after a restart or a promotion, although the next failover may
 * lose it.  A client that retried its transaction would find the row and take the commit for durable.  So a new primary
 * begins "closed": its pg_hba admits only pgmesh's roles, physical replication and the local superuser.
 * admission_is_safe() (mesh/wire/admission.h) decides whether that is needed, and when the server may be opened. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_ADMISSION_H
#define PGMESH_NODE_PG_SETTINGS_PG_ADMISSION_H

#include "node/pg/state/pg_config.h"

/* Decides whether a server that starts with configuration `s` must reject applications, and sets h->closed.
 * The worker thread calls this before it writes the configuration files. */
void pg_admission_prepare(struct hand *h, const struct pg_config_state *s);
/* Before a promotion, makes a standby reject applications and terminates their sessions, if the configuration in
 * h->conf requires that.  Returns false if pg_hba could not be written; the standby must not be promoted then. */
bool pg_admission_close(struct hand *h);
/* Sets h->closed from pgmesh_hba.conf, because an earlier agent may have closed the server to applications.
 * The worker thread calls this when a server first accepts a connection. */
void pg_admission_resume(struct hand *h);
/* Wakes the worker thread if a closed primary may now admit applications.  The probe calls this with h->lock
 * held, after storing the primary's WAL position and standbys in h->sample. */
void pg_admission_observe(struct hand *h);
/* Admits applications to a closed server as soon as that is safe.  The worker thread calls this periodically. */
void pg_admission_open(struct hand *h);

#endif
