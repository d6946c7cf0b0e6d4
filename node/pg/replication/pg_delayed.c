#include "node/pg/replication/pg_delayed.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/server/pg_sessions.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/wal/pg_diverged.h"
#include "node/pg/replication/pg_slots.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/pg_network.h"
#include "node/pg/wal/pg_wal_reader.h"

enum { ASK_MS = 2000, HALT_MS = 2000, KILL_WAIT_MS = 5000, POLL_MS = 5, WATCH_MS = 1000 };

uint32_t pg_delayed_wanted_ms(const struct hand *h)
{
    return h->goal.delayed ? h->config->core.delay_ms : 0;
}

bool pg_delayed_is(const struct hand *h)
{
    return h->conf_known && h->conf.delay_ms != 0;
}

void pg_delayed_cut(struct hand *h, const struct hand_member *right)
{
    PGresult *r =
        pg_conn_query(h, pg_conn_cache_control(h),
                      "SELECT pid, sender_host, sender_port FROM pg_stat_wal_receiver", ASK_MS, true);
    pid_t pid = PQresultStatus(r) == PGRES_TUPLES_OK ? (pid_t)pg_conn_number(r, 0, "pid") : 0;
    const char *host = pg_conn_text(r, 0, "sender_host");
    uint64_t port = pg_conn_number(r, 0, "sender_port");
    bool stays = right && (pg_network_is(h, right, 0, host, port) || pg_network_is(h, right, 1, host, port));
    PQclear(r);
    if (pid > 1 && !stays && fence_has(&h->setup.fence, pid))
        kill(pid, SIGTERM);
}

/* ---- is there WAL past the fork? ---- */

enum { PAGE_BYTES = 8192, PAGE_HEADER = 24, SEGMENT_HEADER = 40 };

static struct hand_file name_segment(struct hand *h, uint32_t timeline, uint64_t place)
{
    return hand_data_file(h, "pg_wal/%s", wal_file_segment(timeline, place).name);
}

/* Tells whether a record may begin at `at`, judging by its length field.  This can be wrong, because a
 * recycled segment still has old data behind the last record that was received. */
static bool may_have_record_at(struct hand *h, uint32_t timeline, lsn_t at, uint32_t segment_bytes)
{
    struct wal_page_header page = {0};
    uint32_t length = 0, offset = (uint32_t)(at % segment_bytes), in_page = offset % PAGE_BYTES;
    uint32_t header = offset == in_page ? SEGMENT_HEADER : PAGE_HEADER;
    int fd =
        open(name_segment(h, timeline, wal_place(at, segment_bytes)).path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    bool read_both =
        pread(fd, &page, sizeof page, offset - in_page) == (ssize_t)sizeof page &&
        pread(fd, &length, sizeof length, in_page ? offset : offset + header) == (ssize_t)sizeof length;
    close(fd);
    return read_both && page.magic != 0 && page.address == at - in_page && length != 0;
}

/* Returns where the newest segment begins, or 0 if there is none.  Recycled files have the names of future segments, so
 * the contents are checked too. */
static lsn_t find_newest_segment(struct hand *h, uint32_t segment_bytes)
{
    lsn_t newest = 0;
    uint32_t timeline = 0;
    struct listing files = listing_open(h->config->data_dir, "pg_wal");

    for (struct wal_file file; wal_next(&files, "", &file);) {
        lsn_t start = file.history ? 0 : wal_number(file.place, segment_bytes) * segment_bytes;
        bool newer = file.timeline > timeline || (file.timeline == timeline && start > newest);
        if (start && newer && may_have_record_at(h, file.timeline, start, segment_bytes)) {
            timeline = file.timeline;
            newest = start;
        }
    }
    listing_abandon(&files);
    return newest;
}

static bool has_diverged(struct hand *h, const struct pg_control *control, const struct pg_fork *fork)
{
    return fork->same_cluster && !fork->same_timeline && fork->at &&
           (fork->timeline > fork->ancestor ||
            (may_have_record_at(h, fork->ancestor, fork->at, control->segment_bytes) &&
             pg_diverged_has_record(h, fork->ancestor, fork->at)));
}

/* Asks the upstream server where our timeline history forks from its own.  Returns false if the upstream does not
 * answer, or is not yet on the goal's timeline. */
static bool ask_upstream(struct hand *h, struct pg_control *control, struct pg_fork *fork)
{
    char why[PG_DETAIL_SIZE];
    const struct hand_member *up = hand_member(h, h->goal.upstream);
    return up && up->pg.host[0] && pg_process_control(h, control, NULL) && control->segment_bytes &&
           control->standby && pg_diverged_fork(h, up, control, fork, why, sizeof why) &&
           fork->theirs == h->goal.timeline;
}

/* ---- removing the WAL past the fork ---- */

/* Removes the files of abandoned timelines, and the segments of the common timeline after the one at `place`. */
static bool drop_files(struct hand *h, const struct pg_fork *fork, uint64_t place, uint32_t segment_bytes)
{
    int error = 0;
    struct listing files = listing_open_at(AT_FDCWD, hand_data_file(h, "pg_wal").path, 0);

    for (struct wal_file file; wal_next(&files, "", &file);) {
        bool abandoned = file.timeline > fork->ancestor && file.timeline <= fork->timeline;
        bool behind = !file.history && file.timeline == fork->ancestor &&
                      wal_number(file.place, segment_bytes) > wal_number(place, segment_bytes);
        if ((abandoned || behind) && unlinkat(files.fd, file.name, 0) < 0)
            error = errno;
    }
    errno = error;
    return listing_close(&files) && error == 0;
}

/* Zeroes a segment from `offset` on, so that replay finds the end of the WAL there. */
static bool clear_from(const char *path, uint32_t offset, uint32_t segment_bytes)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return errno == ENOENT; /* The segment was never received, so there is nothing to clear. */
    bool ok = ftruncate(fd, offset) == 0 && ftruncate(fd, segment_bytes) == 0 && fsync(fd) == 0;
    close(fd);
    return ok;
}

