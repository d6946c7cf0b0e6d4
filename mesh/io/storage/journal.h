/* journal.h: what was decided and what happened, with wall-clock time, for people: append-only text in state/journal.
 *
 *   2026-11-21T09:14:02.118000Z decided TERM VERSION HEX(wire "decided" body)
 *   2026-11-21T09:14:02.120000Z event TERM NAME TEXT...
 *   2026-11-21T09:14:02.119000Z order TERM HEX(wire "command" body)
 *
 * An event of the core is preceded by a line "WHEN fields {"fields":{...},"message":"..."}": its fields, and its display text if that
 * is not TEXT.  An order stands before the event that tells of it, as it was signed, so that it can be proven later.  Programs that do not
 * know this kind of line skip it.
 *
 * Nothing is decided by it and nothing waits for it: a line that cannot be written is forgotten.  Past
 * JOURNAL_SIZE_MAX the file becomes journal.1, and that one journal.2, which its owner removes by journal_drop() as soon as its
 * terms are counted (takeover_counts.h).  So a reader meets 8 MB, or 12 MB for a moment.  A torn last line is skipped when read. */
#ifndef PGMESH_MESH_IO_STORAGE_JOURNAL_H
#define PGMESH_MESH_IO_STORAGE_JOURNAL_H

#include "mesh/io/util/file.h"

#include <stdint.h>

enum {
    JOURNAL_SIZE_MAX = 4 * 1024 * 1024,
    JOURNAL_NAME_SIZE = 48,
    JOURNAL_TEXT_SIZE = 256,
    JOURNAL_NOTES_SIZE = 384,
    JOURNAL_RECENT = 64 /* events kept in memory as well, for those who ask every second what is new */
};

struct journal_recent {
    int64_t at_us;
    uint64_t term;
    char name[JOURNAL_NAME_SIZE], text[JOURNAL_TEXT_SIZE], notes[JOURNAL_NOTES_SIZE];
};
/* Lines that are not in the file yet. */
enum { JOURNAL_BATCH_MAX = 1024 * 1024 };
struct journal_batch {
    char *text;
    size_t size;
};
struct journal {
    /* With `writes_later`, lines wait here, and are lost when there are too many.  `fd`, `size` and `leaving` then belong to the
     * thread that calls journal_write_batch(). */
    bool writes_later;
    struct journal_batch waiting;
    char path[FILE_PATH_SIZE];
    int fd;
    uint64_t size;
    uint64_t flushed_inode;  /* the file whose name is on disk; only journal_flush() uses this */
    bool leaving;            /* there is a journal.2 */
    int64_t recent_since_us; /* every event after that is among `recent` */
    uint64_t n_recent;       /* in all; event number i is at i % JOURNAL_RECENT */
    struct journal_recent recent[JOURNAL_RECENT];
};

bool journal_open(struct journal *j, const char *state_dir, struct problem *err);
void journal_close(struct journal *j);
struct journal_batch journal_take_batch(struct journal *j);
/* Appends the lines to the file, and frees them. */
void journal_write_batch(struct journal *j, struct journal_batch *batch);
/* Makes what was written survive a loss of power.  It may run beside journal_write_batch(). */
void journal_flush(struct journal *j);
/* Removes journal.2. */
void journal_drop(struct journal *j);
void journal_decided(struct journal *j, uint64_t term, uint64_t version, const uint8_t *certificate,
                     size_t n);
void journal_event(struct journal *j, uint64_t term, const char *name, const char *text);
struct json_t; /* jansson */
void journal_event_with_fields(struct journal *j, uint64_t term, const char *name, const char *text,
                               const char *message, struct json_t *fields);
/* Just before the event that tells of it. */
void journal_order(struct journal *j, uint64_t term, const uint8_t *command, size_t n);

enum journal_kind { JOURNAL_DECIDED = 1, JOURNAL_EVENT = 2, JOURNAL_ORDER = 4 };
struct journal_line {
    enum journal_kind kind;
    int64_t at_us; /* wall clock */
    uint64_t term;
    uint64_t version; /* DECIDED */
    const char *hex;  /* DECIDED, ORDER: 2 * n digits, not terminated */
    size_t hex_len;
    char name[JOURNAL_NAME_SIZE]; /* EVENT */
    const char *text;             /* EVENT: not terminated */
    size_t text_len;
    const char *notes; /* EVENT: the JSON of its "fields" line, not terminated */
    size_t notes_len;  /* 0: it has none */
};
/* A new object with "fields", if the event has any, and perhaps "message".  The fields of an event that a released version has
 * written are recovered from its sentence. */
struct json_t *journal_line_notes(const struct journal_line *line);
/* The fields alone: a new reference, or NULL. */
struct json_t *journal_line_fields(const struct journal_line *line);
typedef bool journal_visit(void *arg, const struct journal_line *line);

/* A journal of years takes long to read, and who reads it may be waited for: it is read piece by piece, as it was when it was
 * opened; a line that is written meanwhile may be met or not. */
enum { JOURNAL_FILES = 3, JOURNAL_ALL = JOURNAL_FILES * JOURNAL_SIZE_MAX, JOURNAL_PIECE = 128 * 1024 };
struct journal_reading {
    int fd[JOURNAL_FILES]; /* journal.2, journal.1, journal; -1: none */
    uint64_t at[JOURNAL_FILES], end[JOURNAL_FILES];
    char *piece;
};
/* From the first line that begins in the last `most` bytes.  Never fails: what cannot be opened is not there. */
void journal_reading_open(struct journal_reading *r, const char *state_dir, size_t most);
/* One piece: calls `visit` for every line in it, oldest first, of the kinds wanted.  false: that was all, or `visit` said so by
 * false. */
bool journal_reading_go(struct journal_reading *r, int kinds, journal_visit *visit, void *arg);
/* Is the next piece one of journal.2? */
bool journal_reading_leaving(const struct journal_reading *r);
void journal_reading_close(struct journal_reading *r);
/* The events after `since_us`, oldest first, from memory: the file is not touched.  false: they reach not back so far, and
 * nothing was visited. */
bool journal_visit_recent(const struct journal *j, int64_t since_us, journal_visit *visit, void *arg);
/* One line, without its newline. */
bool journal_parse(struct journal_line *line, const char *text, size_t n);

#endif
