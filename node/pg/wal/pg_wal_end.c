#include "node/pg/wal/pg_wal_end.h"

#include <string.h>

enum {
    NEAR_PAGES = 16,
    MISSING_SEGMENTS_MAX = 64, /* the search gives up after this many missing segments in a row */
    SECTOR_BYTES = 512,        /* A write that is interrupted ends at a multiple of this. */
    ALIGNMENT = 8,
    UNCOPIED_BYTES = 3, /* this many zeros in a broken record suggest a crash while it was inserted */
    PREDECESSOR_BYTES = 65536,
    /* How many of the last records are compared between servers.  Servers with different histories can write an identical
 * record, but one of several is likely to contain a timestamp, which tells them apart. */
    TAIL_RECORDS = 16,
    TAIL_BYTES = 8192,
    COMMIT_BYTES_MAX = 1024, /* has_damaged_link() ignores longer commit records */
    BODY_PREFIX = 8,
    BLOCK_DATA_SHORT = 255,
    BLOCK_DATA_LONG = 254,
    BLOCK_ORIGIN = 253
};

/* ---- the last page that was written ---- */

static lsn_t find_last_segment(struct wal_reader *r, lsn_t from)
{
    lsn_t last = from - from % r->segment_bytes;
    int missing = 0;
    for (lsn_t at = last + r->segment_bytes; missing < MISSING_SEGMENTS_MAX; at += r->segment_bytes) {
        missing = wal_reader_has_segment(r, at) ? 0 : missing + 1;
        if (!missing && wal_reader_is_current(r, at))
            last = at;
    }
    return last;
}

/* Returns the end of the last WAL page that has been written, not counting the old pages of recycled segments.
 * The result is at least the end of the page that contains `from`. */
static lsn_t find_last_page(struct wal_reader *r, lsn_t from, enum wal_search search)
{
    lsn_t last = from - from % r->page_bytes, at_least = 0;
    if (search != WAL_SEARCH_NEAR) {
        lsn_t segment = find_last_segment(r, from);
        last = segment > last ? segment : last;
        at_least = segment + r->segment_bytes;
    }
    const lsn_t near = (lsn_t)NEAR_PAGES * r->page_bytes;
    for (lsn_t at = last + r->page_bytes; at <= (last > at_least ? last : at_least) + near;
         at += r->page_bytes)
        if (wal_reader_is_current(r, at))
            last = at;
    return last + r->page_bytes;
}

/* ---- the last intact record ---- */

static bool ends_in_zeros(struct wal_reader *r, lsn_t end)
{
    static const uint8_t zeros[SECTOR_BYTES];
    uint8_t bytes[SECTOR_BYTES];
    lsn_t from = wal_reader_skip_header(r, (end - 1) - (end - 1) % SECTOR_BYTES);
    wal_reader_copy(r, from, bytes, end - from);
    return memcmp(bytes, zeros, end - from) == 0;
}

/* Tells whether the record's last page was never written.  The checksum does not show that if the record's part on
 * that page consists of zeros. */
static bool lacks_last_page(struct wal_reader *r, lsn_t start, const struct wal_header *header)
{
    lsn_t end = wal_reader_advance(r, start, header->length);
    return !wal_reader_is_current(r, end - 1) && ends_in_zeros(r, end);
}

/* Finds the last intact record between `from` and `limit`.  The search runs backwards, since the length of a
 * damaged record does not lead to the next one.  Page headers are ignored, because they may be what is damaged.
 * Returns the record's start, or 0 if there is none. */
static lsn_t search_backwards(struct wal_reader *r, lsn_t from, lsn_t limit, struct wal_header *header)
{
    for (lsn_t start = limit - ALIGNMENT; start >= from && start > 0; start -= ALIGNMENT) {
        if (wal_reader_skip_header(r, start) != start)
            continue;
        wal_reader_copy(r, start, header, sizeof *header);
        if (header->length <= limit - start && wal_reader_is_linked(r, start, header->previous, from) &&
            wal_reader_check_crc(r, start, header) && !lacks_last_page(r, start, header))
            return start;
    }
    return 0;
}

/* Returns the end of the last intact record, or `replayed` if there is none. */
static lsn_t find_last_record(struct wal_reader *r, lsn_t replayed, lsn_t limit)
{
    struct wal_header header;
    lsn_t start = search_backwards(r, replayed, limit, &header);
    return start ? wal_reader_find_end(r, start, &header) : replayed;
}

