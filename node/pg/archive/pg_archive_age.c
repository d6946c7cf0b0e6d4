#include "node/pg/archive/pg_archive_age.h"

#include <string.h>
#include <time.h>

#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    SEARCH_BYTES = 64 << 20, /* the most WAL that one call reads */
    EARLY_S = 5,             /* the time between two calls, by which a segment is completed early */
    RM_MESSAGE = 21,
    PREFIX_AT = 2 + 24, /* A short message's prefix follows the data header and xl_logical_message. */
    XACT_KIND = 0x70,
    XACT_COMMIT = 0x00,
    XACT_COMMIT_PREPARED = 0x30
};

struct oldest {
    const struct wal_folder *wal;
    const struct wal_reader *reader;
    uint64_t place;
};

static void find_unarchived(void *arg, const struct wal_file *f)
{
    struct oldest *oldest = arg;
    uint32_t bytes = oldest->reader->segment_bytes;

    /* From a fork on, the segments of the later timeline have the commits. */
    if (f->timeline < wal_reader_find_timeline(oldest->reader, (wal_number(f->place, bytes) + 1) * bytes))
        return;

    if (!f->history && f->place < oldest->place && wal_status(oldest->wal, f->name) != WAL_STATUS_DONE)
        oldest->place = f->place;
}

/* Returns the first record that ends after the start of a segment.  A commit that begins before it is not archived. */
static lsn_t find_first_record(struct wal_reader *r, lsn_t segment)
{
    struct wal_header header;
    lsn_t first = wal_reader_find_first(r, segment);

    wal_reader_copy(r, first, &header, sizeof header);
    if (first > segment && header.previous < segment && wal_reader_is_current(r, header.previous))
        return header.previous;
    return first;
}

static bool is_test_message(struct wal_reader *r, lsn_t start, const struct wal_header *header)
{
    char prefix[sizeof "pgmesh"];

    if (header->rmid != RM_MESSAGE)
        return false;

    wal_reader_copy(r, wal_reader_advance(r, start, sizeof *header + PREFIX_AT), prefix, sizeof prefix);
    return memcmp(prefix, "pgmesh", sizeof prefix) == 0;
}

static bool is_test_commit(const struct archive_age *age, uint32_t xid)
{
    for (int i = 0; i < ARCHIVE_TEST_XIDS; i++)
        if (xid != 0 && age->test_xids[i] == xid)
            return true;
    return false;
}

/* Reads on to the first commit that counts, and returns true only if there is known to be none.  Checksums
 * are not verified, because our own server has flushed this WAL. */
static bool reach_end(struct archive_age *age, struct wal_reader *r, lsn_t flushed)
{
    struct wal_header header;
    lsn_t limit = age->next + SEARCH_BYTES;

    while (!age->is_found && age->next < limit) {
        lsn_t start = wal_reader_skip_header(r, age->next);
        if (wal_reader_advance(r, start, sizeof header) > flushed)
            return true;

        wal_reader_copy(r, start, &header, sizeof header);
        if (header.length < sizeof header || (age->previous != 0 && header.previous != age->previous))
            return false;
        if (wal_reader_advance(r, start, header.length) > flushed)
            return true;

        int kind = header.info & XACT_KIND;
        if (is_test_message(r, start, &header)) {
            age->test_xids[age->n_tests++ % ARCHIVE_TEST_XIDS] = header.xid;
        } else if (header.rmid == WAL_RM_XACT && (kind == XACT_COMMIT || kind == XACT_COMMIT_PREPARED)) {
            age->until_s = wal_reader_read_commit_time(r, start) / 1000000;
            age->is_found = !is_test_commit(age, header.xid);
        }

        age->previous = start;
        age->next = wal_reader_find_end(r, start, &header);
    }
    return false;
}

static void publish_age(struct hand *h, int64_t until_s, int64_t age_s)
{
    hand_edit(h);
    h->sample.archived_s = (uint64_t)until_s;
    h->sample.archive_age_s = (uint32_t)age_s;
    pthread_mutex_unlock(&h->lock);
}

void pg_archive_age_forget(struct hand *h, struct archive_age *age)
{
    *age = (struct archive_age){0};
    publish_age(h, 0, 0);
}

void pg_archive_age_watch(struct hand *h, struct archive_age *age, const struct wal_folder *wal)
{
    int64_t now_s = (int64_t)time(NULL);
    const struct pg_sample s = hand_sample(h);
    struct wal_reader *r = s.lsn != 0 ? wal_reader_open(wal->data_dir, s.timeline) : NULL;

    if (!r) {
        publish_age(h, 0, 0);
        return;
    }

    /* Begin anew if the archive has overtaken the search, or if older WAL has been fetched for it. */
    struct oldest oldest = {wal, r, wal_place(s.lsn, r->segment_bytes)};
    wal_each(wal, find_unarchived, &oldest);
    lsn_t archived = wal_number(oldest.place, r->segment_bytes) * r->segment_bytes;
    if (age->next <= archived || archived < age->archived) {
        age->next = archived < s.lsn ? find_first_record(r, archived) : archived;
        age->previous = 0;
        age->is_found = false;
    }
    age->archived = archived;

    bool is_current = reach_end(age, r, s.lsn);
    bool is_queue_empty = s.lsn - archived < r->segment_bytes;
    wal_reader_close(r);

    /* A commit's time lies in the future if the clock has been set back. */
    if (is_current || age->until_s > now_s)
        age->until_s = now_s;
    int64_t age_s = now_s - age->until_s;
    if (!is_current && age_s == 0)
        age_s = 1;

    if (age->until_s == 0 || pg_archive_gap_is_open(h))
        publish_age(h, 0, 0);
    else
        publish_age(h, age->until_s, age_s);

    /* While segments wait, another one would only fill the disk. */
    int64_t within_s = (h->config->archive_within_ms + 999) / 1000;
    if (within_s != 0 && age_s != 0 && age_s + EARLY_S > within_s && is_queue_empty)
        PQclear(pg_archive_ask(h, NULL, "SELECT pg_switch_wal()"));
}
