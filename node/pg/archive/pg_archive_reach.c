#include "node/pg/archive/pg_archive_reach.h"

#include "node/pg/wal/pg_wal_reader.h"

struct search {
    const struct wal_folder *wal;
    uint32_t own;
    const struct archive_answer *answer;
    struct wal_reader *reader;
    lsn_t reach;
};

static void lower_reach(struct search *s, lsn_t missing)
{
    if (missing < s->reach)
        s->reach = missing - missing % s->reader->segment_bytes;
}

static bool is_archived(const struct search *s, const struct wal_file *f)
{
    const struct archive_evidence evidence = {.role = ARCHIVE_AS_STANDBY, .answer = s->answer};

    if (s->own == 0)
        return pg_archive_rule_mark(f, WAL_STATUS_NONE, &evidence) == WAL_STATUS_DONE;
    return f->timeline <= s->own && wal_status(s->wal, f->name) == WAL_STATUS_DONE;
}

static void examine_file(void *arg, const struct wal_file *f)
{
    struct search *s = arg;
    const struct wal_reader *r = s->reader;

    if (f->history) {
        for (int i = 1; i < r->n_timelines; i++)
            if (r->timelines[i].id == f->timeline && !is_archived(s, f))
                lower_reach(s, r->timelines[i].begin - 1);
        return;
    }

    /* Of a segment with a fork, a restore needs the later timeline's file. */
    lsn_t start = wal_number(f->place, r->segment_bytes) * r->segment_bytes;
    if (start < s->reach && f->timeline == wal_reader_find_timeline(r, start + r->segment_bytes) &&
        !is_archived(s, f))
        lower_reach(s, start);
}

lsn_t pg_archive_reach_find(const struct wal_folder *wal, uint32_t timeline, lsn_t end, uint32_t own,
                            const struct archive_answer *answer)
{
    uint32_t known = own != 0 ? own : answer->timeline;

    if (end == 0 || (own == 0 && pg_archive_rule_has_open_gap(answer)))
        return 0;

    struct wal_reader *r = wal_reader_open(wal->data_dir, timeline);
    struct search s = {wal, own, answer, r, UINT64_MAX};
    if (!r)
        return 0;

    /* A promotion would fork at `end`, whatever the archive has beyond it. */
    lower_reach(&s, end - 1);
    if (own == 0)
        lower_reach(&s, wal_number(answer->open, r->segment_bytes) * r->segment_bytes);

    /* What is known of an ancestor holds up to its fork. */
    bool is_known = false;
    for (int i = 0; i < r->n_timelines; i++) {
        if (is_known)
            lower_reach(&s, r->timelines[i].begin - 1);
        is_known = is_known || r->timelines[i].id == known;
    }

    is_known = is_known && wal_each(wal, examine_file, &s);
    for (lsn_t at = s.reach; is_known && at < end; at += r->segment_bytes)
        is_known = wal_reader_has_segment(r, at);

    wal_reader_close(r);
    return is_known ? s.reach : 0;
}
