/* lsn.h: parses a WAL position as PostgreSQL prints it. */
#ifndef PGMESH_MESH_IO_UTIL_LSN_H
#define PGMESH_MESH_IO_UTIL_LSN_H

#include "policy/base.h"

#include <stdbool.h>

/* Reads "16/B374D848" at the beginning of `text`, after any blanks.  Leaves *lsn unchanged if there is none. */
bool lsn_parse(const char *text, lsn_t *lsn);

#endif
