/* station_disks.h: tests the disks of the state directory and of PostgreSQL's log.
 *
 * A member at rest writes nothing, so without a test a dead disk would show only in the next election.  The vote file is
 * not used for this, because a member stops when it cannot write that. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_DISKS_H
#define PGMESH_MESH_IO_MEMBER_STATION_DISKS_H

#include <stdatomic.h>

#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/workers.h"

struct station;

struct station_disk {
    struct job job;
    int dir_fd, job_error; /* These belong to the job while it runs. */
    const char *data_dir;
    atomic_bool awaits_data; /* The job is using the data disk, so its wait says nothing about this one. */
    int error;               /* of the last test */
    uint64_t stores_before;  /* the number of the vote file's last write before the tests began to fail */
    instant began;           /* of the current test or the last one; never: there has been none */
    struct disk_health health;
};

/* Collects the tests that have ended.  If the station runs, starts those that are due, and informs the core. */
void station_tend_disks(struct station *s, instant now);

#endif
