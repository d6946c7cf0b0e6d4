/* seal_choice.h: chooses the server to promote in a failover (takeover), and the seals that justify the choice.  A
 * seal is a server's signed statement that it has stopped receiving WAL, and of where its WAL ends
 * (docs/internals/takeover.md, "Takeover and seals"). */
#ifndef PGMESH_MESH_CORE_CONSENSUS_SEAL_CHOICE_H
#define PGMESH_MESH_CORE_CONSENSUS_SEAL_CHOICE_H

#include "mesh/core/state/core_state.h"

/* Returns the server's seal for the current ballot, or NULL. */
const struct sealed_statement *seal_find(const struct proposer *p, member_id id);
/* Puts the seals for a takeover from the cluster state `base` into `use`, which has room for DATABASES_MAX, and
 * returns their number.  Sets *best to the index in `use` of the server to promote.  Returns 0 if no server may be
 * promoted. */
int seals_choose(const struct core *c, const struct record *base, struct sealed_statement *use, int *best);
/* Tells whether a takeover from the cluster state `base` leaves that server alone, and asks it for no seal. */
bool seal_is_spared(const struct core *c, const struct record *base, member_id id);
/* Tells whether the server has not yet replayed up to the final WAL position that it states in `s`. */
bool seal_is_unfinished(const struct core *c, const struct sealed_statement *s);
/* Returns where the new timeline would begin if this server were promoted.  That is the final WAL position in `s`, or
 * where replay stopped if an operator gives up WAL that cannot be read. */
struct sealed seal_find_fork(const struct core *c, const struct sealed_statement *s);
/* Tells whether to choose the new primary now, because all servers worth waiting for have stated their final WAL
 * positions or the time is up.  Says so if the election waits for the primary to return. */
bool seals_are_complete(struct core *c);

/* Says why an election that has its votes cannot promote anybody, and whether an operator is needed.  Never
 * suggests a loss of data while a server that would prevent it is recovering. */
void seal_shortage_tell(struct core *c, const struct record *base);

#endif
