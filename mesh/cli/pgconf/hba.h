/* hba.h: a pg_hba.conf or pg_ident.conf in one piece, so that it means the same in another folder.
 *
 * In the place of "@FILE" are the names that the file lists, in that of an "include" line (PostgreSQL 16) the lines of that file. */
#ifndef PGMESH_MESH_CLI_PGCONF_HBA_H
#define PGMESH_MESH_CLI_PGCONF_HBA_H

#include "mesh/io/util/file.h"

/* Heap, n bytes and a NUL; NULL and a problem: a file cannot be read. */
char *hba_read(const char *path, size_t *n, struct problem *err);

#endif
