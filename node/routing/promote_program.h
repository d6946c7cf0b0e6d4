/* promote_program.h: asks a program of the operator's whether this database may be promoted (docs/guides/hooks.md, "Veto
 * a promotion").
 *
 * It is asked by the one candidate that the voters have named, when that one holds the lease and before PostgreSQL is promoted:
 *
 *   earlier, and two candidates could each cut the other's power, or one that only lost sight of a healthy primary cut that one's
 *   later, and applications could write already to what it forbids
 *
 * Its word is one more condition, never one less: whatever it says, votes, seals and lease are what they are.  A refusal ends this
 * candidate's term, and another one gets its turn.  No answer in time is a refusal: a program that is to cut the old host's power and did
 * not come to its end may not have done so. */
#ifndef PGMESH_NODE_ROUTING_PROMOTE_PROGRAM_H
#define PGMESH_NODE_ROUTING_PROMOTE_PROGRAM_H

#include "mesh/io/config/config.h"
#include "mesh/io/cluster/folder.h"
#include "node/connect/databases.h"

struct promote_program;

/* These three checks also pass if no program is configured. */
bool promote_program_check_timeout(const struct config *c, struct problem *err);
bool promote_program_can_run(const struct promote_program *p, struct problem *err);
bool promote_program_check(const struct config *c, struct problem *err);
/* The folder must outlive it.  NULL and a problem. */
struct promote_program *promote_program_open(const struct folder *f, struct problem *err);

/* May this database be promoted in `term`?  Never blocks: it is asked until there is an answer, which is then kept for this term.
 * `why`: of a refusal, for people. */
enum hand_permit promote_program_ask(struct promote_program *p, uint64_t term, char *why, size_t size);
/* Where applications went until now: the program is told. */
void promote_program_route(struct promote_program *p, const struct routing *route);
/* An agent that starts after the primary was lost has no route, so the program is told of the primary in the record. */
void promote_program_follow(struct promote_program *p, member_id primary);
/* Nobody waits for the answer any more: a program that still runs is killed with its process group. */
void promote_program_cancel(struct promote_program *p);
void promote_program_close(struct promote_program **p);
/* After a change of the roster, in the thread that made it. */
void promote_program_members(struct promote_program *p);

#endif
