/* pg_stall.h: decides what to do about a standby whose replay has stopped, although its primary answers and
 * has more WAL.
 *
 * At a damaged WAL record, PostgreSQL keeps stopping its WAL receiver before the receiver has fetched the
 * record again.  A restart fixes this, because it makes PostgreSQL forget how much it had received.  If a
 * restart does not help, or the WAL no longer exists anywhere, the standby needs a new clone.
 *
 * PostgreSQL waits for restore_command without a limit, and exits if the command is killed.  So a command that hangs
 * is ended by a restart, but only if another source has the WAL. */
#ifndef PGMESH_NODE_PG_PLAN_PG_STALL_H
#define PGMESH_NODE_PG_PLAN_PG_STALL_H

#include <stddef.h>

#include "policy/base.h"
#include "policy/instant.h"

enum pg_stall_cause {
    STALL_UNKNOWN,
    STALL_STREAM, /* the WAL receiver cannot get WAL */
    STALL_WAL,    /* the local WAL cannot be replayed */
    STALL_LIBRARY /* the WAL receiver's library on disk does not fit the running server */
};

/* Where a standby gets its next WAL, in the order of preference (replication/pg_wal_sources.h). */
enum pg_wal_source {
    WAL_SOURCE_PRIMARY,
    WAL_SOURCE_LOG,
    WAL_SOURCE_ARCHIVE,
    WAL_SOURCE_UNANSWERED, /* Only the witness log could have it, and the witness does not answer. */
    WAL_SOURCE_NONE
};

/* A restore_command that has run for this long is said to hang. */
enum { PG_STALL_COMMAND_MS = 5000 };

/* What the worker thread remembers about a standby whose replay has stopped advancing. */
struct pg_stall {
    lsn_t replayed;
    instant since;   /* when replay stopped at `replayed` */
    instant next;    /* when to query the primary next */
    unsigned idle;   /* how often the startup process was seen to wait for WAL that it could not get */
    lsn_t restarted; /* the replay position at the last restart that a stall caused */
    enum pg_wal_source source; /* for `replayed`, as of the primary's last answer */
    int command; /* the process of the restore_command that was running at the last look, or 0 */
    instant command_since;
    bool told;
    bool plain_log; /* PostgreSQL has been told to log in English to stderr until the stall is over */
};

struct pg_stall_facts {
    int64_t ms;
    enum pg_stall_cause cause;
    enum pg_wal_source source;
    int64_t command_ms; /* how long the present restore_command has been seen to run */
    bool restarted;     /* replay has stalled at the same position after a restart */
};
enum pg_stall_action { STALL_WAIT, STALL_END_COMMAND, STALL_RESTART, STALL_COPY };
enum pg_stall_action pg_stall_judge(const struct pg_stall_facts *f);

/* Finds the newest message in PostgreSQL's log that explains a stall, and copies it into `out`, which is ""
 * if there is none. */
enum pg_stall_cause pg_stall_find_cause(const char *log, char *out, size_t size);

#endif
