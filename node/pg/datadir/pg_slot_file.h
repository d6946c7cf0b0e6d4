/* pg_slot_file.h: the replication slots of a data directory, by their files: whether its server runs or not. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_SLOT_FILE_H
#define PGMESH_NODE_PG_DATADIR_PG_SLOT_FILE_H

#include <stdbool.h>

enum { PG_SLOT_NAME_SIZE = 64 };

struct pg_slot_file {
    bool logical;
    bool copied; /* from 17 on: it is the copy of a primary's */
    bool lasts;  /* longer than the server runs */
};

/* `name`: a file in pg_replslot, which `slots` is a descriptor of.  false: it is not a whole slot. */
bool pg_slot_file_read(int slots, const char *name, struct pg_slot_file *out);

/* How many a start finds, and how many of them are logical. */
struct pg_slot_files {
    unsigned all, logical;
};
struct pg_slot_files pg_slot_files_count(const char *data_dir);

#endif
