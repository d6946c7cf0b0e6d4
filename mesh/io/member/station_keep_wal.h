/* station_keep_wal.h: remembers that the cluster is meant to have a witness log, and how large.
 *
 * The option is in the witness's node.conf, which is lost with its host.  Every member therefore keeps the size in its
 * state directory, until the witnesses say that the option is off. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_KEEP_WAL_H
#define PGMESH_MESH_IO_MEMBER_STATION_KEEP_WAL_H

#include <stdint.h>

#include "mesh/io/system/workers.h"

struct station;

struct station_keep_wal {
    struct job write;
    uint32_t wanted_mb; /* 0: no log is wanted */
    uint32_t stored_mb; /* what the file has, or `write` is putting there */
};

/* Reads the files, and must precede the start of the core.  `mark` is that of the station's jobs. */
void station_start_keep_wal(struct station *s, int mark);
void station_tend_keep_wal(struct station *s);

#endif