static bool drop_past(struct hand *h, const struct pg_fork *fork, uint32_t segment_bytes)
{
    uint64_t place = wal_place(fork->at, segment_bytes);
    return drop_files(h, fork, place, segment_bytes) &&
           clear_from(name_segment(h, fork->ancestor, place).path, (uint32_t)(fork->at % segment_bytes),
                      segment_bytes) &&
           file_tree_sync_directory(hand_data_file(h, "pg_wal").path);
}

/* Removes the WAL past the fork.  That WAL must have been saved, and PostgreSQL must be stopped. */
static void finish_drop(struct hand *h, const struct pg_fork *fork, uint32_t segment_bytes)
{
    if (!drop_past(h, fork, segment_bytes)) {
        log_event(LOG_LEVEL_WARNING, "unreplayed_left",
                  "could not remove the WAL past the timeline fork at %X/%X: %s", LSN_ARGS(fork->at),
                  strerror(errno));
        return;
    }
    log_event(LOG_LEVEL_INFO, "unreplayed_dropped",
              "discarded unreplayed WAL past the timeline fork at %X/%X; the standby keeps its replay delay",
              LSN_ARGS(fork->at));
    h->delayed.joined_term = h->goal.term;
}

void pg_delayed_drop(struct hand *h)
{
    struct pg_control control;
    struct pg_fork fork;
    if (!h->goal.delayed || !ask_upstream(h, &control, &fork))
        return;
    if (!has_diverged(h, &control, &fork))
        h->delayed.joined_term = h->goal.term;
    else if (control.lsn <= fork.at && pg_diverged_keep(h, &control, &fork))
        finish_drop(h, &fork, control.segment_bytes);
}

/* ---- a running server ---- */

/* Asks whether replay has halted, and where.  Waiting for recovery_min_apply_delay counts as halted, because the
 * startup process checks for a requested pause before it continues. */
static const char HALTED_SQL[] =
    "SELECT pg_get_wal_replay_pause_state() = 'paused' OR wait_event = 'RecoveryApplyDelay' AS halted,"
    " pg_last_wal_replay_lsn() AS replayed FROM " PG_SESSIONS_BACKGROUND " s WHERE backend_type = 'startup'";

