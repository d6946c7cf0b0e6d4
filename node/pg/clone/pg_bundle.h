/* pg_bundle.h: the format of the file in which an upgraded primary offers its catalogs to the standbys.
 *
 * The bundle begins with two lines, PG_BUNDLE_HEADER and the reason why no standby can use it, which is usually empty.
 * Each entry is then a line "KIND SIZE STORED PATH", followed by the file's first STORED bytes.  The rest is zeros. */
#ifndef PGMESH_NODE_PG_CLONE_PG_BUNDLE_H
#define PGMESH_NODE_PG_CLONE_PG_BUNDLE_H

#include <inttypes.h>
#include <stdio.h>

#include "mesh/io/util/file.h"

/* The bundle's path in the data directory.  Base backups, pg_rewind and pg_checksums skip names with pgsql_tmp. */
#define PG_BUNDLE_FILE   "global/pgsql_tmp.pgmesh.bundle"
/* The first line is this word, followed by the fields of struct pg_bundle_header in decimal. */
#define PG_BUNDLE_HEADER "pgmesh-bundle-1"

struct pg_bundle_header {
    uint64_t from, to;      /* the system identifiers before and after the upgrade */
    uint64_t timeline, end; /* the old primary's shutdown checkpoint */
    uint64_t start;         /* the checkpoint from which a standby replays the new WAL */
    uint64_t keeper;        /* the member that must keep its old data for a rollback, or 0 */
    uint64_t checksums;     /* 1 if the data has checksums */
};

enum pg_bundle_kind {
    PG_BUNDLE_DIRECTORY = 'd',
    PG_BUNDLE_CONTENTS = 'f',
    PG_BUNDLE_RELATION = 'r', /* the standby hard-links its existing files of this relation */
    PG_BUNDLE_END = 'e'
};

enum { PG_BUNDLE_LINE_SIZE = FILE_PATH_SIZE + 64 };

struct pg_bundle_entry {
    char kind; /* enum pg_bundle_kind, unless the bundle is damaged */
    uint64_t size, stored;
    char path[PG_BUNDLE_LINE_SIZE];
};

bool pg_bundle_read_header(FILE *in, struct pg_bundle_header *b, char reason[static PG_BUNDLE_LINE_SIZE]);
/* Reads the line of the next entry.  Returns false if it is malformed, or if its path leads out of the directory. */
bool pg_bundle_read_entry(FILE *in, struct pg_bundle_entry *e);

/* The relations whose files pg_upgrade has carried over.  The bundle only names them, and omits their contents. */
struct pg_bundle_relations {
    uint64_t *keys; /* sorted; the caller frees them */
    size_t n;
};

/* Returns a key for the relation to which the file `path` belongs, or 0 if it is not a relation file below base/.
 * *suffix is set to what follows the relation's number, such as "_vm" or ".1". */
uint64_t pg_bundle_parse_relation(const char *path, char **suffix);
/* Reads a list with one relation's path on each line.  Returns false if there is no memory. */
bool pg_bundle_read_relations(const char *text, struct pg_bundle_relations *out);
bool pg_bundle_has_relation(const struct pg_bundle_relations *relations, uint64_t key);

#endif
