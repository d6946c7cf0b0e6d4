/* log_keeping.h: decides, on a witness that keeps WAL, who may write to its log. */
#ifndef PGMESH_MESH_CORE_CONSENSUS_LOG_KEEPING_H
#define PGMESH_MESH_CORE_CONSENSUS_LOG_KEEPING_H

#include "mesh/core/state/core_state.h"

void log_keeping_take_report(struct core *c, const struct log_report *report);
void log_keeping_drive(struct core *c);
/* Tells whether this member has a log for which it could sign a seal. */
bool log_keeping_can_seal(const struct core *c);
/* Tells whether the log acknowledges nothing beyond its last report. */
bool log_keeping_is_closed(const struct core *c);
struct sealed log_keeping_make_seal(const struct core *c);

#endif
