/* wal_name.h: the names of WAL files, and the contents of timeline history files.
 *
 * A segment's name is its timeline in 8 hexadecimal digits, and its "place" in 16.  The place has the upper half of the
 * segment's first position, and the segment's index within those 4 GB.  A history file has one line "PARENT LSN REASON"
 * for each ancestor of its timeline, the oldest first. */
#ifndef PGMESH_POLICY_WAL_NAME_H
#define PGMESH_POLICY_WAL_NAME_H

#include "policy/base.h"

enum { WAL_NAME_SIZE = 25, WAL_TIMELINES_MAX = 32 };

/* ---- names ---- */

/* A complete segment, or a timeline history file. */
struct wal_file {
    char name[WAL_NAME_SIZE];
    bool history;
    uint32_t timeline;
    uint64_t place; /* of a segment; it does not depend on the timeline */
};

/* These describe a file.  The name in the result can be passed on directly, as in open(wal_file_history(2).name, ...). */
struct wal_file wal_file_history(uint32_t timeline);
struct wal_file wal_file_segment(uint32_t timeline, uint64_t place);
struct wal_file wal_file_at(uint32_t timeline, lsn_t lsn, uint32_t segment_bytes);

/* Returns false unless `name` is that of a segment or a history file. */
bool wal_file_parse(struct wal_file *out, const char *name);
/* Parses such a name at the beginning of `text`.  Returns what follows it, such as ".partial", or NULL. */
const char *wal_file_parse_start(struct wal_file *out, const char *text);

/* Returns the place of the segment that contains `lsn`. */
uint64_t wal_place(lsn_t lsn, uint32_t segment_bytes);
/* These convert between a segment's place and its sequential number.  Places skip values, so only numbers are fit for
 * arithmetic. */
uint64_t wal_number(uint64_t place, uint32_t segment_bytes);
uint64_t wal_place_of(uint64_t number, uint32_t segment_bytes);

/* ---- histories ---- */

struct wal_timeline {
    uint32_t id;
    lsn_t begin;
};

/* Parses the history file of `timeline`; `text` is NULL if there is none.  Fills `out` with the most recent ancestors,
 * followed by `timeline` itself, and returns the number of entries. */
int wal_history_parse(const char *text, uint32_t timeline, struct wal_timeline out[static WAL_TIMELINES_MAX]);
/* Returns the position at which the history in `text` leaves `ancestor`, or 0 if it was never on that timeline. */
lsn_t wal_history_find_fork(const char *text, uint32_t ancestor);

/* Returns the timeline whose file has the segment that contains `at`.  The `n` entries of `history` end with the newest,
 * and there is at least one.
 *
 * A segment in which timelines fork has a file for each of them.  Only the newest one is sure to exist and to be complete,
 * because a promotion renames its parent's file to ".partial".  It begins with the WAL of its ancestors. */
uint32_t wal_history_choose_file(const struct wal_timeline *history, int n, lsn_t at, uint32_t segment_bytes);

#endif
