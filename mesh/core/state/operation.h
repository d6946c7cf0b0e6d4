/* operation.h: the operation that a command has begun: at most one at a time. */
#ifndef PGMESH_MESH_CORE_STATE_OPERATION_H
#define PGMESH_MESH_CORE_STATE_OPERATION_H

#include "mesh/core/state/core_state.h"

/* For the files that carry an operation out: begun, ended with an answer, or refused before it began. */
void operation_begin(struct core *c, enum operation_phase phase, const struct command *m, member_id from);
/* The running operation has given a vote to a member that lost its store, and goes on until it votes. */
void operation_readmit(struct core *c);
void operation_finish(struct core *c, bool done, enum answer_code code, const char *detail, const char *hint);
void operation_refuse(struct core *c, member_id to, const struct command *m, enum answer_code code,
                      const char *detail, const char *hint);
/* Refuses with ANSWER_NO_PERMISSION, followed by the reason. */
void operation_deny(struct core *c, member_id to, const struct command *m, const char *reason,
                    const char *detail, const char *hint);
/* Hands an answer to the local caller of the command. */
void operation_deliver(struct core *c, const struct answer *a, enum answer_code code);
/* The answer alone: the person who gave the command waits no longer, whatever goes on. */
void operation_answer(struct core *c, member_id to, const struct command *m, bool done, enum answer_code code,
                      const char *detail, const char *hint);
/* A switchover wants PostgreSQL checkpointed; then stopped cleanly. */
bool operation_wants_checkpoint(const struct core *c);
bool operation_wants_stop(const struct core *c);
/* Is PostgreSQL of the primary being restarted where it is, in its term? */
bool operation_restarts(const struct core *c);
/* Who is to have all WAL after that stop; MEMBER_NONE: nobody in particular. */
member_id operation_successor(const struct core *c);
/* Is it a command that changes the durability; to what? */
bool durability_ordered(enum command_kind kind, enum durability *d);
/* What the sync set is being built for: the record's durability, or the one that an operator has ordered. */
enum durability operation_durability(const struct core *c);
/* On how many sites the set that is being built shall have commits: as the record says (0: wherever), or as is ordered. */
uint8_t operation_commit_sites(const struct core *c);
/* The database that an operator takes out, or MEMBER_NONE: no sync set is to list it. */
member_id operation_leaving_member(const struct core *c);

#endif
