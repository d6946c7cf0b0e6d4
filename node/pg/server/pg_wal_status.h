/* pg_wal_status.h: the files in pg_wal that an archive wants, and what pg_wal/archive_status notes of each.
 *
 * PostgreSQL makes NAME.ready when a file is complete and renames it to NAME.done when archive_command took it.  It removes no
 * segment of a primary that has no NAME.done, and makes NAME.ready itself when it would remove one of which nothing is noted. */
#ifndef PGMESH_NODE_PG_SERVER_PG_WAL_STATUS_H
#define PGMESH_NODE_PG_SERVER_PG_WAL_STATUS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { WAL_NAME_SIZE = 25 };

/* A whole segment, or the history of a timeline.  Files with other names (.partial, .backup) exist on one server alone and are
 * its own to archive. */
struct wal_file {
    char name[WAL_NAME_SIZE];
    bool history;
    uint32_t timeline;
    uint64_t
        place; /* of a segment: the last 16 digits of its name, which rise with its position on every timeline */
};
/* false: it is neither. */
bool wal_file_parse(struct wal_file *out, const char *name);
/* The place of the segment that holds this position. */
uint64_t wal_place(uint64_t lsn, uint32_t segment_bytes);
/* Places have gaps between them; numbers of segments have none. */
uint64_t wal_number(uint64_t place, uint32_t segment_bytes);
uint64_t wal_place_of(uint64_t number, uint32_t segment_bytes);

enum wal_status { WAL_STATUS_NONE, WAL_STATUS_READY, WAL_STATUS_DONE };

/* Where it is, and whom new files belong to (uid -1: whoever makes them). */
struct wal_folder {
    const char *data_dir;
    uid_t uid;
    gid_t gid;
};
enum wal_status wal_status(const struct wal_folder *w, const char *name);
/* What the name of an empty file in pg_wal begins with, which a primary that was stopped in order has there; then the first segment
 * of its timeline that it has not archived.  As a standby it removes what was archived, and the notes with it. */
#define WAL_ARCHIVED "pgmesh-archived-"

/* Is NAME.done among `entries`, names of another server's archive_status separated by blanks, or is the file before the one that
 * WAL_ARCHIVED names there? */
bool wal_is_done_in(const char *entries, const char *name);
/* Leaves a file alone that PostgreSQL has removed meanwhile. */
bool wal_status_set(const struct wal_folder *w, const char *name, enum wal_status status);
/* Calls `visit` with each of them that lies there. */
void wal_each(const struct wal_folder *w, void (*visit)(void *arg, const struct wal_file *file), void *arg);

/* The place where the newest base backup of this server begins, by the note that PostgreSQL leaves of one; 0: there is none. */
uint64_t wal_last_backup(const struct wal_folder *w);

/* How many files wait for the archive, and since when (seconds since 1970) the one that has waited longest; 0: none waits. */
uint32_t wal_waiting(const struct wal_folder *w, int64_t *since);

#endif
