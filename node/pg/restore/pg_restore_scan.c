#include "node/pg/restore/pg_restore_scan.h"

#include <string.h>

/* A kind of record is its resource manager, followed by the operation in xl_info. */
enum {
    SHUTDOWN = 0x000,
    COMMIT = 0x100,
    ABORT = 0x120,
    COMMIT_PREPARED = 0x130,
    ABORT_PREPARED = 0x140,
    TABLESPACE_DROP = 0x510,
    HEAP_DELETE = 0xA10,
    HEAP_INPLACE = 0xA70
};
enum {
    GLOBAL_TABLESPACE = 1664,
    DROPS_MAX = 16,
    /* The scan goes on past the target, because the record that shows a DROP DATABASE may come after it. */
    AHEAD_BYTES = 1 << 20,
    BODY_SIZE = 24
};

struct drop {
    uint32_t xid;
    lsn_t intact;
    const char *statement;
};

/* Returns the file number of the shared catalog that a heap record changes, or 0 for any other relation.  The relation
 * follows the block header and, with a page image, a header that is longer if the image is compressed and has a hole. */
static uint32_t read_shared_catalog(const uint8_t body[static BODY_SIZE])
{
    uint32_t relation[3];
    bool has_image = body[1] & 0x10;
    size_t at = 4;

    if (has_image) {
        bool has_hole = body[8] & 0x01, is_compressed = body[8] & 0x1C;
        at += has_hole && is_compressed ? 7 : 5;
    }

    memcpy(relation, body + at, sizeof relation);
    return relation[0] == GLOBAL_TABLESPACE ? relation[2] : 0;
}

static lsn_t find_first_record(struct wal_reader *r, lsn_t redo, lsn_t replayed)
{
    lsn_t segment = replayed - replayed % r->segment_bytes;
    while (segment > redo && wal_reader_is_current(r, segment - r->segment_bytes))
        segment -= r->segment_bytes;
    return segment <= redo ? redo : wal_reader_find_first(r, segment);
}

bool pg_restore_scan(const char *data_dir, uint32_t timeline, lsn_t redo, lsn_t replayed, lsn_t to_lsn,
                     int64_t to_us, struct pg_restore_scan *out)
{
    struct wal_reader *r = wal_reader_open(data_dir, timeline);
    if (!r)
        return false;

    struct drop drops[DROPS_MAX];
    struct wal_header header;
    uint8_t body[BODY_SIZE];
    uint32_t marked = 0;
    int n = 0;
    lsn_t at = find_first_record(r, redo, replayed), stop = UINT64_MAX - AHEAD_BYTES, before_mark = 0;
    *out = (struct pg_restore_scan){0};

    for (lsn_t end, first = at; at < stop + AHEAD_BYTES; at = end) {
        lsn_t start = wal_reader_skip_header(r, at);
        wal_reader_copy(r, start, &header, sizeof header);
        end = at == first ? wal_reader_walk_from_redo(r, at, 0) : wal_reader_walk(r, at, at + 1);
        if (end == at)
            break;

        wal_reader_copy(r, wal_reader_advance(r, start, sizeof header), body, sizeof body);
        int kind = header.rmid << 8 | (header.info & (header.rmid ? 0x70 : 0xF0));
        bool commits = kind == COMMIT || kind == COMMIT_PREPARED;
        bool ends = commits || kind == ABORT || kind == ABORT_PREPARED;
        if (at < stop && !to_lsn && ends && wal_reader_read_commit_time(r, start) > to_us)
            stop = at;

        /* DROP DATABASE marks its row as invalid, and then deletes it.  Only the deletion tells it from a VACUUM, and it
         * may come after the target. */
        if (kind == HEAP_INPLACE && read_shared_catalog(body)) {
            marked = at < stop ? read_shared_catalog(body) : 0;
            before_mark = header.previous;
        } else if (kind == HEAP_DELETE && marked && read_shared_catalog(body) == marked && n < DROPS_MAX) {
            drops[n++] = (struct drop){header.xid, before_mark, "DROP DATABASE"};
        }
        if (at >= stop)
            continue;

        /* A drop stays on the list until its transaction ends. */
        if (kind == TABLESPACE_DROP && n < DROPS_MAX)
            drops[n++] = (struct drop){header.xid, header.previous, "DROP TABLESPACE"};
        for (int i = n; i-- > 0;)
            if (kind == SHUTDOWN || (ends && drops[i].xid == header.xid))
                drops[i] = drops[--n];
        if (commits)
            *out =
                (struct pg_restore_scan){.commit = start, .commit_us = wal_reader_read_commit_time(r, start)};
        if (to_lsn && start >= to_lsn)
            stop = end;
    }

    /* The restore must stop before the earliest drop that was still running at the target. */
    for (int i = 0; i < n; i++)
        if (!out->statement || drops[i].intact < out->intact) {
            out->statement = drops[i].statement;
            out->intact = drops[i].intact;
        }

    bool ok = !r->failed;
    wal_reader_close(r);
    return ok;
}
