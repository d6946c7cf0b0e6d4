/* pg_archive_get.h: asks the WAL archive for a file, with a restore_command.
 *
 * Such a command exits in the same way for a file that is absent and for an archive that it cannot read.  So a failure means
 * "absent" only if the command has ended by itself, and has reported no error.  A command that reports an error even for a
 * name that cannot exist is forgiven for it, once it has shown that it works.
 *
 * A command can also fail in silence.  A caller that acts on an absence therefore names a file that is `known` to be in the
 * archive.  The command must then deliver that one between two failures. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_GET_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_GET_H

#include "node/pg/archive/pg_archive_rule.h"
#include "node/pg/plan/pg_step.h"

struct hand;
struct pg_run;

/* The destination, within the data directory.  Some tools keep their own files next to it, as they do for PostgreSQL. */
#define PG_ARCHIVE_GET_FILE        "pg_wal/pgmesh-from-archive"

/* An asynchronous archive-get of pgBackRest would use the spool directory and the lock of this host's server. */
#define PG_ARCHIVE_GET_SYNCHRONOUS "PGBACKREST_ARCHIVE_ASYNC=n"

/* The caller fills in the first group, and leaves the rest zero. */
struct archive_source {
    struct hand *h;
    const char *command;
    int limit_ms;           /* for each run of the command */
    uint32_t segment_bytes; /* A segment of another size is an error; 0: any size will do. */
    const char *data_dir;   /* NULL: this server's */
    int (*launch)(void *arg, struct pg_run *run); /* replaces pg_run(), unless it is NULL */
    void *launch_arg;

    /* These describe the last answer, if that was not ARCHIVE_PRESENT. */
    char why[PG_DETAIL_SIZE];
    bool has_hung;   /* The command was killed. */
    bool is_damaged; /* It has found the file, but could not unpack all of it. */
    bool is_working; /* It has delivered another file in between, so the answer concerns only this one. */

    char delivered[64]; /* the last file that it has delivered, or "" */
    unsigned habits;    /* the errors that it reports although it works */
};

/* Fetches a file as PG_ARCHIVE_GET_FILE, where a failed command may leave its beginning.  `known` may be NULL or "".  The
 * answer is ARCHIVE_PRESENT, ARCHIVE_ABSENT or ARCHIVE_ERROR. */
enum archive_found pg_archive_get(struct archive_source *s, const char *name, const char *known);
void pg_archive_get_drop(const struct archive_source *s);

/* These do not keep the file.  The second answers ARCHIVE_DIFFERENT for a file that is present, but unlike that in pg_wal. */
enum archive_found pg_archive_get_check(struct archive_source *s, const char *name, const char *known);
enum archive_found pg_archive_get_compare(struct archive_source *s, const char *name);

#endif
