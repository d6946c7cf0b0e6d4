#include "node/pg/pg_act.h"

#include <poll.h>

#include "mesh/io/system/log.h"
#include "node/pg/failover/pg_by_hand.h"
#include "node/pg/restore/pg_restore.h"
#include "node/pg/settings/pg_admission.h"
#include "node/pg/settings/pg_commit_library.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/archive/pg_checkpoint.h"
#include "node/pg/replication/pg_delayed.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_old_data.h"
#include "node/pg/follow/pg_follow.h"
#include "node/pg/pg_datadir_watch.h"
#include "node/pg/pg_perform.h"
#include "node/pg/pg_server_watch.h"
#include "node/pg/settings/pg_drift_watch.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/settings/pg_standby_limits.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/server/pg_interlock.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/clone/pg_clone_old.h"
#include "node/pg/bootstrap/pg_passwords.h"
#include "node/pg/bootstrap/pg_access.h"
#include "node/pg/health/pg_contents.h"
#include "node/pg/failover/pg_seal.h"
#include "node/pg/replication/pg_slots.h"
#include "node/pg/replication/pg_slots_named.h"
#include "node/pg/replication/pg_sync.h"
#include "node/pg/upgrade/pg_upgrade_bundle.h"
#include "node/pg/replication/pg_upstream.h"
#include "node/pg/pg_data_goal.h"
#include "node/pg/state/pg_record.h"

enum {
    RETRY_MS = 500,
    RETRY_MAX_MS = 5000,
    UPKEEP_MS = 5000
};

static struct pg_standing find_standing(struct hand *h)
{
    return (struct pg_standing){hand_phase_now(h), h->started_primary, h->dir_done};
}

static enum pg_state state_now(struct hand *h)
{
    return pg_step_find_state(find_standing(h));
}

static bool commands_primary(enum pg_goal_kind k)
{
    return k == GOAL_PRIMARY || k == GOAL_PROMOTE || k == GOAL_INIT;
}

static void take_goal(struct hand *h)
{
    bool taken = false, fresh = false, again = false;
    enum pg_goal_kind former = h->goal.kind;
    pthread_mutex_lock(&h->lock);
    atomic_store(&h->interrupt, false);
    if (h->stop) {
        h->has_wanted = false;
        if (h->goal.kind != GOAL_SHUTDOWN) {
            h->goal.kind = GOAL_SHUTDOWN;
            fresh = true;
        }
    } else if (h->has_wanted) {
        /* The same order given anew for a primary that died is the decision to start it again (mesh/wire/pg.h). */
        bool same = pg_step_same(&h->goal, &h->wanted);
        again = same && h->sample.progress == PG_GOAL_FAILED;
        fresh = !same || again || (commands_primary(h->wanted.kind) && !h->postmaster);
        h->goal = h->wanted;
        taken = true;
        h->has_wanted = false;
        h->sample.goal_seq = h->goal.seq;
        h->sample.copy_paid = pg_clone_backoff_paid(&h->patience, h->goal.term);
    }
    if (fresh) {
        h->reached = h->sample.blames_host = false;
        h->act.failures = 0;
        if (commands_primary(h->goal.kind)) /* decided anew */
            h->stillborn = 0;
        h->act.retry_at = instant_never();
        /* The core may answer a failure so quickly that the step counts as interrupted. */
        if (h->goal.kind == GOAL_DOWN && h->sample.progress == PG_GOAL_FAILED)
            h->act.failed_goal = former;
        /* The next attempt may take longer than the pause before it, so the cause must remain visible meanwhile. */
        if (h->goal.kind != h->act.failed_goal && h->goal.kind != GOAL_DOWN && h->goal.kind != GOAL_KEEP)
            h->act.failed_goal = GOAL_NONE;
        /* else the cause is told until a server answers */
        if (h->act.failed_goal == GOAL_NONE && !h->start_failed && h->sample.phase != PG_BROKEN)
            h->sample.detail[0] = '\0';
        h->sample.progress = PG_GOAL_RUNNING;
        if (h->goal.kind != GOAL_SEAL)
            h->sample.sealed = false;
    }
    hand_post(h);
    if (taken)
        pg_clone_track_reinit(h, h->goal.kind == GOAL_FOLLOW || h->goal.kind == GOAL_PRIMARY);
    if (fresh && !again)
        log_event(LOG_LEVEL_INFO, "goal", "working toward target state: %s, term %llu",
                  pg_goal_name(h->goal.kind),
                  (unsigned long long)h->goal.term);
}

static bool has_news(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    bool news = h->has_wanted || h->stop != (h->goal.kind == GOAL_SHUTDOWN && h->stop);
    pthread_mutex_unlock(&h->lock);
    return news || atomic_load(&h->interrupt);
}

