#include "node/pg/failover/pg_promote.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/failover/pg_fork_check.h"
#include "node/pg/failover/pg_seal.h"
#include "node/pg/failover/pg_seal_view.h"
#include "node/pg/replication/pg_slots.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/settings/pg_admission.h"
#include "node/pg/state/hand_state.h"

enum {
    /* Clients are waiting for the promotion, so any longer pause would add to the outage. */
    POLL_MS = 1,
    /* Each attempt to wake the WAL summarizer is a reload, so it is not made at every poll. */
    WAKE_MS = 50,
    ASK_MS = 2000,
    GUARD_MS = 1000
};

/* ---- timelines ---- */

void pg_promote_clean_history(struct hand *h)
{
    for (uint32_t top; pg_process_timeline_max(h, &top) && top > 0;) {
        const struct wal_file history = wal_file_history(top);
        if (!wal_is_filler(h->config->data_dir, top) ||
            unlink(hand_data_file(h, "pg_wal/%s", history.name).path) < 0)
            return;
        /* A later placeholder of that name must not inherit the mark. */
        unlink(hand_data_file(h, "pg_wal/archive_status/%s.done", history.name).path);
    }
}

/* Writes a placeholder history file under the temporary name `path`.  A standby that waits for WAL keeps looking for
 * new history files, so the file must be complete and owned by the postgres user before it gets its real name. */
static bool write_filler(struct hand *h, const char *path)
{
    unlink(path);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool ok = fd >= 0 && (!h->drop || fchown(fd, h->uid, h->gid) == 0) &&
              write(fd, WAL_FILLER_TEXT, strlen(WAL_FILLER_TEXT)) == (ssize_t)strlen(WAL_FILLER_TEXT) &&
              fsync(fd) == 0;
    file_close(fd);
    return ok;
}

/* At promotion, PostgreSQL counts up from its own timeline and takes the first one without a history file.  So we
 * create a placeholder for each timeline to be skipped.  All are hard links to one file, which needs only one
 * fsync. */
bool pg_promote_fill_history(struct hand *h, uint32_t from, uint32_t to, struct problem *err)
{
    char one[FILE_PATH_SIZE], path[FILE_PATH_SIZE];
    if (from >= to)
        return true;
    if (!hand_path(one, h->config->data_dir, "pg_wal/pgmesh-history.tmp"))
        return problem_fact(err, "the path of the data directory is too long");
    if (!write_filler(h, one))
        return problem_fact(err, "could not write \"%s\": %s", one, strerror(errno));
    for (uint32_t id = from; id < to; id++)
        if (!hand_path(path, h->config->data_dir, "pg_wal/%s", wal_file_history(id).name) ||
            (link(one, path) != 0 && errno != EEXIST))
            return problem_fact(err, "could not write \"%s\": %s", path, strerror(errno));
    unlink(one);
    return (hand_path(path, h->config->data_dir, "pg_wal") && file_tree_sync_directory(path)) ||
           problem_fact(err, "could not flush directory \"%s\": %s", path, strerror(errno));
}

/* ---- before the promotion ---- */

uint32_t pg_promote_identify(struct hand *h)
{
    PGresult *id = pg_conn_query(h, pg_conn_cache_walsender(h), "IDENTIFY_SYSTEM", ASK_MS, true);
    uint32_t timeline = 0;
    if (PQresultStatus(id) == PGRES_TUPLES_OK) {
        timeline = (uint32_t)pg_conn_number(id, 0, "timeline");
        hand_edit(h);
        h->sample.timeline = timeline;
        h->sample.system_id = pg_conn_number(id, 0, "systemid");
        h->sample.lsn = pg_conn_lsn(id, 0, "xlogpos");
        if (timeline > h->sample.timeline_max)
            h->sample.timeline_max = timeline;
        pthread_mutex_unlock(&h->lock);
    }
    PQclear(id);
    return timeline;
}

/* Checks before a promotion that the new timeline is unused, and that replay has reached the WAL position with which
 * this server was elected (goal.certified).  Finished replay is always that far.  If replay is stuck before the end of
 * the WAL, this passes only after an operator has accepted the loss of the rest. */
