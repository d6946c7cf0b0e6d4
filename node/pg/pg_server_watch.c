#include "node/pg/pg_server_watch.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "node/pg/datadir/pg_stamp.h"
#include "node/pg/failover/pg_by_hand.h"
#include "node/pg/server/pg_origin.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_stop.h"
#include "node/pg/state/hand_state.h"

enum {
    /* This only bounds one attempt.  The kill is repeated until it succeeds. */
    KILL_WAIT_MS = 2000,
    /* Reading the control file starts a program, so it is not done at every look. */
    CONTROL_EVERY_MS = 1000,
    WORK_EVERY_MS = 200,
    WAIT_MS = 10
};

/* ---- a foreign server ---- */

static enum pg_sight_owner find_owner(struct hand *h, const struct pg_goal *goal, uint64_t data_id)
{
    const struct pg_stamp_finding stamp = pg_stamp_check(h);

    /* Without a stamp, this member has never run a server. */
    if (stamp.dir == 0 || pg_process_adopts(h))
        return OWNER_OTHER;
    if (goal->seq == 0)
        return OWNER_UNKNOWN;
    if (goal->is_last_term || goal->system_id == 0)
        return OWNER_OTHER;

    /* The stamp also vouches for our data of before a major upgrade, which have another identifier. */
    return data_id == goal->system_id || (!stamp.stale && !stamp.unknown) ? OWNER_CLUSTER : OWNER_OTHER;
}

static struct pg_sight observe_foreign(struct hand *h, pid_t pid, const struct pg_goal *goal)
{
    struct pg_foreign_watch *w = &h->foreign;
    struct pg_sight s = {.goal = goal->kind, .is_foreign = true};

    pg_process_observe(h, pid, &s);
    s.has_our_settings = pg_origin_has_our_settings(&h->setup.fence, pid);

    bool has_changed = pid != w->pid || s.status != w->status || goal->seq != w->goal_seq;
    if (has_changed || hand_ms_since(w->read_at) >= CONTROL_EVERY_MS) {
        struct pg_control control;
        w->is_in_production = pg_process_control(h, &control, NULL) && !control.standby;
        w->owner = find_owner(h, goal, control.data_id);
        w->read_at = fence_now();
    }
    w->status = s.status;
    w->goal_seq = goal->seq;

    s.is_in_production = w->is_in_production;
    s.owner = w->owner;
    return s;
}

static void end_foreign(struct hand *h, pid_t pid, struct pg_sight_verdict verdict, bool is_new)
{
    /* A clone or rewind that is under way has examined the directory as it was before this server wrote to it. */
    atomic_store(&h->interrupt, true);

    if (verdict.step == SIGHT_STOP_FOREIGN) {
        if (is_new)
            log_event(
                LOG_LEVEL_WARNING, "foreign_stopped",
                "shutting down a standby that pgmesh did not start (process %d), to start it again under pgmesh",
                (int)pid);
        kill(pid, SIGINT);
        return;
    }

    if (is_new)
        log_event(
            LOG_LEVEL_ERROR, "foreign_fenced",
            "killing a server that pgmesh did not start (process %d): it is using the data directory, and %s",
            (int)pid, verdict.text);
    fence_kill_foreign(h->config->data_dir, KILL_WAIT_MS);
}

bool pg_server_watch_foreign(struct hand *h)
{
    struct pg_foreign_watch *w = &h->foreign;
    struct pg_sight_verdict verdict = {SIGHT_PURSUE_GOAL, ""};
    pid_t pid = pg_process_foreign(h);

    /* The worker may not have taken the newest goal yet.  During an upgrade, pg_upgrade starts servers for us. */
    pthread_mutex_lock(&h->lock);
    const struct pg_goal goal = h->has_wanted ? h->wanted : h->goal;
    if (h->goal.kind == GOAL_UPGRADE && h->sample.phase == PG_BUSY)
        pid = 0;
    pthread_mutex_unlock(&h->lock);

    if (pid != 0) {
        const struct pg_sight sight = observe_foreign(h, pid, &goal);
        verdict = pg_sight_judge(&sight);
    }

    bool is_new = pid != w->pid || verdict.step != w->step;
    w->pid = pid;
    w->step = verdict.step;
    atomic_store(&w->text, verdict.text);
    atomic_store(&w->spared, verdict.step == SIGHT_SPARE_FOREIGN ? pid : 0);
    if (pid != 0 && w->owner == OWNER_CLUSTER && w->status != STATUS_NONE)
        atomic_store(&w->has_run, true);

    if (verdict.step == SIGHT_STOP_FOREIGN || verdict.step == SIGHT_FENCE_FOREIGN)
        end_foreign(h, pid, verdict, is_new);
    if (is_new) {
        atomic_store(&w->has_news, true);
        eventfd_write(h->wake, 1);
    }
    return pid != 0 && w->owner != OWNER_OTHER;
}

/* Brings the sample up to date while no server of ours runs.  Returns false as long as a foreign one is about to end. */
static bool report_foreign(struct hand *h)
{
    struct pg_foreign_watch *w = &h->foreign;
    pid_t pid = pg_process_foreign(h);
    bool has_news = atomic_exchange(&w->has_news, false);

    if (pid == 0 && atomic_exchange(&w->has_run, false)) {
        h->content.examined = false;
        pg_by_hand_review_stopped(h);
        has_news = true;
    }
    if ((has_news || pid != w->reported) && hand_phase_now(h) != PG_BUSY)
        pg_process_look(h);

    if (pid == 0 || hand_phase_now(h) != PG_STOPPING)
        return true;
    hand_wait(h, -1, 0, WAIT_MS);
    return false;
}

