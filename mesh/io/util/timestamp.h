/* timestamp.h: a moment as people type it: "2026-11-21 18:04:00+00".  It must name its time zone, for it is read on another host than it
 * is typed on. */
#ifndef PGMESH_MESH_IO_UTIL_TIMESTAMP_H
#define PGMESH_MESH_IO_UTIL_TIMESTAMP_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/io/util/problem.h"

enum { MOMENT_TEXT_SIZE = 40 };

/* YYYY-MM-DD HH:MM[:SS[.FRACTION]] and Z, UTC or +HH[[:]MM], into microseconds since 1970. */
bool timestamp_parse(int64_t *wall_us, const char *text, struct problem *err);
/* "2026-11-21 18:04:00.000000+00": as PostgreSQL and its backup tools read it. */
const char *timestamp_print(char out[static MOMENT_TEXT_SIZE], int64_t wall_us);

#endif
