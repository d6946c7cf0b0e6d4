/* pg_disk_test.h: times a small write and flush on the WAL's disk, and on the data directory's if that is another.
 *
 * A standby that receives nothing flushes nothing, so only such a test shows whether its disk works.  The files have no
 * name or, where the file system needs one, a name that backups and rewinds skip.
 *
 * One thread runs the tests and may wait for any length of time; the functions
 * by which other threads follow them never wait for a disk. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_DISK_TEST_H
#define PGMESH_NODE_PG_HEALTH_PG_DISK_TEST_H

#include <pthread.h>
#include <sys/types.h>

#include "node/pg/plan/pg_work.h"
#include "policy/instant.h"

/* A test that ends with an I/O error, or finds the file system read-only, counts as having taken this long. */
enum { PG_DISK_TEST_FAILED_MS = 3600000 };

struct pg_disk_test {
    const char *data_dir;
    int files[PG_WORK_DISKS]; /* Only the testing thread uses these. */
    bool has_name[PG_WORK_DISKS];

    pthread_mutex_t lock; /* protects the rest, and is never held during a file operation */
    pthread_cond_t changed;
    bool is_requested, is_stopped, must_release, must_end;
    instant began;    /* of the test that is under way */
    instant ended;    /* the last test of all disks */
    int64_t slow_ms;  /* how long that took, */
    int64_t usual_ms; /* or the one before, if it was quicker */
    struct pg_disk_result {
        dev_t device; /* 0: not known */
        uint64_t tests;
        int64_t took_ms;
        int error;
        bool is_tested, has_written;
    } results[PG_WORK_DISKS];
};

/* Tells whether the WAL's file system is nearly full.  This may wait for the disk. */
bool pg_disk_test_is_full(const char *data_dir);

void pg_disk_test_init(struct pg_disk_test *t, const char *data_dir);
/* Runs the requested tests in the calling thread, and returns after pg_disk_test_end(). */
void pg_disk_test_serve(struct pg_disk_test *t);
void pg_disk_test_end(struct pg_disk_test *t);
void pg_disk_test_destroy(struct pg_disk_test *t);

/* Tells whether it is too soon for another test.  On a disk that is steadily slow, tests in a row would make each of
 * PostgreSQL's flushes wait for one of them.  The rest lasts at most `most_ms`, and none follows a single stall. */
bool pg_disk_test_is_resting(struct pg_disk_test *t, int64_t most_ms, instant now);
/* Requests one test of each disk, to begin when no other is under way.  A stopped server's files are not kept open. */
void pg_disk_test_request(struct pg_disk_test *t, bool is_stopped);
/* Closes the files and forgets the last test, so that the directory can be replaced or its volume unmounted. */
void pg_disk_test_release(struct pg_disk_test *t);
/* Takes a pause of this process, which has just ended, out of the times. */
void pg_disk_test_discount(struct pg_disk_test *t, int64_t paused_ms, instant now);
/* Returns how long the last test took or the current one has waited, whichever is more. */
uint32_t pg_disk_test_measure_ms(struct pg_disk_test *t, instant now);
/* Describes the tests of one disk in `out`, and returns its device, or 0 if that is not known. */
dev_t pg_disk_test_describe(struct pg_disk_test *t, int disk, instant now, struct pg_work_disk *out);

#endif
