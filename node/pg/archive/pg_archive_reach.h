/* pg_archive_reach.h: finds the position from which a witness log must continue the archive, so that a backup can
 * replay both.
 *
 * That is the start of the first segment of our history that is not known to be archived.  A restore learns of a fork
 * either from the archive's history file or from the log, so a fork whose file is not archived must be in the log too. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_REACH_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_REACH_H

#include "node/pg/archive/pg_archive_rule.h"
#include "policy/base.h"

/* Our WAL has complete records up to `end` on `timeline`.  If we were the primary of the timeline `own`, our status files
 * count up to that timeline, and the caller must know that the archive had no gap.  If `own` is 0, our last primary's
 * `answer` counts.  Returns 0 if the position is unknown, or if pg_wal lacks some WAL after it. */
lsn_t pg_archive_reach_find(const struct wal_folder *wal, uint32_t timeline, lsn_t end, uint32_t own,
                            const struct archive_answer *answer);

#endif
