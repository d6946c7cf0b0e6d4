/* pg_archive_duplicate.h: handles files that archive_command refuses because the archive already has them.
 *
 * If a primary is lost after it archived a file but before that was recorded, its successor archives the file
 * again.  The example in PostgreSQL's manual, `test ! -f ARCHIVE/%f && cp %p ARCHIVE/%f`, then fails forever,
 * and blocks all later WAL.  Such a file is marked as archived if the former primary confirms it.
 *
 * An identical copy from restore_command does not suffice, because the command may have a second destination that is
 * down.  The file then lets the later ones pass.  It counts as archived only if the command accepts one of those, and
 * then refuses this file again, and if each destination that it names has the file (pg_archive_places.h). */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_DUPLICATE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_DUPLICATE_H

#include "node/pg/archive/pg_archive_get.h"

struct hand;
struct hand_member;
struct pg_result;
struct pgbackrest;
struct text;

/* Runs a short query on the member `m`, or on our server if that is NULL.  The caller clears the result. */
struct pg_result *pg_archive_ask(struct hand *h, const struct hand_member *m, const char *sql);

/* Returns the files that the former primary has marked as archived, as a text for wal_is_done_in(), which the
 * caller frees.  Returns NULL if that server does not answer, is not a standby yet, or was cloned since. */
char *pg_archive_done_by(struct hand *h, const struct hand_member *former);

/* Marks the file for which archive_command last failed as archived, if the archive already has it.  The
 * archive thread calls this on a primary whose archive is stuck.  `former` may be NULL.  `timeline` is
 * the one of which it was the primary. */
void pg_archive_duplicate_look(struct hand *h, const struct wal_folder *wal, const struct hand_member *former,
                               uint32_t timeline);
/* Offers the files that let others pass again, once archive_command has accepted another.  The archive thread calls
 * this repeatedly on a primary. */
void pg_archive_duplicate_retry(struct hand *h, const struct wal_folder *wal);

struct archive_reader {
    char command
        [4096];    /* restore_command, or else pgBackRest's archive-get as archive_command implies, or "" */
    char last[64]; /* the file that was archived last, or "" */
    char refused[64]; /* the file for which archive_command last failed, unless it has succeeded since */
    char push[4096];  /* archive_command */
    bool accepts_duplicates; /* That command is known to succeed for a file that it has archived before. */
};
/* Asks our server how to read the archive.  Only the archive thread calls this. */
bool pg_archive_duplicate_find_reader(struct hand *h, struct archive_reader *out);

/* Builds a restore_command for the repositories of `tool`.  Returns false if those are unknown. */
bool pg_archive_duplicate_put_get(struct text *t, const struct pgbackrest *tool);

/* These functions save and restore the "done" marks around a rewind, which replaces pg_wal with that of the source
 * server.  Otherwise this server would forget what it has archived.  Only the worker thread calls them. */
void pg_archive_duplicate_save(struct hand *h);
void pg_archive_duplicate_restore(struct hand *h);

#endif
