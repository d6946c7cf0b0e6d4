/* pg_sight.h: decides what to do about the server on our data directory, from what the directory and its postmaster show.
 *
 * The table in pg_step.h assumes that PostgreSQL is in the state into which pgmesh has brought it.  But anybody may start,
 * stop, signal or restore a server, so pg_sight_judge() is asked first.  This file is pure. */
#ifndef PGMESH_NODE_PG_PLAN_PG_SIGHT_H
#define PGMESH_NODE_PG_PLAN_PG_SIGHT_H

#include "mesh/wire/pg.h"

/* A start or shutdown in which nothing has happened for this long is waiting for something that may never come. */
enum { PG_SIGHT_STANDSTILL_MS = 5000 };

/* The status line of postmaster.pid.  A postmaster writes it after it has read its configuration, and before it touches the
 * data.  A hot standby says "ready" like a primary.  With hot_standby off it says "standby", which counts as starting. */
enum pg_sight_status { STATUS_NONE, STATUS_STARTING, STATUS_READY, STATUS_STOPPING };

/* Whose the data directory is.  It is not the cluster's during an adoption, after a permanent pause, or if it has other data. */
enum pg_sight_owner { OWNER_UNKNOWN, OWNER_CLUSTER, OWNER_OTHER };

struct pg_sight {
    enum pg_goal_kind goal;
    enum pg_sight_status status;
    bool has_standby_signal;

    /* These describe a server that pgmesh has not started. */
    bool is_foreign;
    enum pg_sight_owner owner;
    bool has_our_settings; /* It has read pgmesh.conf, so it can acknowledge commits in this member's name. */
    bool has_promote_file;
    bool is_in_production; /* The control file does not say that it is a standby. */

    /* These describe our own server. */
    enum pg_phase phase;
    bool is_goal_reached;
    bool is_promotion_requested; /* perhaps by an earlier agent */
    int64_t standstill_ms;       /* how long a start or shutdown has not advanced */
    bool lacks_wal;              /* Replay has run out of WAL before the data are consistent. */
    bool has_wal_source;
    bool is_backup; /* backup_label or the control file says that the data are an unfinished backup. */
};

enum pg_sight_step {
    SIGHT_PURSUE_GOAL, /* The table in pg_step.h applies. */
    SIGHT_AWAIT_FOREIGN,
    SIGHT_SPARE_FOREIGN,
    SIGHT_STOP_FOREIGN,
    SIGHT_FENCE_FOREIGN,
    SIGHT_FINISH_SHUTDOWN,
    SIGHT_KILL,
    SIGHT_MARK_STANDBY,
    SIGHT_REPORT_STANDSTILL /* The table applies, and the status says how to end the start. */
};

struct pg_sight_verdict {
    enum pg_sight_step step;
    const char *
        text; /* What the status says, or "" if the phase says it all.  For a foreign server it follows its name. */
};

struct pg_sight_verdict pg_sight_judge(const struct pg_sight *s);
/* Tells whether the server accepts writes, or is on its way to doing so. */
bool pg_sight_may_write(const struct pg_sight *s);

#endif
