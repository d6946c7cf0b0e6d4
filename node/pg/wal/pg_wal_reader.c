#include "node/pg/wal/pg_wal_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"

enum {
    SHORT_HEADER = 24,
    LONG_HEADER = 40, /* the header size of a segment's first page */
    PAGE_DEFAULT = 8192,
    PAGE_MIN = 1024,
    SEGMENT_MIN = 1 << 20,
    SEGMENT_MAX = 1 << 30,
    MAGIC_HIGH = 0xD1, /* The low byte of XLOG_PAGE_MAGIC changes with the version. */
    PAGE_CONTINUES = 1,
    PAGE_LONG = 2,
    PAGE_OVERWRITES = 8, /* The record that should continue here was abandoned after a crash. */
    PAGE_FLAGS = 15,
    RM_XLOG = 0,
    INFO_SWITCH = 0x40,
    INFO_KIND = 0xF0,
    RECORD_MAX = 1 << 30,
    READ_FLAGS = O_RDONLY | O_CLOEXEC | O_NONBLOCK
};

static_assert(sizeof(struct wal_page_header) == LONG_HEADER, "the layout of a page header");
static_assert(sizeof(struct wal_header) == WAL_RECORD_HEADER, "the layout of a record header");

/* ---- pages ---- */

static bool open_segment(struct wal_reader *r, uint32_t timeline, lsn_t at)
{
    if (r->file >= 0 && r->file_timeline == timeline && r->file_segment == at / r->segment_bytes)
        return true;
    int fd = openat(r->dir, wal_file_at(timeline, at, r->segment_bytes).name, READ_FLAGS);
    if (fd < 0) {
        r->failed = r->failed || errno != ENOENT;
        return false;
    }
    file_close(r->file);
    r->file = fd;
    r->file_timeline = timeline;
    r->file_segment = at / r->segment_bytes;
    return true;
}

/* Reads the first `n` bytes of the page at WAL position `page` into `out`, and returns whether the page header
 * carries that position.  If the segment file cannot be opened, `out` is left unchanged. */
static bool read_page(struct wal_reader *r, uint32_t timeline, lsn_t page, uint8_t *out, size_t n)
{
    struct wal_page_header header = {0};
    if (!open_segment(r, timeline, page))
        return false;
    memset(out, 0, n);
    if (pread(r->file, out, n, (off_t)(page % r->segment_bytes)) < 0)
        r->failed = true;
    memcpy(&header, out, SHORT_HEADER);
    return header.address == page;
}

/* Reads a page from the right timeline's file, or from r->overlay in memory.  The segment with a timeline switch
 * exists under both timelines' names, and either copy may be incomplete.  Pages before the switch may come from
 * either file; the page of the switch and later ones must come from the newer timeline's. */
static void fetch_page(struct wal_reader *r, lsn_t page, uint8_t *out, size_t n)
{
    memset(out, 0, n);
    for (int i = r->n_timelines - 1; i >= 0; i--) {
        lsn_t begin = r->timelines[i].begin;
        bool has_file = page / r->segment_bytes >= begin / r->segment_bytes;
        if ((has_file && read_page(r, r->timelines[i].id, page, out, n)) || page + r->page_bytes > begin)
            break;
    }
    lsn_t from = page > r->overlay_from ? page : r->overlay_from;
    lsn_t to = page + n < r->overlay_to ? page + n : r->overlay_to;
    if (from < to)
        memcpy(out + (from - page), r->overlay + (from - r->overlay_from), to - from);
}

static const uint8_t *load_page(struct wal_reader *r, lsn_t at)
{
    lsn_t page = at - at % r->page_bytes;
    if (!r->has_page || r->page_at != page)
        fetch_page(r, page, r->page, r->page_bytes);
    r->has_page = true;
    r->page_at = page;
    return r->page;
}

