/* view_policy.h: what the forecast needs of view_policy.c besides view.h.  `there` has a bit for each member that takes part. */
#ifndef PGMESH_MESH_IO_CLIENT_VIEW_POLICY_H
#define PGMESH_MESH_IO_CLIENT_VIEW_POLICY_H

#include "mesh/io/client/view.h"
#include "policy/fitness.h"

void view_read_record(const struct view *v, struct record *base);
const struct view_member *view_find_starter(const struct view *v, uint32_t there);
struct fitness view_assess(const struct view *v, const struct view_member *m, uint32_t there);
struct choice view_ask_policy(const struct view *v, enum occasion occasion, uint32_t there);

#endif
