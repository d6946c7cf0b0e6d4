/* member_fitness.h: puts what this member has heard to the function of policy/fitness.h.
 *
 * Positions and masks are those of c->members.  The primary votes, but is not counted on as a standby or for a seal. */
#ifndef PGMESH_MESH_CORE_STATE_MEMBER_FITNESS_H
#define PGMESH_MESH_CORE_STATE_MEMBER_FITNESS_H

#include "mesh/core/state/core_state.h"
#include "policy/fitness.h"

/* The standbys that could replace this primary, as masks. */
struct successors {
    uint32_t proven, able, committing, sound, caught_up; /* Each is a part of the one before. */
    uint32_t fit; /* those that are able, and pass member_fitness_is_fit(), as all in caught_up do */
};

/* Notes whose disks are stalled.  The primary calls it in every step. */
void member_fitness_observe(struct core *c);
/* Notes how far each standby is behind c->written, in time.  Every member calls it in every step. */
void member_fitness_follow_wal(struct core *c);
bool member_fitness_has_kept_up(const struct core *c, int i);
/* Tells whether that standby is a fit successor: applications could reach it, unless they cannot reach the primary either, and in
 * async mode it has kept up with the primary's last writes.  A primary that may serve again soon makes way for no other. */
bool member_fitness_is_fit(const struct core *c, int standby);
/* The facts point into `c`, and hold until the step changes it. */
void member_fitness_gather(const struct core *c, struct fitness_facts *f);
/* Gathers the facts for a single question. */
struct fitness member_fitness_assess(const struct core *c, int server, uint32_t among);
struct successors member_fitness_find_successors(const struct core *c, uint32_t among);
/* Tells whether the witness would acknowledge this primary's commits while that standby is restarted or in maintenance mode. */
bool member_fitness_has_stand_in(const struct core *c, member_id standby);

#endif
