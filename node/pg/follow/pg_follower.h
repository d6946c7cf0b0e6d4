/* pg_follower.h: the state of a server that replicates from a primary outside the cluster (pg_follow.h).  Only the
 * worker thread uses it. */
#ifndef PGMESH_NODE_PG_FOLLOW_PG_FOLLOWER_H
#define PGMESH_NODE_PG_FOLLOW_PG_FOLLOWER_H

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

#endif