bool wal_reader_is_current(struct wal_reader *r, lsn_t at)
{
    struct wal_page_header header = {0};
    lsn_t page = at - at % r->page_bytes;
    fetch_page(r, page, (uint8_t *)&header, SHORT_HEADER);
    return header.address == page && page != 0;
}

bool wal_reader_has_segment(struct wal_reader *r, lsn_t at)
{
    for (int i = r->n_timelines - 1; i >= 0; i--)
        if (open_segment(r, r->timelines[i].id, at))
            return true;
    return false;
}

void wal_reader_set_overlay(struct wal_reader *r, const uint8_t *bytes, lsn_t from, lsn_t to)
{
    r->overlay = bytes;
    r->overlay_from = from;
    r->overlay_to = to;
    r->has_page = false;
}

/* ---- records ---- */

lsn_t wal_reader_skip_header(const struct wal_reader *r, lsn_t at)
{
    lsn_t page = at - at % r->page_bytes;
    lsn_t first = page + (page % r->segment_bytes == 0 ? LONG_HEADER : SHORT_HEADER);
    return at < first ? first : at;
}

/* Moves *at to the next byte of a record, and returns how many of `n` bytes lie on that page. */
static size_t find_piece(const struct wal_reader *r, lsn_t *at, uint64_t n)
{
    *at = wal_reader_skip_header(r, *at);
    uint64_t room = r->page_bytes - *at % r->page_bytes;
    return (size_t)(n < room ? n : room);
}

lsn_t wal_reader_advance(const struct wal_reader *r, lsn_t at, uint64_t n)
{
    while (n > 0) {
        size_t piece = find_piece(r, &at, n);
        at += piece;
        n -= piece;
    }
    return at;
}

void wal_reader_copy(struct wal_reader *r, lsn_t at, void *out, size_t n)
{
    for (size_t done = 0; done < n;) {
        size_t piece = find_piece(r, &at, n - done);
        memcpy((uint8_t *)out + done, load_page(r, at) + at % r->page_bytes, piece);
        at += piece;
        done += piece;
    }
}

void wal_reader_copy_raw(struct wal_reader *r, lsn_t at, uint8_t *out, size_t n)
{
    while (n > 0) {
        size_t offset = at % r->page_bytes;
        size_t piece = n < r->page_bytes - offset ? n : r->page_bytes - offset;

        memcpy(out, load_page(r, at) + offset, piece);
        at += piece;
        out += piece;
        n -= piece;
    }
}

lsn_t wal_reader_find_end(const struct wal_reader *r, lsn_t start, const struct wal_header *header)
{
    bool switches = header->rmid == RM_XLOG && (header->info & INFO_KIND) == INFO_SWITCH;
    uint64_t unit = switches ? r->segment_bytes : sizeof(uint64_t);
    return (wal_reader_advance(r, start, header->length) + unit - 1) / unit * unit;
}

lsn_t wal_reader_find_first(struct wal_reader *r, lsn_t page)
{
    struct wal_page_header header;
    memcpy(&header, load_page(r, page), sizeof header);
    return (wal_reader_advance(r, page, header.remaining) + 7) / 8 * 8;
}

int64_t wal_reader_read_commit_time(struct wal_reader *r, lsn_t start)
{
    const int64_t postgres_epoch_us = INT64_C(946684800000000);
    uint8_t body[24];
    int64_t us;

    wal_reader_copy(r, wal_reader_advance(r, start, WAL_RECORD_HEADER), body, sizeof body);

    /* The time begins the main data, after an optional origin and a short or a long length. */
    size_t at = body[0] == 253 ? 3 : 0;
    at += body[at] == 252 ? 5 : 0;
    memcpy(&us, body + at + (body[at] == 255 ? 2 : 5), sizeof us);
    return us + postgres_epoch_us;
}

static uint32_t update_crc(const struct wal_reader *r, uint32_t crc, const uint8_t *bytes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        crc = r->crc_table[(crc ^ bytes[i]) & UINT8_MAX] ^ (crc >> 8);
    return crc;
}

