/* pg_cutover.h: ends replication from a primary outside the cluster (the source), by promoting the first primary.
 *
 * We cannot fence the source, but we can prove that it has stopped and that we have all its WAL.  Our last WAL record
 * must be a shutdown checkpoint that was written after the source last answered as a primary, and we must have probed
 * the source continuously since then.  A closed port does not show that the source stays down, so the proof expires
 * within seconds. */
#ifndef PGMESH_NODE_PG_FOLLOW_PG_CUTOVER_H
#define PGMESH_NODE_PG_FOLLOW_PG_CUTOVER_H

#include "node/pg/follow/pg_follower.h"

/* Abandons an unfinished promotion.  Call this before the server is started as a standby again.  Returns false if the
 * state files cannot be updated. */
bool pg_cutover_abandon(struct hand *h);

/* Updates f->watched, which tells whether the source has been monitored without interruption.  Call this after each
 * probe of the source. */
void pg_cutover_watch(struct follower *f);
/* Returns the reason why a cutover could lose data now, worded to fit into a message, or NULL if it is safe. */
const char *pg_cutover_find_doubt(struct follower *f);
/* Returns what the operator must change before any cutover, or NULL if there is nothing. */
const char *pg_cutover_find_bar(const struct follower *f);
/* Begins the cutover that an operator has requested.  The caller must have just probed the source.  Returns NULL once
 * the promotion is requested, or else the reason for refusing it. */
const char *pg_cutover_begin(struct follower *f);

#endif
