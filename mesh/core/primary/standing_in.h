/* standing_in.h: decides, on the primary, when a witness is listed in the sync set and when it receives WAL
 * (docs/internals/takeover.md, "The witness log"). */
#ifndef PGMESH_MESH_CORE_PRIMARY_STANDING_IN_H
#define PGMESH_MESH_CORE_PRIMARY_STANDING_IN_H

#include "mesh/core/state/core_state.h"

void standing_in_begin_term(struct core *c, const struct record *before);
/* Judges the witness, and gives the sender its order. */
void standing_in_drive(struct core *c);
/* Returns the sender's row of pg_stat_replication while the log acknowledges WAL, and otherwise NULL. */
const struct pg_standby *standing_in_find_row(const struct core *c);
/* Adds the witness to a set of one standby, if it deserves that. */
void standing_in_add_witness(const struct core *c, struct sync_set *set);
/* Makes `set` the one to use without a standby, and returns true, if the witness can be part of that. */
bool standing_in_form_set(const struct core *c, struct sync_set *set);
/* Tells whether the listed witness is about to acknowledge commits, so that the set should not be emptied. */
bool standing_in_is_expected(const struct core *c);

#endif
