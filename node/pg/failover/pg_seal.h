/* pg_seal.h: seals a standby for a failover.  To seal it is to prove that it receives no more WAL, to find where its
 * WAL ends, and to learn whether all of that WAL can be replayed.
 *
 * No more WAL can arrive once a query shows primary_conninfo and restore_command empty and no WAL receiver, or if the
 * server was started without those settings.  If we can show neither, we restart the server.  We read the end of the
 * WAL from the files (datadir/pg_wal_end.h), so it is known before replay gets there, and also if replay never
 * will. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_SEAL_H
#define PGMESH_NODE_PG_FAILOVER_PG_SEAL_H

#include <sys/types.h>

#include "node/pg/wal/pg_wal_end.h"
#include "node/pg/plan/pg_step.h"

struct hand;

struct pg_seal_proof {
    struct wal_end end;
    lsn_t replayed;    /* the replay position; without a session, how far replay will get */
    uint32_t timeline; /* the timeline of `replayed` */
    enum pg_replay replay;
    pid_t startup; /* the startup process, or 0 if unknown */
};

/* Clears primary_conninfo and restore_command and reloads, even if the server is still starting.  Returns
 * OUTCOME_AGAIN on success. */
enum pg_outcome pg_seal_cut(struct hand *h);
/* Stops a running standby from receiving WAL (GOAL_SEAL).  Sets h->sample.sealed as soon as the end of its WAL is
 * known.  The goal is reached when replay arrives at that position, and fails if it cannot. */
enum pg_outcome pg_seal_standby(struct hand *h);
/* Repeats a failed copy of another standby's WAL from time to time.  Returns true if the goal must be reached anew. */
bool pg_seal_retry_copy(struct hand *h);
/* Proves that the standby is sealed, and fills *proof.  The caller must have written a configuration without a WAL
 * source.  Returns OUTCOME_REACHED when replay is done or stuck.  `report_early` reports the seal before that. */
enum pg_outcome pg_seal_prove(struct hand *h, bool report_early, struct pg_seal_proof *proof);
/* Reads the end of the WAL from pg_wal and reports it, if a standby that we restarted without a WAL source is slow to
 * start, or fails to start. */
void pg_seal_report_stopped(struct hand *h);

/* Reads the WAL position of a running standby from its files into h->sample, for a server that accepts no session. */
void pg_seal_read_position(struct hand *h);
/* Reads the end of a stopped server's WAL into h->sample.wal_end, once after each pg_process_look(). */
void pg_seal_read_stopped(struct hand *h);

/* Remembers how much WAL a streaming standby has received, because PostgreSQL forgets that at a restart. */
void pg_seal_note_received(struct hand *h);
/* Records whether the standby starts without a WAL source (`sealed`).  Call this before each start. */
void pg_seal_note_start(struct hand *h, bool sealed);
/* Resets the seal's state.  Call this before giving a running standby an upstream again.  If replay was stuck, this
 * stops the server and returns false, because PostgreSQL fetches unreadable WAL again only after a restart. */
bool pg_seal_leave(struct hand *h);
/* Makes a standby that has long been without a WAL source look for WAL only once a second, because PostgreSQL logs each
 * attempt. */
void pg_seal_calm(struct hand *h);

#endif
