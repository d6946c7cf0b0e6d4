/* log_gap.h: whether this server could get the commits that only the witness log has, and what to tell an operator if not. */
#ifndef PGMESH_MESH_CORE_STATE_LOG_GAP_H
#define PGMESH_MESH_CORE_STATE_LOG_GAP_H

#include "mesh/core/state/core_state.h"

enum log_gap {
    LOG_GAP_NONE,    /* No witness is listed, or this server has all that it has acknowledged. */
    LOG_GAP_UNKNOWN, /* The listed witness would give no seal. */
    LOG_GAP_COPYABLE,
    LOG_GAP_TRIMMED,     /* This server must first replay older WAL, usually from the archive. */
    LOG_GAP_CUT_OFF,     /* This server could replay the log, but cannot connect to it. */
    LOG_GAP_BEYOND_REACH /* Only another server, or a restore, could replay it. */
};

enum log_gap log_gap_find(const struct core *c);
/* Writes why a failover to this server does not succeed, and the way that keeps the commits.  Returns false if the log is
 * not the reason. */
bool log_gap_explain(const struct core *c, char detail[static TEXT_SIZE * 2],
                     char hint[static TEXT_SIZE * 2]);

#endif
