#include "node/pg/plan/pg_work.h"

#include <string.h>

enum {
    /* These are well below the limits of the smallest cloud volumes. */
    LEAST_OPERATIONS_PER_S = 20,
    LEAST_BYTES_PER_S = 512 * 1024,
    /* A saturated disk that reaches neither of these, nor a mix of them, is failing or has used up its burst credit. */
    SOUND_OPERATIONS_PER_S = 200,
    SOUND_BYTES_PER_S = 10 * 1000 * 1000,
    /* One test flush costs at most this much, including the file system's journal. */
    TEST_OPERATIONS = 8,
    TEST_BYTES = 64 * 1024,
    QUEUED_PERCENT = 50,
    RECOVERY_PERCENT = 5
};

/* A counter goes back when a process exits, or when it can no longer be read. */
static int64_t count_growth(uint64_t before, uint64_t after)
{
    return after > before ? (int64_t)(after - before) : 0;
}

static bool is_stuck(const struct pg_work_disk *before, const struct pg_work_disk *after)
{
    return after->is_tested && after->tests == before->tests;
}

/* A device that keeps requests waiting and completes none explains a stuck test better than the others' traffic does. */
static bool has_hung_device(const struct pg_work_disk *before, const struct pg_work_disk *after)
{
    for (int i = 0; i < before->n_queues; i++)
        for (int k = 0; k < after->n_queues; k++)
            if (before->queues[i].operations == after->queues[k].operations &&
                strcmp(before->queues[i].name, after->queues[k].name) == 0)
                return true;
    return false;
}

static bool has_traffic(const struct pg_work_disk *before, const struct pg_work_disk *after,
                        int64_t window_ms)
{
    if (after->is_unmetered) /* What cannot be measured must not be taken for idleness. */
        return true;
    if (before->operations == 0)
        return false;
    int64_t tests = count_growth(before->tests, after->tests) + after->is_tested;
    int64_t operations = count_growth(before->operations, after->operations) - tests * TEST_OPERATIONS;
    int64_t bytes = count_growth(before->bytes, after->bytes) - tests * TEST_BYTES;
    return operations * 1000 >= LEAST_OPERATIONS_PER_S * window_ms ||
           bytes * 1000 >= LEAST_BYTES_PER_S * window_ms;
}

static bool fills_window(uint64_t before_us, uint64_t after_us, int percent, int64_t window_ms)
{
    return count_growth(before_us, after_us) * 100 >= window_ms * 1000 * percent;
}

static bool lacks_processors(const struct pg_work_reading *before, const struct pg_work_reading *after,
                             int64_t window_ms)
{
    return after->is_crowded ||
           fills_window(before->queued_us, after->queued_us, QUEUED_PERCENT, window_ms) ||
           fills_window(before->throttled_us, after->throttled_us, QUEUED_PERCENT, window_ms);
}

bool pg_work_is_seen(enum pg_late late, const struct pg_work_reading *before,
                     const struct pg_work_reading *after, int64_t window_ms)
{
    if (late == PG_LATE_NOTHING || after->is_suspended || window_ms <= 0)
        return false;

    bool any_traffic = false, any_stuck = false;
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        const struct pg_work_disk *from = &before->disks[i], *to = &after->disks[i];
        bool traffic = has_traffic(from, to, window_ms), stuck = is_stuck(from, to);
        bool writes = to->writes > from->writes || to->is_unmetered;
        /* A device counts failed requests as completed, and a frozen file system goes on reading. */
        if (to->has_failed || (stuck && (!traffic || !writes || has_hung_device(from, to))))
            return false;
        any_traffic |= traffic;
        any_stuck |= stuck;
    }

    /* Each disk whose test is stuck was seen to complete other work, so it is merely slow. */
    if (any_stuck)
        return true;

    /* The traffic of a quick disk explains nothing unless PostgreSQL waits for it. */
    if (any_traffic && after->awaits_disk && late != PG_LATE_LOGIN)
        return true;

    /* Otherwise only the processors can explain the delay. */
    if (late == PG_LATE_START && fills_window(before->run_us, after->run_us, RECOVERY_PERCENT, window_ms))
        return true;
    return lacks_processors(before, after, window_ms);
}

static bool has_full_speed(const struct pg_work_disk *before, const struct pg_work_disk *after,
                           int64_t window_ms)
{
    int64_t needed_ms = count_growth(before->operations, after->operations) * 1000 / SOUND_OPERATIONS_PER_S +
                        count_growth(before->bytes, after->bytes) * 1000 / SOUND_BYTES_PER_S;
    return after->is_unmetered || needed_ms >= window_ms;
}

bool pg_work_is_load(const struct pg_work_reading *before, const struct pg_work_reading *after,
                     int64_t window_ms)
{
    bool any_fast = false;
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        bool is_fast = has_full_speed(&before->disks[i], &after->disks[i], window_ms);
        if (is_stuck(&before->disks[i], &after->disks[i]))
            return is_fast;
        any_fast |= is_fast;
    }
    return any_fast || lacks_processors(before, after, window_ms);
}

bool pg_work_is_read_load(const struct pg_work_reading *before, const struct pg_work_reading *after,
                          int64_t window_ms)
{
    /* Commits wait for the first disk, which has the WAL, unless only the other one is stuck. */
    int i = !is_stuck(&before->disks[0], &after->disks[0]) && is_stuck(&before->disks[1], &after->disks[1]);
    int64_t reads = count_growth(before->disks[i].reads, after->disks[i].reads);

    return after->disks[i].is_backlogged && reads * 1000 >= LEAST_OPERATIONS_PER_S * window_ms;
}
