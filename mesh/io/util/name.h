/* name.h: the names of clusters, members and sites. */
#ifndef PGMESH_MESH_IO_UTIL_NAME_H
#define PGMESH_MESH_IO_UTIL_NAME_H

/* Whether the name matches [a-z][a-z0-9_-]* and is shorter than NAME_SIZE. */
bool cluster_name_valid(const char *name);

#endif
