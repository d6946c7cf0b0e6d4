/* witness_log_summary.h: says where the second copy of each commit is, in a cluster whose witness keeps WAL. */
#ifndef PGMESH_MESH_IO_CLIENT_WITNESS_LOG_SUMMARY_H
#define PGMESH_MESH_IO_CLIENT_WITNESS_LOG_SUMMARY_H

#include "mesh/io/client/view.h"

/* Appends either the notes or the warnings to a list of sentences. */
void witness_log_summary_add(json_t *list, const struct view *v, bool notes);
/* Returns how much WAL only the witness has acknowledged, if that keeps a running standby noticeably behind; otherwise 0. */
long long witness_log_summary_count_lag(const struct view *v, const struct view_member *standby);

#endif
