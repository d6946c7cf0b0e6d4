/* pg_archive_proof.h: lets a standby prove that its restore_command reads the cluster's archive.
 *
 * A witness log may drop archived WAL that an absent standby lacks only if that standby could fetch it again. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PROOF_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PROOF_H

struct hand;

/* Fetches the last archived segment from time to time, compares it with ours, and sets h->sample.reads_archive.  Does
 * nothing in a cluster without a witness log.  Only the archive thread calls this, on a standby. */
void pg_archive_proof_watch(struct hand *h);

#endif
