/* station_disks.h: tests the disks of the state directory and of PostgreSQL's log.
 *
 * A member at rest writes nothing, so without a test a dead disk would show only in the next election.  The vote file is
 * not used for this, because a member stops when it cannot write that. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_DISKS_H
#define PGMESH_MESH_IO_MEMBER_STATION_DISKS_H

#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/disk_tester.h"

struct station;

struct station_disk {
    /* The clusters of a witness whose directories share a device all use the tester of the first. */
    struct disk_tester tester;
    struct station_disk *asker; /* whose test that tester ran last */
    dev_t device;

    int error;              /* of our last test */
    uint64_t stores_before; /* the number of the vote file's last write before the tests began to fail */
    instant requested;      /* never: there has been no test */
    struct disk_health health;
};

/* Forgets the results of an earlier start.  The state directory must be open. */
void station_start_disks(struct station *s);
/* Collects the tests that have ended.  If the station runs, starts those that are due, and informs the core. */
void station_tend_disks(struct station *s, instant now);

#endif
