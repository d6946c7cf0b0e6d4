/* pg_clone_relink.h: after a major upgrade, builds a standby's new data directory from its own table files.
 *
 * pg_upgrade does not change table files, so a standby that ended at the old primary's shutdown checkpoint has them
 * already.  It fetches everything else from the primary's "bundle" (node/pg/upgrade/pg_upgrade_bundle.h), and
 * hard-links its own files beside that.  The result replaces the old directory as a clone does.  The links change
 * nothing until the new server starts, and from then on the old directory is unusable, so it is never kept. */
#ifndef PGMESH_NODE_PG_CLONE_PG_CLONE_RELINK_H
#define PGMESH_NODE_PG_CLONE_PG_CLONE_RELINK_H

#include "mesh/io/util/problem.h"
#include "node/pg/datadir/pg_dir.h"

struct hand_member;

/* Builds the new data directory in *copy, ready for pg_copy_finish().  If there is any doubt, it returns false
 * with the reason, and the standby must be cloned. */
bool pg_clone_relink(struct hand *h, const struct hand_member *primary, struct pg_dir_copy *copy,
                     struct problem *why);

#endif
