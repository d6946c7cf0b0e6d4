/* voter_history.h: state/steps: every change of who votes since the cluster's first record, or since its voters were last re-formed, as it was
 * decided, oldest first.
 *
 * Whoever is behind, a new member or an application host, is led by them from one set of voters to the next, however many there
 * were.  The store has the last CHAIN_MAX of them as well, from which this file is completed at each start.  Each proves itself to who
 * reads it, so a damaged file can mislead nobody: at worst, others have to lead.
 *
 *    0  16  "pgmesh steps 1", NULs
 *   then for each one
 *    0   4  length n                       22   n  wire "step"
 *    4   8  round of its ballot          22+n   8  start of the hash of all that
 *   12   8  nonce of its ballot
 *   20   2  member of its ballot                   integers are big-endian */
#ifndef PGMESH_MESH_IO_STORAGE_VOTER_HISTORY_H
#define PGMESH_MESH_IO_STORAGE_VOTER_HISTORY_H

#include "mesh/io/util/file.h"
#include "mesh/wire/wire.h"

struct steps {
    char path[FILE_PATH_SIZE]; /* "": not in use */
    uint64_t end;              /* where the next one goes */
    struct ballot last;        /* of the last one; zero: there is none */
    bool failed; /* one could not be written, so later ones are not: the next start completes the file */
};

/* A member's own: makes the file if it is missing, and cuts off what a crash has left torn at its end. */
bool steps_open(struct steps *s, const char *state_dir, struct problem *err);
/* EFFECT_STEP_KEEP: durable when it returns true.  One that is there already is left out; one of a re-formation takes the place of all. */
bool steps_keep_one(struct steps *s, const uint8_t *bytes, size_t n, struct problem *err);

/* A copy of the file in memory, so that looking for a change never waits for the disk.  All zero is an empty one. */
struct step_cache {
    struct cached_step *first;
};
void step_cache_load(struct step_cache *cache, const struct steps *s);
/* Follows the rules of steps_keep_one(). */
void step_cache_add(struct step_cache *cache, const uint8_t *bytes, size_t n);
/* The first ones above that ballot, `max` at most; how many. */
int step_cache_read(const struct step_cache *cache, struct ballot after, struct step *out, int max);
/* The first one's bytes (wire "step"), valid until the cache changes; NULL: there is none. */
const uint8_t *step_cache_find(const struct step_cache *cache, struct ballot after, size_t *n);
void step_cache_clear(struct step_cache *cache);

#endif
