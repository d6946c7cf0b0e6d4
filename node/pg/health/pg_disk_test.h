/* pg_disk_test.h: times a small write and flush on the WAL's disk, and on the data directory's if that is another.
 *
 * A standby that receives nothing flushes nothing, so only such a test shows whether its disk works.  The files have no
 * name or, where the file system needs one, a name that backups and rewinds skip.
 *
 * Each disk is tested by a child process (disk_tester.h).  One thread calls the functions that take a test, and these
 * never wait for a disk. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_DISK_TEST_H
#define PGMESH_NODE_PG_HEALTH_PG_DISK_TEST_H

#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/disk_tester.h"
#include "mesh/wire/pg.h"
#include "node/pg/plan/pg_work.h"
#include "policy/instant.h"

/* A test that ends with an I/O error, or finds the file system read-only, counts as having taken this long. */
enum { PG_DISK_TEST_FAILED_MS = 3600000 };

struct pg_disk_test {
    const char *data_dir; /* The caller sets this, and zeroes the rest. */
    struct pg_tested_disk {
        struct disk_tester tester;
        bool is_released; /* The last order was to close the file. */
        dev_t device;     /* 0: not known, or the data directory is on the WAL's disk */
        struct pg_disk_result {
            uint64_t tests;
            int64_t took_ms;
            int error;
            bool has_written;
        } result;
        instant ended;    /* the last test */
        int64_t slow_ms;  /* how long that took, */
        int64_t usual_ms; /* or the one before, if it was quicker */
    } disks[PG_WORK_DISKS];
};

/* Finds out whether the WAL's file system is nearly full, which it is not for a server without data.  Returns false if
 * that is unknown.  This may wait for the disk. */
bool pg_disk_test_check_space(const char *data_dir, bool *is_full);

/* Lets the children exit. */
void pg_disk_test_close(struct pg_disk_test *t);
/* Takes in the results that have arrived. */
void pg_disk_test_collect(struct pg_disk_test *t);

/* Tells whether it is too soon for another test.  On a disk that is steadily slow, tests in a row would make each of
 * PostgreSQL's flushes wait for one of them.  The rest lasts at most `most_ms`, and none follows a single stall. */
bool pg_disk_test_is_resting(const struct pg_disk_test *t, int64_t most_ms, instant now);
/* Requests a test of each disk on which none is under way.  A stopped server's files are not kept open. */
void pg_disk_test_request(struct pg_disk_test *t, bool is_stopped);
/* Closes the files and forgets the last test, so that the directory can be replaced or its volume unmounted. */
void pg_disk_test_release(struct pg_disk_test *t);
/* Takes a pause of this process, which has just ended, out of the times. */
void pg_disk_test_discount(struct pg_disk_test *t, int64_t paused_ms, instant now);
/* Returns how long the last test took or the current one has waited, whichever is more. */
uint32_t pg_disk_test_measure_ms(const struct pg_disk_test *t, instant now);
/* Describes the tests of one disk in `out`, and returns its device, or 0 if that is not known. */
dev_t pg_disk_test_describe(const struct pg_disk_test *t, int disk, instant now, struct pg_work_disk *out);

/* This times a small write and flush on each file system that holds only tablespaces.
 *
 * The result is a finding, and is no input of the rule for giving up.  A tablespace may hold nothing but old or temporary
 * data, so its sickness must neither cost the primary its sessions nor keep the last standby from taking over. */
struct pg_tablespace_test {
    struct disk_tester tester; /* It tests one file system after the other. */
    instant requested;
    int error;
    bool has_run;
    struct disk_health health;
};

/* Requests a test if one is due, and the data directory is complete in that phase. */
void pg_tablespace_test_request(struct pg_tablespace_test *t, const char *data_dir, enum pg_phase phase,
                                instant now);
/* Takes in the results that have arrived. */
void pg_tablespace_test_collect(struct pg_tablespace_test *t);
/* Returns the finding, or 0. */
uint64_t pg_tablespace_test_judge(struct pg_tablespace_test *t, int64_t patience_ms, bool is_cloning,
                                  instant now);

#endif
