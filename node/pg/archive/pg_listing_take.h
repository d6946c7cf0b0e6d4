/* pg_listing_take.h: lists pgBackRest's repositories, with its commands "info" and "repo-ls".
 *
 * A repository adds either all that it holds to a listing, or nothing.  Any thread may take a listing. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_LISTING_TAKE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_LISTING_TAKE_H

#include "mesh/io/util/problem.h"
#include "node/pg/archive/pg_listing.h"

struct pg_run;

struct listing_order {
    const char *pgbackrest; /* a shell command from pgbackrest_put_command() */
    int repository;         /* 0: all */
    uint32_t
        segment_bytes; /* 0: It is derived from the backups.  If they leave it open, it is taken to be 16 MB. */
    int (*run)(void *arg, struct pg_run *run); /* as pg_run(); it may add a time limit */
    void *arg;
};

/* Returns listing->is_complete.  If that is false, the listing has the repositories that could be read, and *err says what
 * is wrong with the first other one.  The caller frees the listing in either case. */
bool pg_listing_take(struct pg_listing *listing, const struct listing_order *order, struct problem *err);
/* Returns a history file in a malloc'd string.  Returns NULL if it is not listed, or with *err if it cannot be read. */
char *pg_listing_read_history(const struct pg_listing *listing, const struct listing_order *order,
                              uint64_t system_id, uint32_t timeline, struct problem *err);
void pg_listing_free(struct pg_listing *listing);

#endif
