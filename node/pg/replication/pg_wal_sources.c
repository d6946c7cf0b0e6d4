#include "node/pg/replication/pg_wal_sources.h"

#include <poll.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/replication/pg_consistency.h"
#include "node/pg/replication/pg_wal_catchup.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum {
    /* The primary is asked again after this much WAL from the log, whose link the commits need too. */
    LOG_STEP_BYTES = 256 << 20,
    /* Replay gets this long to take copied WAL, which is enough to end a restore_command that holds it up. */
    COPIED_MS = 15000,
    /* A copy that did not help is not repeated before the archive has had its turn, and a clone has been considered. */
    RECOPY_MS = 120000,
    POLL_MS = 100,
    IDLE_MS =
        2000, /* Replay has reached the archive's end if it stands this long, in which PostgreSQL tries 20 times. */
    FILE_MS = 60000, /* how long a takeover waits for one file, because no operator can force it meanwhile */
    AGAIN_MS = 15000 /* how long a standby then stays sealed, for the same reason */
};

/* ---- the archive ---- */

static bool has_restore_command(struct hand *h)
{
    struct pg_config_state s = {.nobody = true};

    pg_config_read_own(h, &s);
    bool restores = pg_config_restores(h->config, &s);
    pg_config_forget_own(&s);
    return restores;
}

static void enter_archive(struct hand *h, lsn_t at)
{
    struct pg_config_state s = h->conf;

    s.reads_archive = true;
    if (!h->conf.reads_archive && pg_process_reconfigure(h, &s, NULL))
        log_event(LOG_LEVEL_INFO, "archive_reading",
                  "the primary no longer has the WAL at %X/%X: fetching it with restore_command",
                  LSN_ARGS(at));
}

void pg_wal_sources_leave_archive(struct hand *h)
{
    struct pg_config_state s = h->conf;

    s.reads_archive = false;
    if (h->conf.reads_archive)
        pg_process_reconfigure(h, &s, NULL);
}

/* ---- following ---- */

static uint32_t find_timeline(const struct pg_lineage *lineage, lsn_t end)
{
    int i = lineage->n - 1;

    while (i > 0 && lineage->forks[i] >= end)
        i--;
    return i >= 0 ? lineage->timelines[i] : 0;
}

static bool has_page_before(struct hand *h, struct wal_point at)
{
    struct wal_reader *r = wal_reader_open(h->config->data_dir, at.timeline);
    bool has_page = r && wal_reader_is_current(r, at.lsn - 1);

    wal_reader_close(r);
    return has_page;
}

/* The log may begin within a record of which we have the first part. */
static bool is_continued_by(struct hand *h, struct wal_point end, const struct wal_log_state *log)
{
    if (wal_log_is_empty(log) || log->complete.lsn <= end.lsn)
        return false;
    return log->begin.lsn <= end.lsn || has_page_before(h, (struct wal_point){end.timeline, log->begin.lsn});
}

/* Returns WAL_SOURCE_LOG if it has added WAL, and otherwise WAL_SOURCE_UNANSWERED or WAL_SOURCE_NONE. */
static enum pg_wal_source copy_from_log(struct hand *h, lsn_t at)
{
    static lsn_t copied_for;
    static instant copied;
    struct wal_point end = {hand_sample(h).timeline, at};
    struct wal_log_state log;

    if (at == copied_for && hand_ms_since(copied) < RECOPY_MS)
        return hand_ms_since(copied) < COPIED_MS ? WAL_SOURCE_LOG : WAL_SOURCE_UNANSWERED;
    if (h->goal.log_witness == MEMBER_NONE)
        return WAL_SOURCE_NONE;
    if (!pg_wal_catchup_ask_log(h, h->goal.log_witness, &log))
        return WAL_SOURCE_UNANSWERED;
    if (!is_continued_by(h, end, &log))
        return WAL_SOURCE_NONE;

    /* The cluster's history names the timeline, because the log may reach beyond a fork. */
    lsn_t to = log.complete.lsn - at > LOG_STEP_BYTES ? at + LOG_STEP_BYTES : log.complete.lsn;
    struct wal_point target = {find_timeline(&h->goal.lineage, to), to};

    if (!pg_wal_catchup(h, h->goal.log_witness, &end, target))
        return WAL_SOURCE_UNANSWERED;

    copied_for = at;
    copied = fence_now();
    return WAL_SOURCE_LOG;
}

