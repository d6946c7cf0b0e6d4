/* pg_cutover.h: ends replication from a primary outside the cluster (the source), by promoting the first primary.
 *
 * We cannot fence the source, but we can prove that it has stopped and that we have all its WAL.  Our last WAL record
 * must be a shutdown checkpoint that was written after the source last answered as a primary, and we must have probed
 * the source continuously since then.  A closed port does not show that the source stays down, so the proof expires
 * within seconds. */
#ifndef PGMESH_NODE_PG_FOLLOW_PG_CUTOVER_H
#define PGMESH_NODE_PG_FOLLOW_PG_CUTOVER_H

#include "node/pg/follow/pg_source.h"

/* The local standby's latest answer about its position and settings. */
struct follower_position {
    bool known, in_recovery, streaming, paused, shares_archive;
    bool is_archiving_unset; /* archive_mode is off only because that is its default */
    uint32_t connections, worker_processes, wal_senders, prepared, locks; /* max_connections and so on */
    uint32_t timeline;
    lsn_t received, replayed;
    char replayed_at[40]; /* the time of the last replayed transaction, or "" if there is none */
};

/* The state of a server that replicates from a primary outside the cluster (pg_follow.h).  Only the worker uses it. */
struct follower {
    struct hand *h;
    bool active, patroni;
    PGconn *session;
    struct follower_position local;
    struct source source;
    struct source_others others;
    instant probed, moved, limits_checked, retry_at, joining_since;
    char lines[2 * SOURCE_CONNINFO_SIZE]; /* the settings that are appended to pgmesh.conf */
    bool lines_written;
    enum { COPY_NOT_NEEDED, COPY_REPLACES, COPY_KEEPS_OLD } copy;

    /* True if the source has been probed without interruption since it last answered as a primary.  Its WAL position at
     * that time is source.flushed. */
    bool watched;
    instant watched_at;
    instant answered; /* when the source last answered, if only to say that it is shutting down */

    uint32_t order; /* identifies the operator's last cutover command that was handled */
    bool promoting;
    struct pg_following report;
};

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
