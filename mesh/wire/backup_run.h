/* backup_run.h: what database members tell each other about scheduled backups (mesh/io/backup/backup_ledger.h). */
#ifndef PGMESH_MESH_WIRE_BACKUP_RUN_H
#define PGMESH_MESH_WIRE_BACKUP_RUN_H

#include "policy/base.h"

enum { BACKUP_SCHEDULES_MAX = 4, BACKUP_NEVER_GOOD_MAX = 2 };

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

/* Which good backup the listing of a repository has shown. */
enum backup_standing {
    BACKUP_NOT_LISTED,
    BACKUP_SPARE,    /* One that does not save the schedule a repetition. */
    BACKUP_STAND_IN, /* One that counts in place of the schedule's own. */
    BACKUP_OWN
};

/* What a primary knows of a schedule's repository (mesh/io/backup/backup_listed.h).  Older versions send all zeros. */
struct backup_listed {
    uint64_t term, serial; /* of the last change, which order the copies */
    uint64_t at;           /* when the last complete listing began; 0: the repository was not examined */
    uint64_t success;      /* the serial number of the schedule's success at that time */
    uint8_t standing;      /* enum backup_standing */
    uint64_t backup_at;    /* These three tell where that backup ended. */
    uint32_t timeline;
    lsn_t lsn;
    uint64_t newest_at; /* when the newest good backup ended, whoever took it; 0: there is none */
    uint8_t is_missing; /* The schedule's backup is not there, or not all that it builds on. */
    uint8_t never_good; /* So many backups in a row were not good even in their first listing. */
    uint8_t has_failed; /* A later listing has failed. */

    /* The listing vouches for no backup whose full one began before this time, or that ends before this position. */
    uint64_t distrusted_until;
    lsn_t lost_end;

    uint32_t
        command; /* the hash of the last command whose backup was found, and which therefore runs pgBackRest */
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
    /* Only version 0.6 sets this.  A restore has discarded the success, and the backup of this time counts in its place. */
    uint64_t substitute_at;
    struct backup_listed listed;
};

/* Tells whether the last listing has found the success to be good, or a stand-in for it. */
static inline bool backup_run_is_covered(const struct backup_run *run)
{
    return run->listed.standing >= BACKUP_STAND_IN && run->listed.success == run->success.serial &&
           run->verdict != BACKUP_UNRESTORABLE;
}

/* Returns the time of the backup that counts in place of the success, or 0. */
static inline uint64_t backup_run_find_stand_in(const struct backup_run *run)
{
    if (!backup_run_is_covered(run))
        return run->substitute_at;
    return run->listed.standing == BACKUP_STAND_IN ? run->listed.backup_at : 0;
}

struct backup_runs {
    uint8_t n;
    struct backup_run of[BACKUP_SCHEDULES_MAX];
};

#endif
