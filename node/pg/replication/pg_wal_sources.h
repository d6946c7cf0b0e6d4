/* pg_wal_sources.h: the one list of places from which a standby gets WAL, whether it follows or takes over.
 *
 *   1. The primary, by streaming.  In a takeover, a sealed standby stands for it (pg_wal_catchup.h).
 *   2. The witness log, which the agent copies into pg_wal.
 *   3. The archive, which PostgreSQL reads with restore_command, and so no faster than it can replay.
 *
 * The first two can be asked what they have.  The archive can only be tried, and a try that hangs holds up all
 * replay.  So restore_command is let through only for WAL that both others lack.  Only the worker calls these functions. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_WAL_SOURCES_H
#define PGMESH_NODE_PG_REPLICATION_PG_WAL_SOURCES_H

#include "node/pg/plan/pg_stall.h"
#include "node/pg/wal/pg_wal_extend.h"

struct hand;

/* Makes the first source that has it supply the WAL at which a following standby waits, and returns that source. */
enum pg_wal_source pg_wal_sources_supply(struct hand *h, lsn_t at, bool has_primary_wal);
/* Stops reading the archive, because the primary has the next WAL. */
void pg_wal_sources_leave_archive(struct hand *h);

/* Lets a sealed standby, whose WAL reaches `end`, replay the archive up to the beginning of the log of h->goal.fetch_from.
 * Returns false, and does nothing, if that is not needed or not possible.  Otherwise the standby must be sealed again. */
bool pg_wal_sources_reach_log(struct hand *h, struct wal_point end);

#endif