bool wal_reader_check_crc(struct wal_reader *r, lsn_t start, const struct wal_header *header)
{
    if (header->length < WAL_RECORD_HEADER || header->length > RECORD_MAX)
        return false;
    uint32_t crc = UINT32_MAX;
    lsn_t at = wal_reader_advance(r, start, WAL_RECORD_HEADER);
    for (uint64_t left = header->length - WAL_RECORD_HEADER; left > 0;) {
        size_t piece = find_piece(r, &at, left);
        crc = update_crc(r, crc, load_page(r, at) + at % r->page_bytes, piece);
        at += piece;
        left -= piece;
    }
    return ~update_crc(r, crc, (const uint8_t *)header, offsetof(struct wal_header, crc)) == header->crc;
}

bool wal_reader_is_linked(struct wal_reader *r, lsn_t start, lsn_t previous, lsn_t known)
{
    struct wal_header before;
    if (previous == 0 || previous >= start || previous % sizeof(uint64_t) != 0)
        return false;
    /* An xl_prev on the same page is accepted, because a leftover record would point to an earlier page. */
    if (previous >= start - start % r->page_bytes)
        return true;
    if (previous < known && start != wal_reader_skip_header(r, known))
        return false;
    if (previous < known && !wal_reader_is_current(r, previous)) /* The previous record's segment is gone. */
        return start - previous < r->segment_bytes && start % r->segment_bytes < r->page_bytes;
    wal_reader_copy(r, previous, &before, sizeof before);
    bool fits = before.length <= start - previous;
    if (fits && wal_reader_skip_header(r, wal_reader_find_end(r, previous, &before)) == start)
        return true;
    /* The previous record does not end at `start`.  That is acceptable only if the previous record is damaged. */
    return previous >= known && !(fits && wal_reader_check_crc(r, previous, &before));
}

static bool load_valid_header(struct wal_reader *r, lsn_t at, struct wal_page_header *header)
{
    lsn_t page = at - at % r->page_bytes;
    memcpy(header, load_page(r, page), sizeof *header);
    return header->address == page && header->magic >> 8 == MAGIC_HIGH && header->flags <= PAGE_FLAGS &&
           ((header->flags & PAGE_LONG) != 0) == (page % r->segment_bytes == 0) && header->timeline != 0 &&
           header->timeline <= r->timelines[r->n_timelines - 1].id;
}

/* Checks the headers of the pages that a record occupies.  Returns `start` if they agree with its length, the
 * page at which recovery goes on if the record was abandoned, and 0 if recovery would stop. */
static lsn_t check_pages(struct wal_reader *r, lsn_t start, uint32_t length)
{
    struct wal_page_header header;
    lsn_t at = start;
    if (!load_valid_header(r, start, &header))
        return 0;
    for (uint64_t left = length;;) {
        size_t piece = find_piece(r, &at, left);
        at += piece;
        left -= piece;
        if (left == 0)
            return start;
        if (!load_valid_header(r, at, &header))
            return 0;
        if (header.flags & PAGE_OVERWRITES)
            return at;
        if (!(header.flags & PAGE_CONTINUES) || header.remaining != left)
            return 0;
    }
}

lsn_t wal_reader_walk(struct wal_reader *r, lsn_t from, lsn_t until)
{
    struct wal_header header;
    lsn_t end = from, previous = 0;
    bool abandoned = false;

    for (lsn_t at = from; end < until;) {
        lsn_t start = wal_reader_skip_header(r, at);
        wal_reader_copy(r, start, &header, sizeof header);
        at = check_pages(r, start, header.length);
        if (at > start) {
            abandoned = true;
            continue;
        }

        /* After an abandoned record, the next record's xl_prev points to the last complete one. */
        bool linked = header.previous == previous;
        if (previous == 0)
            linked =
                abandoned ? header.previous < from : wal_reader_is_linked(r, start, header.previous, from);
        if (at == 0 || !linked || !wal_reader_check_crc(r, start, &header))
            break;
        previous = start;
        at = end = wal_reader_find_end(r, start, &header);
    }
    return end;
}

