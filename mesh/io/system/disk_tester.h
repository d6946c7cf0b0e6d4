/* disk_tester.h: runs the tests of one disk in a child process that nothing waits for.
 *
 * A thread that waits for a disk keeps its whole process from exiting, and so would hold up a reload or a stop.  The child
 * holds none of its parent's descriptors and is outside PostgreSQL's cgroup.  It exits when its test has ended and the
 * parent is gone.  No function here waits, and only one thread may use a tester. */
#ifndef PGMESH_MESH_IO_SYSTEM_DISK_TESTER_H
#define PGMESH_MESH_IO_SYSTEM_DISK_TESTER_H

#include <sys/types.h>

#include "mesh/io/util/file.h"
#include "policy/instant.h"

enum disk_kind { DISK_STATE, DISK_LOG, DISK_WAL, DISK_DATA, DISK_TABLESPACES };

struct disk_order {
    char directory[FILE_PATH_SIZE], data_dir[FILE_PATH_SIZE];
    bool is_stopped;   /* PostgreSQL does not run, so its directory may be replaced at any moment. */
    bool must_release; /* Instead of testing, close what the tests have kept open. */
};

struct disk_answer {
    bool is_final; /* Otherwise a timed step has begun. */
    bool has_released, has_written;
    int error;
    dev_t device, data_device; /* of the order's directories; 0: not known */
    instant at;
    int64_t took_ms; /* by the last step */
};

/* Both functions run in the child.  `release` may be NULL. */
struct disk_test {
    enum disk_kind kind;
    void (*run)(const struct disk_order *order, struct disk_answer *answer);
    void (*release)(void);
};

/* All zeros mean that there is no child yet. */
struct disk_tester {
    pid_t child; /* 0: none is left to be reaped */
    int socket;
    bool is_connected;
    int pending;   /* the orders without a final answer */
    bool has_step; /* The child has begun a timed step of the current order. */
    instant began; /* that step, or else the order */
};

/* Names a file that outlives this process.  Each child locks a byte of it, so that a disk is not tested again while a child
 * of the previous agent still waits for it. */
void disk_tester_set_lock_file(int fd);

/* Passes an order to the child, and starts one with the caller's file system identity if there is none.  Returns 0 or an
 * error number. */
int disk_tester_order(struct disk_tester *t, const struct disk_test *test, const struct disk_order *order);
/* Returns false if the child has said nothing more. */
bool disk_tester_receive(struct disk_tester *t, struct disk_answer *answer);
/* Returns how long the current step or order has waited, or 0 if there is none. */
int64_t disk_tester_measure_wait(const struct disk_tester *t, instant now);
/* Takes a pause of this process, which has just ended, out of that time. */
void disk_tester_discount(struct disk_tester *t, int64_t paused_ms, instant now);
/* Lets the child exit. */
void disk_tester_close(struct disk_tester *t);

/* A test calls this in the child just before it uses its disk.  The parent then restarts its clock. */
void disk_tester_begin_step(struct disk_answer *answer);

#endif
