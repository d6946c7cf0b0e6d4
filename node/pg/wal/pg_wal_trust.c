#include "node/pg/wal/pg_wal_trust.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/wal/pg_wal_end.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_recall.h"

enum { NOTE_SIZE = 64 };

#define ROLE_NOTE "wal"

/* ---- the server's last known role ---- */

static struct wal_role find_role(struct hand *h)
{
    const struct pg_sample *s = &h->sample;
    struct wal_role role = {0};
    pthread_mutex_lock(&h->lock);
    bool serves = h->goal.system_id != 0 && h->goal.dir != 0;
    /* Record a primary only once the monitoring thread has read its flush position, making lsn equal replay_lsn. */
    if (serves && s->phase == PG_PRIMARY && s->timeline == h->goal.timeline && s->lsn == s->replay_lsn)
        role = (struct wal_role){true, h->goal.dir, s->timeline, s->lsn};
    else if (serves && s->phase == PG_RECOVERY && h->goal.kind == GOAL_FOLLOW)
        role = (struct wal_role){false, h->dir_done, s->timeline, 0};
    pthread_mutex_unlock(&h->lock);
    return role;
}

/* Updates the state file hand.wal in place; its line always has the same length.  No fsync is needed when only the
 * flush position changes, because an older position is still a valid lower bound. */
static bool overwrite_note(struct hand *h, const char *text, bool must_flush)
{
    int fd = open(hand_state_file(h, "hand." ROLE_NOTE).path, O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text) &&
                   (!must_flush || fdatasync(fd) == 0);
    file_close(fd);
    return written;
}

void pg_wal_trust_note_role(struct hand *h, struct wal_role *last)
{
    char text[NOTE_SIZE];
    const struct wal_role now = find_role(h);
    bool same = now.primary == last->primary && now.dir == last->dir && now.timeline == last->timeline;
    if (now.timeline == 0 || (same && now.flushed == last->flushed))
        return;
    snprintf(text, sizeof text, "%d %016" PRIx64 " %08" PRIx32 " %016" PRIx64 "\n", now.primary, now.dir,
             now.timeline, now.flushed);

    /* The first commits after a failover would wait behind the flushes of a new file. */
    bool has_file = last->timeline != 0;
    if ((has_file && overwrite_note(h, text, !same)) || pg_process_note(h, ROLE_NOTE, text))
        *last = now;
}

static struct wal_role read_role(struct hand *h)
{
    char text[NOTE_SIZE], *at = text;
    struct wal_role role = {0};
    if (!pg_process_noted(h, ROLE_NOTE, text, sizeof text))
        return role;
    role.primary = strtoul(at, &at, 10) == 1;
    role.dir = strtoull(at, &at, 16);
    role.timeline = (uint32_t)strtoul(at, &at, 16);
    role.flushed = strtoull(at, &at, 16);
    return *at == '\n' ? role : (struct wal_role){0};
}

/* ---- distrust ---- */

/* Marks the data directory as distrusted (pg_wal_trust.h).  Even if the state file cannot be written, the consensus
 * core withdraws the directory's id, so no failover relies on the WAL position that this server reports. */
static void distrust(struct hand *h, const char *why)
{
    log_event(LOG_LEVEL_ERROR, "wal_distrusted",
              "%s; this server is not promoted automatically, and is re-cloned when another is the primary",
              why);
    pg_recall_set_trust(h, h->goal.dir, hand_sample(h).promoted_by_hand);
}

void pg_wal_trust_keep(struct hand *h)
{
    const struct pg_sample seen = hand_sample(h);
    if (h->postmaster)
        h->content.examined = false;
    /* A distrusted directory is trusted again if a failover elects it under a new id: its WAL is then the cluster's. */
    bool elected = h->goal.kind == GOAL_PROMOTE && h->goal.dir != seen.distrusted;
    if (elected && seen.distrusted)
        pg_recall_set_trust(h, 0, seen.promoted_by_hand);
    if (elected && seen.diverged_term) {
        hand_edit(h);
        h->sample.diverged_term = 0;
        hand_post(h);
    }
    if (h->goal.distrust && h->goal.dir != 0 && !hand_sample(h).distrusted)
        distrust(h, h->goal.upstream == MEMBER_NONE
                        ? "a standby has WAL that this primary has lost"
                        : "this standby has WAL that the primary never wrote, or has lost");
}

/* ---- before a start ---- */

/* Returns where pg_resetwal has begun the WAL anew, between `flushed` and `redo`, or 0.  It begins a later segment with a
 * record that has no predecessor.  The server may have run since, so that need not be the last checkpoint. */
static lsn_t find_reset(struct wal_reader *r, lsn_t flushed, lsn_t redo)
{
    for (lsn_t at = redo - redo % r->segment_bytes; flushed != 0 && at >= flushed; at -= r->segment_bytes) {
        struct wal_header header;
        if (!wal_reader_is_current(r, at))
            break;

        lsn_t start = wal_reader_skip_header(r, at);
        wal_reader_copy(r, start, &header, sizeof header);
        if (header.previous == 0 && wal_reader_walk_from_redo(r, start, start + 1) > start)
            return start;
    }
    return 0;
}

/* pg_resetwal discards no commit if the server was shut down cleanly before. */
static bool was_shut_down(struct hand *h, lsn_t flushed, lsn_t reset)
{
    char text[NOTE_SIZE];
    lsn_t at =
        pg_process_noted(h, PG_PROCESS_SHUTDOWN_NOTE, text, sizeof text) ? strtoull(text, NULL, 16) : 0;
    return at >= flushed && at < reset;
}

