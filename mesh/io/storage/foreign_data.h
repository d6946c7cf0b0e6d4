/* foreign_data.h: keeps a new member from being installed over the data of another cluster. */
#ifndef PGMESH_MESH_IO_STORAGE_FOREIGN_DATA_H
#define PGMESH_MESH_IO_STORAGE_FOREIGN_DATA_H

#include <stdint.h>

#include "mesh/io/util/problem.h"

/* The cluster state gets its system identifier only when the first primary has started.  Until then, this
 * comment in node.conf has that of an adopted server. */
#define FOREIGN_DATA_COMMENT "# System identifier of the adopted server: "

/* Returns the system identifier of a data directory, or 0 if it cannot be read. */
uint64_t foreign_data_read_id(const char *data_dir);

/* Checks the data_dir of a member that is not installed yet, and changes nothing.  Data that cannot be
 * identified here is left to the agent. */
bool foreign_data_check(const char *config_path, struct problem *err);

#endif
