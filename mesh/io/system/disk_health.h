/* disk_health.h: turns the results of a disk's test writes into a finding, and logs each change of it. */
#ifndef PGMESH_MESH_IO_SYSTEM_DISK_HEALTH_H
#define PGMESH_MESH_IO_SYSTEM_DISK_HEALTH_H

#include "policy/lateness.h"

struct disk_health {
    struct lateness lateness;
    uint64_t finding;     /* enum preflight; 0: the disk is sound */
    const char *reported; /* the name under which the log has called it sick; NULL: it has not */
};

struct disk_facts {
    const char *name; /* "state", "data", "WAL", "log" or "tablespace" */
    uint64_t finding; /* that stands for this disk */
    int error;        /* of the last test; 0: it succeeded */
    bool is_untested; /* No recent test has ended, so the lack of an error means nothing. */
    bool is_cloning;  /* A long clone is under way, whose own load must not count against the disk. */
    int64_t waited_ms, patience_ms;
};

/* Overwrites the first block of a file and flushes it.  Returns 0 or an error number. */
int disk_health_write_block(int fd);
/* Returns ENOSPC or EROFS if the file system of that file accepts no new data, and otherwise 0. */
int disk_health_check_space(int fd);
/* Tells whether an error shows that the disk or its file system is broken. */
bool disk_health_is_failure(int error);
/* Returns the disk's finding, PREFLIGHT_DISK_UNTESTED if the error says nothing about the disk, or 0.  Call it several
 * times a second.  It does not use the disk. */
uint64_t disk_health_judge(struct disk_health *health, const struct disk_facts *facts, instant now);

#endif
