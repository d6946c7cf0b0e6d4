/* pg_config_file.h: reads the owner's configuration files, and replaces single files.  The functions that are used
 * outside the writing of pgmesh.conf are declared in pg_config.h. */
#ifndef PGMESH_NODE_PG_STATE_PG_CONFIG_FILE_H
#define PGMESH_NODE_PG_STATE_PG_CONFIG_FILE_H

#include "node/pg/state/pg_config.h"

/* Replaces FOLDER/name by a file of PostgreSQL's user. */
bool pg_config_file_write(struct hand *h, const char *folder, const char *name, const char *text, size_t n,
                          struct problem *err);

#endif
