#include "node/pg/upgrade/pg_upgrade_writes.h"

#include <string.h>

#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/server/pg_process.h"

/* These come from PostgreSQL's rmgrlist.h, pg_control.h, storage_xlog.h and xlogrecord.h. */
enum { RM_XLOG = 0, RM_STORAGE = 2, RM_FIRST_CUSTOM = 128 };
enum { INFO_KIND = 0xF0, INFO_HINT = 0xA0, INFO_TRUNCATE = 0x20 };
enum { ID_LAST_BLOCK = 32, ID_TOP_XID = 252, ID_ORIGIN = 253, ID_DATA_SHORT = 255 };
enum { HAS_IMAGE = 0x10, SAME_RELATION = 0x80, IMAGE_HAS_HOLE = 0x01, IMAGE_COMPRESSED = 0x1C };
enum { LOCATOR_BYTES = 12, HEADERS_MAX = 1024 /* more than the headers of 33 blocks */ };

static bool add_relation(struct pg_upgrade_writes *w, const uint8_t *locator)
{
    uint32_t ids[3]; /* the tablespace, the database and the relation */
    memcpy(ids, locator, sizeof ids);
    uint64_t key = (uint64_t)ids[1] << 32 | ids[2];
    for (size_t i = 0; i < w->n; i++)
        if (w->keys[i] == key)
            return true;
    if (w->n == PG_UPGRADE_WRITES_MAX)
        return false;
    w->keys[w->n++] = key;
    return true;
}

static size_t read_length(const uint8_t *at)
{
    uint16_t length;
    memcpy(&length, at, sizeof length);
    return length;
}

/* Adds the relations that a record changes.  It follows DecodeXLogRecord(), and returns false if it cannot tell. */
static bool add_record(struct pg_upgrade_writes *w, struct wal_reader *r, lsn_t start,
                       const struct wal_header *header)
{
    uint8_t body[2 * HEADERS_MAX] = {0};
    size_t size = header->length - WAL_RECORD_HEADER, at = 0, data = 0;

    if (header->rmid == RM_XLOG && (header->info & INFO_KIND) == INFO_HINT)
        return true;
    wal_reader_copy(r, wal_reader_advance(r, start, WAL_RECORD_HEADER), body,
                    size < HEADERS_MAX ? size : HEADERS_MAX);

    /* Each block header has an ID, flags and a length, then perhaps an image header and a relation, and last the
     * block's number. */
    while (at + data < size && at < HEADERS_MAX && body[at] <= ID_LAST_BLOCK) {
        uint8_t flags = body[at + 1];
        data += read_length(body + at + 2);
        at += 4;
        if (flags & HAS_IMAGE) {
            data += read_length(body + at);
            at += (body[at + 4] & IMAGE_HAS_HOLE) && (body[at + 4] & IMAGE_COMPRESSED) ? 7 : 5;
        }
        if (!(flags & SAME_RELATION) && !add_relation(w, body + at))
            return false;
        at += (flags & SAME_RELATION ? 0 : LOCATOR_BYTES) + sizeof(uint32_t);
    }

    /* The creation or truncation of a file refers to no block, and names its relation in the main data. */
    if (header->rmid == RM_STORAGE) {
        at += body[at] == ID_ORIGIN ? 3 : 0;
        at += body[at] == ID_TOP_XID ? 5 : 0;
        size_t block = (header->info & INFO_KIND) == INFO_TRUNCATE ? sizeof(uint32_t) : 0;
        return body[at] == ID_DATA_SHORT && add_relation(w, body + at + 2 + block);
    }
    return header->rmid < RM_FIRST_CUSTOM && (at + data == size || body[at] >= ID_TOP_XID);
}

/* The records are read backwards from the shutdown checkpoint, so arriving at `since` proves that none was missed. */
void pg_upgrade_writes_read(struct hand *h, struct pg_upgrade_writes *w, const char *data_dir, lsn_t since)
{
    struct pg_control control;
    struct wal_header header;
    bool stopped = pg_process_control_of(h, data_dir, &control, NULL) && control.clean;
    struct wal_reader *r = stopped ? wal_reader_open(data_dir, control.timeline) : NULL;
    lsn_t at = control.lsn;
    while (r && at > since) {
        wal_reader_copy(r, at, &header, sizeof header);
        if (!wal_reader_check_crc(r, at, &header) || header.previous >= at || !add_record(w, r, at, &header))
            break;
        at = header.previous;
    }
    if (!r || at != since)
        problem_fact(&w->doubt,
                     "could not tell from the %s version's WAL at %X/%X whether tables were changed",
                     since ? "old" : "new", (unsigned)(at >> 32), (unsigned)at);
    wal_reader_close(r);
}
