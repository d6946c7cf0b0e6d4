/* pg_restore_filter.h: keeps a standby from replaying WAL that is not the cluster's.
 *
 * A standby follows the newest timeline whose history file restore_command finds, and a test restore that
 * shares the archive can add such a file.  So we prefix a standby's restore_command with shell code that
 * refuses the history files of all timelines that the cluster state does not list.
 *
 * A lost primary may also have archived WAL that its successor never received.  PostgreSQL would replay that beyond
 * the fork, and then need a rewind.  So each ancestor's segments are refused from the one in which it was left.
 *
 * Normally the filter refuses every file, so that PostgreSQL streams without asking the archive.  The user's command
 * still follows it, because the checks of the archive read it from there. */
#ifndef PGMESH_NODE_PG_STATE_PG_RESTORE_FILTER_H
#define PGMESH_NODE_PG_STATE_PG_RESTORE_FILTER_H

#include "mesh/io/util/text.h"
#include "mesh/wire/pg.h"

/* Appends a restore_command line with the filter before the user's command, or nothing if the user has none.  The
 * user's command is `value` or, if that is NULL, the last one in `conf`, which is configuration file text or NULL.
 * If `lineage` is NULL, the filter lets nothing through. */
void pg_restore_filter_put(struct text *t, const struct pg_lineage *lineage, uint32_t segment_bytes,
                           const char *value, const char *conf);
/* Returns the user's part of a restore_command, skipping the filter prefix if there is one. */
const char *pg_restore_filter_skip(const char *command);

#endif
