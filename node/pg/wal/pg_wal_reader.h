/* pg_wal_reader.h: reads pages and records from the files in pg_wal, without a server.
 *
 * Only the framing is understood: page headers, record headers and checksums (xlog_internal.h, xlogrecord.h),
 * which are the same in every supported version.  A position is either the first byte of a record or the end
 * of the record before it; the two differ by a page header when a record begins a page. */
#ifndef PGMESH_NODE_PG_WAL_PG_WAL_READER_H
#define PGMESH_NODE_PG_WAL_PG_WAL_READER_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "policy/wal_name.h"

enum {
    WAL_PAGE_MAX = 65536,
    WAL_RECORD_HEADER = 24,
    WAL_RM_XACT = 1 /* the resource manager of commit and prepare records */
};

struct wal_reader {
    int dir; /* pg_wal */
    uint32_t segment_bytes, page_bytes;
    int n_timelines;
    struct wal_timeline timelines[WAL_TIMELINES_MAX]; /* the newest last */
    bool failed; /* A file exists but could not be read, so the reader's results are unreliable. */

    /* The reader takes this range of WAL from memory instead of the files, so that WAL can be checked before it is
     * written. */
    const uint8_t *overlay;
    lsn_t overlay_from, overlay_to;

    int file; /* the open segment */
    uint32_t file_timeline;
    uint64_t file_segment;
    bool has_page;
    lsn_t page_at;
    uint8_t page[WAL_PAGE_MAX];
    uint32_t crc_table[256];
};

/* PostgreSQL's XLogLongPageHeaderData.  A short page header ends before `system_id`. */
struct wal_page_header {
    uint16_t magic, flags;
    uint32_t timeline;
    lsn_t address;
    uint32_t remaining, padding;
    uint64_t system_id;
    uint32_t segment_bytes, page_bytes;
};

/* PostgreSQL's XLogRecord. */
struct wal_header {
    uint32_t length, xid;
    lsn_t previous;
    uint8_t info, rmid, padding[2];
    uint32_t crc;
};

/* Opens a reader on the pg_wal of `data_dir`, which is known to have reached `timeline`.  The reader also follows a
 * later timeline if its first page is present.  Returns NULL if pg_wal cannot be read or holds no segment. */
struct wal_reader *wal_reader_open(const char *data_dir, uint32_t timeline);
/* Does the same for any directory with WAL files. */
struct wal_reader *wal_reader_open_folder(const char *folder, uint32_t timeline);
void wal_reader_close(struct wal_reader *r);
void wal_reader_set_overlay(struct wal_reader *r, const uint8_t *bytes, lsn_t from, lsn_t to);

/* Makes the reader follow a further timeline, which need not have a history file yet. */
void wal_reader_add_timeline(struct wal_reader *r, uint32_t timeline, lsn_t fork);
/* Returns the timeline of the last byte before `end`. */
uint32_t wal_reader_find_timeline(const struct wal_reader *r, lsn_t end);
/* Returns the file from which a restore reads the segment that contains `at`. */
struct wal_file wal_reader_find_file(const struct wal_reader *r, lsn_t at);
/* Returns the position at which `timeline` forked from its parent, or 0 if its history file cannot be read. */
lsn_t wal_reader_find_fork(const char *data_dir, uint32_t timeline);
/* Tells whether WAL that reaches `lsn` on `timeline` is known not to be in the history of the timeline `target`. */
bool wal_reader_is_abandoned(const char *data_dir, uint32_t target, uint32_t timeline, lsn_t lsn);
bool wal_reader_has_segment(struct wal_reader *r, lsn_t at);
/* Tells whether the page that contains `at` was written for this position, rather than left over in a recycled
 * segment. */
bool wal_reader_is_current(struct wal_reader *r, lsn_t at);

/* Returns `at`, or the position after the page header if `at` lies within one. */
lsn_t wal_reader_skip_header(const struct wal_reader *r, lsn_t at);
/* Returns the position `n` bytes of record data after `at`, skipping page headers. */
lsn_t wal_reader_advance(const struct wal_reader *r, lsn_t at, uint64_t n);
/* Copies `n` bytes of a record, leaving page headers out.  Missing pages read as zeros. */
void wal_reader_copy(struct wal_reader *r, lsn_t at, void *out, size_t n);
/* Does the same, but includes the page headers. */
void wal_reader_copy_raw(struct wal_reader *r, lsn_t at, uint8_t *out, size_t n);
/* Returns the end of the record at `start`, as pg_last_wal_replay_lsn() would report it. */
lsn_t wal_reader_find_end(const struct wal_reader *r, lsn_t start, const struct wal_header *header);
/* Returns the position of the first record that begins on the page at `page`, or after it. */
lsn_t wal_reader_find_first(struct wal_reader *r, lsn_t page);
/* Returns the time of the commit or abort record at `start`, in microseconds since 1970. */
int64_t wal_reader_read_commit_time(struct wal_reader *r, lsn_t start);
/* Does the record at `start` have the checksum of this header? */
bool wal_reader_check_crc(struct wal_reader *r, lsn_t start, const struct wal_header *header);
/* Tells whether a record at `start` whose xl_prev is `previous` continues the WAL, which is valid up to `known`.  A
 * correct CRC does not prove that, because intact records also lie beyond the end of the WAL.  A recycled segment has
 * old ones, and a promotion fills the rest of the new timeline's first segment with copies of the page of the
 * fork. */
bool wal_reader_is_linked(struct wal_reader *r, lsn_t start, lsn_t previous, lsn_t known);

/* Follows the records after position `from` as recovery would, and returns the end of the last good one.
 * It stops at the first record that ends at or after `until`. */
lsn_t wal_reader_walk(struct wal_reader *r, lsn_t from, lsn_t until);
/* Like wal_reader_walk(), but starts at the redo point of a checkpoint.  The first record's xl_prev is not checked,
 * because the control file names that record, and its predecessor may lie in a segment that has been removed. */
lsn_t wal_reader_walk_from_redo(struct wal_reader *r, lsn_t redo, lsn_t until);

#endif