/* ---- our own server ---- */

/* Shows the text in the status, unless another step has something to say there. */
static void describe_server(struct hand *h, const char *text)
{
    char *before = h->watch.text;
    if (text[0] == '\0' && before[0] == '\0')
        return;

    hand_edit(h);
    char *detail = h->sample.detail;
    bool is_of_earlier_start = h->start_failed && !h->stall.told && text[0] != '\0';
    bool is_ours = detail[0] == '\0' || strcmp(detail, before) == 0 || is_of_earlier_start;
    bool has_changed = is_ours && strcmp(detail, text) != 0;
    if (has_changed)
        snprintf(detail, sizeof h->sample.detail, "%s", text);
    hand_post_if(h, has_changed);
    snprintf(before, sizeof h->watch.text, "%s", text);
}

static void describe_standstill(struct hand *h, const char *text)
{
    char whole[PG_DETAIL_SIZE];

    snprintf(whole, sizeof whole,
             "%s: see its log, or run \"kill -KILL %d\" on its host to have it started again", text,
             (int)h->postmaster);
    describe_server(h, whole);
}

/* Returns how long the server has been starting or stopping without doing any work.  A quick one is spared the search. */
static int64_t measure_standstill(struct hand *h, enum pg_phase phase)
{
    struct pg_own_watch *w = &h->watch;

    if ((phase != PG_STARTING && phase != PG_STOPPING) || hand_ms_since(h->phase_since) < WORK_EVERY_MS)
        return 0;

    if (hand_ms_since(w->looked) >= WORK_EVERY_MS) {
        bool is_first = hand_ms_since(w->looked) > hand_ms_since(h->phase_since);
        w->looked = fence_now();
        if (pg_stop_sees_work(h, &w->bytes) || is_first)
            w->worked = w->looked;
    }
    return span_to_ms(instant_elapsed_least(w->looked, w->worked));
}

static void forget_server(struct hand *h)
{
    if (h->watch.stopping != 0) {
        hand_edit(h);
        h->sample.detail[0] = '\0';
        hand_post(h);
    }
    describe_server(h, "");
    h->watch = (struct pg_own_watch){0};
}

static void finish_shutdown(struct hand *h, const char *text)
{
    if (h->watch.stopping != h->postmaster) {
        log_event(LOG_LEVEL_WARNING, "stopped_by_hand", "%s: completing that as a fast shutdown", text);
        h->watch.stopping = h->postmaster;
        pg_stop_take_over(h);
    }
    describe_server(h, text);
    pg_stop_cleanly(h);
}

static void kill_server(struct hand *h, const char *text)
{
    log_event(LOG_LEVEL_WARNING, "stopped_by_hand", "%s: killing PostgreSQL", text);
    hand_phase(h, PG_STOPPING);
    pg_process_kill(h, KILL_WAIT_MS);
}

/* A promotion removes the file too, but pg_by_hand.h does not rely on it to find one. */
static void mark_standby(struct hand *h)
{
    struct problem why = {0};
    bool is_marked = pg_process_signal_file(h, true, &why);

    if (is_marked)
        log_event(LOG_LEVEL_WARNING, "standby_marked",
                  "standby.signal was removed outside pgmesh; created it again");
    else if (!h->watch.is_unmarked)
        log_event(LOG_LEVEL_WARNING, "standby_marked", "%s", why.fact);
    h->watch.is_unmarked = !is_marked;
}

bool pg_server_watch_check(struct hand *h)
{
    if (h->postmaster == 0) {
        forget_server(h);
        return report_foreign(h);
    }

    /* A fence must not wait for the disk, and a shutdown that we began ourselves is no news. */
    enum pg_phase phase = hand_phase_now(h);
    bool is_finishing = h->watch.stopping == h->postmaster;
    if (h->goal.kind == GOAL_DOWN || (phase == PG_STOPPING && !is_finishing))
        return true;

    struct pg_sight sight = {.goal = h->goal.kind,
                             .phase = phase,
                             .is_goal_reached = h->reached,
                             .is_promotion_requested = atomic_load(&h->setup.page->armed_term) != 0,
                             .standstill_ms = measure_standstill(h, phase),
                             .lacks_wal = h->watch.lacks_wal,
                             .has_wal_source = !h->conf.sealed,
                             .is_backup = h->watch.is_backup};
    pg_process_observe(h, h->postmaster, &sight);
    if (is_finishing) /* The postmaster removes its file before it exits. */
        sight.status = STATUS_STOPPING;

    const struct pg_sight_verdict verdict = pg_sight_judge(&sight);
    switch (verdict.step) {
    case SIGHT_FINISH_SHUTDOWN:
        if (phase == PG_BUSY) { /* A server that follows a foreign primary keeps that phase (pg_follow.h). */
            kill(h->postmaster, SIGINT);
            return true;
        }
        finish_shutdown(h, verdict.text);
        return false;
    case SIGHT_KILL: kill_server(h, verdict.text); return false;
    case SIGHT_REPORT_STANDSTILL: describe_standstill(h, verdict.text); return true;
    case SIGHT_MARK_STANDBY: mark_standby(h); break;
    case SIGHT_PURSUE_GOAL:
    case SIGHT_AWAIT_FOREIGN:
    case SIGHT_SPARE_FOREIGN:
    case SIGHT_STOP_FOREIGN:
    case SIGHT_FENCE_FOREIGN: break;
    }
    describe_server(h, verdict.text);
    return true;
}
