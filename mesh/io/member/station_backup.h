/* station_backup.h: a member's part in scheduled backups.  Every member keeps the ledger for its status, the primary assigns
 * runs, and the assigned member runs the command. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_BACKUP_H
#define PGMESH_MESH_IO_MEMBER_STATION_BACKUP_H

#include "mesh/io/backup/backup_ledger.h"
#include "mesh/io/backup/backup_order.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file.h"
#include "policy/instant.h"

struct core;
struct station;
struct json_t;
struct pg_sample;

/* One call of the agent's backup functions.  They use files, so a worker calls them, with copies of what they need. */
struct backup_call {
    struct job job;
    bool has_order, reads_timeline;
    struct backup_order order;
    struct backup_schedule schedule;
    struct backup_run run, backup;
    struct backup_result result;
    uint32_t timeline;
    struct backup_run examined; /* It examines this success, unless there is none. */
    bool is_physical;
};

/* Whenever one of these changes, a repository is listed at once. */
struct listing_occasion {
    uint64_t term;
    int repository;
    uint32_t schedules[BACKUP_SCHEDULES_MAX];
    uint64_t successes[BACKUP_SCHEDULES_MAX];
};

/* The listings of one repository (station_listing.c). */
struct station_listing {
    const struct station *station;
    struct job job;
    struct backup_examination exam;
    struct listing_occasion occasion;
    bool is_outdated; /* The occasion has changed since the last listing began. */
    bool has_failed;
    instant due, awaited_since;
};

/* The state of one enum backup_kind. */
struct station_backups {
    const struct station *station;
    enum backup_kind kind;
    uint64_t roster;      /* digest of the roster from which the schedules were read */
    instant roster_since; /* when that roster was first seen */
    struct backup_schedules schedules;
    struct backup_runs runs;
    char saved[BACKUP_LEDGER_TEXT]; /* the runs as the core has them */
    bool is_unsaved;                /* the disk does not have them yet */
    bool has_witness_log;           /* noted with them, because the last save comes after the core has gone */
    struct job save;
    char saving[BACKUP_LEDGER_TEXT], path[FILE_PATH_SIZE]; /* of that job */
    bool must_flush, has_failed;                           /* likewise */
    bool is_unread; /* The file could not be read, and we know of no success that is worth more. */
    struct backup_call call;
    bool needs_timeline; /* a run is due, so the next call reads the timeline of the last checkpoint */
    struct station_listing listings[BACKUP_SCHEDULES_MAX];
    bool awaits_listing[BACKUP_SCHEDULES_MAX]; /* by schedule; a listing may yet spare it a repetition */
    /* For each schedule, the end of the last backup that we have examined, and of the last that we called no base. */
    uint64_t examined_at[BACKUP_SCHEDULES_MAX], doubted_at[BACKUP_SCHEDULES_MAX];
    instant tended, failed_since;
    uint64_t term;
    uint32_t handed_timeline; /* the last one on which a switchover to this member was ordered */
    uint64_t postponed_in;    /* the last term in which a postponed run was logged */
    bool lacks_archive;       /* This primary's WAL is not archived, */
    instant archive_since;    /* and since when that has been so, or not so. */
    instant leads_since;      /* as the ready primary of `term`; never: it is not */
    instant active_since;     /* when the active run was first seen */
    uint64_t active_serial;
    int active;
    instant unfit_since;     /* this member cannot run its backup; never: it can */
    instant succeeded_since; /* when its command was first seen to have succeeded */
};

void station_start_backups(struct station *s);
void station_tend_backups(struct station *s, instant now);
/* Sets sample->backup_reach, before the core sees the sample. */
void station_find_backup_reach(const struct station *s, struct pg_sample *sample);
/* Has a worker write the ledger, if it has changed. */
void station_save_backups(struct station *s);
bool station_backups_are_busy(const struct station *s);
/* The field "backup" of the status. */
struct json_t *station_describe_backups(struct station *s);

/* ---- station_listing.c ---- */
/* Takes the results of the listings that have ended, and starts those that are due. */
void station_tend_listings(struct station *s, instant now);

/* ---- station_verdict.c ---- */
/* Stores the verdicts, and marks the schedules that are owed or held.  `is_archive_known` tells that `lacks_archive` has
 * been steady for long enough to act on it. */
void station_judge_backups(struct station *s, bool is_archive_known);

bool station_is_leading(const struct core *c);
/* Stores what a listing has shown of one schedule. */
void station_take_examination(struct station *s, const struct backup_examination *exam, int index);
/* Damage does not depend on the record, so the member that has found it stores the verdicts.  That of the tested backup
 * follows from the test's own run. */
void station_withdraw_affected(struct station *s, int tested, struct backup_damage damage);
/* Returns the index of a good backup that nobody has watched, and that we have not examined yet, or -1. */
int station_find_unexamined(const struct core *c, const struct station_backups *b);
/* Takes what the call that has just ended has found out about earlier backups. */
void station_take_findings(struct station_backups *b);

#endif