lsn_t wal_reader_walk_from_redo(struct wal_reader *r, lsn_t redo, lsn_t until)
{
    struct wal_header header;
    lsn_t start = wal_reader_skip_header(r, redo);
    wal_reader_copy(r, start, &header, sizeof header);
    bool intact = check_pages(r, start, header.length) == start && wal_reader_check_crc(r, start, &header);
    return wal_reader_walk(r, intact ? wal_reader_find_end(r, start, &header) : redo, until);
}

/* ---- timelines ---- */

/* Sets *failed, if that is given, when the file exists but cannot be read. */
static int read_history(int dir, uint32_t timeline, struct wal_timeline out[static WAL_TIMELINES_MAX],
                        bool *failed)
{
    int fd = openat(dir, wal_file_history(timeline).name, READ_FLAGS);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    char *text = NULL;
    size_t size = 0;
    bool is_read = file && getdelim(&text, &size, '\0', file) > 0;
    int n = wal_history_parse(is_read ? text : NULL, timeline, out);

    if (failed && (file ? ferror(file) : errno != ENOENT))
        *failed = true;

    if (file)
        fclose(file);
    else
        file_close(fd);
    free(text);
    return n;
}

void wal_reader_add_timeline(struct wal_reader *r, uint32_t timeline, lsn_t fork)
{
    if (r->n_timelines == WAL_TIMELINES_MAX)
        memmove(r->timelines, r->timelines + 1, (size_t)--r->n_timelines * sizeof *r->timelines);
    r->timelines[r->n_timelines++] = (struct wal_timeline){.id = timeline, .begin = fork};
    r->has_page = false;
}

uint32_t wal_reader_find_timeline(const struct wal_reader *r, lsn_t end)
{
    int i = r->n_timelines - 1;
    while (i > 0 && end <= r->timelines[i].begin)
        i--;
    return r->timelines[i].id;
}

struct wal_file wal_reader_find_file(const struct wal_reader *r, lsn_t at)
{
    return wal_file_at(wal_history_choose_file(r->timelines, r->n_timelines, at, r->segment_bytes), at,
                       r->segment_bytes);
}

/* Does read_history() in the pg_wal of `data_dir`.  If that cannot be opened, the timeline has no ancestors. */
static int read_history_of(const char *data_dir, uint32_t timeline,
                           struct wal_timeline out[static WAL_TIMELINES_MAX])
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/pg_wal", data_dir);
    int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int n = read_history(dir, timeline, out, NULL);
    file_close(dir);
    return n;
}

lsn_t wal_reader_find_fork(const char *data_dir, uint32_t timeline)
{
    struct wal_timeline history[WAL_TIMELINES_MAX];
    int n = read_history_of(data_dir, timeline, history);
    return history[n - 1].begin;
}

bool wal_reader_is_abandoned(const char *data_dir, uint32_t target, uint32_t timeline, lsn_t lsn)
{
    struct wal_timeline history[WAL_TIMELINES_MAX];
    if (timeline >= target)
        return timeline > target;
    int n = read_history_of(data_dir, target, history);
    for (int i = 0; i + 1 < n; i++)
        if (history[i].id == timeline)
            return lsn > history[i + 1].begin;
    bool may_be_omitted = n == WAL_TIMELINES_MAX && timeline < history[0].id;
    return n > 1 && !may_be_omitted;
}

/* Fills r->timelines with the history of the newest timeline that descends from `known` and whose first page is in
 * pg_wal.  A standby that switches timelines fetches the whole segment again, and until it reaches the switch point,
 * its WAL still ends on the old timeline. */
