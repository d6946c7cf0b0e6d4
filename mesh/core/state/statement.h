/* statement.h: verifies that a statement is signed by the member or operator that it names. */
#ifndef PGMESH_MESH_CORE_STATE_STATEMENT_H
#define PGMESH_MESH_CORE_STATE_STATEMENT_H

#include "mesh/core/state/core_state.h"

/* Tells whether the frame is signed by the member's current key, or by its previous key during a rotation. */
bool frame_holds(const struct member *m, const uint8_t *bytes, size_t n);
/* Tells whether the command's signatures are valid and belong to operators.  right_judge() checks their
 * permissions. */
bool command_holds(const struct core *c, const struct command *m);
/* `fresh` means that the statement arrived on its own, not within a certificate or a proposal, and so must
 * not be signed by a retired key. */
bool promise_holds(const struct core *c, const struct promise *p, bool fresh);
bool sealed_holds(const struct core *c, const struct sealed_statement *s, bool fresh);
bool accepted_holds(const struct core *c, const struct accepted *a);
bool release_holds(const struct core *c, const struct release *r);

#endif
