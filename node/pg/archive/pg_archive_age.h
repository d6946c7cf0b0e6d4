/* pg_archive_age.h: finds the time up to which commits are archived, and enforces archive_within.
 *
 * That is the time of the first commit in the unarchived WAL, or the present if there is none.  pgmesh's test writes do
 * not count.  PostgreSQL's archive_timeout does count them, and so would archive a segment of an idle database in every
 * interval. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_AGE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_AGE_H

#include "node/pg/server/pg_wal_status.h"
#include "policy/base.h"

struct hand;

enum { ARCHIVE_TEST_XIDS = 32 };

/* The state of the search, which reads each record once. */
struct archive_age {
    lsn_t archived;       /* the start of the first unarchived segment */
    lsn_t previous, next; /* the start and the end of the record that was read last */
    bool is_found;        /* That record is a commit that counts. */
    int64_t until_s;      /* the Unix time that the search has reached, or 0 */
    uint32_t test_xids[ARCHIVE_TEST_XIDS];
    unsigned n_tests;
};

/* The archive thread calls the first when our server changes its phase, and the second every few seconds on a primary. */
void pg_archive_age_forget(struct hand *h, struct archive_age *age);
void pg_archive_age_watch(struct hand *h, struct archive_age *age, const struct wal_folder *wal);

#endif
