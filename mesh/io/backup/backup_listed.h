/* backup_listed.h: keeps what the last listing of a schedule's repository has shown.  No I/O and no clock.
 *
 * The primary alone writes run->listed, and the ledger carries it to the other members.  It outlasts listings that fail, and
 * a change of primary.  It ends with a fork, replaced data, a known gap or a failed test, and never makes up for what those
 * have found, because a listed name proves no readable file. */
#ifndef PGMESH_MESH_IO_BACKUP_BACKUP_LISTED_H
#define PGMESH_MESH_IO_BACKUP_BACKUP_LISTED_H

#include "mesh/io/backup/backup_ledger.h"

/* Tells whether the repository is known to have a good backup.  The arguments are those of backup_ledger_judge(). */
bool backup_listed_has_good(const struct backup_run *run, const struct backup_run *test,
                            const struct record *record, uint32_t gap);
/* Like backup_ledger_judge(), but a backup is also good if the listing has found it or a stand-in to be so. */
enum backup_verdict backup_listed_judge(const struct backup_run *run, const struct backup_run *test,
                                        const struct record *record, uint32_t gap);

/* What the primary knows apart from listings. */
struct backup_knowledge {
    const struct record *record;
    uint32_t gap;       /* from backup_ledger_find_gap() */
    lsn_t written;      /* the end of its WAL; 0: not known */
    lsn_t lost_end;     /* The archive cannot deliver WAL that ends here; 0: no such WAL is known. */
    bool lacks_archive; /* It archives nothing. */
};

/* Stores what speaks against the listed backups of a schedule. */
void backup_listed_review(struct backup_runs *runs, const struct backup_runs *tests,
                          const struct backup_schedules *schedules, int index,
                          const struct backup_knowledge *known);
/* Returns the question about a schedule for the next listing. */
struct backup_inquiry backup_listed_ask(const struct backup_schedule *s, const struct backup_run *run);
/* Stores the result of a listing.  `observed` is that of backup_ledger_judge().  Returns true if the listing shows that
 * the schedule's last backup does not lead to the present data. */
bool backup_listed_take(struct backup_run *run, enum backup_verdict observed, const struct record *record,
                        const struct backup_examination *exam, int index);

#endif