enum pg_wal_source pg_wal_sources_supply(struct hand *h, lsn_t at, bool has_primary_wal)
{
    enum pg_wal_source source = has_primary_wal ? WAL_SOURCE_PRIMARY : copy_from_log(h, at);

    if (source > WAL_SOURCE_ARCHIVE && has_restore_command(h))
        source = WAL_SOURCE_ARCHIVE;

    if (source == WAL_SOURCE_ARCHIVE)
        enter_archive(h, at);
    else
        pg_wal_sources_leave_archive(h);
    return source;
}

/* ---- taking over ---- */

static bool has_diverged(const struct pg_lineage *lineage, struct wal_point end)
{
    for (int i = 0; i < lineage->n; i++)
        if (lineage->timelines[i] == end.timeline)
            return i + 1 < lineage->n && lineage->forks[i + 1] < end.lsn;
    return true;
}

/* Tells whether the archive has delivered all WAL before `until`.  Replay cannot get there if a record crosses it. */
static bool has_fetched_all(struct hand *h, lsn_t from, lsn_t until)
{
    const struct pg_sample s = hand_sample(h);

    return s.replay_lsn > from && has_page_before(h, (struct wal_point){s.timeline, until});
}

/* Waits until replay has reached `until`, or has ceased to advance.  Returns its position. */
static lsn_t await_replay(struct hand *h, lsn_t from, lsn_t until)
{
    lsn_t replayed = 0;
    pid_t command = 0;
    instant moved = fence_now(), worked = moved;

    while (hand_wait(h, h->postmaster_fd, POLLIN, POLL_MS) && pg_process_server(h) == h->postmaster) {
        lsn_t now = hand_sample(h).replay_lsn;
        pid_t running = pg_consistency_find_command(h);

        /* A command that fails at once is never seen twice. */
        if (now != replayed || (running != 0 && running == command && !has_fetched_all(h, from, until)))
            worked = fence_now();
        if (now != replayed)
            moved = fence_now();
        replayed = now;
        command = running;
        if (replayed >= until || hand_ms_since(worked) >= IDLE_MS || hand_ms_since(moved) >= FILE_MS)
            break;

        hand_progress(h, PG_GOAL_RUNNING, "replaying the archive up to the witness log: %s%X/%X",
                      hand_ms_since(moved) >= PG_STALL_COMMAND_MS ? "restore_command hangs at " : "at ",
                      LSN_ARGS(replayed));
    }
    return replayed;
}

/* Stops fetching files.  The seal would kill a command that is still running, and so restart PostgreSQL. */
static void finish_command(struct hand *h)
{
    const struct pg_config_state s = {.sealed = true, .nobody = true, .dir = h->goal.dir};
    const instant began = fence_now();

    if (!pg_process_reconfigure(h, &s, NULL))
        return;
    while (pg_consistency_find_command(h) != 0 && hand_ms_since(began) < IDLE_MS)
        if (!hand_wait(h, -1, 0, POLL_MS))
            return;
}

bool pg_wal_sources_reach_log(struct hand *h, struct wal_point end)
{
    const struct pg_config_state s = {.nobody = true, .reads_archive = true, .dir = h->goal.dir};
    struct wal_log_state log;

    if (!instant_due_any(fence_now(), h->seal.archive_at) || has_diverged(&h->goal.lineage, end) ||
        !has_restore_command(h) || !pg_wal_catchup_ask_log(h, h->goal.fetch_from, &log) ||
        log.begin.lsn <= end.lsn)
        return false;

    /* The seal is withdrawn before any WAL can arrive. */
    hand_edit(h);
    h->sample.sealed = false;
    hand_post(h);
    h->seal.started_sealed = false;
    log_event(LOG_LEVEL_INFO, "archive_reading",
              "the witness log begins at %X/%X: fetching the WAL from %X/%X on with restore_command",
              LSN_ARGS(log.begin.lsn), LSN_ARGS(end.lsn));

    lsn_t until = log.begin.lsn < h->goal.fetch_to ? log.begin.lsn : h->goal.fetch_to;
    lsn_t replayed = pg_process_reconfigure(h, &s, NULL) ? await_replay(h, end.lsn, until) : 0;

    if ((replayed <= end.lsn || has_fetched_all(h, end.lsn, until)) && !atomic_load(&h->interrupt))
        h->seal.archive_at = instant_add(fence_now(), span_ms(AGAIN_MS));
    finish_command(h);
    return true;
}
