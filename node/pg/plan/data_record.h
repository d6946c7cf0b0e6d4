/* data_record.h: everything that the agent must remember about its data directory, because it cannot be observed.
 *
 * The record is stored as a whole (node/pg/state/pg_record.h), so a crash leaves either the old one or the new one.
 * Its zero value describes a host on which pgmesh has done nothing yet. */
#ifndef PGMESH_NODE_PG_PLAN_DATA_RECORD_H
#define PGMESH_NODE_PG_PLAN_DATA_RECORD_H

#include "policy/base.h"

enum { DATA_PATH_SIZE = 560 };

/* A job makes a new data directory beside the current one, and then swaps the two. */
enum data_job_kind {
    JOB_NONE,
    JOB_CREATE, /* The first data of a cluster, from initdb, a backup or an outside server. */
    JOB_CLONE,
    JOB_RELINK,
    /* An operator's command prepares the following jobs, and they replace the data of the whole cluster. */
    JOB_UPGRADE,
    JOB_UPGRADE_LINK,
    JOB_BACK, /* The rollback of an upgrade, or the undo of a restore. */
    JOB_RESTORE,
    JOB_KINDS
};

enum data_job_step {
    JOB_READY,      /* The command has prepared the job, which waits for the cluster's order. */
    JOB_BEGUN,      /* The new directory is incomplete. */
    JOB_MADE,       /* It is complete, and waits for the cluster to accept it. */
    JOB_MOVING_OUT, /* The old directory has yet to be moved away. */
    JOB_MOVING_IN,
    JOB_STEPS
};

struct data_job {
    enum data_job_kind kind;
    enum data_job_step step;
    dir_id id;          /* The new directory's id, which also names its WAL and tablespace directories. */
    uint64_t system_id; /* What identifies the new data of a command's job to the cluster. */
    bool keeps_old;     /* The old directory is left to the operator. */
    /* A swap records its paths, because a symbolic link at data_dir dangles between the two renames. */
    char root[DATA_PATH_SIZE], fresh[DATA_PATH_SIZE];
    char details[DATA_PATH_SIZE]; /* The command's options (node/pg/upgrade/pg_upgrade_note.h). */
};

/* Identifies diverged WAL that was copied to DATA.diverged.  It is outdated once the fork or pg_control has moved. */
struct data_saved_wal {
    uint32_t timeline;
    lsn_t fork, control;
};

/* Where the WAL of a crashed primary ends.  It holds while pg_control has the other three values. */
struct data_wal_end {
    uint64_t system_id;
    uint32_t timeline;
    lsn_t control, end;
};

/* A promotion that leaves the timeline of an outside server. */
struct data_cutover {
    bool is_set;
    uint32_t parent; /* The timeline that it leaves, or 0 if that is unknown. */
    lsn_t fork;
    bool is_proven;
};

struct data_record {
    uint64_t
        generation; /* It counts the writes, so that two processes cannot overwrite each other's changes. */

    /* These are set once in a member's life, so that `bootstrap` is never applied twice. */
    bool is_created, is_adopted, has_followed;
    bool owes_roles;             /* pgmesh's roles must be created when the server is next a primary. */
    struct data_cutover cutover; /* pgmesh has requested this promotion. */

    /* These describe the directory that is in place, and end with it. */
    dir_id id;         /* The id of the last clone or rewind. */
    bool is_torn;      /* No server may start, because a rewind may have changed only some files. */
    bool is_only_copy; /* A rewind found WAL that exists nowhere else, and could not save it. */
    bool is_unique;    /* A clone was refused, because the directory can be neither dropped nor renamed. */
    bool is_promoted_by_hand;
    dir_id distrusted; /* The id under which its WAL was found not to be the cluster's. */
    struct data_saved_wal saved;
    struct data_wal_end wal_end;
    struct data_cutover stranded; /* This promotion began a timeline and was interrupted. */

    struct data_job job;
};

#endif
