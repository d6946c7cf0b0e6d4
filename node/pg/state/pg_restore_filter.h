/* pg_restore_filter.h: keeps a standby from following a timeline that is not the cluster's.
 *
 * PostgreSQL takes the newest history file that restore_command finds for its target.  A trial restore that shares the archive puts
 * one there.  So a standby's restore_command gets a prefix that refuses every history file but those of the cluster's record. */
#ifndef PGMESH_NODE_PG_STATE_PG_RESTORE_FILTER_H
#define PGMESH_NODE_PG_STATE_PG_RESTORE_FILTER_H

#include "mesh/io/util/text.h"
#include "mesh/wire/pg.h"

/* Writes a line that overrides the user's restore_command with the filtered one, or nothing if there is no such command.  The user's is
 * `value` if that is not NULL, or else the last one in `conf`, a text like postgresql.conf, which may be NULL too. */
void pg_restore_filter_put(struct text *t, const struct pg_lineage *lineage, const char *value,
                           const char *conf);
/* The user's command within one that may have the prefix. */
const char *pg_restore_filter_skip(const char *command);

#endif
