#include "node/pg/wal/pg_wal_extend.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/util/lsn.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/wal/pg_wal_end.h"

static lsn_t find_segment_start(const struct wal_extension *x, lsn_t at)
{
    return at - at % x->reader->segment_bytes;
}

/* ---- the buffer ---- */

/* Extends the buffer up to position `to`.  Without `bytes`, the WAL comes from our own files. */
static bool fill_buffer(struct wal_extension *x, const uint8_t *bytes, lsn_t to, struct problem *err)
{
    if (to <= x->to)
        return true;

    wal_reader_set_overlay(x->reader, NULL, 0, 0);
    if (to - x->from > x->capacity) {
        uint8_t *larger = realloc(x->buffer, 2 * (to - x->from));

        if (!larger)
            return problem_fact(err, "out of memory");
        x->buffer = larger;
        x->capacity = 2 * (to - x->from);
    }

    if (bytes)
        memcpy(x->buffer + (x->to - x->from), bytes, to - x->to);
    else
        wal_reader_copy_raw(x->reader, x->to, x->buffer + (x->to - x->from), to - x->to);
    x->to = to;
    wal_reader_set_overlay(x->reader, x->buffer, x->from, x->to);
    return true;
}

/* The history file follows the timeline's first WAL, because it makes PostgreSQL switch to that timeline. */
static bool write_buffer(struct wal_extension *x, lsn_t until, struct problem *err)
{
    const struct wal_bytes wal = {x->timeline, x->from, until, x->buffer};

    if (x->reader->failed)
        return problem_fact(err, "could not read the files in pg_wal");
    if (until <= x->from || x->verified <= x->fork)
        return true;

    x->before_write(x->arg);
    if (!wal_write_segments(x->data_dir, x->reader->segment_bytes, wal, err))
        return false;
    if (x->parent && wal_reader_find_fork(x->data_dir, x->timeline) != x->fork &&
        !wal_write_history(x->data_dir, x->timeline, x->parent, x->fork, err))
        return false;
    x->parent = 0;
    x->written = (struct wal_point){x->timeline, until};

    memmove(x->buffer, x->buffer + (until - x->from), x->to - until);
    x->from = until;
    wal_reader_set_overlay(x->reader, x->buffer, x->from, x->to);
    return true;
}

/* A record that switches segments counts as ending with its segment, which the buffer may not have reached. */
static bool write_complete_records(struct wal_extension *x, struct problem *err)
{
    x->verified = wal_reader_walk(x->reader, x->verified, x->to);
    return write_buffer(x, x->verified < x->to ? x->verified : x->to, err);
}

/* Checks that only the beginning of one record lies between the verified WAL and `until`. */
static bool check_rest(struct wal_extension *x, lsn_t until, struct problem *err)
{
    wal_reader_set_overlay(x->reader, x->buffer, x->from, until);
    bool is_reached = wal_end_is_reached(x->reader, x->verified, until);
    wal_reader_set_overlay(x->reader, x->buffer, x->from, x->to);

    return is_reached || problem_fact(err, "its WAL is unreadable at %X/%X", LSN_ARGS(x->verified));
}

static bool write_batch(struct wal_extension *x, struct problem *err)
{
    lsn_t before = x->verified;

    if (!write_complete_records(x, err))
        return false;

    /* A long record stays in the buffer until it is complete, and is looked at less and less often. */
    x->batch_bytes = x->reader->segment_bytes + 2 * (x->to - x->from);
    return x->verified > before || check_rest(x, x->to - x->to % x->reader->page_bytes, err);
}

/* ---- timelines ---- */

/* Returns the timeline that follows the current one in the cluster's history, or zeros.  Its position is that of the
 * election, which lies after the real fork if the elected server had received part of a further record. */
static struct wal_point find_child(const struct wal_extension *x)
{
    for (int i = 1; i < x->lineage->n; i++)
        if (x->lineage->timelines[i - 1] == x->timeline)
            return (struct wal_point){x->lineage->timelines[i], x->lineage->forks[i]};
    return (struct wal_point){0};
}

static bool check_fork(const struct wal_extension *x, uint32_t timeline, lsn_t fork, struct problem *err)
{
    const struct wal_point child = find_child(x);
    lsn_t known = wal_is_filler(x->data_dir, timeline) ? 0 : wal_reader_find_fork(x->data_dir, timeline);

    if (child.timeline != timeline)
        return problem_fact(err, "its timeline %u does not follow timeline %u in the cluster's history",
                            timeline, x->timeline);
    if (x->verified > fork || x->verified > child.lsn)
        return problem_fact(err, "this server's WAL reaches %X/%X, beyond the fork of timeline %u",
                            LSN_ARGS(x->verified), timeline);
    if (x->verified < fork)
        return problem_fact(err, "it lacks the WAL from %X/%X to %X/%X", LSN_ARGS(x->verified),
                            LSN_ARGS(fork));
    if (known != 0 && known != fork)
        return problem_fact(err, "this server has the history file of a different timeline %u", timeline);
    return true;
}

