/* loop.h: the only place that waits.  Owns the cores of one or more clusters, their transport, store, journal and
 * control socket; stamps events with time and randomness; performs effects in order.
 *
 * One turn: wait until something arrives or a deadline comes; drain ALL input (bounded per turn), and only then judge
 * deadlines with EVENT_TICK, so that one's own lateness is never a peer's death (libzmq and czmq both run
 * timers before they read).
 *
 * Workers (workers.h) write and read the files, and the core is stepped meanwhile, so that a stalled disk costs no lease.  The effects
 * that rest on a write wait for it (effect_queue.h).  The votes of several clusters are written in parallel: when a site is lost all of
 * them vote at once, and one after the other they would outlast a lease.  mesh/io/README.md lists what stays on the loop's thread.
 *
 * A STORE that fails drops the SENDs after it and halts that cluster: a voter that cannot write does not vote.  A
 * process with one cluster then returns from loop_run(); a witness with several goes on with the others and tries the
 * halted one again, as a new start, every ten seconds. */
#ifndef PGMESH_MESH_IO_MEMBER_LOOP_H
#define PGMESH_MESH_IO_MEMBER_LOOP_H

#include "mesh/io/backup/backup_order.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/transport/transport.h"

/* The hand on PostgreSQL and on routes.  Called on the loop's thread, in the order of the effects; must not block.
 * Each may be NULL.  The first calls come out of loop_open() already: a hand with threads of its own starts those that
 * post samples when loop_open() has returned. */
struct loop_hand {
    void *arg;
    void (*lease)(void *arg, instant until, uint64_t term); /* instant_never(): no lease is held */
    void (*stay_frozen)(void *arg, instant until, uint64_t term); /* see EFFECT_STAY_FROZEN */
    void (*goal)(void *arg, const struct pg_goal *goal);
    void (*roster)(void *arg); /* the folder's cluster has more members, or revoked ones */
    void (*sync)(void *arg, const struct pg_sync_order *order);
    void (*sender)(void *arg, const struct sender_order *order);
    void (*permit)(void *arg, const struct log_permit *permit);
    bool (*take_log_report)(void *arg, struct log_report *report); /* in each turn; false: nothing is new */
    void (*route)(void *arg, const struct routing *route);
    void (*taken)(void *arg, const struct pg_sample *sample, bool may_scrub, uint16_t warm_list); /* after all effects of that sample */
    /* The following may block.  A worker calls them, one at a time, and a call can outlast loop_run(). */
    backup_drive *backup;
    uint32_t (*checkpoint_timeline)(void *arg); /* with `backup`: the timeline in pg_control; 0: not known */
    bool (*is_physical)(void *arg, const struct backup_success *unexamined); /* likewise */
    void (*examine_backups)(void *arg, struct backup_examination *exam);     /* likewise, but several at a time */
};

enum { LOOP_CLUSTERS_MAX = HUB_CLUSTERS_MAX };
struct loop_options {
    int n;
    struct folder *folders[LOOP_CLUSTERS_MAX]; /* stay the caller's, and must outlive the loop */
    struct loop_hand hands[LOOP_CLUSTERS_MAX]; /* all zero for a witness that keeps no WAL */
    bool realtime;                             /* ZeroMQ's threads; the calling thread: process_harden() */
};

enum loop_end {
    LOOP_STOPPED, /* loop_stop() */
    LOOP_FAILED,  /* the store could not be written */
    LOOP_FATAL,   /* EFFECT_FATAL: a twin; not to be started again without a person */
};

struct loop;
/* Takes the locks, loads the stores, binds the sockets, starts the cores (their first effects are performed here, the
 * hands included).  NULL and a problem when the only cluster cannot start; of several, one that cannot is logged and tried
 * again like one that halted. */
struct loop *loop_open(const struct loop_options *options, struct problem *err);
/* Until loop_stop(), or until no cluster runs.  It then waits a bounded time for the disk, and closes the links. */
enum loop_end loop_run(struct loop *loop);
void loop_close(struct loop **loop);

/* From any thread: gives every cluster a turn. */
void loop_wake(struct loop *loop);
/* From any thread: the newest sample of that cluster's PostgreSQL; replaces one not yet looked at. */
void loop_post_sample(struct loop *loop, int cluster, const struct pg_sample *sample);
/* From any thread, for a process with one cluster: a primary switches over (mesh/core/commands/departure.h).  Call it until
 * it returns true. */
bool loop_depart(struct loop *loop);
/* From any thread: every member of this process reports a refused reload, until the process is replaced. */
void loop_note_refused_reload(struct loop *loop);
/* From any thread or a signal handler.  The last heartbeat tells the other members that this one has stopped. */
void loop_stop(struct loop *loop);
/* The same without that heartbeat, for a process that is replaced at once. */
void loop_stop_for_reload(struct loop *loop);

#endif
