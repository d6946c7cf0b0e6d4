/* pg_archive_doubt.h: remembers whose word counts on what is archived, and puts the other files in doubt at a promotion.
 *
 * That is the last answer of our primary, or this server's own marks during its tenure as the primary (pg_archive.h). */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_DOUBT_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_DOUBT_H

#include "mesh/wire/pg.h"
#include "node/pg/archive/pg_archive_rule.h"

struct hand;

/* Removes the "done" mark from files that the old primary may not have archived, and records any gap
 * (pg_archive_gap.h).  The worker calls this before a promotion, which must not go on if it returns false. */
bool pg_archive_doubt(struct hand *h);
/* Forgets how far the primary had archived when it was last asked.  The worker thread calls this after it has
 * replaced the data directory, because that answer does not describe the new WAL.  Logs a failure. */
bool pg_archive_forget(struct hand *h);

/* ---- for the archive thread ---- */

struct archived {
    member_id of; /* the primary that answered, or MEMBER_NONE */
    struct archive_answer said;
};
/* *is_unsaved tells, also to the next call, that the answer could not be written to state_dir. */
void pg_archive_doubt_save(struct hand *h, bool *is_unsaved, const struct archived *now);
struct archived pg_archive_doubt_load(struct hand *h);

/* `end` is the place of the segment that is being written. */
bool pg_archive_doubt_begin_tenure(struct hand *h, const struct wal_folder *wal, uint32_t timeline,
                                   uint64_t end, uint32_t segment_bytes);
bool pg_archive_doubt_end_tenure(struct hand *h);
/* Returns the position up to which the archive is known to be complete (pg_archive_reach.h). */
lsn_t pg_archive_doubt_find_reach(struct hand *h, const struct wal_folder *wal, struct pg_sample s,
                                  struct archive_answer answer);

struct archive_marking {
    const struct wal_folder *wal;
    struct archive_evidence e;
    bool dry; /* only count the changes */
    bool failed;
    int changed[WAL_STATUS_DONE + 1]; /* the number of files that got each status */
};
/* Gives each file in pg_wal the status that pg_archive_rule_mark() decides. */
bool pg_archive_doubt_mark(struct archive_marking *m);

#endif
