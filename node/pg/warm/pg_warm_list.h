/* pg_warm_list.h: the list of the pages in the primary's shared buffers, hottest first.
 *
 * The primary writes it to a file in pg_stat_tmp, and each standby copies that file.  Backups, clones, rewinds and major
 * upgrades leave that directory out, so a list never outlives the data that it describes.  The file is not flushed,
 * because a wrong list costs only reads. */
#ifndef PGMESH_NODE_PG_WARM_PG_WARM_LIST_H
#define PGMESH_NODE_PG_WARM_PG_WARM_LIST_H

#include <stdint.h>
#include <stdio.h>

#include "mesh/io/util/problem.h"

struct hand;
struct hand_member;

enum { PG_WARM_PAGE_BYTES = 8192, PG_WARM_CHUNK_PAGES = 32 };

/* A row of the list: some pages in an aligned part of a relation's main fork. */
struct pg_warm_chunk {
    uint32_t tablespace, database, relation;
    uint32_t number; /* its first block, divided by PG_WARM_CHUNK_PAGES */
    uint32_t pages;  /* a bit for each listed page */
};

/* Each of these replaces this server's list, or leaves the previous one if it fails. */
bool pg_warm_list_create(struct hand *h, struct problem *err);
bool pg_warm_list_fetch(struct hand *h, const struct hand_member *primary, struct problem *err);

/* Returns NULL if this server has no list. */
FILE *pg_warm_list_open(struct hand *h);
/* Returns false at the end of the list, or at a malformed row. */
bool pg_warm_list_read(FILE *list, struct pg_warm_chunk *chunk);

/* The following examine and fill the kernel's cache of the listed pages.  That takes no lock in PostgreSQL, and cannot
 * conflict with replay. */

/* Returns those of the chunk's pages that exist on this server, and that the kernel does not show as cached. */
uint32_t pg_warm_cache_find_missing(struct hand *h, const struct pg_warm_chunk *chunk);
/* Reads from the first to the last of `pages` in one request.  Returns false if that fails. */
bool pg_warm_cache_load(struct hand *h, const struct pg_warm_chunk *chunk, uint32_t pages);
/* Returns the size of that request. */
int64_t pg_warm_cache_count_bytes(uint32_t pages);

#endif
