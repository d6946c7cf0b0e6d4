#include "node/pg/follow/pg_cutover.h"

#include <stdio.h>
#include <string.h>

#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/failover/pg_fork_check.h"
#include "node/pg/failover/pg_promote.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/plan/data_plan.h"
#include "node/pg/state/pg_record.h"

enum {
    /* In a longer gap between two probes, the source could have run again unnoticed. */
    WATCH_GAP_MS = 5000,
    /* A closed port does not show that the source stays down, so a proof expires. */
    PROOF_MS = 10000,
    /* This is more than a checkpoint record with a page header. */
    CHECKPOINT_BYTES_MAX = 256,
    RECORD_ALIGNMENT = 8,
    SETTLE_MS = 5000,
    POLL_MS = 2,
    GUARD_MS = 1000
};

/* ---- proving that no WAL is lost ---- */

static bool is_watched(const struct follower *f)
{
    return f->watched && hand_ms_since(f->watched_at) <= WATCH_GAP_MS;
}

void pg_cutover_watch(struct follower *f)
{
    switch (f->source.verdict) {
    case SOURCE_PRIMARY: f->watched = f->source.system_id == hand_sample(f->h).system_id; break;
    /* The source has been demoted, so another server may be accepting writes. */
    case SOURCE_STANDBY: f->watched = false; break;
    case SOURCE_BUSY:
    case SOURCE_CLOSED: f->watched = is_watched(f); break;
    case SOURCE_UNKNOWN: return;
    }
    f->watched_at = fence_now();
    if (f->source.verdict != SOURCE_CLOSED)
        f->answered = f->watched_at;
}

/* Returns the start of the shutdown checkpoint record that ends at `end`, or 0 if the last record is
 * something else.  Such a record has resource manager 0 and kind 0, and after a two-byte header its data
 * begin with its own position (CreateCheckPoint() in xlog.c). */
static lsn_t find_shutdown_checkpoint(const struct follower *f, lsn_t end)
{
    struct wal_reader *r = wal_reader_open(f->h->config->data_dir, f->local.timeline);
    lsn_t found = 0;

    /* The record's length is not known, so try each position at which it could begin. */
    for (lsn_t back = WAL_RECORD_HEADER; r && !found && back <= CHECKPOINT_BYTES_MAX && back < end;
         back += RECORD_ALIGNMENT) {
        uint8_t bytes[WAL_RECORD_HEADER + 2 + sizeof(lsn_t)];
        struct wal_header header;
        lsn_t start = end - back, redo;
        if (wal_reader_skip_header(r, start) != start)
            continue;

        wal_reader_copy(r, start, bytes, sizeof bytes);
        memcpy(&header, bytes, sizeof header);
        memcpy(&redo, bytes + WAL_RECORD_HEADER + 2, sizeof redo);
        bool is_shutdown = header.rmid == 0 && (header.info & 0xF0) == 0 && redo == start;
        bool has_its_size = header.length >= sizeof bytes && header.length <= CHECKPOINT_BYTES_MAX;
        if (is_shutdown && has_its_size && wal_reader_find_end(r, start, &header) == end &&
            wal_reader_check_crc(r, start, &header) && !r->failed)
            found = start;
    }

    wal_reader_close(r);
    return found;
}

const char *pg_cutover_find_doubt(struct follower *f)
{
    static char text[PG_DETAIL_SIZE];

    /* The source must be known to have stopped, with no other primary in its place. */
    if (!f->h->config->follow_from[0])
        return "the cluster follows a WAL archive, which does not show where the source's WAL ends";
    if (f->source.verdict == SOURCE_PRIMARY)
        return "the source is still running as a primary";
    if (f->source.verdict != SOURCE_CLOSED)
        return f->source.why;

    if (f->others.doubt[0])
        return f->others.doubt;
    if (!is_watched(f))
        return "the source is down, but may have run again while pgmesh was not monitoring it";

    /* We must have replayed everything that it wrote. */
    if (f->local.streaming || f->local.received > f->local.replayed)
        return "the source is down, but the WAL received from it has not been fully replayed yet";
    lsn_t checkpoint = find_shutdown_checkpoint(f, f->local.replayed);
    if (checkpoint == 0 || checkpoint < f->source.flushed)
        return "the source is down, but the last WAL record received is not its shutdown checkpoint";

    if (f->others.lsn > f->local.replayed) {
        snprintf(text, sizeof text, "the source is down, but its standby %s has more WAL", f->others.standby);
        return text;
    }
    if (hand_ms_since(f->answered) > PROOF_MS && hand_ms_since(f->moved) > PROOF_MS)
        return "the source has shut down, but may be running again where pgmesh cannot reach it";
    return NULL;
}

const char *pg_cutover_find_bar(const struct follower *f)
{
    static char text[PG_DETAIL_SIZE];
    if (f->local.paused)
        return "WAL replay is paused: run pg_wal_replay_resume() on this server";
    if (f->local.shares_archive)
        return "the source's archive_command is still in effect: point pg.archive_command at a new "
               "archive, and run ALTER SYSTEM RESET archive_command";
    /* This must not delay the replacement of a source that is lost. */
    if (f->source.verdict == SOURCE_PRIMARY && f->source.archives && f->local.is_archiving_unset)
        return "the source archives WAL, but this server would not: set archive_mode to on, or to off if no "
               "archive is needed, and restart the member";
    if (f->others.timeline > f->source.timeline && f->others.timeline > f->local.timeline)
        snprintf(text, sizeof text, "the standby %s is on a later timeline: add its primary to follow_from",
                 f->others.standby);
    /* Another host in follow_from may be a primary.  Report that while the source is still running, because once it has
     * stopped, that host would keep us from proving that no WAL is lost. */
    else if (f->source.verdict == SOURCE_PRIMARY && f->others.doubt[0])
        snprintf(text, sizeof text, "%.180s: repair or stop it, or remove it from follow_from",
                 f->others.doubt);
    else
        return NULL;
    return text;
}

