/* pg_damage.h: tells from the output of a failed program whether the backup or the archive is at fault.
 *
 * Any other failure may lie in this host or its network, and says nothing about the backup. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_DAMAGE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_DAMAGE_H

bool pg_damage_in_fetch(const char *output);
bool pg_damage_in_replay(const char *output);
/* Examines one line from pg_verifybackup.  Tools add files and edit the configuration, which is no damage. */
bool pg_damage_in_manifest(const char *line);
/* Tells whether the output of restore_command shows that it has found the file, but could not unpack it. */
bool pg_damage_in_wal_file(const char *output);
/* Tells whether the output of restore_command shows that it could not reach the archive. */
bool pg_damage_is_outage(const char *output);

#endif
