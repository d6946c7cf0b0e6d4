/* pg_page.h: verifies the checksum of a page, for the default block and segment sizes. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_PAGE_H
#define PGMESH_NODE_PG_DATADIR_PG_PAGE_H

#include <stdint.h>

enum { PG_PAGE_SIZE = 8192 };

/* `file` is a path within the data directory, and `block` counts from the start of that file. */
bool pg_page_is_valid(const uint32_t *page, const char *file, uint32_t block);
/* Tells whether a file is named like a segment of a relation that is not temporary. */
bool pg_page_is_relation(const char *name);

#endif
