/* voter_history.h: keeps the changes of the voters, and sends them to members that are behind. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_VOTER_HISTORY_H
#define PGMESH_MESH_CORE_CONSENSUS_VOTER_HISTORY_H

#include "mesh/core/state/core_state.h"

/* Adds to the history a decided cluster state that changes the voters. */
void voter_history_add(struct core *c, const struct certificate *cert);
/* Sends the member at `index`, whose cluster state is out of date, the next newer state that it can verify. */
void push_decided(struct core *c, int index);
/* At startup, copies the changes of the voters from the vote file to the history file, which may lack them. */
void steps_keep(struct core *c);
/* Handles the result of a search in the history file.  `bytes` is NULL if nothing was found. */
void on_step(struct core *c, const struct step_search *search, const uint8_t *bytes, size_t n);

#endif
