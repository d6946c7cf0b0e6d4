/* objection.h: a container installs only valid files, so a member never sees invalid ones.  The container leaves its
 * objection to them in the state directory instead (packaging/container/pod.sh), and the member then refuses to reload. */
#ifndef PGMESH_MESH_IO_CONFIG_OBJECTION_H
#define PGMESH_MESH_IO_CONFIG_OBJECTION_H

#include "mesh/io/util/file.h"

/* Returns false, with the objection as the problem, if there is one. */
bool objection_check_none(const char *state_dir, struct problem *why);

#endif
