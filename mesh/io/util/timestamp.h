/* timestamp.h: a moment as people type it: "2026-11-21 18:04:00+00".  It must name its time zone, for it is read on another host than it
 * is typed on. */
#ifndef PGMESH_MESH_IO_UTIL_TIMESTAMP_H
#define PGMESH_MESH_IO_UTIL_TIMESTAMP_H

#include <stdint.h>

#include "mesh/io/util/problem.h"

enum { MOMENT_TEXT_SIZE = 40 };

/* Reads a time as ISO 8601, PostgreSQL's log or date(1) writes it, into microseconds since 1970.  Its zone is an offset or
 * an abbreviation.  A time that can mean two instants is refused. */
bool timestamp_parse(int64_t *wall_us, const char *text, struct problem *err);
/* Also accepts a zone's name, such as Europe/Berlin.  It sets TZ for a moment, so the program must have one thread. */
bool timestamp_parse_typed(int64_t *wall_us, const char *text, struct problem *err);
/* "2026-11-21 18:04:00.000000+00": as PostgreSQL and its backup tools read it. */
const char *timestamp_print(char out[static MOMENT_TEXT_SIZE], int64_t wall_us);

#endif
