/* pg_archive_reach.h: finds the position from which a witness log must continue the archive, so that a backup can
 * replay both.
 *
 * That is the start of the first segment of our history that is not known to be archived.  A restore learns of a fork
 * either from the archive's history file or from the log, so a fork whose file is not archived must be in the log too. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_REACH_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_REACH_H

#include "node/pg/archive/pg_archive_rule.h"
#include "policy/base.h"

/* Our WAL has complete records up to `end` on `timeline`.  A standby passes its primary's `answer`.  With NULL, our own
 * status files count, and the caller must know that the archive has no gap.  Returns 0 if the position is unknown, or
 * if pg_wal lacks some WAL after it. */
lsn_t pg_archive_reach_find(const struct wal_folder *wal, uint32_t timeline, lsn_t end,
                            const struct archive_answer *answer);

#endif
