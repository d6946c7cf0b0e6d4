/* pg_upgrade_note.h: the options of an upgrade, rollback or restore, which are stored with its job in the record of the
 * data directory. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_NOTE_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_NOTE_H

#include "node/pg/datadir/pg_dir.h"
#include "node/pg/plan/data_record.h"

/* These are in the order of their kinds of job. */
enum pg_upgrade_how { PG_UPGRADE_COPY, PG_UPGRADE_LINK, PG_UPGRADE_BACK, PG_UPGRADE_RESTORE };
struct pg_upgrade_note {
    enum pg_upgrade_how how;
    uint64_t system_id;     /* the system identifier of the new data */
    dir_id id;              /* the ID in pgmesh-ID, the name of the new WAL and tablespace directories */
    char kept[PG_DIR_PATH]; /* for a rollback: the original path of the old data */
    unsigned tables;        /* for an upgrade: the number of tables that pg_upgrade will lock */
    bool no_rollback;       /* for an upgrade: no standby has to keep the old data for a rollback */
    uint32_t timeline;      /* for a restore: the timeline to replay */
    char to[48];            /* for a restore: the recovery target */
};

/* Records that the job is prepared.  Returns false with errno on failure, which is EBUSY if another job has begun. */
bool pg_upgrade_note_write(struct hand *h, const struct pg_upgrade_note *n)
    __attribute__((warn_unused_result));
void pg_upgrade_note_parse(const struct data_job *job, struct pg_upgrade_note *n);

/* Locks restore.lock in state_dir until this process exits, to show that a backup tool may be writing to the
 * new data directory.  Returns false with errno on failure. */
bool pg_upgrade_note_lock(struct hand *h);
/* Tells whether another process has locked restore.lock.  With `end`, also sends that process SIGTERM. */
bool pg_upgrade_note_is_locked(struct hand *h, bool end);

#endif
