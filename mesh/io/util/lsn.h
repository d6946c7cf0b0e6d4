/* lsn.h: parses and prints a WAL position in PostgreSQL's notation. */
#ifndef PGMESH_MESH_IO_UTIL_LSN_H
#define PGMESH_MESH_IO_UTIL_LSN_H

#include "policy/base.h"

/* The arguments for the format "%X/%X". */
#define LSN_ARGS(lsn) (unsigned)((lsn) >> 32), (unsigned)(lsn)

/* Reads "16/B374D848" at the beginning of `text`, after any blanks.  Leaves *lsn unchanged if there is none. */
bool lsn_parse(const char *text, lsn_t *lsn);

#endif
