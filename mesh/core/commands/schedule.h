/* schedule.h: orders for a given time, for one member after the other, and for maintenance: what becomes of them in the record.
 *
 * The record keeps them, so they survive whichever member, and every member can tell of them.  The primary carries them out
 * (mesh/core/commands/schedule_run.h).  One planned work at a time; one that was stopped makes room for the next. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SCHEDULE_H
#define PGMESH_MESH_CORE_COMMANDS_SCHEDULE_H

#include "mesh/core/state/core_state.h"

/* Nobody carries out a work that is so late: that hour was chosen for a reason. */
enum { WORK_LATE_S = 300 };

/* Is it an order of this kind? */
bool schedule_is_ordered_by(enum command_kind kind);
/* Changes the record as the order wants it; schedule_barred() has found it possible. */
void schedule_amend(const struct core *c, const struct command *m, struct record *r);
bool schedule_is_fulfilled(const struct core *c, const struct command *m);
/* Why the order is refused, or ANSWER_NONE. */
enum answer_code schedule_barred(const struct core *c, const struct command *m, char *detail, size_t size,
                                 const char **hint);
enum answer_code schedule_done_answer(enum command_kind kind);
/* What the cluster lacks as long as it lasts: a sentence for whoever has just put a member into maintenance, or "". */
const char *schedule_warning(const struct core *c, enum command_kind kind);

/* Takes a member out of all lists. */
void schedule_forget_member(struct record *r, member_id id);
void schedule_end_rest(struct record *r, member_id id);
/* What keeps the cluster from being whole, as a clause, or NULL: then every voter votes and every standby streams. */
const char *schedule_lacks(const struct core *c, char *out, size_t size);
/* Do as many standbys confirm commits without that one as have to, or as there are? */
bool schedule_can_spare(const struct core *c, member_id id);
/* Are there so many at all? */
bool schedule_could_spare(const struct core *c, member_id id);

#endif
