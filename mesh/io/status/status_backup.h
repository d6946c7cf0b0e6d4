/* status_backup.h: scheduled backups in the status reply.  Commands are left out, because they may contain passwords. */
#ifndef PGMESH_MESH_IO_STATUS_STATUS_BACKUP_H
#define PGMESH_MESH_IO_STATUS_STATUS_BACKUP_H

#include "mesh/io/backup/backup_ledger.h"

struct core;
struct json_t;

/* A new reference; null if there is no schedule. */
struct json_t *status_backup_describe(const struct core *c, const struct backup_schedules *schedules,
                                      const struct backup_runs *all, const struct backup_runs *tests,
                                      uint64_t now);

#endif
