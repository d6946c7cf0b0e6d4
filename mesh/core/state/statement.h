/* statement.h: is a statement signed by the member, or the person, that it names? */
#ifndef PGMESH_MESH_CORE_STATE_STATEMENT_H
#define PGMESH_MESH_CORE_STATE_STATEMENT_H

#include "mesh/core/state/core_state.h"

/* Is the frame signed by a key that is good for new frames of that member? */
bool frame_holds(const struct member *m, const uint8_t *bytes, size_t n);
/* Are its signatures those of persons?  Whether they may is asked of right_judge(). */
bool command_holds(const struct core *c, const struct command *m);
/* `fresh`: it came by itself, and not in a certificate or among a proposal's reasons. */
bool promise_holds(const struct core *c, const struct promise *p, bool fresh);
bool sealed_holds(const struct core *c, const struct sealed_statement *s, bool fresh);
bool accepted_holds(const struct core *c, const struct accepted *a, bool fresh);
bool release_holds(const struct core *c, const struct release *r);

#endif
