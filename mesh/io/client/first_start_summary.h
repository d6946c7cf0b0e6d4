/* first_start_summary.h: says for whom a cluster waits that has never had a primary, as far as the member knows. */
#ifndef PGMESH_MESH_IO_CLIENT_FIRST_START_SUMMARY_H
#define PGMESH_MESH_IO_CLIENT_FIRST_START_SUMMARY_H

#include "mesh/io/client/view.h"

/* Returns full sentences, or NULL if the cluster has started or waits for no member and no command. */
const char *first_start_summary_explain(const struct view *v);

#endif