static bool switch_timeline(struct wal_extension *x, uint32_t timeline, lsn_t fork, struct problem *err)
{
    if (!write_complete_records(x, err) || !check_fork(x, timeline, fork, err))
        return false;

    /* A timeline's first segment begins with its parent's WAL. */
    x->from = x->to = find_segment_start(x, fork);
    wal_reader_set_overlay(x->reader, NULL, 0, 0);
    if (!fill_buffer(x, NULL, fork, err))
        return false;

    wal_reader_add_timeline(x->reader, timeline, fork);
    x->parent = x->timeline;
    x->timeline = timeline;
    x->fork = fork;
    return true;
}

/* ---- the stream ---- */

/* Earlier segments are not compared, because PostgreSQL may have removed them. */
static bool compare_overlap(struct wal_extension *x, struct wal_bytes wal, struct problem *err)
{
    lsn_t first = find_segment_start(x, x->from);

    for (lsn_t at = wal.from > first ? wal.from : first; at < wal.to && at < x->to; at++) {
        uint8_t own;

        wal_reader_copy_raw(x->reader, at, &own, 1);
        if (own != wal.bytes[at - wal.from])
            return problem_fact(err, "its WAL differs from this server's at %X/%X", LSN_ARGS(at));
    }
    return true;
}

bool wal_extend_begin(struct wal_extension *x, struct problem *err)
{
    struct wal_reader *r = x->reader = wal_reader_open(x->data_dir, x->start.timeline);

    if (!r)
        return problem_fact(err, "could not read the files in pg_wal");

    /* An interrupted copy may have begun timelines that replay has not reached. */
    while (r->timelines[r->n_timelines - 1].id > x->start.timeline &&
           r->timelines[r->n_timelines - 1].begin >= x->start.lsn)
        r->n_timelines--;

    x->timeline = x->start.timeline = r->timelines[r->n_timelines - 1].id;
    x->from = x->to = x->verified = x->start.lsn;
    x->written = x->start;
    x->batch_bytes = r->segment_bytes;
    return true;
}

bool wal_extend_add(struct wal_extension *x, struct wal_bytes wal, struct problem *err)
{
    if (wal.timeline < x->timeline)
        return true;
    if (wal.timeline > x->timeline && !switch_timeline(x, wal.timeline, wal.from, err))
        return false;

    /* PostgreSQL replays at once what we write, so it must never see WAL from beyond a fork. */
    lsn_t limit = x->timeline == x->target.timeline ? x->target.lsn : find_child(x).lsn;
    if (wal.to > limit)
        wal.to = limit;
    if (wal.from >= wal.to)
        return true;

    /* The stream may begin within a record whose first part we have received.  Its checksum will show that. */
    if (wal.from > x->to && !wal_reader_is_current(x->reader, wal.from - 1))
        return problem_fact(err, "it lacks the WAL from %X/%X to %X/%X", LSN_ARGS(x->to), LSN_ARGS(wal.from));
    if (!fill_buffer(x, NULL, wal.from, err) || !compare_overlap(x, wal, err))
        return false;

    if (wal.to > x->to && !fill_buffer(x, wal.bytes + (x->to - wal.from), wal.to, err))
        return false;
    return x->to - x->from < x->batch_bytes || write_batch(x, err);
}

bool wal_extend_has_all(const struct wal_extension *x)
{
    return x->timeline == x->target.timeline && x->to >= x->target.lsn;
}

bool wal_extend_finish(struct wal_extension *x, struct problem *err)
{
    x->verified = wal_reader_walk(x->reader, x->verified, x->to);
    if (wal_extend_has_all(x) && check_rest(x, x->to, err))
        return write_buffer(x, x->to, err);

    /* What can be read is kept even so, because an operator may have to force this server's promotion. */
    if (!write_complete_records(x, err))
        return false;
    if (x->timeline == x->target.timeline && x->verified >= x->target.lsn)
        return true;
    return problem_fact(err, "its WAL is unreadable at %X/%X, but should reach %X/%X", LSN_ARGS(x->verified),
                        LSN_ARGS(x->target.lsn));
}

void wal_extend_close(struct wal_extension *x)
{
    wal_reader_close(x->reader);
    free(x->buffer);
}