static enum pg_outcome check_replay(struct hand *h, const struct pg_seal_proof *proof, uint32_t timeline)
{
    uint32_t top;
    if (!pg_process_timeline_max(h, &top))
        return hand_fail(h, "could not read directory \"pg_wal\": %s", strerror(errno));
    if (timeline >= h->goal.timeline || top >= h->goal.timeline)
        return hand_fail(h, "timeline %u is already in use, so the promotion cannot start timeline %u",
                         timeline > top ? timeline : top, h->goal.timeline);
    if (proof->replay == PG_REPLAY_STUCK && proof->replayed < h->goal.certified)
        return hand_fail(
            h, "replay ends at %X/%X, before WAL position %X/%X, which this server reported in its election",
            LSN_ARGS(proof->replayed), LSN_ARGS(h->goal.certified));
    const struct pg_shortfall expected = {.opened = h->goal.timeline,
                                          .parent = proof->end.timeline,
                                          .required = proof->replayed,
                                          .end = proof->end.lsn};
    /* A failure to save the expected position is tolerated; we then rely on the check above alone. */
    pg_fork_check_expect(h, &expected);
    return OUTCOME_REACHED;
}

/* Performs the steps of a promotion that need no lease.  Returns OUTCOME_REACHED if the server may be promoted. */
static enum pg_outcome prepare_promotion(struct hand *h)
{
    struct problem why = {0};
    struct pg_seal_proof proof;
    struct pg_config_state s = {.sealed = true, .sync = h->goal.sync, .dir = h->goal.dir};

    /* The synchronous standbys must be set before the server can accept its first commit. */
    if (!pg_process_reconfigure(h, &s, &why))
        return hand_fail(h, "%s", why.fact);
    pg_admission_close(h); /* Reject applications now; pg_promote_signal() ends any that slip in. */

    enum pg_outcome o = pg_seal_prove(h, false, &proof);
    if (o != OUTCOME_REACHED)
        return o;
    uint32_t timeline = proof.replay == PG_REPLAY_DONE ? proof.end.timeline : proof.timeline;
    o = check_replay(h, &proof, timeline);
    if (o != OUTCOME_REACHED)
        return o;

    hand_edit(h);
    h->sample.timeline = timeline;
    h->sample.lsn = proof.end.lsn;
    pthread_mutex_unlock(&h->lock);

    if (!h->seal.sessionless) /* Without an SQL session, the slots are created after the promotion. */
        pg_slots_keep(h);
    if (!pg_archive_doubt(h))
        return hand_fail(h, "could not correct the files in pg_wal/archive_status");
    pg_seal_view_signal(h, proof.startup, SIGCONT); /* A suspended startup process cannot promote. */
    if (!pg_promote_fill_history(h, timeline + 1, h->goal.timeline, &why))
        return hand_fail(h, "%s", why.fact);
    return OUTCOME_REACHED;
}

/* ---- the promotion ---- */

/* Every promotion goes through this function, so it is here that we lock applications out if necessary
 * (pg_admission.h).  It then does what pg_ctl promote does: it creates the file "promote" and signals the
 * postmaster. */
bool pg_promote_signal(struct hand *h)
{
    if (!pg_admission_close(h))
        return false;
    hand_files_as_postgres(h, true);
    int fd = open(hand_data_file(h, "promote").path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK,
                  0600);
    hand_files_as_postgres(h, false);
    if (fd < 0)
        return false;
    close(fd);
    return h->postmaster > 1 && kill(h->postmaster, SIGUSR1) == 0;
}

static enum pg_outcome request_promotion(struct hand *h)
{
    /* The election may be decided before the lease has arrived, so wait for the lease. */
    enum pg_outcome o = hand_in_time(h);
    while (o == OUTCOME_LATER) {
        if (!hand_wait(h, -1, 0, POLL_MS))
            return OUTCOME_AGAIN;
        o = hand_in_time(h);
    }
    if (o != OUTCOME_AGAIN)
        return o;

    /* The guard must be armed before a primary exists.  The lease may have ended while we waited for it. */
    if (!fence_page_arm(h->setup.page, h->setup.bell, h->goal.term, GUARD_MS))
        return hand_fail(h, "the guard process, which a primary requires for fencing, does not answer");
    o = hand_in_time(h);
    if (o != OUTCOME_AGAIN) {
        fence_page_disarm(h->setup.page, h->setup.bell);
        return o;
    }

