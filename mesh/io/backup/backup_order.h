/* backup_order.h: how the event loop asks the agent to run a backup command, and what the agent finds out about backups. */
#ifndef PGMESH_MESH_IO_BACKUP_BACKUP_ORDER_H
#define PGMESH_MESH_IO_BACKUP_BACKUP_ORDER_H

#include "mesh/io/backup/backup_schedule.h"
#include "policy/wal_name.h"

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

/* A backup in a listing. */
struct backup_found {
    uint64_t ended_s;      /* 0: there is no such backup */
    uint64_t full_began_s; /* of the full backup on which it builds, or of itself */
    uint32_t timeline;     /* It ends on this timeline, at this position. */
    lsn_t lsn;
    bool has_files;
    bool is_good;                /* It leads to the present data. */
    char missing[WAL_NAME_SIZE]; /* the WAL file for lack of which it does not, or "" */
};

/* The part of an examination that concerns one schedule.  The first four fields are the question. */
struct backup_inquiry {
    bool is_asked, runs_pgbackrest;
    uint32_t command; /* its hash */
    struct backup_run run;
    struct backup_found own;
    bool lacks_later_wal; /* Another tool took the backup, and the repository lacks WAL that it needs. */
};

enum backup_exam_outcome {
    BACKUP_EXAM_POSTPONED,  /* It is not known yet what the repository ought to have. */
    BACKUP_EXAM_IMPOSSIBLE, /* The server archives with nothing that we can list. */
    BACKUP_EXAM_FAILED,
    BACKUP_EXAM_ANSWERED
};

/* The primary's examination of one repository.  The first two fields are the question. */
struct backup_examination {
    int repository; /* as in struct backup_tool */
    uint32_t timeline;
    struct backup_inquiry of[BACKUP_SCHEDULES_MAX];
    enum backup_exam_outcome outcome;
    struct problem why; /* of a failure */
    uint64_t at;
    struct backup_found newest; /* among the good ones */
    int pause_ms;               /* until the next examination */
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