bool pg_cutover_abandon(struct hand *h)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    pg_promote_clean_history(h);

    uint32_t top = 0;
    if (r.cutover.is_set && !pg_process_timeline_max(h, &top))
        return false;
    data_abandon_cutover(&r, top);
    return pg_record_write(h->config->state_dir, &r);
}

/* ---- the promotion ---- */

/* Waits until PostgreSQL has applied the reloaded settings.  Otherwise the first commits after the promotion
 * might not wait for a standby. */
static bool await_settings(struct follower *f, const struct pg_config_state *s)
{
    static const char sql[] = "SELECT current_setting('synchronous_standby_names') AS names,"
                              " current_setting('primary_conninfo') AS upstream";
    char names[PG_NAMES_SIZE];
    bool applied = false;
    pg_config_names(names, s, f->h->setup.members, f->h->setup.n_members);
    for (instant began = fence_now(); !applied && hand_ms_since(began) < SETTLE_MS;) {
        PGresult *r = pg_conn_query(f->h, f->session, sql, SETTLE_MS, false);
        applied = PQresultStatus(r) == PGRES_TUPLES_OK && strcmp(pg_conn_text(r, 0, "names"), names) == 0 &&
                  *pg_conn_text(r, 0, "upstream") == '\0';
        PQclear(r);
        if (!applied && !hand_wait(f->h, -1, 0, POLL_MS))
            break;
    }
    return applied;
}

/* Writes the configuration and the state files for the promotion.  Returns NULL on success, or an error message.
 * Unless it is `proven` that we have all WAL, restore_command stays set, so that PostgreSQL first replays the
 * archive. */
static const char *prepare_promotion(struct follower *f, bool proven)
{
    static struct problem why;
    struct hand *h = f->h;
    struct pg_config_state s = {.sealed = proven, .sync = h->goal.sync, .dir = h->goal.dir};

    f->lines_written = false;
    if (!pg_process_reconfigure(h, &s, &why))
        return why.fact;
    if (!await_settings(f, &s))
        return "PostgreSQL did not apply the configuration for the promotion in time; see the PostgreSQL log";

    /* The new timeline lies well above any that we or the source have used. */
    uint32_t top, own = f->local.timeline;
    if (!pg_process_timeline_max(h, &top))
        return "could not read directory \"pg_wal\"; check its disk and permissions";
    top = top > f->source.timeline ? top : f->source.timeline;
    const struct pg_shortfall expected = {.opened = (top > own ? top : own) + CUTOVER_TIMELINES_SKIPPED,
                                          .parent = own,
                                          .required = f->local.replayed,
                                          .end = f->local.replayed};

    struct data_record r = pg_record_get(h->config->state_dir);
    r.cutover =
        (struct data_cutover){.is_set = true, .parent = own, .fork = f->local.replayed, .is_proven = proven};
    if (!pg_fork_check_expect(h, &expected) || !pg_record_write(h->config->state_dir, &r))
        return "could not write to state_dir; check its free space and permissions";
    return pg_promote_fill_history(h, own + 1, expected.opened, &why) ? NULL : why.fact;
}

static const char *request_promotion(struct hand *h)
{
    static const char no_lease[] =
        "this member does not hold the lease; check that it can reach a quorum of the voters";
    if (!fence_page_held(h->setup.page, h->goal.term))
        return no_lease;
    if (!fence_page_arm(h->setup.page, h->setup.bell, h->goal.term, GUARD_MS))
        return "the guard process, which a primary requires for fencing, does not answer";
    if (!fence_page_held(h->setup.page, h->goal.term))
        return no_lease;
    return pg_promote_signal(h)
               ? NULL
               : "could not create file \"promote\" in the data directory or signal PostgreSQL; check free "
                 "disk space and the PostgreSQL log";
}

const char *pg_cutover_begin(struct follower *f)
{
    struct hand *h = f->h;
    if (!f->local.known)
        return "PostgreSQL is not accepting connections on this member";
    const char *doubt = pg_cutover_find_doubt(f), *refusal = pg_cutover_find_bar(f);
    if (refusal)
        return refusal;
    if (doubt && (!h->goal.cutover_with_loss || f->source.verdict == SOURCE_PRIMARY))
        return doubt;
    /* A cutover that accepts data loss does not wait for the source to stop, so we cannot prove we have all WAL. */
    bool proven = !h->goal.cutover_with_loss;
    refusal = prepare_promotion(f, proven);
    if (!refusal)
        refusal = request_promotion(h);
    if (refusal) {
        /* Kill the server.  start_standby() undoes the preparations before it starts the server again. */
        pg_process_kill(h, SETTLE_MS);
        return refusal;
    }
    f->promoting = true;
    return NULL;
}
