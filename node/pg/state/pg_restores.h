/* pg_restores.h: the file pgmesh.restores, in which a data directory records the restores that led to it.
 *
 * Restored data keep PostgreSQL's system identifier, because backup tools refuse WAL with any other.  The cluster must
 * still distinguish them from the data that they replace, as after a major upgrade.  So pgmesh assigns a "data id", and
 * reports that to the core as the system identifier.  Clones, rewinds and backups copy the file.  Its lines are:
 *
 *   SYSTEM_ID DATA_ID
 *   SECONDS TIMELINE                             for each restore, oldest first: its time and the timeline it ended
 *   # system DATA_ID ended on timeline N at LSN  the data last replaced (node/pg/upgrade/pg_upgrade_end.h) */
#ifndef PGMESH_NODE_PG_STATE_PG_RESTORES_H
#define PGMESH_NODE_PG_STATE_PG_RESTORES_H

#include <stdbool.h>
#include <stdint.h>

#define PG_RESTORES_FILE "pgmesh.restores"

struct pg_data_id {
    uint64_t system_id, data_id; /* Both are 0 if the data were never restored. */
};

/* Reads the identifiers from pgmesh.restores.  Returns false if the file exists but is unreadable or invalid. */
bool pg_restores_read_id(const char *data_dir, struct pg_data_id *out);
/* Returns the identifier by which the cluster knows the data with `system_id`: their data id after a restore,
 * and otherwise `system_id` itself. */
static inline uint64_t pg_restores_map_id(struct pg_data_id id, uint64_t system_id)
{
    return system_id == id.system_id ? id.data_id : system_id;
}
/* Finds the timeline that was ended by the first restore after `wall_us`, or 0 if there was no such restore.  Returns
 * false if the file is unreadable. */
bool pg_restores_find_timeline(const char *data_dir, int64_t wall_us, uint32_t *timeline);
/* Writes pgmesh.restores in the new data directory `fresh`.  It contains `id`, the restores recorded in
 * `data_dir`, a new entry for this restore, which ends `timeline`, and the final line `end`. */
bool pg_restores_write(const char *fresh, struct pg_data_id id, const char *data_dir, uint32_t timeline,
                       const char *end);

/* A new cluster has only the archive, so a restore also leaves a comment in the history file of the timeline that it
 * has begun.  PostgreSQL copies that into the files of all descendants. */
bool pg_restores_mark_history(const char *fresh, uint32_t begun, uint32_t ended);
bool pg_restores_parse_mark(const char *line, long long *wall_s, uint32_t *ended);

#endif
