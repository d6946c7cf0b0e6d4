/* pg_warm_cache.h: examines and fills the kernel's cache of relation files.  That takes no lock in PostgreSQL, and cannot
 * conflict with replay. */
#ifndef PGMESH_NODE_PG_WARM_PG_WARM_CACHE_H
#define PGMESH_NODE_PG_WARM_PG_WARM_CACHE_H

#include "node/pg/warm/pg_warm_list.h"

/* Returns those of the chunk's pages that exist on this server, and that the kernel does not show as cached. */
uint32_t pg_warm_cache_find_missing(struct hand *h, const struct pg_warm_chunk *chunk);
/* Reads from the first to the last of `pages` in one request.  Returns false if that fails. */
bool pg_warm_cache_load(struct hand *h, const struct pg_warm_chunk *chunk, uint32_t pages);
/* Returns the size of that request. */
int64_t pg_warm_cache_count_bytes(uint32_t pages);

#endif
