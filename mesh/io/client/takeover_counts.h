/* takeover_counts.h: how many takeovers there were, and how long they took: counted from the rows of a member's history.
 *
 * The journal keeps the newest terms only.  Before a part of it is removed, its terms are added to state/counts; the rows that
 * are left are counted on top by the program that reads them.  So no count ever goes down, whatever is restarted. */
#ifndef PGMESH_MESH_IO_CLIENT_TAKEOVER_COUNTS_H
#define PGMESH_MESH_IO_CLIENT_TAKEOVER_COUNTS_H

#include "mesh/io/util/problem.h"

#include <stdint.h>

struct json_t;

enum { TAKEOVER_BOUNDS = 9 };
extern const double takeover_bounds[TAKEOVER_BOUNDS]; /* of the histograms, in seconds */

/* What is measured of a takeover: in all (from the judgement that the primary is lost until the new one is ready), then what
 * the fields of a row have. */
enum takeover_span {
    TAKEOVER_TOOK,
    TAKEOVER_OUTAGE,
    TAKEOVER_WAITED,
    TAKEOVER_AGREED,
    TAKEOVER_PROMOTED,
    TAKEOVER_SPANS
};
struct takeover_histogram {
    uint64_t within[TAKEOVER_BOUNDS]; /* of the n, how many took that long at most */
    uint64_t n, sum_ms;
};
struct takeover_counts {
    uint64_t through;   /* the newest term that is counted; 0: none */
    uint64_t failovers; /* terms whose primary was lost */
    uint64_t planned;   /* terms that were handed over: switchovers, crashes on a living host */
    uint64_t handovers; /* those of them that nobody had ordered */
    struct takeover_histogram of[TAKEOVER_SPANS];
};

/* A row of a term that is counted already changes nothing. */
void takeover_counts_add(struct takeover_counts *c, const struct json_t *row);
/* Milliseconds; -1: the member saw not all of it. */
long long takeover_took_ms(const struct json_t *row);

/* A new reference. */
struct json_t *takeover_counts_json(const struct takeover_counts *c);
/* What is missing, or NULL, counts as 0. */
struct takeover_counts takeover_counts_of(const struct json_t *object);

/* state/counts.  A file that is missing or damaged gives zeros. */
struct takeover_counts takeover_counts_load(const char *state_dir);
bool takeover_counts_save(const struct takeover_counts *c, const char *state_dir, struct problem *err);

#endif