/* Waits until replay has halted, and returns its position, or 0 if it does not halt in time. */
static lsn_t halt_replay(struct hand *h, PGconn *c)
{
    lsn_t at = 0;
    instant began = fence_now();
    while (!at && hand_ms_since(began) < HALT_MS) {
        PGresult *r = pg_conn_query(h, c, HALTED_SQL, ASK_MS, true);
        at = pg_conn_bool(r, 0, "halted") ? pg_conn_lsn(r, 0, "replayed") : 0;
        PQclear(r);
        if (!at && !hand_wait(h, -1, 0, POLL_MS))
            break;
    }
    return at;
}

/* Pauses replay, stops the server and removes the WAL past the fork.  The WAL must be gone before the server starts
 * again, because PostgreSQL delays only commit records, and would replay other records past the fork at once.  If the
 * operator had paused replay, we pause it again after the restart. */
static void restart_without(struct hand *h, struct pg_control *control, const struct pg_fork *fork)
{
    PGconn *c = pg_conn_open(h, PG_CONN_SUPERUSER, NULL, ASK_MS, true, NULL, NULL, 0);
    PGresult *r = pg_conn_query(h, c, "SELECT pg_is_wal_replay_paused() AS paused", ASK_MS, true);
    bool asked = PQresultStatus(r) == PGRES_TUPLES_OK, paused = pg_conn_bool(r, 0, "paused");
    PQclear(r);

    /* Replay must stand at or before the fork while the WAL is saved.  If that fails, leave replay as we found
     * it. */
    lsn_t at =
        asked && pg_conn_command(h, c, "SELECT pg_wal_replay_pause()", ASK_MS, true) ? halt_replay(h, c) : 0;
    bool may = at && at <= fork->at && pg_diverged_keep(h, control, fork);
    if (asked && !may && !paused)
        pg_conn_command(h, c, "SELECT pg_wal_replay_resume()", ASK_MS, true);
    PQfinish(c);
    if (!may)
        return;

    log_event(
        LOG_LEVEL_INFO, "unreplayed",
        "the cluster switched timelines at %X/%X: restarting PostgreSQL to discard unreplayed WAL past that "
        "position",
        LSN_ARGS(fork->at));
    h->delayed.pause_again = paused;
    if (pg_process_kill(h, KILL_WAIT_MS) && pg_process_control(h, control, NULL) && control->lsn <= fork->at)
        finish_drop(h, fork, control->segment_bytes);
}

static void pause_again(struct hand *h)
{
    PGconn *c = pg_conn_open(h, PG_CONN_SUPERUSER, NULL, ASK_MS, true, NULL, NULL, 0);
    h->delayed.pause_again = !(c && pg_conn_command(h, c, "SELECT pg_wal_replay_pause()", ASK_MS, true));
    PQfinish(c);
}

/* Makes the primary retain WAL from our newest segment on.  A delayed standby streams again only after it has replayed
 * all its local WAL, and the primary could remove the later WAL meanwhile. */
static void hold_wal(struct hand *h)
{
    struct pg_control control;
    if (!pg_process_control(h, &control, NULL) || !control.segment_bytes)
        return;
    lsn_t from = find_newest_segment(h, control.segment_bytes);
    if (from && pg_slots_retain_wal(h, from, false))
        h->delayed.held_term = h->goal.term;
}

void pg_delayed_watch(struct hand *h)
{
    struct pg_control control;
    struct pg_fork fork;
    if (!pg_delayed_is(h) || hand_ms_since(h->delayed.looked) < WATCH_MS)
        return;
    h->delayed.looked = fence_now();
    if (h->delayed.pause_again)
        pause_again(h);
    if (hand_sample(h).upstream != MEMBER_NONE) {
        h->delayed.joined_term = h->delayed.held_term = h->goal.term;
    } else if (h->delayed.joined_term == h->goal.term) {
        if (h->delayed.held_term != h->goal.term)
            hold_wal(h);
    } else if (ask_upstream(h, &control, &fork)) {
        if (has_diverged(h, &control, &fork))
            restart_without(h, &control, &fork);
        else
            h->delayed.joined_term = h->goal.term;
    }
}
