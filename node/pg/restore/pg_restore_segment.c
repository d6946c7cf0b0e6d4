#include "node/pg/restore/pg_restore_segment.h"

#include <string.h>

#include "node/pg/wal/pg_wal_reader.h"

enum { SHORT_HEADER = 24, MAGIC_HIGH = 0xD1, PAGE_MIN = 1024, PAGE_DEFAULT = 8192, ALIGNMENT = 8 };

static struct wal_page_header read_header(const struct pg_restore_segment *s, size_t page)
{
    struct wal_page_header header = {0};

    if (page + sizeof header <= s->size)
        memcpy(&header, s->bytes + page, sizeof header);
    return header;
}

static bool has_magic(const struct wal_page_header *header)
{
    return header->magic >> 8 == MAGIC_HIGH;
}

static size_t align(size_t at)
{
    return (at + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

static bool is_zero(const struct pg_restore_segment *s, size_t from, size_t to)
{
    while (from < to && s->bytes[from] == 0)
        from++;
    return from >= to;
}

/* Tells whether the record at `at`, which does not end on its page, is the sound beginning of a longer one.  If its
 * length is damaged instead, the next record points back to it. */
static bool is_cut_off(const struct pg_restore_segment *s, size_t at, size_t page_end)
{
    const lsn_t start = s->start + at;
    lsn_t word;

    for (size_t later = at + WAL_RECORD_HEADER; later < page_end; later += sizeof word) {
        memcpy(&word, s->bytes + later, sizeof word);
        if (word == start)
            return false;
    }

    if (at + offsetof(struct wal_header, previous) == page_end)
        return true;
    memcpy(&word, s->bytes + at + offsetof(struct wal_header, previous), sizeof word);
    return word != 0 && word < start;
}

/* Follows the records of the last page from `at`.  Returns their end, or a position beyond whatever else follows them. */
static size_t follow_records(const struct pg_restore_segment *s, size_t at, size_t page_end)
{
    uint32_t length;

    for (; !is_zero(s, at, page_end); at += align(length)) {
        memcpy(&length, s->bytes + at, sizeof length);
        if (length < WAL_RECORD_HEADER)
            return at + 1;
        if (length > page_end - at)
            return is_cut_off(s, at, page_end) ? at : at + 1;
    }
    return at;
}

bool pg_restore_segment_is_genuine(const struct pg_restore_segment *s)
{
    const struct wal_page_header first = read_header(s, 0);

    return has_magic(&first) && first.address == s->start && first.system_id == s->system_id;
}

lsn_t pg_restore_segment_find_end(const struct pg_restore_segment *s)
{
    const struct wal_page_header first = read_header(s, 0);
    size_t page_bytes = first.page_bytes;

    if (s->size != s->segment_bytes)
        return pg_restore_segment_is_genuine(s) ? s->start + 1 : 0;
    if (has_magic(&first) && first.segment_bytes == s->segment_bytes && first.system_id != s->system_id)
        return 0;
    if (page_bytes < PAGE_MIN || page_bytes > WAL_PAGE_MAX || s->size % page_bytes != 0)
        page_bytes = PAGE_DEFAULT;

    /* Look for the last page on which a record begins or ends. */
    for (size_t page_end = s->size; page_end > 0; page_end -= page_bytes) {
        const size_t page = page_end - page_bytes;
        const struct wal_page_header header = read_header(s, page);
        const size_t data = page + (page == 0 ? sizeof header : SHORT_HEADER);
        bool is_old = has_magic(&header) && header.address < s->start + page;

        if (is_old || is_zero(s, page, page_end))
            continue;
        if (!has_magic(&header) || header.address != s->start + page)
            return s->start + page + 1;
        if (header.remaining > page_end - data)
            continue;

        /* A record that ends with the previous page has its end before this header. */
        size_t end = follow_records(s, data + align(header.remaining), page_end);
        if (end > data)
            return s->start + end;
        if (page > 0)
            return s->start + page;
    }
    return 0;
}
