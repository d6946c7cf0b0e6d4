/* backup_order.h: how the event loop asks the agent to run a backup command, and what the agent finds out about backups. */
#ifndef PGMESH_MESH_IO_BACKUP_BACKUP_ORDER_H
#define PGMESH_MESH_IO_BACKUP_BACKUP_ORDER_H

#include "mesh/io/backup/backup_schedule.h"

/* The exit statuses of a test restore.  Any other failure says nothing about the backup. */
enum { BACKUP_EXIT_UNRESTORABLE = 3, BACKUP_EXIT_NO_ROOM = 4 };

struct backup_order {
    const struct backup_schedule *schedule;
    const struct backup_run *run;
    const struct backup_run *backup; /* a test restore: the run that holds the success to be tested */
    member_id primary;
    uint32_t timeline;
    bool may_start;       /* otherwise it only asks what became of the command */
    bool must_be_full;    /* The backups on which it would build may be damaged. */
    bool must_keep_older; /* It must expire no backup. */
};

/* What PostgreSQL has seen of a backup. */
struct backup_evidence {
    enum backup_nature nature;
    uint32_t timeline; /* The base backup ended on this timeline, at this position; 0: not known. */
    lsn_t lsn;
};

/* Which backups contain or need the part that a test restore has found damaged.  All zeros mean only the tested one. */
struct backup_damage {
    int repository;            /* as in struct backup_tool */
    uint64_t after_s, until_s; /* those that ended in this time, */
    lsn_t wal_end;             /* and those that end before this position */
};

/* The timelines from which a restore or an undo has made the present data. */
enum { BACKUP_ANCESTORS_MAX = 32 };
struct backup_origin {
    uint64_t system_id; /* These two are of the data that it made; 0: there was no restore. */
    uint32_t timeline;
    uint64_t backup_at; /* the time of the backup that it used; 0: it used none */
    int n_ancestors;
    struct backup_ancestor {
        uint32_t timeline;
        lsn_t end;
    } ancestors[BACKUP_ANCESTORS_MAX];
    int repository; /* of the backup that it used; 0: not known */
};

struct backup_result {
    enum { BACKUP_COMMAND_ABSENT, BACKUP_COMMAND_RUNS, BACKUP_COMMAND_EXITED } state;
    uint8_t exit_status;
    uint64_t finished_at;
    char error[200]; /* the line of its output that best explains a failure */
    bool is_idle;    /* nothing is left to stop, so another call without an order would do nothing */
    struct backup_evidence
        evidence; /* of a command that has succeeded, or may have failed only after its backup */
    struct backup_damage damage; /* of a test that has ended with BACKUP_EXIT_UNRESTORABLE */
};

/* Starts the command of a run at most once, and stops the command of any other run; with `order` NULL, of every run.  It is
 * called repeatedly, and never waits for a command. */
typedef void backup_drive(void *arg, enum backup_kind kind, const struct backup_order *order,
                          struct backup_result *result);

#endif
