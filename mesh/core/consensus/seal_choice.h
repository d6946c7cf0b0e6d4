/* seal_choice.h: which seals a takeover shows, and which database it proposes (docs/protocol.md, "Takeover and seals"). */
#ifndef PGMESH_MESH_CORE_CONSENSUS_SEAL_CHOICE_H
#define PGMESH_MESH_CORE_CONSENSUS_SEAL_CHOICE_H

#include "mesh/core/state/core_state.h"

/* Has that database sealed for the ballot under way? */
bool sealed_by(const struct proposer *p, member_id id);
/* Returns how many seals are in `use`, which has room for DATABASES_MAX; *best is the place of the one to be promoted.  0: nobody
 * may be.  `base`: the record on which the takeover builds. */
int seals_choose(const struct core *c, const struct record *base, struct sealed_statement *use, int *best);
/* Where the seals prove enough and yet nobody may be proposed: the database that has more WAL than those that may be promoted, and may
 * not be promoted itself; else MEMBER_NONE. */
member_id seals_barred(const struct core *c, const struct record *base);
/* Is that seal of a database whose replay has not reached its end? */
bool seal_is_unfinished(const struct core *c, const struct sealed_statement *s);
/* Is that database's replay unable to go on, by its own word? */
bool seal_is_stuck(const struct core *c, member_id id);
/* Where the timeline of the database with that seal would begin: at its end, unless an operator gives up WAL that cannot be read. */
struct sealed seal_find_fork(const struct core *c, const struct sealed_statement *s);
/* Would the seals suffice once the databases that are reachable have sealed?  *slow is one of those that has much to replay, or MEMBER_NONE. */
bool seals_are_expected(const struct core *c, const struct record *base, member_id *slow, uint64_t *backlog);
/* Can no better seal come?  All databases that are alive have sealed, or the wait is over. */
bool seals_are_complete(const struct core *c);

#endif
