/* backup_run.h: what database members tell each other about scheduled backups (mesh/io/backup/backup_ledger.h). */
#ifndef PGMESH_MESH_WIRE_BACKUP_RUN_H
#define PGMESH_MESH_WIRE_BACKUP_RUN_H

#include "policy/base.h"

enum { BACKUP_SCHEDULES_MAX = 4 };

/* Backups and test restores are scheduled alike, and each kind has a ledger of its own. */
enum backup_kind { BACKUP_TAKE, BACKUP_TEST, BACKUP_KINDS };

/* Whether a backup leads to the present data, or why it is not known to. */
enum backup_verdict {
    BACKUP_GOOD,
    BACKUP_NONE,
    BACKUP_REPLACED,
    BACKUP_FORKED,
    BACKUP_GAP,
    BACKUP_UNRESTORABLE
};

/* Whether a backup can replay WAL.  For one backup this only increases. */
enum backup_nature {
    BACKUP_UNEXAMINED, /* An older version took it, or PostgreSQL could not be asked. */
    BACKUP_UNSEEN,     /* PostgreSQL saw no base backup while the command ran, as with pg_dump. */
    BACKUP_PHYSICAL
};

/* Within one run the state only increases. */
enum backup_state {
    BACKUP_NEVER,
    BACKUP_ASSIGNED,
    BACKUP_RUNNING,
    BACKUP_INTERRUPTED,
    BACKUP_FAILED,
    BACKUP_SUCCEEDED
};

/* Times are seconds since 1970. */
struct backup_success {
    uint64_t serial; /* of its run; 0: there is none */
    uint64_t finished_at;
    uint32_t duration_s;
    member_id member;
};

/* The latest run of one schedule, and its latest success. */
struct backup_run {
    uint32_t schedule; /* a hash of its name */
    uint64_t term, serial;
    uint64_t assigned_at;
    member_id member;
    bool on_primary;
    uint8_t state; /* enum backup_state */
    uint8_t attempt;
    uint8_t exit_status;
    struct backup_success success;
    uint32_t success_timeline; /* That backup needs no WAL beyond this timeline and position; 0: not known. */
    lsn_t success_lsn;
    uint64_t success_term,
        success_system_id; /* when it began or was carried over a restore, and into which data; 0: not known */
    uint8_t verdict;       /* enum backup_verdict: what a primary has found against it */
    uint64_t
        tested; /* the serial number of the backup that a test restores, or that a backup replaces after its test failed */
    uint8_t nature;    /* enum backup_nature, of the success */
    uint8_t is_repeat; /* pgmesh has started this run of its own accord, so it must expire nothing. */
    /* A restore has discarded the success, and the backup of this time, which that restore used, counts in its place. */
    uint64_t substitute_at;
};

struct backup_runs {
    uint8_t n;
    struct backup_run of[BACKUP_SCHEDULES_MAX];
};

#endif
