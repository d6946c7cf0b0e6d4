/* pg_slot_file.h: reads replication slots from their files, so that no running server is needed. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_SLOT_FILE_H
#define PGMESH_NODE_PG_DATADIR_PG_SLOT_FILE_H

#include "mesh/io/util/listing.h"
#include "mesh/io/util/problem.h"

enum { PG_SLOT_NAME_SIZE = 64 };

struct pg_slot_file {
    bool logical;
    bool copied; /* the slot is synchronized from a primary (version 17 and later) */
    bool lasts;  /* the slot survives a restart */
};

/* Reads the next slot from a listing of pg_replslot, and returns its name, or NULL at the end.  A slot that cannot be read
 * ends the listing with an error. */
const char *pg_slot_file_next(struct listing *slots, struct pg_slot_file *out);

/* The number of slots that a starting server will find, and how many of them are logical. */
struct pg_slot_files {
    unsigned all, logical;
};
bool pg_slot_files_count(const char *data_dir, struct pg_slot_files *n, struct problem *err);

#endif
