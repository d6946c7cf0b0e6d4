/* pg_wal_trust.h: detects a data directory whose WAL differs from the cluster's, before a server is started on it.
 *
 * There are two cases: a primary that can no longer read all the WAL that it had flushed, after damage or pg_resetwal,
 * and a standby that somebody ran as a primary.  Starting the server would hide both, because recovery takes damage for
 * the end of the WAL, and a standby rewrites its control file.
 *
 * Such a directory is "distrusted" until it is cloned again or an operator has it promoted.  It loses its directory
 * id, reports no WAL position in a failover, and streams from no primary (mesh/core/primary/content.h).  The record of
 * the data directory preserves the mark across restarts. */
#ifndef PGMESH_NODE_PG_WAL_PG_WAL_TRUST_H
#define PGMESH_NODE_PG_WAL_PG_WAL_TRUST_H

#include "policy/base.h"

struct hand;
struct pg_control;

/* The role in which the server was last seen running.  It is saved in the state file hand.wal. */
struct wal_role {
    bool primary;
    dir_id dir;        /* the data directory's id; for a standby, the id from its last clone or rewind */
    uint32_t timeline; /* the server's timeline, or 0 if no role is known */
    lsn_t flushed;     /* a primary's WAL flush position */
};

/* Saves the running server's role in hand.wal if it differs from *last, and updates *last.  Only one thread may call
 * this. */
void pg_wal_trust_note_role(struct hand *h, struct wal_role *last);
/* Examines the stopped data directory, and returns false if the server must not be started under the current goal.
 * The worker thread calls this before every start. */
bool pg_wal_trust_examine(struct hand *h);
/* Tells whether the stopped server was last seen as a standby, but has since run as a primary without a promotion. */
bool pg_wal_trust_ran_alone(struct hand *h, const struct pg_control *control);
/* Removes the saved role.  Call this before pg_rewind, which recovers a crashed standby as a primary; the directory
 * would otherwise be distrusted. */
bool pg_wal_trust_forget_role(struct hand *h);
/* Marks the directory as distrusted if the core asks for that, and clears the mark after an election.  The worker
 * thread calls this before every step. */
void pg_wal_trust_keep(struct hand *h);
/* Returns how far this server is known to have flushed WAL as the primary of `timeline`, or 0. */
lsn_t pg_wal_trust_recall_flushed(struct hand *h, uint32_t timeline);

#endif
