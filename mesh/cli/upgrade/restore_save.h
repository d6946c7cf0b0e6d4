/* restore_save.h: pgmesh restore --save-wal decrypts a witness log into a file (mesh/io/wal_log/wal_saved.h).  It needs
 * no quorum and no member but the witness, and changes nothing there. */
#ifndef PGMESH_MESH_CLI_UPGRADE_RESTORE_SAVE_H
#define PGMESH_MESH_CLI_UPGRADE_RESTORE_SAVE_H

#include "mesh/cli/common/rootkey.h"

/* `node` is a member's node.conf, or NULL.  Without the root key, it must be a database's.  Returns the exit code. */
int restore_save_wal(struct inspect *x, const char *path, const char *node, const struct rootkey *root);

#endif
