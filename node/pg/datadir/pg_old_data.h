/* pg_old_data.h: finds the data directory from before a major upgrade or a restore, which is kept as DATA.old.
 *
 * That directory is marked with the system identifier of the data that replaced it.  Without the mark, a rollback
 * could pick another directory of that name, such as a former primary's diverged data or another cluster's. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_OLD_DATA_H
#define PGMESH_NODE_PG_DATADIR_PG_OLD_DATA_H

#include "mesh/io/util/problem.h"
#include "node/pg/datadir/pg_dir.h"

struct json_t;

/* Marks the current data directory as replaced by the data with system identifier `next`.  Call this before the
 * directories are swapped. */
bool pg_old_data_mark(struct hand *h, uint64_t next) __attribute__((warn_unused_result));
/* Removes the "replaced" mark from the current data directory, which still has it after a rollback. */
void pg_old_data_unmark(struct hand *h);
/* Tells whether there is a DATA.old without that mark.  Nobody asked for it, so the operator must be told.
 * Returns `last_answer` if that cannot be determined. */
bool pg_old_data_has_unmarked(struct hand *h, bool last_answer);

enum pg_old_data_kind { PG_OLD_DATA_ANY, PG_OLD_DATA_UPGRADE, PG_OLD_DATA_RESTORE };
/* Finds the newest directory on this host that the current data have replaced, and returns its path and system
 * identifier.  Adds the path ("kept") and both major versions ("from", "to") to the JSON object `found`. */
bool pg_old_data_find(struct hand *h, enum pg_old_data_kind kind, char path[static PG_DIR_PATH],
                      uint64_t *system_id, struct json_t *found, struct problem *err);
/* Checks that the directory `kept` still has its tablespaces.  PostgreSQL would start without them. */
bool pg_old_data_check_spaces(const char *kept, struct problem *err) __attribute__((warn_unused_result));

#endif
