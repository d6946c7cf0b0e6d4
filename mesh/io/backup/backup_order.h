/* backup_order.h: how the event loop asks the agent to run a backup command. */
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
    bool may_start; /* otherwise it only asks what became of the command */
};

struct backup_result {
    enum { BACKUP_COMMAND_ABSENT, BACKUP_COMMAND_RUNS, BACKUP_COMMAND_EXITED } state;
    uint8_t exit_status;
    uint64_t finished_at;
    char error[200]; /* the line of its output that best explains a failure */
    bool is_idle;    /* nothing is left to stop, so another call without an order would do nothing */
};

/* Starts the command of a run at most once, and stops the command of any other run; with `order` NULL, of every run.  It is
 * called repeatedly, and never waits for a command. */
typedef void backup_drive(void *arg, enum backup_kind kind, const struct backup_order *order,
                          struct backup_result *result);

#endif
