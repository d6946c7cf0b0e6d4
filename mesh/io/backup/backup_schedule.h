/* backup_schedule.h: backup schedules, which are stored as cluster-wide parameters:
 *
 *     pgmesh.backup_NAME_command = cron=30 2 * * sun;on=primary;since=1798250000;now=0;run=COMMAND
 *
 * "every=6h" can take the place of "cron=".  "now" is the time of one additional run; 0: there is none; 1: it is `since`.  Version 0.2
 * reads any other time as 0.  Every released version treats a parameter whose name ends in "_command" as one
 * that runs a program: it takes an admin, or two, and HTTP can neither set nor read it.  The times are part of the same value,
 * because whoever can run a backup more often can also make the older ones expire.
 *
 * Test restores add " #test=INTERVAL;rate=MB;from=SOURCE", which older versions pass to the shell as a comment. */
#ifndef PGMESH_MESH_IO_BACKUP_BACKUP_SCHEDULE_H
#define PGMESH_MESH_IO_BACKUP_BACKUP_SCHEDULE_H

#include "mesh/io/backup/backup_command.h"
#include "mesh/io/backup/cron.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/wire/backup_run.h"

enum { BACKUP_WHEN_SIZE = 64 };

struct backup_schedule {
    char name[NAME_SIZE];
    uint32_t id;
    bool valid; /* otherwise it is only shown */
    char when[BACKUP_WHEN_SIZE];
    uint32_t every_s; /* 0: `cron` applies */
    struct cron cron;
    bool on_standby;
    uint64_t since;    /* no regular run is due until after this time */
    uint64_t extra_at; /* when one additional run is due; 0: there is none */
    char command[CONFIG_PARAMETER_SIZE];
    struct backup_tool tool;
    char test_when[BACKUP_WHEN_SIZE];      /* the interval of its test restores; "": there are none */
    uint32_t test_rate;                    /* in MB per second */
    char test_from[CONFIG_PARAMETER_SIZE]; /* as --from of "pgmesh restore"; "": pgBackRest */
    bool is_owed, is_held; /* These are not stored: a run is due at once; no run can be made for now. */
};
struct backup_schedules {
    int n;
    struct backup_schedule of[BACKUP_SCHEDULES_MAX];
};

bool backup_schedule_set_name(struct backup_schedule *s, const char *name, struct problem *err);
/* `when` is a time span if `every`, and otherwise a cron expression. */
bool backup_schedule_set_times(struct backup_schedule *s, bool every, const char *when, struct problem *err);
bool backup_schedule_set_command(struct backup_schedule *s, const char *command, struct problem *err);
/* `rate` and `from` may be NULL. */
bool backup_schedule_set_test(struct backup_schedule *s, const char *when, const char *rate, const char *from,
                              struct problem *err);
/* Returns the schedule of its test restores, which is not valid if there are none. */
struct backup_schedule backup_schedule_derive_test(const struct backup_schedule *s);
/* The parameter that stores it. */
bool backup_schedule_write(const struct backup_schedule *s, struct config_parameter *out,
                           struct problem *err);
/* false: the parameter is not a schedule. */
bool backup_schedule_read(struct backup_schedule *s, const struct config_parameter *p);
/* Those in force, by name.  false: out of memory. */
bool backup_schedules_read(struct backup_schedules *out, const struct roster *r);

/* When it is next due, if it last ran at `after`; 0: never. */
uint64_t backup_schedule_find_next(const struct backup_schedule *s, uint64_t after);
/* For a schedule that takes the place of `old` at the time `s->since`: a backup that `old` owes stays due, and regular runs are
 * not postponed.  `succeeded_at` is the time of the last good backup, or 0. */
void backup_schedule_inherit(struct backup_schedule *s, const struct backup_schedule *old,
                             uint64_t succeeded_at);

#endif
