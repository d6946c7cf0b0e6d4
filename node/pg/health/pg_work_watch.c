#include "node/pg/health/pg_work_watch.h"

#include <stdlib.h>

#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/workers.h"
#include "node/pg/health/pg_disk_test.h"
#include "node/pg/health/pg_liveness.h"
#include "node/pg/health/pg_work_meter.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"

enum {
    /* hand_note_awake() must be called four times a second. */
    CALM_TICK_MS = 250,
    ALERT_TICK_MS = 125,
    WINDOW_MS = 240,        /* two alert ticks */
    STANDBY_EVERY_MS = 490, /* two calm ticks */
    ROUTINE_EVERY_MS = 5000,
    /* A promotion is not tested before this time, because each test delays it by a flush. */
    PROMOTION_MS = 1000,
    /* While a test takes this long, the core gets a sample at every alert tick. */
    SLOW_TEST_MS = 100,
    /* After so slow a test, a primary's disk is tested as often as a standby's. */
    SUSPECT_TEST_MS = 1000,
    SUSPECT_TICKS = 10,
    /* Tests end this long after a clone or rewind has begun, because that can make any disk slow. */
    FOLLOW_UP_MS = 15000,
    COUNT_EVERY_MS = 60000,
    /* Below this amount of its own I/O, a server is not credited with the traffic of the whole host. */
    HEAVY_BYTES = 100 * 1000 * 1000,
    STACK_BYTES = 128 * 1024
};

struct pg_work_watch {
    struct hand *h;
    pthread_t watcher;

    /* Only the watching thread uses these. */
    struct pg_disk_test test;
    struct pg_tablespace_test tablespaces;
    pid_t tested_server; /* the postmaster for which the test files are open; 0: they are closed */
    instant requested;   /* the last test */
    int64_t paused_ms;   /* the part of h->paused_ms that has been discounted */
    int64_t leased_ms;   /* the part of it that came before the lease ended */
    instant read_at;     /* never: there is no reading since PostgreSQL became late */
    struct pg_work_reading reading;
    bool is_busy, is_loaded;
    uint64_t
        server_bytes[2]; /* what the server had read and written one to two minutes ago, and a minute later */
    instant counted;
    struct disk_health health[PG_WORK_DISKS];
};

/* Each test of the disk delays a promotion by one flush, so an ordinary promotion is left alone. */
static bool is_promotion_late(const struct hand *h)
{
    int64_t ms = hand_ms_since(h->phase_since);
    return ms > PROMOTION_MS || ms > h->config->core.promote_timeout_ms / 4;
}

static enum pg_late find_lateness(const struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    if (atomic_load(&h->setup.page->frozen))
        return PG_LATE_NOTHING;
    switch (h->sample.phase) {
    case PG_PRIMARY:
        if (!h->writer_ok || hand_ms_since(h->answered) > PG_LIVENESS_LATE_MS)
            return PG_LATE_WRITE;
        return h->fresh_ok ? PG_LATE_NOTHING : PG_LATE_LOGIN;
    case PG_RECOVERY: return h->goal.kind == GOAL_PROMOTE ? PG_LATE_START : PG_LATE_NOTHING;
    case PG_STARTING: return PG_LATE_START;
    case PG_PROMOTING: return is_promotion_late(h) ? PG_LATE_START : PG_LATE_NOTHING;
    case PG_NONE:
    case PG_ABSENT:
    case PG_DOWN:
    case PG_STOPPING:
    case PG_BUSY:
    case PG_BROKEN: break;
    }
    return PG_LATE_NOTHING;
}

/* The counts are kept while the server is late, because it adds nothing while it waits for its earlier writes. */
static void count_server_bytes(struct pg_work_watch *w, enum pg_late late, pid_t server)
{
    if (server != w->tested_server) {
        w->server_bytes[0] = w->server_bytes[1] = 0;
        w->counted = instant_never();
    }
    if (server == 0 || late != PG_LATE_NOTHING || hand_ms_since(w->counted) < COUNT_EVERY_MS)
        return;

    w->server_bytes[0] = w->server_bytes[1];
    w->server_bytes[1] = pg_work_meter_count_bytes(server);
    w->counted = fence_now();
}

/* The host's traffic cannot be the work of a server that is known to have asked for little. */
static void read_disk(const struct pg_work_watch *w, struct pg_work_disk *disk, dev_t device, pid_t server)
{
    if (pg_work_meter_read_disk(disk, device) || pg_work_meter_read_nfs(disk, device, "/proc/self"))
        return;

    uint64_t bytes = pg_work_meter_count_bytes(server);
    if (bytes == 0 || bytes >= w->server_bytes[0] + HEAVY_BYTES)
        pg_work_meter_read_host(disk);
}

