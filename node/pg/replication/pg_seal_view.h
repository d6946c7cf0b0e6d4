/* pg_seal_view.h: what a session sees of a standby that is being sealed, and how whatever holds it up is
 * removed. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SEAL_VIEW_H
#define PGMESH_NODE_PG_REPLICATION_PG_SEAL_VIEW_H

#include <stdbool.h>
#include <sys/types.h>

#include "policy/base.h"
#include "policy/instant.h"

struct hand;

/* Of the startup process in pg_stat_activity: does a session hold up replay?  A lock or a pinned page is waited
 * for under its own name, the other conflicts under theirs (standby.c). */
#define PG_SWITCH_HELD_UP \
    "coalesce(wait_event LIKE 'RecoveryConflict%' OR wait_event_type IN ('Lock', 'BufferPin'), false)"

/* The answer to one query. */
struct pg_seal_view {
    bool has_source;         /* primary_conninfo or restore_command is set */
    pid_t receiver, startup; /* 0: none */
    bool paused, conflict, restoring;
    bool waits; /* The startup process has found no next record, and will try again. */
    lsn_t received, replayed;
};

/* Begins the replication connection that pg_seal_view_identify() will need. */
void pg_seal_view_prepare(struct hand *h);
/* Returns false if there is no session, or the query fails or waits for a lock. */
bool pg_seal_view_read(struct hand *h, struct pg_seal_view *v);
/* Finds the timeline that is being replayed, and puts the system identifier into the sample. */
bool pg_seal_view_identify(struct hand *h, uint32_t *timeline);
/* Signals a process only if it belongs to our server. */
void pg_seal_view_signal(struct hand *h, pid_t pid, int signal);

/* One wait for the receiver to end or for replay to finish. */
struct pg_seal_push {
    instant began;
    int presses;
    bool terminated_sessions;
};
/* The longer the wait lasts, the harder it acts on paused replay, conflicting sessions, a running
 * restore_command and a receiver that stays. */
void pg_seal_view_push(struct hand *h, const struct pg_seal_view *v, struct pg_seal_push *push);

#endif