static void choose_timelines(struct wal_reader *r, uint32_t known, uint32_t newest)
{
    uint8_t header[SHORT_HEADER];

    /* Without its history, a newer timeline would look foreign, and the WAL would seem to end before it. */
    r->n_timelines = read_history(r->dir, newest, r->timelines, newest != known ? &r->failed : NULL);
    bool continues = false;
    for (int i = 0; i < r->n_timelines; i++)
        continues = continues || r->timelines[i].id == known;
    if (!continues)
        r->n_timelines = read_history(r->dir, known, r->timelines, NULL);

    for (;;) {
        const struct wal_timeline *last = &r->timelines[r->n_timelines - 1];
        lsn_t page = last->begin - last->begin % r->page_bytes;
        if (last->id == known || read_page(r, last->id, page, header, sizeof header))
            return;
        r->n_timelines--;
    }
}

/* ---- opening ---- */

static bool is_power_of_two(uint64_t n, uint64_t least, uint64_t most)
{
    return n >= least && n <= most && (n & (n - 1)) == 0;
}

/* Takes the segment size and page size from the header of segment `name`, if the header agrees with the file's size.
 * Otherwise the file's size serves as a guess at the segment size. */
static void read_sizes(struct wal_reader *r, const char *name)
{
    struct wal_page_header header;
    struct stat st;
    int fd = openat(r->dir, name, READ_FLAGS);
    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0 && pread(fd, &header, sizeof header, 0) == sizeof header &&
        st.st_size == header.segment_bytes &&
        is_power_of_two(header.segment_bytes, SEGMENT_MIN, SEGMENT_MAX)) {
        r->segment_bytes = header.segment_bytes;
        r->page_bytes =
            is_power_of_two(header.page_bytes, PAGE_MIN, WAL_PAGE_MAX) ? header.page_bytes : PAGE_DEFAULT;
    } else if (!r->page_bytes && fstat(fd, &st) == 0 &&
               is_power_of_two((uint64_t)st.st_size, r->segment_bytes + 1, SEGMENT_MAX)) {
        r->segment_bytes = (uint32_t)st.st_size;
    }
    close(fd);
}

/* Scans pg_wal to learn the segment and page sizes.  Raises *newest to the highest timeline that has a segment
 * there.  A missed timeline would hide its WAL, so a partial listing fails. */
static bool list_segments(struct wal_reader *r, uint32_t *newest)
{
    struct listing files = listing_open_at(r->dir, ".", 0);
    for (const char *name; (name = listing_next(&files));) {
        struct wal_file file;
        if (!wal_file_parse(&file, name) || file.history)
            continue;
        *newest = file.timeline > *newest ? file.timeline : *newest;
        if (!r->page_bytes)
            read_sizes(r, name);
    }
    return listing_close(&files);
}

static void fill_crc_table(struct wal_reader *r)
{
    const uint32_t castagnoli = 0x82F63B78;
    for (uint32_t i = 0; i <= UINT8_MAX; i++) {
        uint32_t crc = i;
        for (int bit = 0; bit < 8; bit++)
            crc = (crc >> 1) ^ (crc & 1 ? castagnoli : 0);
        r->crc_table[i] = crc;
    }
}

struct wal_reader *wal_reader_open(const char *data_dir, uint32_t timeline)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/pg_wal", data_dir);
    return wal_reader_open_folder(path, timeline);
}

struct wal_reader *wal_reader_open_folder(const char *folder, uint32_t timeline)
{
    struct wal_reader *r = calloc(1, sizeof *r);
    if (!r)
        return NULL;
    r->file = -1;
    r->dir = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    uint32_t newest = timeline;
    if (r->dir < 0 || !list_segments(r, &newest) || r->segment_bytes < SEGMENT_MIN || timeline == 0) {
        wal_reader_close(r);
        return NULL;
    }
    if (!r->page_bytes)
        r->page_bytes = PAGE_DEFAULT;
    fill_crc_table(r);
    choose_timelines(r, timeline, newest);
    return r;
}

void wal_reader_close(struct wal_reader *r)
{
    if (!r)
        return;
    file_close(r->file);
    file_close(r->dir);
    free(r);
}