/* Ends the current window and begins the next, if it is time.  Returns true if it has. */
static bool advance_window(struct pg_work_watch *w, enum pg_late late, pid_t server)
{
    if (hand_ms_since(w->read_at) < WINDOW_MS)
        return false;
    const char *cgroup = w->h->setup.fence.cgroup;
    struct pg_work_reading reading = {0};
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        dev_t device = pg_disk_test_describe(&w->test, i, fence_now(), &reading.disks[i]);
        if (device != 0)
            read_disk(w, &reading.disks[i], device, server);
    }
    pg_work_meter_read_processes(&reading, server, cgroup);
    w->is_busy = !instant_is_never(w->read_at) &&
                 pg_work_is_seen(late, &w->reading, &reading, hand_ms_since(w->read_at));
    w->is_loaded = w->is_busy && pg_work_is_load(&w->reading, &reading, hand_ms_since(w->read_at));
    w->is_loaded |= !instant_is_never(w->read_at) &&
                    pg_work_is_read_load(&w->reading, &reading, hand_ms_since(w->read_at));
    w->reading = reading;
    w->read_at = fence_now();
    return true;
}

static bool was_disk_late(const struct pg_work_watch *w)
{
    for (int i = 0; i < PG_WORK_DISKS; i++)
        if (lateness_count(&w->health[i].lateness, SUSPECT_TICKS) > 0)
            return true;
    return false;
}

static bool is_long_busy(const struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    return h->sample.phase == PG_BUSY && hand_ms_since(h->phase_since) > FOLLOW_UP_MS;
}

/* Returns the pause between two tests while nothing is late, or 0 if there are to be none. */
static int choose_pause_ms(const struct pg_work_watch *w)
{
    HAND_ASSERT_LOCKED(w->h);

    const struct pg_sample *sample = &w->h->sample;
    bool is_suspect = sample->disk_findings != 0 || sample->disk_test_ms >= SUSPECT_TEST_MS;

    if (sample->phase == PG_RECOVERY)
        return STANDBY_EVERY_MS;
    if (sample->phase == PG_PRIMARY || sample->phase == PG_DOWN || sample->phase == PG_BROKEN)
        return is_suspect ? STANDBY_EVERY_MS : ROUTINE_EVERY_MS;

    /* A suspect disk may be the reason why this server lost its role, so it should be named.  But a clone can make any
     * disk slow, and a slow primary does not count on the vote of a member with a slow disk, so the tests end soon. */
    if (sample->phase == PG_BUSY && !is_long_busy(w->h) && (is_suspect || was_disk_late(w)))
        return STANDBY_EVERY_MS;
    return 0;
}

/* `server` is the postmaster whose disks are to be tested, or 0. */
static void observe_server(struct pg_work_watch *w, enum pg_late late, pid_t server, int pause_ms)
{
    count_server_bytes(w, late, server);
    pg_disk_test_collect(&w->test);
    if (w->tested_server != 0 && server != w->tested_server)
        pg_disk_test_release(&w->test);
    if (late == PG_LATE_NOTHING || server != w->tested_server) {
        w->read_at = instant_never();
        w->is_busy = w->is_loaded = false;
    }
    w->tested_server = server;

    bool is_due = pause_ms != 0 && hand_ms_since(w->requested) >= pause_ms;
    if (late != PG_LATE_NOTHING && server != 0)
        is_due = advance_window(w, late, server);

    /* A disk that stalls during a rest must still be noticed before a silent primary is given up. */
    if (is_due && !pg_disk_test_is_resting(&w->test, w->h->config->core.answer_timeout_ms / 2, fence_now())) {
        w->requested = fence_now();
        hand_files_as_postgres(w->h, true);
        pg_disk_test_request(&w->test, server == 0);
        hand_files_as_postgres(w->h, false);
    }
}

static void observe_tablespaces(struct pg_work_watch *w, enum pg_phase phase)
{
    hand_files_as_postgres(w->h, true);
    pg_tablespace_test_request(&w->tablespaces, w->h->config->data_dir, phase, fence_now());
    hand_files_as_postgres(w->h, false);
}

/* Returns the findings of both disks.  If the WAL has no disk of its own, its test stands for the data disk. */
static uint64_t judge_disks(struct pg_work_watch *w, instant now)
{
    struct pg_work_disk disks[PG_WORK_DISKS];
    pg_disk_test_describe(&w->test, 0, now, &disks[0]);
    bool are_apart = pg_disk_test_describe(&w->test, 1, now, &disks[1]) != 0;

    uint64_t findings = 0;
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        bool is_wal = i == 0 && are_apart;
        bool is_covered = i == 1 && !are_apart;
        bool is_outdated = hand_ms_since(w->requested) > 2 * (int64_t)ROUTINE_EVERY_MS;
        struct disk_facts facts = {.name = is_wal ? "WAL" : "data",
                                   .finding = is_wal ? PREFLIGHT_WAL_DISK : PREFLIGHT_DATA_DISK,
                                   .error = is_outdated ? 0 : disks[i].error,
                                   .is_untested = !is_covered && (is_outdated || !disks[i].has_written),
                                   .is_cloning = is_long_busy(w->h),
                                   .waited_ms = disks[i].waited_ms,
                                   .patience_ms = w->h->config->core.answer_timeout_ms};
        findings |= disk_health_judge(&w->health[i], &facts, now);
    }
    return findings;
}