static enum pg_goal_kind meaning(struct hand *h)
{
    return pg_step_find_meaning(&h->goal, find_standing(h));
}

static void idle(struct hand *h, enum pg_state state)
{
    int tick_ms = PG_PERFORM_TICK_MS;
    if (state == STATE_PRIMARY || state == STATE_RECOVERY)
        pg_drift_repair(h);
    if (state == STATE_RECOVERY && meaning(h) == GOAL_FOLLOW) {
        pg_admission_open(h);
        if ((tick_ms = pg_upstream_tend(h, PG_PERFORM_TICK_MS)) == 0) {
            h->reached = false;
            return;
        }
        pg_delayed_watch(h);
        pg_archive_keep_wal(h);
    }
    if (state == STATE_RECOVERY && h->reached && pg_seal_retry_copy(h)) {
        h->reached = false;
        return;
    }
    if (state == STATE_RECOVERY && (h->goal.kind == GOAL_SEAL || meaning(h) == GOAL_FOLLOW) && h->reached)
        pg_seal_calm(h);
    if (state == STATE_PRIMARY && commands_primary(h->goal.kind)) {
        pg_admission_open(h);          /* an order may take a second */
        bool worked = pg_sync_work(h); /* first: commits may wait for it */
        pg_admission_open(h);
        pg_access_repair_roles(h);            /* after a change that failed, too, which may rest on it */
        if (worked)
            return;
        pg_checkpoint_request_first(h);
    }
    bool serves = (state == STATE_PRIMARY && commands_primary(h->goal.kind)) ||
                  (state == STATE_RECOVERY && h->reached && h->goal.kind != GOAL_SEAL);
    if (serves || (state == STATE_RECOVERY && pg_access_is_revoking()))
        pg_access_follow_roster(h);
    if (serves && atomic_exchange(&h->conf_news, false))
        pg_parameters_write(h);
    if (serves && atomic_exchange(&h->reload, false))
        pg_process_reload(h);
    if (serves && instant_due_any(fence_now(), h->upkeep_at)) {
        h->upkeep_at = instant_add(fence_now(), span_ms(UPKEEP_MS));
        pg_access_follow_passwords(h);
        if (state == STATE_RECOVERY)
            pg_access_watch_standby(h);
        if (h->parameters.unwritten)
            pg_parameters_write(h);
        pg_commit_library_find_installed(h);
        pg_conn_cache_check(h);
        if (state == STATE_RECOVERY && hand_has_finding(h, PREFLIGHT_NO_SESSIONS)) /* The probe cannot ask. */
            pg_seal_read_position(h);
        pg_standby_limits_watch(h);
        pg_slots_keep(h);
        pg_slots_named_keep(h);
        pg_slots_retain_wal_of_leaf(h);
        pg_contents_check(h);
        pg_upgrade_bundle_expire(h);
        if (state == STATE_RECOVERY)
            pg_upgrade_bundle_offer_keeping(h);
        if (state == STATE_RECOVERY && hand_sample(h).upstream != MEMBER_NONE)
            pg_dir_tidy(h);
    }
    if (state == STATE_RECOVERY) /* a seal must not wait for a handshake */
        pg_conn_cache_control(h);
    if (h->goal.kind != GOAL_SEAL) { /* PostgreSQL would wake it with every flush (walsender.c, WalSndWakeup) */
        PQfinish(h->walsender);
        h->walsender = NULL;
    }
    hand_wait(h, h->postmaster_fd, POLLIN, tick_ms);
}

static void failed(struct hand *h)
{
    int pause = pg_backoff_double(RETRY_MS, h->act.failures++, RETRY_MAX_MS);
    h->act.failed_goal = h->goal.kind;
    /* A primary's goal is given up: the core decides what comes next. */
    h->act.retry_at = commands_primary(h->goal.kind) ? instant_never() : instant_add(fence_now(), span_ms(pause));
}

/* A server of ours that ended and is not to be a primary now: whoever starts it by hand, or by the distribution's unit,
 * which know nothing of leases, gets a standby that takes no writes.  An orderly stop of the member leaves the directory
 * as it is: that may be the end of pgmesh here. */
static void bar_by_hand(struct hand *h)
{
    struct problem why;
    if (!h->ended || h->barred || commands_primary(h->goal.kind) || h->goal.kind == GOAL_SHUTDOWN ||
        h->goal.kind == GOAL_UPGRADE) /* pg_upgrade starts it */
        return;
    if (pg_process_adopts(h)) /* no cluster has begun to serve from it: it is still its owner's */
        return;
    h->barred = true;
    if (!pg_process_signal_file(h, true, &why))
        log_event(LOG_LEVEL_WARNING, "not_barred", "%s", why.fact);
}