/* pg_resetwal records wal_level = minimal, with which no standby starts.  Until a server has run on the directory, an
 * operator could therefore not have it promoted. */
static void raise_wal_level(struct hand *h)
{
    struct pg_control control;
    if (!pg_process_control(h, &control, NULL) || !control.is_minimal || control.standby)
        return;

    static struct pg_run run; /* used only by the worker thread */
    run = (struct pg_run){.program = "postgres",
                          .input = "",
                          .lasting = true,
                          .in_fence = true,
                          .args = {"--single", "-D", h->config->data_dir, "--config_file=/dev/null",
                                   "--wal_level=logical", "--max_replication_slots=1000", PG_RUN_MIN_WAL_SIZE,
                                   PG_RUN_MAX_WAL_SIZE, "template1", NULL}};

    bool has_run = pg_process_signal_file(h, false, NULL) && pg_run(h, &run) == 0;
    if (!pg_process_signal_file(h, true, NULL) || !has_run)
        log_event(LOG_LEVEL_WARNING, "postgres",
                  "could not prepare the data directory to start as a standby: %s", pg_run_first_error(&run));
}

/* Checks that crash recovery will reach all the WAL that this primary had flushed, and distrusts the directory if
 * not.  Intact records after an unreadable one also suggest damage, but a power failure can leave unflushed writes in
 * the same state.  They therefore cause distrust only if another server can take over. */
static bool examine_primary(struct hand *h, const struct pg_control *control, lsn_t flushed)
{
    char why[PG_DETAIL_SIZE];
    struct wal_end end = {0};
    struct wal_reader *r = wal_reader_open(h->config->data_dir, control->timeline);
    if (!r)
        return false;

    lsn_t readable = wal_reader_walk_from_redo(r, control->redo, UINT64_MAX);
    lsn_t known = flushed > h->goal.reported ? flushed : h->goal.reported;
    bool is_short = !wal_end_is_reached(r, readable, known);
    if (!control->clean)
        wal_end_find(r, readable, 0, WAL_SEARCH_WRITER, &end);
    lsn_t reset = find_reset(r, flushed, control->redo);
    bool failed = r->failed; /* PostgreSQL cannot read that file either, and refuses to start. */
    wal_reader_close(r);

    /* If no other member can have the discarded commits, the operator has already accepted their loss. */
    bool has_copy = h->goal.replaceable || h->goal.recorded.n != 0;
    if (reset != 0 && has_copy && !was_shut_down(h, flushed, reset)) {
        distrust(h, "pg_resetwal has discarded this primary's WAL, which may have held commits");
        return true;
    }
    if (failed || (!is_short && end.complete <= readable))
        return !failed;

    snprintf(why, sizeof why,
             "this primary's WAL is unreadable at %X/%X, although it was written up to %X/%X",
             LSN_ARGS(readable), LSN_ARGS(known > end.lsn ? known : end.lsn));
    if (is_short || h->goal.replaceable)
        distrust(h, why);
    else
        log_event(LOG_LEVEL_WARNING, "wal_cut_short", "%s; no standby can take over, so recovery ends there",
                  why);
    return true;
}

/* Detects a standby that somebody started as a primary by removing standby.signal.  Unlike a promoted standby, such a
 * server keeps its timeline. */
bool pg_wal_trust_ran_alone(struct hand *h, const struct pg_control *control)
{
    const struct wal_role role = read_role(h);
    return !role.primary && role.dir == h->dir_done && control->timeline <= role.timeline &&
           !control->standby && !pg_process_has_file(h, "backup_label");
}

lsn_t pg_wal_trust_recall_flushed(struct hand *h, uint32_t timeline)
{
    const struct wal_role role = read_role(h);
    return role.primary && role.timeline == timeline ? role.flushed : 0;
}

bool pg_wal_trust_forget_role(struct hand *h)
{
    return pg_process_note(h, ROLE_NOTE, NULL);
}

/* Returns false if a file could not be read, so that the next start must look again. */
static bool examine(struct hand *h)
{
    struct pg_control control;
    const struct wal_role role = read_role(h);
    bool was_primary = role.primary && role.dir == h->goal.dir;
    h->content.wrote_timeline = was_primary ? role.timeline : 0;
    if (was_primary && role.timeline != h->goal.timeline && h->goal.upstream != MEMBER_NONE)
        return true; /* This former primary's WAL will be compared with the new primary's instead. */

    if (!pg_process_control(h, &control, NULL))
        return false;
    if (control.standby || pg_process_has_file(h, "backup_label"))
        return true;
    if (pg_wal_trust_ran_alone(h, &control)) {
        distrust(h, "this standby was started as a primary outside pgmesh");
        return true;
    }

    h->content.wrote_timeline = control.timeline;
    if (h->goal.upstream != MEMBER_NONE || control.timeline != h->goal.timeline)
        return true;
    return examine_primary(h, &control, was_primary && role.timeline == control.timeline ? role.flushed : 0);
}

bool pg_wal_trust_examine(struct hand *h)
{
    if (h->goal.system_id == 0 || h->goal.dir == 0)
        return true;
    if (!h->content.examined)
        h->content.examined = hand_sample(h).distrusted || examine(h);

    const dir_id distrusted = hand_sample(h).distrusted;
    if (distrusted != 0 && distrusted != h->goal.dir)
        raise_wal_level(h);
    return distrusted != h->goal.dir;
}
