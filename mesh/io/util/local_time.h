/* local_time.h: a time to come, as people type it and read it: in the time zone of the terminal, which is always named. */
#ifndef PGMESH_MESH_IO_UTIL_LOCAL_TIME_H
#define PGMESH_MESH_IO_UTIL_LOCAL_TIME_H

#include <stdint.h>

#include "mesh/io/util/problem.h"

/* "02:00" (the next one), "2026-12-24 02:00", or with a zone as in timestamp.h; into seconds since 1970.  Nothing that is over, or further
 * away than a year. */
bool local_time_parse(uint64_t *at, const char *typed, uint64_t now, struct problem *err);
/* "2026-12-24 02:00 CET". */
enum { LOCAL_TIME_SIZE = 64 };
const char *local_time_print(char out[static LOCAL_TIME_SIZE], uint64_t at);

#endif
