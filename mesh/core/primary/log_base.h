/* log_base.h: tracks, on the primary, which standby or backup could replay the witness log.
 *
 * A standby stays a base while it is away, because nothing distinguishes a host that reboots from one that is lost.
 * A former primary is none until it is known not to have WAL beyond the fork. */
#ifndef PGMESH_MESH_CORE_PRIMARY_LOG_BASE_H
#define PGMESH_MESH_CORE_PRIMARY_LOG_BASE_H

#include "mesh/core/state/core_state.h"

void log_base_begin_term(struct core *c, const struct record *before);
/* Takes in the last sample and heartbeats.  `log` is the witness's news, or NULL. */
void log_base_track_standby(struct core *c, const struct log_news *log);
struct log_base log_base_choose(const struct core *c, const struct log_news *log);

#endif
