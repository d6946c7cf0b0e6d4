/* pg_work_meter.h: reads the kernel's counters for pg_work.h.  It uses only /proc and /sys, so it never waits for a
 * stalled disk. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_WORK_METER_H
#define PGMESH_NODE_PG_HEALTH_PG_WORK_METER_H

#include <sys/types.h>

#include "node/pg/plan/pg_work.h"

/* Adds the counters of a block device to `disk`.  Returns false if `device` is none. */
bool pg_work_meter_read_disk(struct pg_work_disk *disk, dev_t device);
/* Adds the counters of an NFS mount.  Returns false if `device` is none.  `proc` is "/proc/self". */
bool pg_work_meter_read_nfs(struct pg_work_disk *disk, dev_t device, const char *proc);
/* Adds those of the whole host instead. */
void pg_work_meter_read_host(struct pg_work_disk *disk);
/* Returns how much the server has read from disks and written since its start, or 0 if that is not known. */
uint64_t pg_work_meter_count_bytes(pid_t postmaster);
/* Sets everything in `reading` but its disks.  `cgroup` is "" if PostgreSQL has no cgroup. */
void pg_work_meter_read_processes(struct pg_work_reading *reading, pid_t postmaster, const char *cgroup);

#endif
