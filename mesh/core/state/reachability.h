/* reachability.h: judges whether the members that use the primary could connect to a standby instead. */
#ifndef PGMESH_MESH_CORE_STATE_REACHABILITY_H
#define PGMESH_MESH_CORE_STATE_REACHABILITY_H

#include "mesh/core/state/core_state.h"

/* Notes when a peer begins to stream.  Call this before `h` replaces its previous heartbeat. */
void reachability_hear(const struct core *c, struct peer *p, const struct heartbeat *h);

/* Lists our own failed tests, without those that a restart or an outage of the standby explains. */
void reachability_list_failures(const struct core *c, struct connect_failures *list);

/* Returns how the tests from one member to another fail, or CONNECT_UNKNOWN if none counts against the
 * target.  Both are indexes into c->members. */
unsigned reachability_find_failure(const struct core *c, int from, int target);

/* Returns the index of the primary if that cannot connect to the target, or that of an observer if no observer
 * can.  Otherwise returns -1. */
int reachability_find_objector(const struct core *c, int target);

/* Keeps what was last known of our own port while no primary tests it, and after our promotion.  Call it in every step. */
void reachability_observe(struct core *c);

/* Tells whether standbys stream from this server, and none of them can open another connection to it; or whether its port was
 * closed before its promotion, and nobody has connected since. */
bool reachability_is_own_port_closed(const struct core *c);

/* Tells whether applications could not reach this server by the virtual address, if it were the primary. */
bool reachability_lacks_virtual_address(const struct core *c);

/* Tells whether this standby's connections to the witness log fail, although the witness offers the log and the primary
 * would use it. */
bool reachability_is_log_cut_off(const struct core *c);

#endif