lsn_t wal_end_find_last_record(struct wal_reader *r, lsn_t near, lsn_t limit)
{
    struct wal_header header;
    near = near < limit ? near : limit;
    lsn_t written = find_last_page(r, near, WAL_SEARCH_ALL);
    limit = limit < written ? limit - limit % ALIGNMENT : written;
    lsn_t from = near - near % r->segment_bytes;
    lsn_t start = search_backwards(r, from, limit, &header);
    if (start == 0 && from > r->segment_bytes)
        start = search_backwards(r, from - r->segment_bytes, limit, &header);
    return start;
}

/* ---- the tail ---- */

lsn_t wal_end_find_tail(struct wal_reader *r, lsn_t last)
{
    struct wal_header header;
    lsn_t first = last;
    wal_reader_copy(r, last, &header, sizeof header);
    for (int n = 1; n < TAIL_RECORDS; n++) {
        lsn_t start = header.previous;
        if (start < last - last % r->segment_bytes || last - start > TAIL_BYTES)
            break;
        wal_reader_copy(r, start, &header, sizeof header);
        if (header.length > first - start || !wal_reader_check_crc(r, start, &header) ||
            wal_reader_skip_header(r, wal_reader_find_end(r, start, &header)) != first)
            break;
        first = start;
    }
    return first;
}

/* This is a step of FNV-1a, for each byte of `value`. */
static uint64_t add_to_digest(uint64_t digest, uint64_t value)
{
    for (int shift = 0; shift < 64; shift += 8)
        digest = (digest ^ ((value >> shift) & UINT8_MAX)) * 0x100000001B3U;
    return digest;
}

uint64_t wal_end_digest_tail(struct wal_reader *r, lsn_t end)
{
    struct wal_header header;
    if (end <= PREDECESSOR_BYTES || end % ALIGNMENT != 0)
        return 0;
    lsn_t last = search_backwards(r, end - PREDECESSOR_BYTES, end, &header);
    if (last == 0 || wal_reader_find_end(r, last, &header) != end)
        return 0;
    uint64_t digest =
        add_to_digest(add_to_digest(0xCBF29CE484222325U, end), wal_reader_find_timeline(r, end));

    /* These records are intact, so each one's checksum stands for its contents. */
    for (lsn_t at = wal_end_find_tail(r, last); at <= last;) {
        wal_reader_copy(r, at, &header, sizeof header);
        if (r->failed || header.length < WAL_RECORD_HEADER) /* The page could not be read a second time. */
            return 0;
        digest = add_to_digest(digest, header.crc);
        at = wal_reader_skip_header(r, wal_reader_find_end(r, at, &header));
    }
    return digest;
}

/* ---- what follows the last intact record ---- */

/* Returns the length of a transaction record as derived from its body, or 0 if the body has another layout.  Such a
 * record has no block references, so the length of its main data determines its total length. */
static uint64_t read_stated_length(struct wal_reader *r, lsn_t start)
{
    uint8_t body[BODY_PREFIX];
    uint32_t length;
    wal_reader_copy(r, wal_reader_advance(r, start, WAL_RECORD_HEADER), body, sizeof body);
    size_t at = body[0] == BLOCK_ORIGIN ? 1 + sizeof(uint16_t) : 0;
    if (body[at] == BLOCK_DATA_SHORT)
        return WAL_RECORD_HEADER + at + 2 + body[at + 1];
    memcpy(&length, body + at + 1, sizeof length);
    return body[at] == BLOCK_DATA_LONG ? WAL_RECORD_HEADER + at + 1 + sizeof length + length : 0;
}

/* Tells whether the record at `at` is a transaction record in which only xl_prev is damaged.  It tries nearby
 * values of xl_prev until the checksum matches. */
static bool has_damaged_link(struct wal_reader *r, lsn_t at, struct wal_header header)
{
    lsn_t start = wal_reader_skip_header(r, at);
    if (header.rmid != WAL_RM_XACT || header.length > COMMIT_BYTES_MAX)
        return false;
    for (lsn_t back = WAL_RECORD_HEADER; back <= PREDECESSOR_BYTES && back < start; back += ALIGNMENT) {
        header.previous = start - back;
        if (wal_reader_check_crc(r, start, &header))
            return wal_reader_is_linked(r, start, header.previous, at);
    }
    return false;
}

/* Checks the WAL at `at`, after which there is no intact record.  If a damaged record there was written completely
 * and may have been a commit, returns its end.  Otherwise returns `at`. */
