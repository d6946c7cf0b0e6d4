/* pg_process.h: the postmaster as a process: started inside the fence as PostgreSQL's user, watched by a pidfd, stopped,
 * killed, and confirmed dead to the last process; and what its directory says while nobody runs. */
#ifndef PGMESH_NODE_PG_SERVER_PG_PROCESS_H
#define PGMESH_NODE_PG_SERVER_PG_PROCESS_H

#include <sys/types.h>

#include "mesh/io/util/problem.h"
#include "mesh/wire/pg.h"
#include "node/pg/plan/pg_sight.h"

struct hand;
struct pg_config_state;

enum { PG_CONTROL_NONCE_SIZE = 65 };

/* What pg_controldata says. */
struct pg_control {
    uint64_t system_id;
    uint64_t data_id;  /* what the cluster has in its place (node/pg/state/pg_restores.h) */
    uint32_t timeline; /* of the last WAL that this directory is known to hold */
    lsn_t lsn;         /* a lower bound of its end */
    lsn_t checkpoint;  /* where the latest checkpoint record begins */
    lsn_t redo;        /* where recovery begins */
    bool clean;        /* "shut down" or "shut down in recovery" */
    bool standby;      /* "in archive recovery" or "shut down in recovery": a promotion has not finished */
    bool in_backup;    /* A clone or rewind has not yet replayed enough to be consistent. */
    bool checksums;    /* Data checksums are enabled. */
    bool is_minimal;   /* wal_level is minimal, as after pg_resetwal. */
    bool rewindable;   /* wal_log_hints or checksums */
    int64_t checkpoint_s; /* when its last checkpoint began, since 1970; 0: unknown */
    uint32_t segment_bytes;
    char nonce[PG_CONTROL_NONCE_SIZE]; /* A secret that initdb draws, in hexadecimal digits. */
    uint32_t max_connections, max_worker_processes, max_wal_senders, max_prepared,
        max_locks; /* the primary's */
};
bool pg_process_control(struct hand *h, struct pg_control *out, struct problem *err);
/* The same of another directory than ours. */
bool pg_process_control_of(struct hand *h, const char *data_dir, struct pg_control *out, struct problem *err);
/* Finds the highest timeline that has a history file in pg_wal, or 0.  If pg_wal cannot be read, returns false with errno
 * and leaves *top unchanged. */
bool pg_process_timeline_max(struct hand *h, uint32_t *top);

/* Can we run at all: programs, paths.  Whether they are of the version of the data is asked at each start. */
bool pg_process_check(struct hand *h, struct problem *err);
/* At the hand's start: takes over a postmaster of an earlier agent, or reads what lies there. */
void pg_process_find(struct hand *h);
/* Looks at the directory again: ABSENT, DOWN or BROKEN, with all the sample says of a stopped server. */
void pg_process_look(struct hand *h);
/* Returns the end of WAL that pg_rewind_await_order() has noted if pg_control is unchanged, or else its position. */
lsn_t pg_process_recall_wal_end(struct hand *h, const struct pg_control *c);

/* The live postmaster of this directory, whoever started it; 0: none. */
pid_t pg_process_server(struct hand *h);
/* Does our postmaster say in postmaster.pid that it accepts connections? */
bool pg_process_is_ready(struct hand *h);
/* Sets the status of that postmaster in *sight, and which signal files the directory has. */
void pg_process_observe(struct hand *h, pid_t postmaster, struct pg_sight *sight);
/* The live postmaster or single-user server, if we did not start it.  Any thread may ask. */
pid_t pg_process_foreign(struct hand *h);
/* May it be stopped?  Once in a member's life, when it is to adopt what it finds. */
bool pg_process_adopts(struct hand *h);

/* Forks the postmaster; configuration and signal file must stand.  The phase is STARTING afterwards. */
bool pg_process_start(struct hand *h, bool primary, struct problem *err);
/* standby.signal there (durably), or not. */
bool pg_process_signal_file(struct hand *h, bool present, struct problem *err);
bool pg_process_has_signal_file(struct hand *h);
/* Tells whether the data directory has a file of that name. */
bool pg_process_has_file(const struct hand *h, const char *name);
/* Re-read the configuration. */
void pg_process_reload(struct hand *h);
/* The same after pgmesh.conf has been written from `s`.  If that fails, h->conf is unchanged. */
bool pg_process_reconfigure(struct hand *h, const struct pg_config_state *s, struct problem *err);

/* Has the postmaster ended?  If so: kills what it left, reaps, disarms the guard; the phase is DOWN. */
bool pg_process_ended(struct hand *h);
/* Fences: every process, at once.  true when none is left (phase DOWN), false: some remain (phase STOPPING). */
bool pg_process_kill(struct hand *h, int wait_ms);

/* Removes a tree, or moves it: never follows a symbolic link out of it. */
bool pg_process_remove_tree(const char *path);

/* Small durable facts of the hand in state_dir: hand.NAME holding one line; NULL removes. */
bool pg_process_note(struct hand *h, const char *name, const char *text) __attribute__((warn_unused_result));
bool pg_process_noted(struct hand *h, const char *name, char *text, size_t size);

/* This state file holds the position of the checkpoint with which pgmesh last shut the primary down. */
#define PG_PROCESS_SHUTDOWN_NOTE "shutdown"

#endif
