/* schedule.h: stores scheduled switchovers, rolling restarts and maintenance mode in the cluster state (struct
 * record).
 *
 * There they survive the loss of any member, and every member can report them.  The primary executes them
 * (schedule_run.h).  Only one operation is scheduled at a time, but a stopped one may be replaced. */
#ifndef PGMESH_MESH_CORE_COMMANDS_SCHEDULE_H
#define PGMESH_MESH_CORE_COMMANDS_SCHEDULE_H

#include "mesh/core/commands/stop_check.h"
#include "mesh/core/state/core_state.h"

/* An operation that cannot start within this many seconds of its scheduled time is skipped, because a later time
 * may not suit the operator. */
enum { WORK_LATE_S = 300 };

/* Tells whether this module handles commands of this kind. */
bool schedule_is_ordered_by(enum command_kind kind);
/* Applies the command to the cluster state `r`, once schedule_barred() has accepted it. */
void schedule_amend(const struct core *c, const struct command *m, struct record *r);
bool schedule_is_fulfilled(const struct core *c, const struct command *m);
/* Returns why the command is refused, or ANSWER_NONE. */
enum answer_code schedule_barred(const struct core *c, const struct command *m, char *detail, size_t size,
                                 const char **hint);
/* Returns a warning for the operator who has just put a member into maintenance mode, or "" if the cluster
 * keeps both its quorum and a standby to fail over to. */
const char *schedule_warning(const struct core *c, enum command_kind kind);

/* Removes a member from the scheduled operation and from maintenance mode. */
void schedule_forget_member(struct record *r, member_id id);
void schedule_end_rest(struct record *r, member_id id);
/* Returns why the cluster is not healthy, as a clause.  Returns NULL if, apart from members in maintenance
 * mode, every voter votes and every standby streams. */
const char *schedule_lacks(const struct core *c, char *out, size_t size);
/* Tells whether there are enough other synchronous standbys now, or a witness that stands in, so that stopping `id` would
 * not make commits wait. */
bool schedule_can_spare(const struct core *c, member_id id);
/* Tells whether the cluster has enough other standbys for schedule_can_spare() ever to become true. */
bool schedule_could_spare(const struct core *c, member_id id);
/* Lists the servers to restart in k->left.  The primary comes last, so that the standby which takes over already has
 * the new parameters. */
void schedule_list_servers(const struct core *c, struct work *k);
/* Returns false, and fills *problem, if a server in k->left must not be restarted. */
bool schedule_check_servers(const struct core *c, const struct work *k, struct stop_problem *problem);
/* Removes `id` from a list of *n members, and clears the place that becomes free. */
void schedule_drop_id(member_id *ids, uint8_t *n, member_id id);

#endif