    h->promote_asked = h->goal.term;
    hand_phase(h, PG_PROMOTING);
    return pg_promote_signal(h)
               ? OUTCOME_AGAIN
               : hand_fail(h,
                           "could not create file \"promote\" in the data directory or signal PostgreSQL: %s",
                           strerror(errno));
}

/* Returns false unless the control file says that recovery has ended. */
static bool read_primary_control(struct hand *h, struct pg_control *control)
{
    return !atomic_load(&h->interrupt) && !pg_process_has_signal_file(h) &&
           pg_process_control(h, control, NULL) && !control->standby && pg_process_server(h) == h->postmaster;
}

/* With summarize_wal and an archive, a promotion waits for the WAL summarizer, which on a quiet server sleeps for up to
 * 30 s.  PostgreSQL does not wake it, but a reload does. */
static void wake_summarizer(struct hand *h)
{
    static instant woken; /* used only by the worker thread */
    if (hand_ms_since(woken) < WAKE_MS)
        return;
    woken = fence_now();
    pg_process_reload(h);
}

static bool is_promoted(struct hand *h)
{
    if (pg_process_has_signal_file(h)) /* While standby.signal exists, recovery has not ended. */
        return false;
    static const char sql[] =
        "SELECT pg_is_in_recovery() AS recovery, current_setting('summarize_wal', true) = 'on' AS summarizes";
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    bool known = PQresultStatus(r) == PGRES_TUPLES_OK, recovery = pg_conn_bool(r, 0, "recovery");
    if (recovery && pg_conn_bool(r, 0, "summarizes"))
        wake_summarizer(h);
    PQclear(r);
    struct pg_control control;
    return known ? !recovery : read_primary_control(h, &control);
}

enum pg_outcome pg_promote_standby(struct hand *h)
{
    if (hand_phase_now(h) != PG_PROMOTING || h->promote_asked != h->goal.term) {
        enum pg_outcome o = prepare_promotion(h);
        if (o != OUTCOME_REACHED)
            return o;
        o = atomic_load(&h->interrupt) ? OUTCOME_AGAIN : request_promotion(h);
        if (o != OUTCOME_AGAIN || atomic_load(&h->interrupt))
            return o;
    }
    if (is_promoted(h))
        return pg_promote_finish(h);
    hand_wait(h, h->postmaster_fd, POLLIN, POLL_MS);
    return OUTCOME_AGAIN;
}

/* Reads a primary's timeline from its files, or returns 0.  Unless we have just promoted the server, we first give it
 * ASK_MS to answer IDENTIFY_SYSTEM, because that also returns the WAL position. */
static uint32_t identify_from_files(struct hand *h)
{
    struct pg_control control;
    bool promoted = h->promote_asked == h->goal.term;
    if ((!promoted && hand_ms_since(h->phase_since) < ASK_MS) || !read_primary_control(h, &control))
        return 0;
    uint32_t highest;
    if (!pg_process_timeline_max(h, &highest))
        return 0;
    uint32_t timeline = promoted ? highest : control.timeline;
    hand_edit(h);
    h->sample.timeline = timeline;
    h->sample.timeline_max = highest > timeline ? highest : timeline;
    pthread_mutex_unlock(&h->lock);
    return timeline;
}

uint32_t pg_promote_find_timeline(struct hand *h)
{
    uint32_t timeline = pg_promote_identify(h);
    return timeline ? timeline : identify_from_files(h);
}

enum pg_outcome pg_promote_finish(struct hand *h)
{
    uint32_t timeline = pg_promote_find_timeline(h);
    if (timeline == 0)
        return OUTCOME_LATER;

    if (timeline != h->goal.timeline) {
        bool promoted = h->promote_asked == h->goal.term;
        pg_process_kill(h, ASK_MS);
        if (promoted)
            return hand_fail(h, "PostgreSQL started timeline %u instead of %u", timeline, h->goal.timeline);
        return OUTCOME_AGAIN; /* This primary of an earlier term will be restarted as a standby. */
    }
    if (!pg_fork_check_primary(h, timeline))
        return OUTCOME_FAILED;

    h->seal = (struct pg_seal_state){0};
    hand_phase(h, PG_PRIMARY);

    if (h->conf_known && h->conf.sealed) { /* Enable the user's restore_command again. */
        struct pg_config_state s = h->conf;
        s.sealed = false;
        pg_process_reconfigure(h, &s, NULL);
    }
    return OUTCOME_REACHED;
}
