/* pg_archive_proof.h: proves that a witness log may drop archived WAL.
 *
 * An absent standby must be able to read the archive.  The archive must also have that WAL, although archive_command can
 * report success for a segment that it has dropped, as pgBackRest does beyond archive-push-queue-max.  So the primary
 * fetches each segment back.  The results are in h->sample.  Only the archive thread calls these functions. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PROOF_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PROOF_H

struct hand;

/* Each server fetches the last archived segment from time to time, and compares it with its own.  A primary also
 * fetches the segments from the log's base up to h->sample.archived_lsn, and checks that the archive keeps those
 * that an absent standby needs.  A missing segment goes to pg_archive_gap_set_lost().  Nothing is done
 * without a witness log. */
void pg_archive_proof_watch(struct hand *h);
/* Forgets what a primary has fetched back.  That a server reads the archive matters most once it has stopped, so it stays. */
void pg_archive_proof_forget(struct hand *h);
/* Takes over the proof of the previous agent, because a server that does not start cannot repeat it. */
void pg_archive_proof_recall(struct hand *h);

#endif
