#include "node/pg/plan/pg_wal_framing.h"

#include <string.h>

/* These come from PostgreSQL's XLogPageHeaderData and XLogRecord. */
enum {
    LONG_HEADER = 40,
    PAGE_FLAGS_AT = 2,
    PAGE_REMAINING_AT = 16,
    PAGE_CONTINUES = 1,
    RECORD_INFO_AT = 16,
    RECORD_RMID_AT = 17,
    RM_XLOG = 0,
    INFO_KIND = 0xF0,
    INFO_SWITCH = 0x40,
    ALIGNMENT = 8
};

static size_t limit_size(size_t n, uint64_t most)
{
    return n < most ? n : (size_t)most;
}

static uint64_t read_padded_length(const uint8_t *bytes)
{
    uint32_t length;
    memcpy(&length, bytes, sizeof length);
    return ((uint64_t)length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

static void forget_record(struct wal_framing *f)
{
    f->left = 0;
    f->seen = 0;
    memset(f->record_header, 0, sizeof f->record_header);
}

static void begin_page(struct wal_framing *f)
{
    uint16_t flags;
    memcpy(&flags, f->page_header + PAGE_FLAGS_AT, sizeof flags);

    /* A record that does not continue here was cut off by a crash, and the server has abandoned it. */
    if (!(flags & PAGE_CONTINUES)) {
        forget_record(f);
        return;
    }

    /* The stream may begin in the middle of a record. */
    if (f->seen == 0)
        f->seen = WAL_FRAMING_HEADER;
    f->left = read_padded_length(f->page_header + PAGE_REMAINING_AT);
}

static size_t take_page_header(struct wal_framing *f, const uint8_t *bytes, size_t n)
{
    size_t offset = f->at % f->page_bytes;
    if (offset >= WAL_FRAMING_HEADER)
        return limit_size(n, LONG_HEADER - offset);

    n = limit_size(n, WAL_FRAMING_HEADER - offset);
    memcpy(f->page_header + offset, bytes, n);
    if (offset + n == WAL_FRAMING_HEADER)
        begin_page(f);
    return n;
}

/* Records are aligned, so no page header interrupts their first bytes. */
static size_t take_length(struct wal_framing *f, const uint8_t *bytes, size_t n)
{
    n = limit_size(n, ALIGNMENT - f->seen);
    memcpy(f->record_header + f->seen, bytes, n);
    f->seen += (uint32_t)n;
    if (f->seen < ALIGNMENT)
        return n;

    /* Zeros follow a segment switch, which may lie before the beginning of the stream. */
    uint64_t length = read_padded_length(f->record_header);
    if (length < WAL_FRAMING_HEADER)
        f->is_padding = true;
    else
        f->left = length - ALIGNMENT;
    return n;
}

static size_t take_record(struct wal_framing *f, const uint8_t *bytes, size_t n)
{
    n = limit_size(n, f->left);
    size_t of_header = limit_size(n, WAL_FRAMING_HEADER - f->seen);
    memcpy(f->record_header + f->seen, bytes, of_header);
    f->seen += (uint32_t)of_header;
    f->left -= n;
    if (f->left > 0)
        return n;

    const uint8_t *header = f->record_header;
    if (header[RECORD_RMID_AT] == RM_XLOG && (header[RECORD_INFO_AT] & INFO_KIND) == INFO_SWITCH)
        f->is_padding = true;
    else
        f->record_end = f->at + n;
    forget_record(f);
    return n;
}

/* Returns how many of the bytes belong to the same part of a page. */
static size_t take_part(struct wal_framing *f, const uint8_t *bytes, size_t n)
{
    if (f->is_padding)
        return n;
    if (f->at % f->page_bytes < WAL_FRAMING_HEADER || f->at % f->segment_bytes < LONG_HEADER)
        return take_page_header(f, bytes, n);
    if (f->seen < ALIGNMENT)
        return take_length(f, bytes, n);
    return take_record(f, bytes, n);
}

void wal_framing_feed(struct wal_framing *f, const uint8_t *bytes, size_t n)
{
    while (n > 0) {
        size_t taken = take_part(f, bytes, limit_size(n, f->page_bytes - f->at % f->page_bytes));
        f->at += taken;
        bytes += taken;
        n -= taken;

        if (f->is_padding && f->at % f->segment_bytes == 0) {
            f->is_padding = false;
            f->record_end = f->at;
            forget_record(f);
        }
    }
}
