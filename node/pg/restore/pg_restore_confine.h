/* pg_restore_confine.h: keeps the WAL replay of a temporary copy inside the copy's directory.
 *
 * Replay creates a tablespace at its original location, which the running server may be using.  So each segment is rewritten
 * before PostgreSQL reads it: with an empty location, the tablespace becomes a directory in pg_tblspc.  Such WAL must never
 * reach the archive, so a restore that replaces the data only checks the locations (pg_restore_files.h). */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_CONFINE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_CONFINE_H

#include "mesh/io/util/problem.h"

/* This is "pgmesh-node --query confine".  It prints the WAL position, in decimal, and the location of each tablespace that the
 * segment creates.  With `rewrites`, it replaces the file, which may be a link to the archive, but only if it must.  With
 * `checks`, it fails if some server has files in such a location; the current directory must then be the copy. */
bool pg_restore_confine(const char *path, bool rewrites, bool checks, struct problem *err);

#endif
