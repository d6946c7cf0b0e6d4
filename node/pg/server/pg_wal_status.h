/* pg_wal_status.h: the files in pg_wal that need archiving, and their status files in pg_wal/archive_status.
 *
 * PostgreSQL creates NAME.ready when a file is complete, and renames it to NAME.done when archive_command has
 * succeeded.  A primary removes no segment without NAME.done, and creates NAME.ready for an old segment that
 * has neither. */
#ifndef PGMESH_NODE_PG_SERVER_PG_WAL_STATUS_H
#define PGMESH_NODE_PG_SERVER_PG_WAL_STATUS_H

#include <stdint.h>
#include <sys/types.h>

#include "mesh/io/util/listing.h"
#include "policy/wal_name.h"

/* The contents of a placeholder ("filler") history file, which stands for a timeline that a promotion skipped. */
#define WAL_FILLER_TEXT "1\t0/1\tmade by pgmesh: this timeline was never used\n"
bool wal_is_filler(const char *data_dir, uint32_t timeline);

enum wal_status { WAL_STATUS_NONE, WAL_STATUS_READY, WAL_STATUS_DONE };

/* A data directory, and the owner for new status files.  A uid of -1 leaves them to the creating user. */
struct wal_folder {
    const char *data_dir;
    uid_t uid;
    gid_t gid;
};
/* With WAL_STATUS_NONE, errno is ENOENT unless the status could not be read. */
enum wal_status wal_status(const struct wal_folder *w, const char *name);
/* The name prefix of an empty marker file that pgmesh leaves in pg_wal after a primary has stopped cleanly.
 * The rest of the name is the first segment that was not archived.  The marker is needed because the server,
 * once it is a standby, soon removes the archived segments and their status files. */
#define WAL_ARCHIVED      "pgmesh-archived-"
/* This marker says that the directory is a copy, whose status files prove nothing until it has been a primary. */
#define WAL_ARCHIVED_NONE WAL_ARCHIVED "none"

/* Tells whether another server has archived the WAL file `name`.  `entries` lists that server's status files,
 * separated by spaces, and may include its WAL_ARCHIVED marker. */
bool wal_is_done_in(const char *entries, const char *name);
/* Sets or removes a file's archive status.  No status file is left for a file that PostgreSQL has removed
 * meanwhile. */
bool wal_status_set(const struct wal_folder *w, const char *name, enum wal_status status);
/* Reads the next segment or history file that has `suffix` after its name from a listing of pg_wal. */
bool wal_next(struct listing *files, const char *suffix, struct wal_file *file);
/* Calls `visit` for each segment and history file in pg_wal.  Returns false if pg_wal cannot be read. */
bool wal_each(const struct wal_folder *w, void (*visit)(void *arg, const struct wal_file *file), void *arg);

/* Returns the position from which we have every segment up to position `end`.  WAL that we keep for a gap may be
 * older still. */
uint64_t wal_find_first(const struct wal_folder *wal, uint64_t end, uint32_t segment_bytes);

/* A standby "parks" an old segment under this suffix, where PostgreSQL does not remove it.  Its status file stays. */
#define WAL_PARKED ".kept"
bool wal_set_parked(const struct wal_folder *w, const char *name, bool is_parked);
/* Like wal_each(), for the parked segments, which are passed without the suffix. */
bool wal_each_parked(const struct wal_folder *w, void (*visit)(void *arg, const struct wal_file *file),
                     void *arg);
/* Gives every parked segment its name back.  Returns false with errno if one may still be parked. */
bool wal_unpark_all(const struct wal_folder *w);

#define WAL_CLONE_LABEL "pgmesh clone" /* the label of the base backups that become standbys */

/* Returns the segment position at which this server's newest base backup began, from its backup history file,
 * or 0 if there is none.  A clone does not count, because nobody can restore it later. */
uint64_t wal_last_backup(const struct wal_folder *w);

/* Counts the files that wait for the archive.  *since is when the oldest became ready, in Unix time, 0 if none
 * waits, or -1 if the files could not all be listed. */
uint32_t wal_waiting(const struct wal_folder *w, int64_t *since);

#endif
