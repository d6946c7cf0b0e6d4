/* pg_seal_view.h: queries a standby that is being sealed (cut off from all WAL sources for a failover, see pg_seal.h),
 * and removes whatever delays that. */
#ifndef PGMESH_NODE_PG_FAILOVER_PG_SEAL_VIEW_H
#define PGMESH_NODE_PG_FAILOVER_PG_SEAL_VIEW_H

#include <sys/types.h>

#include "policy/base.h"
#include "policy/instant.h"

struct hand;

/* True for the startup process's row in pg_stat_activity if a session blocks replay.  Waits for a lock or a
 * buffer pin do not appear as recovery conflicts, so they are listed separately (standby.c). */
#define PG_SWITCH_HELD_UP \
    "coalesce(wait_event LIKE 'RecoveryConflict%' OR wait_event_type IN ('Lock', 'BufferPin'), false)"

/* The state of a standby's recovery, as read by pg_seal_view_read(). */
struct pg_seal_view {
    bool has_source;         /* primary_conninfo or restore_command is set */
    pid_t receiver, startup; /* process ids, or 0 if there is no such process */
    bool paused, conflict, restoring;
    bool waits; /* The startup process has found no next record, and will try again. */
    lsn_t received, replayed;
};

/* Queries the standby and fills *v.  Returns false if there is no session, or the query fails or waits for a lock. */
bool pg_seal_view_read(struct hand *h, struct pg_seal_view *v);
/* Finds the timeline that is being replayed, and stores the system identifier in h->sample. */
bool pg_seal_view_identify(struct hand *h, uint32_t *timeline);
/* Signals a process only if it belongs to our server. */
void pg_seal_view_signal(struct hand *h, pid_t pid, int signal);

/* The progress of one wait for the WAL receiver to exit, or for replay to finish. */
struct pg_seal_push {
    instant began;
    int presses;
    bool terminated_sessions;
};
/* Acts on what delays the seal, more forcefully the longer the wait lasts: paused replay, conflicting
 * sessions, a running restore_command, and a WAL receiver that does not exit. */
void pg_seal_view_push(struct hand *h, const struct pg_seal_view *v, struct pg_seal_push *push);

#endif