/* A directory that could not be read gets no goal but to be kept: what is wrong is told until somebody has mended it. */
static void look_again(struct hand *h)
{
    if (hand_sample(h).system_id != 0 || !instant_due_any(fence_now(), h->upkeep_at))
        return;
    h->upkeep_at = instant_add(fence_now(), span_ms(UPKEEP_MS));
    pg_process_look(h);
}

/* What made the directory unusable may have ended: a foreign server, or a damaged record. */
static void review_directory(struct hand *h)
{
    if (!instant_due_any(fence_now(), h->act.review_at))
        return;
    h->act.review_at = instant_add(fence_now(), span_ms(UPKEEP_MS));
    if (h->is_record_unsaved)
        pg_data_store_again(h);
    if (hand_phase_now(h) == PG_BROKEN && !pg_process_foreign(h) && !pg_record_get(h->config->state_dir).is_torn)
        pg_process_find(h);
    hand_set_finding(h, PREFLIGHT_OLD_DATA_KEPT,
                     pg_old_data_has_unmarked(h, hand_has_finding(h, PREFLIGHT_OLD_DATA_KEPT)));
    hand_set_finding(h, PREFLIGHT_RESTORED_COPY, !pg_restore_beside_check(h, NULL));

    /* A server whose passwords the primary rejects may be unable to rewind, so this does not wait for a running server. */
    if (h->goal.kind == GOAL_FOLLOW || h->goal.kind == GOAL_REWIND || (h->reached && commands_primary(h->goal.kind)))
        pg_passwords_announce(h);
}

static void turn(struct hand *h)
{
    review_directory(h);
    if (!pg_server_watch_check(h) || pg_follow_step(h) || !pg_datadir_check(h))
        return;
    enum pg_state state = state_now(h);
    if (state == STATE_DOWN) {
        bar_by_hand(h);
        look_again(h);
        pg_seal_read_stopped(h);
    }
    bool given_up = hand_sample(h).progress == PG_GOAL_FAILED;
    bool died = h->reached && state == STATE_DOWN &&
                commands_primary(h->goal.kind); /* what follows is decided (pg.h) */
    if (died || (h->reached && h->act.reached_state == (int)state) ||
        (given_up && (instant_is_never(h->act.retry_at) || !instant_due_any(fence_now(), h->act.retry_at)))) {
        idle(h, state);
        return;
    }
    h->reached = false;
    switch (pg_perform_step(h, pg_step_for(meaning(h), state))) {
    case OUTCOME_AGAIN:
        if (state == STATE_DOWN && h->postmaster && h->act.failed_goal != GOAL_NONE && !h->start_failed) {
            h->act.failed_goal = GOAL_NONE;
            hand_progress(h, PG_GOAL_RUNNING, "%s", "");
        }
        return;
    case OUTCOME_LATER:
        hand_wait(h, h->postmaster_fd, POLLIN,
                  h->goal.kind == GOAL_KEEP || h->goal.kind == GOAL_NONE ? PG_PERFORM_TICK_MS : 2);
        return;
    case OUTCOME_REACHED:
        h->reached = true;
        h->act.reached_state = state_now(h);
        h->act.failures = 0;
        if (h->goal.kind != GOAL_DOWN)
            h->act.failed_goal = GOAL_NONE;
        hand_progress(h, PG_GOAL_REACHED, "%s", "");
        return;
    case OUTCOME_FAILED:
        if (!atomic_load(&h->interrupt))
            failed(h);
        return;
    }
}

void *pg_act_thread(void *hand)
{
    struct hand *h = hand;
    pthread_t stamper = pg_datadir_begin(h);
    while (!atomic_load(&h->closing)) {
        pg_seal_note_received(h);
        if (has_news(h))
            take_goal(h);
        pg_by_hand_fence(h);
        bool starting = hand_phase_now(h) == PG_STARTING;
        if (h->postmaster && pg_process_ended(h)) {
            h->stillborn += starting;
            h->start_failed = starting;
            if (h->goal.kind != GOAL_SHUTDOWN && h->goal.kind != GOAL_DOWN) {
                h->act.crashed_at = fence_now();
                log_event(LOG_LEVEL_WARNING, "postgres_ended",
                          "PostgreSQL exited%s%s; none of its processes is left",
                          starting ? " during startup: " : "", starting ? pg_perform_read_failure(h) : "");
            }
            continue;
        }
        turn(h);
        pg_interlock_keep(h);
        bool nothing_runs = h->reached || hand_phase_now(h) == PG_BROKEN; /* of ours */
        if (h->goal.kind == GOAL_SHUTDOWN && nothing_runs) {
            pthread_mutex_lock(&h->lock);
            h->shut_down = h->stop;
            pthread_mutex_unlock(&h->lock);
        }
    }
    pthread_join(stamper, NULL);
    return NULL;
}
