/* units.h: spans of time and sizes as people type them, for every option that takes one: "10 s", "1.5min", "1h", "30 days", "16MB".
 * Capital letters or not, but for a single M, which is a month to some.
 *
 * A number without a unit counts in `bare`, and is whole unless that is a second.  Where `bare` is 0 only "0" needs no unit. */
#ifndef PGMESH_MESH_IO_UTIL_UNITS_H
#define PGMESH_MESH_IO_UTIL_UNITS_H

enum { QUANTITY_S = 1000, QUANTITY_MIN = 60000, QUANTITY_H = 3600000, QUANTITY_D = 86400000 };

/* Milliseconds; -1: it is no span of time. */
long long units_ms(const char *text, long long bare);
/* Bytes; a kB has 1024, as for PostgreSQL; -1: it is no size. */
long long units_bytes(const char *text, long long bare);

#endif
