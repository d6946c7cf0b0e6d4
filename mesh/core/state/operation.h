/* operation.h: the operation that an operator's command has begun.  At most one runs at a time. */
#ifndef PGMESH_MESH_CORE_STATE_OPERATION_H
#define PGMESH_MESH_CORE_STATE_OPERATION_H

#include "mesh/core/state/core_state.h"

/* Begins an operation, which operation_finish() ends with an answer.  operation_refuse() answers a command
 * that never began. */
void operation_begin(struct core *c, enum operation_phase phase, const struct command *m, member_id from);
/* Turns the running operation into a "readmit" command.  Call this when the operation has made a member a voter, but
 * that member has lost its vote file.  The operation then ends when the member reports that it can vote again. */
void operation_readmit(struct core *c);
void operation_finish(struct core *c, bool done, enum answer_code code, const char *detail, const char *hint);
void operation_refuse(struct core *c, member_id to, const struct command *m, enum answer_code code,
                      const char *detail, const char *hint);
/* Refuses with ANSWER_NO_PERMISSION, followed by the reason. */
void operation_deny(struct core *c, member_id to, const struct command *m, const char *reason,
                    const char *detail, const char *hint);
/* Delivers an answer to the local caller of the command. */
void operation_deliver(struct core *c, const struct answer *a, enum answer_code code);
/* Sends the final answer to the operator without ending the operation. */
void operation_answer(struct core *c, member_id to, const struct command *m, bool done, enum answer_code code,
                      const char *detail, const char *hint);
/* Tells whether the operation now needs a clean shutdown of PostgreSQL. */
bool operation_wants_stop(const struct core *c);
/* Tells whether the primary's PostgreSQL is being restarted in place, without a new term. */
bool operation_restarts(const struct core *c);
/* Returns the standby that must receive all WAL during the shutdown, or MEMBER_NONE if there is none. */
member_id operation_successor(const struct core *c);
/* Tells whether the command changes the durability, and puts the new one into *d. */
bool durability_ordered(enum command_kind kind, enum durability *d);
/* Returns the durability for which the synchronous standbys are being chosen: that of the cluster state, or the
 * one that a running command is introducing. */
enum durability operation_durability(const struct core *c);
/* Returns the number of sites that every commit must reach, according to the cluster state or the running command.
 * Returns 0 if there is no such rule. */
uint8_t operation_commit_sites(const struct core *c);
/* Returns the server that is being removed and so must not be a synchronous standby, or MEMBER_NONE. */
member_id operation_leaving_member(const struct core *c);

#endif
