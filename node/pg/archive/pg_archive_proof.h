/* pg_archive_proof.h: proves that a witness log may drop archived WAL that an absent standby lacks.
 *
 * The standby must be able to read the archive.  The archive must also have that WAL, although archive_command can
 * report success for a segment that it has dropped, as pgBackRest does beyond archive-push-queue-max.  So the primary
 * fetches each segment back.  Each server's result is its h->sample.reads_archive.  Only the archive thread calls these
 * functions. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PROOF_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PROOF_H

struct hand;

/* A standby fetches the last archived segment from time to time, and compares it with its own.  A primary fetches the
 * segments from the log's base up to h->sample.archived_lsn.  Neither does anything without a witness log. */
void pg_archive_proof_watch(struct hand *h);
/* Drops the result, which means something else in another phase. */
void pg_archive_proof_forget(struct hand *h);

#endif
