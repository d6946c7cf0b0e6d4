/* pg_restores.h: the file pgmesh.restores, in which a data directory records the restores that led to it.
 *
 * Restored data keep PostgreSQL's system identifier, because backup tools refuse WAL with any other.  The cluster must
 * still distinguish them from the data that they replace, as after a major upgrade.  So pgmesh assigns a "data id", and
 * reports that to the core as the system identifier.  Clones, rewinds and backups copy the file.  Its lines are:
 *
 *   SYSTEM_ID DATA_ID
 *   SECONDS TIMELINE MICROSECONDS                for each restore, oldest first: its time and the timeline it ended
 *   # system DATA_ID ended on timeline N at LSN  the data last replaced (node/pg/upgrade/pg_upgrade_end.h)
 *
 * A backup has only the restores before it, and a new cluster has only the archive besides.  So each restore also lists
 * all of them as comments in the history file of the timeline that it begins, which PostgreSQL copies to all descendants. */
#ifndef PGMESH_NODE_PG_STATE_PG_RESTORES_H
#define PGMESH_NODE_PG_STATE_PG_RESTORES_H

#include <stdint.h>

#define PG_RESTORES_FILE "pgmesh.restores"

struct pg_data_id {
    uint64_t system_id, data_id; /* Both are 0 if the data were never restored. */
};

/* The restores that are known, oldest first.  The oldest are dropped when the list is full. */
enum { PG_RESTORES_MAX = 1024 };
struct pg_restores {
    int n;
    struct pg_restores_entry {
        long long wall_s;
        uint32_t ended; /* the timeline that the cluster was on until then */
        uint32_t us;    /* past wall_s */
    } of[PG_RESTORES_MAX];
};

/* Reads the identifiers from pgmesh.restores.  Returns false if the file exists but is unreadable or invalid. */
bool pg_restores_read_id(const char *data_dir, struct pg_data_id *out);
/* Returns the identifier by which the cluster knows the data with `system_id`: their data id after a restore,
 * and otherwise `system_id` itself. */
static inline uint64_t pg_restores_map_id(struct pg_data_id id, uint64_t system_id)
{
    return system_id == id.system_id ? id.data_id : system_id;
}

/* Describes a restore that ended a timeline at `wall_us`. */
struct pg_restores_entry pg_restores_make_entry(int64_t wall_us, uint32_t ended);

/* These add to the list what it does not have yet: one restore, those in the text of a history file, or those that a
 * data directory on `timeline` knows of.  The last returns false if a file exists but is unreadable. */
void pg_restores_add(struct pg_restores *list, struct pg_restores_entry entry);
void pg_restores_add_history(struct pg_restores *list, const char *text);
bool pg_restores_add_known(struct pg_restores *list, const char *data_dir, uint32_t timeline);

/* Returns the timeline that was ended by the first restore after `wall_us`, or 0 if there was no such restore. */
uint32_t pg_restores_find_timeline(const struct pg_restores *list, int64_t wall_us);

/* Records the list in the new data directory `fresh`, which has begun the timeline `begun`.  Its pgmesh.restores also
 * gets `id` and the final line `end`. */
bool pg_restores_write(const struct pg_restores *list, const char *fresh, uint32_t begun,
                       struct pg_data_id id, const char *end);

#endif
