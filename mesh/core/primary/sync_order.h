/* sync_order.h: brings synchronous_standby_names in line with the sync set of the decided record. */
#ifndef PGMESH_MESH_CORE_PRIMARY_SYNC_ORDER_H
#define PGMESH_MESH_CORE_PRIMARY_SYNC_ORDER_H

#include "mesh/core/state/core_state.h"

/* Returns the set that synchronous_standby_names should name now.  Under durability strict, an empty set makes every
 * commit wait. */
struct sync_set syncset_setting(const struct core *c, const struct record *r);
void sync_order_give(struct core *c);
/* Follows the order under way, or gives one.  Returns true once the setting is in force. */
bool sync_order_follow(struct core *c);

#endif
