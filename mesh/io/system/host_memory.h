/* host_memory.h: how much memory this process and its neighbors can use. */
#ifndef PGMESH_MESH_IO_SYSTEM_HOST_MEMORY_H
#define PGMESH_MESH_IO_SYSTEM_HOST_MEMORY_H

#include <stdint.h>

/* Returns the memory of this host, or the limit of our cgroup if that is lower. */
int64_t host_memory_find_bytes(void);

#endif
