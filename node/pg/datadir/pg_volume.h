/* pg_volume.h: distinguishes a deleted data directory from one whose volume is not mounted.
 *
 * A deleted directory is cloned again.  If the volume is merely not mounted, a clone would fill the underlying
 * file system, and be hidden once the volume is mounted. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_VOLUME_H
#define PGMESH_NODE_PG_DATADIR_PG_VOLUME_H

#include <stdbool.h>

#include "mesh/io/util/file.h"

/* Records in state_dir where the file system that holds the data is mounted. */
bool pg_volume_note(const char *data_dir, const char *state_dir) __attribute__((warn_unused_result));
/* Tells whether nothing is mounted at the recorded mount point now.  `point` receives its path. */
bool pg_volume_is_missing(const char *data_dir, const char *state_dir, char point[static FILE_PATH_SIZE]);

#endif
