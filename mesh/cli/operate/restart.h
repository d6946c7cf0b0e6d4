/* restart.h: orders for PostgreSQL of one member after the other, or for a given time, which the record keeps (mesh/core/commands/schedule.h). */
#ifndef PGMESH_MESH_CLI_OPERATE_RESTART_H
#define PGMESH_MESH_CLI_OPERATE_RESTART_H

#include "mesh/cli/common/order.h"

/* Gives an order that the record keeps, `at` a time as typed, or NULL for now; says when it is carried out. */
int restart_plan(struct order *o, enum command_kind kind, member_id target, const char *at);
/* Calls off what is planned. */
int restart_cancel(struct order *o, struct inspect *x);
/* Warns of all that a switchover would destroy.  `successor` is NULL if it is not known yet. */
void restart_notice_losses(struct inspect *x, const struct view *v, const struct view_member *successor);
/* Warns of each defect that the successor has and the primary has not, except those already `noticed`.  True if it has any. */
bool restart_notice_defects(struct inspect *x, const struct view *v, const struct view_member *successor,
                            uint64_t noticed);

#endif
