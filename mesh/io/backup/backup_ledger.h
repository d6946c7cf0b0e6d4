/* backup_ledger.h: which backup ran last, and which one is due.  No I/O and no clock.
 *
 * Only the primary assigns a run, and one at a time.  Every database member repeats the newest run that it knows of in its
 * heartbeats, so a new primary continues where the old one stopped.  Runs are ordered by term and serial number, never by
 * time, because the clocks of two primaries may differ.  `runs->of[i]` belongs to `schedules->of[i]`. */
#ifndef PGMESH_MESH_IO_BACKUP_BACKUP_LEDGER_H
#define PGMESH_MESH_IO_BACKUP_BACKUP_LEDGER_H

#include "mesh/io/backup/backup_order.h"
#include "policy/record.h"

enum {
    BACKUP_ATTEMPTS_MAX = 5,
    BACKUP_CLOCK_SKEW_S = 3600, /* a run that seems to be further in the future was timed by a wrong clock */
    BACKUP_LEDGER_TEXT = 2048
};

/* Keeps the runs of these schedules, in their order. */
void backup_ledger_align(struct backup_runs *runs, const struct backup_schedules *schedules);
/* Takes what is newer in another database member's heartbeat.  An assignment in the current term counts only if that member
 * is the primary. */
void backup_ledger_merge(struct backup_runs *runs, const struct backup_runs *heard, bool from_primary,
                         uint64_t term);

/* The index of the run that is assigned or running; -1: none. */
int backup_ledger_find_active(const struct backup_runs *runs);
/* When the schedule's next run is due, which may be in the past; 0: never. */
uint64_t backup_ledger_find_next(const struct backup_schedule *s, const struct backup_run *run, uint64_t now);
/* The index of the schedule that has been due for the longest time; -1: none is, or a run is active. */
int backup_ledger_find_due(const struct backup_runs *runs, const struct backup_schedules *schedules,
                           uint64_t now);
/* Begins the next run.  The caller chooses its member. */
void backup_ledger_assign(const struct backup_schedule *s, struct backup_run *run, uint64_t term,
                          uint64_t now);
/* Begins the next test restore of `backup`.  The test's own verdict keeps the damage that an earlier test has found,
 * until one succeeds. */
void backup_ledger_assign_test(const struct backup_schedule *s, struct backup_run *test,
                               const struct backup_run *backup, uint64_t term, uint64_t now);
void backup_ledger_finish(struct backup_run *run, uint8_t exit_status, uint64_t now);

/* What the primary knows against the archive. */
struct backup_archive {
    lsn_t gap_end; /* It lacks WAL that ends here; 0: no such WAL is known. */
    bool
        has_gap; /* It lacks WAL, and unless `gap_end` shows otherwise, from just before the last promotion. */
    bool is_in_doubt; /* It may lack WAL from just before the last promotion. */
    bool
        lacks_history; /* It may have no history files for skipped timelines, and a restore stops before those. */
};
/* Returns the newest timeline to which the archive may not lead, or 0. */
uint32_t backup_ledger_find_gap(const struct record *record, struct backup_archive archive);
/* Decides from what we have observed whether a schedule's last backup leads to the present data.  `test` is the schedule's last
 * test restore, and `gap` is the primary's result of the function above.  What cannot be shown is not good.
 * The primary stores the result in run->verdict, because a gap or a failed test is reported only for a while. */
enum backup_verdict backup_ledger_judge(const struct backup_run *run, const struct backup_run *test,
                                        const struct record *record, uint32_t gap);
/* Tells whether the last run of a test restore has found damage. */
bool backup_ledger_has_disproved(const struct backup_run *test);
/* Tells whether a schedule's good backup is affected by the damage that the test of another one has found. */
bool backup_ledger_is_affected(const struct backup_schedule *s, const struct backup_run *run,
                               const struct backup_damage *damage);
/* Returns the index of the schedule whose stored verdict calls for a new backup at once, or -1.  Without `has_archive`, a
 * new backup would not cure a gap. */
int backup_ledger_find_owed(const struct backup_runs *runs, const struct backup_runs *tests,
                            const struct backup_schedules *schedules, uint64_t term, bool has_archive);
/* Tells whether a schedule's next backup would otherwise build on a damaged one. */
bool backup_ledger_must_be_full(const struct backup_runs *runs, const struct backup_schedules *schedules,
                                int index);
/* Tells whether a schedule's present run must expire no older backup.  `is_rebuilt` tells that the cluster was created
 * from a backup. */
bool backup_ledger_must_keep_older(const struct backup_runs *runs, const struct backup_runs *tests,
                                   const struct backup_schedules *schedules, int index, bool is_rebuilt);
/* Returns why a backup no longer counts, or NULL if it is good or there is none. */
const char *backup_ledger_explain(const struct backup_run *run, enum backup_verdict verdict);
/* Should there be a newer successful backup by now? */
bool backup_ledger_is_overdue(const struct backup_runs *runs, const struct backup_schedules *schedules,
                              int index, uint64_t now);

/* The contents of state/backups.  A line that cannot be read ends the list.  Later fields follow the runs in lines of
 * their own, because an older version stops at a line of any other length. */
void backup_ledger_print(char out[static BACKUP_LEDGER_TEXT], const struct backup_runs *runs);
void backup_ledger_parse(struct backup_runs *runs, const char *text);

#endif
