/* pg_work.h: decides whether a PostgreSQL that does not answer is working or stuck.
 *
 * The decision compares two readings of the kernel's counters.  Both must have been taken after the server became late,
 * so that what a disk completed before it stalled does not count.  This file is pure. */
#ifndef PGMESH_NODE_PG_PLAN_PG_WORK_H
#define PGMESH_NODE_PG_PLAN_PG_WORK_H

#include <stdint.h>

enum { PG_WORK_DISKS = 2 }; /* the WAL's, and the data directory's */
enum { PG_WORK_QUEUES = 32 };

/* What PostgreSQL has not done in time. */
enum pg_late { PG_LATE_NOTHING, PG_LATE_LOGIN, PG_LATE_WRITE, PG_LATE_START };

/* A block device that has requests in flight. */
struct pg_work_queue {
    char name[32];
    uint64_t operations; /* completed so far */
};

struct pg_work_disk {
    uint64_t operations, writes, bytes; /* completed so far; all 0 if that is not known */
    uint64_t reads;                     /* likewise */
    uint64_t tests;                     /* our own test flushes that have ended */
    bool is_tested;                     /* One is under way. */
    bool has_failed;                    /* The last one ended with an I/O error. */
    bool is_unmetered;                  /* The kernel has no counters that cover this disk. */
    bool is_backlogged;                 /* Several requests are waiting, or that is not known. */
    int error;                          /* of the last test */
    bool has_written;                   /* The last one reached the disk. */
    int64_t waited_ms;                  /* by the one that is under way */

    /* If the counters are those of the whole host, these are its busy devices. */
    int n_queues;
    struct pg_work_queue queues[PG_WORK_QUEUES];
};

struct pg_work_reading {
    struct pg_work_disk disks[PG_WORK_DISKS];
    uint64_t queued_us;    /* for how long any of PostgreSQL's processes has waited for a processor */
    uint64_t throttled_us; /* for how long a CPU quota has held them back */
    uint64_t run_us;       /* the processor time of the postmaster's present children */
    bool is_crowded;       /* More of them are runnable than there are processors. */
    bool awaits_disk;      /* One of them waits for a disk, or their states are not known. */
    bool is_suspended;     /* A signal has suspended the postmaster. */
};

/* Tells whether PostgreSQL worked in the `window_ms` between two readings.  A test flush must have been requested at
 * the time of the first. */
bool pg_work_is_seen(enum pg_late late, const struct pg_work_reading *before,
                     const struct pg_work_reading *after, int64_t window_ms);
/* Tells whether work that was seen explains the lateness.  It does not if PostgreSQL waits for a disk that completes less
 * than any sound one would. */
bool pg_work_is_load(const struct pg_work_reading *before, const struct pg_work_reading *after,
                     int64_t window_ms);
/* Tells whether the disk is saturated with reads.  They are not replicated, so no standby shows whether its disk would bear
 * them better.  That explains late writes, but not their absence: a disk that has stopped writing may go on reading. */
bool pg_work_is_read_load(const struct pg_work_reading *before, const struct pg_work_reading *after,
                          int64_t window_ms);

#endif
