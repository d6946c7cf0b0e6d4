/* pg_upgrade_logs.h: keeps the logs of pg_upgrade, and finds in them why it failed.
 *
 * pg_upgrade writes them into the new data directory, which is removed after a failure.  They are copied to state_dir, without the dumps
 * and with a limit on their size, because the votes are on that disk. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_LOGS_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_LOGS_H

#include "mesh/io/util/problem.h"

struct hand;

#define PG_UPGRADE_LOGS "upgrade-logs" /* in state_dir */

/* Replaces the kept logs by `output` and by those in the new data `fresh` and in `work`.  `fresh` has none afterwards. */
void pg_upgrade_logs_keep(struct hand *h, const char *fresh, const char *work, const char *output);
/* Why pg_upgrade failed, from its output, which is changed, and from the file that it names. */
void pg_upgrade_logs_explain(char *output, struct problem *err);
/* The last error in a log, with the object that was being restored.  False if there is none. */
bool pg_upgrade_logs_find_error(const char *path, char *out, size_t size);
/* Makes a text one line of valid UTF-8. */
void pg_upgrade_logs_clean(char *text);

#endif