static lsn_t find_damaged_record(struct wal_reader *r, lsn_t at)
{
    struct wal_header header;
    lsn_t start = wal_reader_skip_header(r, at);
    if (!wal_reader_is_current(r, wal_reader_advance(r, start, WAL_RECORD_HEADER + BODY_PREFIX) - 1))
        return at;

    wal_reader_copy(r, start, &header, sizeof header);
    if (!wal_reader_is_linked(r, start, header.previous, at))
        return has_damaged_link(r, at, header) ? wal_reader_find_end(r, start, &header) : at;

    uint64_t stated = header.rmid == WAL_RM_XACT ? read_stated_length(r, start) : 0;
    /* The header and the body disagree on the record's length.  Use the smaller valid one. */
    if (stated && stated != header.length) {
        if (stated < header.length || header.length < WAL_RECORD_HEADER)
            header.length = (uint32_t)stated;
        return wal_reader_find_end(r, start, &header);
    }

    lsn_t end = wal_reader_advance(r, start, header.length);
    if (header.length < WAL_RECORD_HEADER || !wal_reader_is_current(r, end - 1))
        return at;
    /* A record that spans sectors may be an interrupted write.  It counts only as a transaction record whose last
     * sector was written. */
    bool may_be_torn = start / SECTOR_BYTES != (end - 1) / SECTOR_BYTES;
    if (may_be_torn && (header.rmid != WAL_RM_XACT || ends_in_zeros(r, end)))
        return at;
    return wal_reader_find_end(r, start, &header);
}

/* Tells whether the broken record after position `at` extends beyond `received`, so only part of it has arrived. */
static bool is_cut_short(struct wal_reader *r, lsn_t at, lsn_t received)
{
    struct wal_header header;
    lsn_t start = wal_reader_skip_header(r, at);
    if (wal_reader_advance(r, start, WAL_RECORD_HEADER) > received)
        return true;
    wal_reader_copy(r, start, &header, sizeof header);
    return header.previous != 0 && header.previous < start && wal_reader_is_current(r, received - 1) &&
           wal_reader_advance(r, start, header.length) > received;
}

static bool has_zeros(struct wal_reader *r, lsn_t from, size_t n)
{
    static const uint8_t zeros[UNCOPIED_BYTES];
    uint8_t bytes[UNCOPIED_BYTES];
    wal_reader_copy(r, from, bytes, n);
    return memcmp(bytes, zeros, n) == 0;
}

/* Tells whether the record at `at` was still being inserted when the primary crashed.  A primary writes whole
 * pages, while other sessions may still be copying their records into the rest of the last one.  Such a record
 * begins or ends with zeros, and neither it nor any later one was flushed. */
static bool is_being_inserted(struct wal_reader *r, lsn_t at, lsn_t written)
{
    uint32_t length;
    lsn_t start = wal_reader_skip_header(r, at), page = wal_reader_skip_header(r, written - r->page_bytes);
    wal_reader_copy(r, start, &length, sizeof length);
    if (length < WAL_RECORD_HEADER)
        return length == 0 && start >= page;
    lsn_t end = length <= written - start ? wal_reader_advance(r, start, length) : 0;
    if (end <= page || end > written)
        return false;
    size_t n = end - page < UNCOPIED_BYTES ? (size_t)(end - page) : UNCOPIED_BYTES;
    return has_zeros(r, end - n, n) || (start < page && has_zeros(r, page, n));
}

bool wal_end_find(struct wal_reader *r, lsn_t replayed, lsn_t received, enum wal_search search,
                  struct wal_end *out)
{
    lsn_t written = find_last_page(r, received > replayed ? received : replayed, search);
    lsn_t readable = search == WAL_SEARCH_WRITER ? wal_reader_walk(r, replayed, UINT64_MAX) : 0;
    if (readable && received <= readable && readable < written && is_being_inserted(r, readable, written)) {
        *out = (struct wal_end){readable, readable, wal_reader_find_timeline(r, readable)};
        return !r->failed;
    }
    lsn_t intact = find_last_record(r, replayed, written + r->page_bytes);
    out->complete = find_damaged_record(r, intact);
    if (received > out->complete && (out->complete != intact || !is_cut_short(r, intact, received)))
        out->complete = received;
    out->lsn = received > out->complete ? received : out->complete;
    out->timeline = wal_reader_find_timeline(r, out->lsn);
    return !r->failed;
}

bool wal_end_is_reached(struct wal_reader *r, lsn_t replayed, lsn_t lsn)
{
    return replayed >= lsn ||
           (is_cut_short(r, replayed, lsn) && find_damaged_record(r, replayed) == replayed &&
            find_last_record(r, replayed, lsn - lsn % ALIGNMENT) == replayed && !r->failed);
}
