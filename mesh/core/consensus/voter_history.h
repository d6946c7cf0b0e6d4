/* voter_history.h: the changes of who votes: kept, and told to members that are behind. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_VOTER_HISTORY_H
#define PGMESH_MESH_CORE_CONSENSUS_VOTER_HISTORY_H

#include "mesh/core/state/core_state.h"

/* A decision by which others vote than before. */
void voter_history_add(struct core *c, const struct certificate *cert);
/* To a member that knows an older record than what is decided: the next one that helps it. */
void push_decided(struct core *c, int index);
/* At the start: all changes of who votes that the store has, for a file that may lack them. */
void steps_keep(struct core *c);
/* What was kept before the store's is found, or not. */
void on_step(struct core *c, const struct step_search *search, const uint8_t *bytes, size_t n);

#endif
