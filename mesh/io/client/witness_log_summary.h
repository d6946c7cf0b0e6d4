/* witness_log_summary.h: says where the second copy of each commit is, in a cluster whose witness keeps WAL. */
#ifndef PGMESH_MESH_IO_CLIENT_WITNESS_LOG_SUMMARY_H
#define PGMESH_MESH_IO_CLIENT_WITNESS_LOG_SUMMARY_H

#include "mesh/io/client/view.h"

/* Appends either the notes or the warnings to a list of sentences. */
void witness_log_summary_add(json_t *list, const struct view *v, bool notes);

#endif
