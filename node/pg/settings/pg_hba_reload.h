/* pg_hba_reload.h: applies changed pg_hba rules to a running server. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_HBA_RELOAD_H
#define PGMESH_NODE_PG_SETTINGS_PG_HBA_RELOAD_H

#include <stdint.h>

#include "mesh/io/util/problem.h"

struct hand;

/* Rewrites pgmesh_hba.conf unless it has exactly the cluster-wide rules that passed this host's dry run.  Call this
 * before a reload.  *relevant is set to false only if there are no cluster-wide rules and the file had none. */
bool pg_hba_reload_write(struct hand *h, bool *relevant, struct problem *err);
/* Returns false if the server reports an error in pgmesh_hba.conf, which means that the preceding reload has
 * left the old rules in force. */
bool pg_hba_reload_verify(struct hand *h, struct problem *err);

/* PostgreSQL reads only our copy of the user's rules and name maps, so its reload alone does not apply an edit.  If it has
 * reloaded since one, this has the worker thread renew the copy.  The caller must know the files to be valid.  *seen_us is the
 * last reload that was examined, and begins as 0. */
void pg_hba_reload_follow_edits(struct hand *h, int64_t *seen_us);

#endif
