/* interlock.h: makes PostgreSQL refuse to start on a member's data directory unless pgmesh starts it.
 *
 * pg_ctl and the distributions' services know nothing of leases, so a server that they started could acknowledge writes
 * beside the primary.  They read postgresql.conf, which therefore leads to a setting of hba_file that cannot be opened.
 * pgmesh.conf overrides that parameter, as it does in every release.
 *
 * The setting must not follow a backup to another place, so postgresql.conf reaches it only through two optional files:
 *
 *     DATA/pg_wal/pgmesh.interlock    is in no backup, because backup tools skip the contents of pg_wal.
 *     DATA/../.NAME.pgmesh.interlock  survives a restore into DATA.  It is empty while the member's server runs, so
 *                                     that a backup can be started in a neighboring directory.
 *
 * Both include pgmesh.interlock in the state directory, which a snapshot of the data volume lacks on another host. */
#ifndef PGMESH_MESH_IO_CONFIG_INTERLOCK_H
#define PGMESH_MESH_IO_CONFIG_INTERLOCK_H

#include "mesh/io/config/pgconf.h"

#define INTERLOCK_IN_DATA "pg_wal/" PGCONF_INTERLOCK

/* Writes the setting into the state directory. */
bool interlock_write_setting(const char *state_dir, struct problem *err);
/* Leads the directory's postgresql.conf to that setting, and writes only what is missing.  Call it as PostgreSQL's user. */
bool interlock_set(const char *data_dir, const char *state_dir, bool is_stopped, struct problem *err);
/* Does the same for a postgresql.conf outside the data directory.  That has no effect before interlock_set(). */
bool interlock_include(const char *conf, const char *data_dir, struct problem *err);
/* Lets anybody start the directory again. */
bool interlock_remove(const char *data_dir, struct problem *err);
/* Tells whether "pg_ctl start" would fail on the directory. */
bool interlock_is_set(const char *data_dir);

#endif