/* The guard freezes PostgreSQL when the lease ends, and its page outlives this agent. */
static uint32_t measure_freeze(struct pg_work_watch *w)
{
    const struct hand *h = w->h;
    HAND_ASSERT_LOCKED(h);

    struct fence_lease lease;
    if (!fence_page_read(h->setup.page, &lease) || instant_is_never(lease.until))
        return 0;
    if (hand_ms_since(lease.until) <= 0)
        w->leased_ms = h->paused_ms;
    if (!atomic_load(&h->setup.page->frozen))
        return 0;

    /* A pause of the whole host does not count, because the lease can return only afterward. */
    int64_t ms = hand_ms_since(lease.until) - (h->paused_ms - w->leased_ms);
    return ms > 0 && ms < INT32_MAX ? (uint32_t)ms : 0;
}

/* Returns true if the sample was posted, which happens for as long as anything is late or slow. */
static bool report(struct pg_work_watch *w, enum pg_late late)
{
    struct hand *h = w->h;
    instant now =
        fence_now(); /* A pause after this moment is not measured, and one before it is discounted. */
    pg_disk_test_collect(&w->test);
    pg_tablespace_test_collect(&w->tablespaces);

    hand_edit(h);
    hand_note_awake(h);
    if (h->paused_ms != w->paused_ms) {
        pg_disk_test_discount(&w->test, h->paused_ms - w->paused_ms, fence_now());
        disk_tester_discount(&w->tablespaces.tester, h->paused_ms - w->paused_ms, fence_now());
    }
    w->paused_ms = h->paused_ms;
    uint32_t test_ms = pg_disk_test_measure_ms(&w->test, now);
    bool is_news = late != PG_LATE_NOTHING || h->sample.busy || test_ms >= SLOW_TEST_MS ||
                   h->sample.disk_test_ms >= SLOW_TEST_MS || h->sample.frozen ||
                   atomic_load(&h->setup.page->frozen);

    uint64_t findings = judge_disks(w, now);
    findings |=
        pg_tablespace_test_judge(&w->tablespaces, h->config->core.answer_timeout_ms, is_long_busy(h), now);
    is_news |= findings != h->sample.disk_findings;
    h->sample.disk_findings = findings;
    h->sample.frozen_ms = measure_freeze(w);
    h->sample.loaded = w->is_loaded;
    h->sample.disk_test_ms = test_ms;
    h->sample.busy = w->is_busy;
    hand_post_if(h, is_news);
    return is_news;
}

static void *watch_work(void *watch)
{
    struct pg_work_watch *w = watch;
    struct hand *h = w->h;
    while (!atomic_load(&h->closing)) {
        pthread_mutex_lock(&h->lock);
        hand_note_awake(h);
        enum pg_late late = find_lateness(h);
        enum pg_phase phase = h->sample.phase;
        bool is_tested = late != PG_LATE_NOTHING || pg_liveness_check(phase) || phase == PG_PROMOTING;
        int pause_ms = choose_pause_ms(w);
        bool has_stale_time = is_long_busy(h) && h->sample.disk_test_ms != 0;
        pthread_mutex_unlock(&h->lock);

        if (has_stale_time)
            pg_disk_test_release(&w->test);
        if (late == PG_LATE_WRITE)
            pg_liveness_check_overdue(h);

        observe_server(w, late, is_tested ? atomic_load(&h->postmaster) : 0, pause_ms);
        observe_tablespaces(w, phase);
        pg_liveness_rest(h, HAND_NUDGE_WORK, report(w, late) ? ALERT_TICK_MS : CALM_TICK_MS);
    }
    return NULL;
}

struct pg_work_watch *pg_work_watch_start(struct hand *h)
{
    struct pg_work_watch *w = calloc(1, sizeof *w);
    if (!w)
        return NULL;
    w->h = h;
    w->requested = w->tablespaces.requested = fence_now();
    w->test.data_dir = h->config->data_dir;
    if (workers_start_joinable(&w->watcher, watch_work, w, STACK_BYTES))
        return w;
    free(w);
    return NULL;
}

void pg_work_watch_join(struct pg_work_watch *watch)
{
    if (!watch)
        return;
    pthread_join(watch->watcher, NULL);
    pg_disk_test_close(&watch->test);
    disk_tester_close(&watch->tablespaces.tester);
    free(watch);
}
