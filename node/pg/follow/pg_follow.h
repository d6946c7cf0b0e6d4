/* pg_follow.h: runs a server of a new cluster as a standby of a primary outside the cluster (bootstrap = follow).
 *
 * The server clones that primary (the source) or restores a backup, and runs as a plain standby of the source or of a
 * WAL archive.  The copy has none of pgmesh's database roles and belongs to no election term, so we report the phase
 * PG_BUSY to the consensus core, as during a restore.  On an operator's command one server is promoted (pg_cutover.h),
 * and is then treated like an existing server that pgmesh has adopted.  The others stream from it until they reach its
 * timeline, and are ordinary standbys from then on. */
#ifndef PGMESH_NODE_PG_FOLLOW_PG_FOLLOW_H
#define PGMESH_NODE_PG_FOLLOW_PG_FOLLOW_H

struct hand;

/* Restores this module's state when the agent starts.  Call this before the data directory is reported to the consensus
 * core. */
void pg_follow_resume(struct hand *h);
/* Takes one step of replicating from the source.  Returns false if the caller must instead pursue the target state
 * (h->goal) in the ordinary way.  Only the worker thread may call this. */
bool pg_follow_step(struct hand *h);

#endif
