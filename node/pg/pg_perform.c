#include "node/pg/pg_perform.h"

#include <poll.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/failover/pg_by_hand.h"
#include "node/pg/failover/pg_candidate.h"
#include "node/pg/replication/pg_slots_named.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/settings/pg_admission.h"
#include "node/pg/settings/pg_commit_library.h"
#include "node/pg/archive/pg_archive_timeline.h"
#include "node/pg/wal/pg_wal_trust.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/datadir/pg_host_only.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/pg_data_goal.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/replication/pg_delayed.h"
#include "node/pg/pg_datadir_watch.h"
#include "node/pg/settings/pg_drift_watch.h"
#include "node/pg/restore/pg_rebuild.h"
#include "node/pg/settings/pg_standby_limits.h"
#include "node/pg/server/pg_interlock.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/settings/pg_host_check.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/clone/pg_rewind.h"
#include "node/pg/bootstrap/pg_roles.h"
#include "node/pg/replication/pg_consistency.h"
#include "node/pg/failover/pg_fork_check.h"
#include "node/pg/failover/pg_promote.h"
#include "node/pg/failover/pg_seal.h"
#include "node/pg/replication/pg_slots.h"
#include "node/pg/replication/pg_stall_watch.h"
#include "node/pg/replication/pg_sync.h"
#include "node/pg/server/pg_stop.h"
#include "node/pg/pg_upgrade.h"
#include "node/pg/replication/pg_upstream.h"

enum {
    /* A starting server is polled this often, because clients may be waiting for it. */
    STARTING_MS = 4,
    CONFIRM_MS = 20,
    /* This only bounds one step.  The kill is repeated until it succeeds. */
    KILL_WAIT_MS = 2000,
    /* The delay of a restart is short after a single crash, and limited so that a repaired server soon returns. */
    CRASH_HOLD_MS = 100,
    CRASH_HOLD_MAX_MS = 5000,
    /* The first failed starts are repeated with a readable log, and with earlier parameters. */
    STILLBORN_MAX = 3,
    CRASH_GIVE_UP_MS = 2000,
    /* Clients are waiting for the promotion while promote_program runs. */
    PERMIT_TICK_MS = 10,
    /* After a veto by promote_program, this server is not promoted for this long, so that another can be elected. */
    FORBIDDEN_MS = 10000,
    CHECKPOINT_MS = 60000,
    CHECKPOINT_LONG_MS = 250,
    CHECKPOINTS_MAX = 3, /* before a switchover */
    ASK_MS = 2000,
    SLOTS_MS = 1000 /* a former primary's slots are made anew soon, so that a promotion need not */
};

/* Tells whether it is too early to restart a server that has exited.  The delay doubles with each start that fails
 * before the server answers. */
static bool crash_held(const struct hand *h)
{
    int hold = pg_backoff_double(CRASH_HOLD_MS, h->stillborn - 1, CRASH_HOLD_MAX_MS);
    return hand_ms_since(h->act.crashed_at) < hold;
}

const char *pg_perform_read_failure(struct hand *h)
{
    static char text[PG_DETAIL_SIZE]; /* used only by the worker thread */
    pg_log_read_cause(h, text, sizeof text);
    return text[0] ? text : "see the PostgreSQL log";
}

static enum pg_outcome step_kill(struct hand *h)
{
    hand_phase(h, PG_STOPPING);
    return pg_process_kill(h, KILL_WAIT_MS) ? OUTCOME_AGAIN : OUTCOME_LATER;
}

/* Restores the user's logging settings once the server is up.  After a failed start we override them, so that we can
 * parse the log. */
static void log_as_owner(struct hand *h)
{
    if (!h->conf.plain)
        return;
    hand_edit(h);
    h->conf.plain = false;
    pthread_mutex_unlock(&h->lock);
    atomic_store(&h->conf_news, true);
}

/* Tells whether a standby that accepts no session has started far enough to be promoted.  That counts as started,
 * because a failover needs no session. */
static bool is_up_without_sessions(struct hand *h, enum pg_conn_trouble trouble)
{
    /* The server may be up although a catalog lock blocks every session. */
    if (trouble != PG_CONN_STARTING)
        return pg_process_is_ready(h);

    enum pg_consistency found = pg_consistency_examine(h);
    h->watch.is_backup = found == CONSISTENCY_LACKS_BACKUP_WAL;
    h->watch.lacks_wal = h->watch.is_backup || found == CONSISTENCY_LACKS_WAL;
    return found == CONSISTENCY_REACHED;
}

/* Polls a starting server, and records whether it is a primary or a standby once it answers. */
static enum pg_outcome step_wait(struct hand *h)
{
    enum pg_conn_trouble trouble;

    if (hand_phase_now(h) != PG_STARTING) {
        hand_wait(h, h->postmaster_fd, POLLIN, PG_PERFORM_TICK_MS);
        return OUTCOME_AGAIN;
    }

    PQfinish(h->control);
    h->control = pg_conn_open(h, PG_CONN_DUTY, NULL, 200, true, &trouble, NULL, 0);
    /* The signal file tells the role unless the server itself does. */
    bool standby = pg_process_has_signal_file(h);
    if (h->control) {
        PGresult *r =
            pg_conn_query(h, h->control,
                          "SELECT pg_is_in_recovery() AS recovery, CASE WHEN NOT pg_is_in_recovery()"
                          " THEN pg_current_wal_flush_lsn() END AS flushed",
                          1000, true);
        trouble = pg_conn_result(h, r, NULL, 0);
        if (trouble == PG_CONN_OK)
            standby = pg_conn_bool(r, 0, "recovery");
        if (trouble == PG_CONN_OK &&
            !standby) { /* Record the position now, or our first report would show a primary without WAL. */
            hand_edit(h);
            h->sample.lsn = pg_conn_lsn(r, 0, "flushed");
            pthread_mutex_unlock(&h->lock);
        }
        PQclear(r);
    }

    /* A refused login also shows that the server is up.  Our role may not exist yet. */
    bool answers = trouble == PG_CONN_OK || trouble == PG_CONN_REFUSED || trouble == PG_CONN_LOCKED;
    if (answers || (standby && is_up_without_sessions(h, trouble))) {
        h->stillborn = 0;
        h->start_failed = false;
        log_as_owner(h);
        pg_parameters_started(h);
        pg_admission_resume(h);

        if (!standby)
            pg_by_hand_review(h);
        if (standby && trouble != PG_CONN_OK)
            pg_seal_read_position(h);
        hand_phase(h, standby ? PG_RECOVERY : PG_PRIMARY);
        return OUTCOME_AGAIN;
    }

    hand_wait(h, h->postmaster_fd, POLLIN, STARTING_MS);
    return OUTCOME_AGAIN;
}

/* Points the standby at its upstream with one reload, unless it has those settings already. */
static enum pg_outcome set_upstream(struct hand *h)
{
    struct problem why = {0};
    struct pg_config_state s = {.nobody = true,
                                .delay_ms = pg_delayed_wanted_ms(h),
                                /* An earlier agent may have made the server keep more WAL than usual. */
                                .keeps_wal = !h->conf_known && pg_archive_waits(h),
                                .dir = h->goal.dir,
                                .feeder = hand_member(h, h->goal.feeder),
                                .upstream = hand_member(h, h->goal.upstream)};
    if (!s.upstream)
        return hand_fail(h, "cannot follow unknown member %u", h->goal.upstream);
    s.sealed = !pg_upstream_may_stream(h);
    /* A standby that has just lost its primary will probably be sealed next, which then needs no second reload. */
    s.slow = s.sealed && (!h->conf_known || h->conf.sealed);
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    s.way = s.sealed ? 0 : pg_upstream_way(h, s.upstream);
    bool same = h->conf_known && h->conf.sealed == s.sealed && h->conf.nobody && h->conf.dir == s.dir &&
                h->conf.upstream == s.upstream && h->conf.feeder == s.feeder &&
                h->conf.delay_ms == s.delay_ms;
    if (!pg_seal_leave(h))
        return OUTCOME_AGAIN;
    if (same) {
        /* A clone or rewind ends here, and leaves a directory without slots. */
        h->upkeep_at = instant_min(h->upkeep_at, instant_add(fence_now(), span_ms(SLOTS_MS)));
        return OUTCOME_REACHED;
    }
    if (!pg_slots_leave(h)) { /* one that still starts lets nobody in: stopped, it needs nobody's leave */
        if (atomic_load(&h->interrupt))
            return OUTCOME_AGAIN;
        bool starting = hand_phase_now(h) == PG_STARTING;
        if (starting && !pg_process_kill(h, ASK_MS))
            return OUTCOME_LATER;
        /* The next start may be a sealed one, which keeps the slots and would lead here again. */
        return starting && pg_slots_leave(h) ? OUTCOME_AGAIN
                                             : hand_fail(h, "could not read or drop a replication slot");
    }
    hand_edit(h);
    h->sample.sealed = false;
    hand_post(h);
    if (!pg_process_reconfigure(h, &s, &why))
        return hand_fail_on_host(h, why.fact);
    h->sealed_at = fence_now();
    if (s.delay_ms)
        pg_delayed_cut(h, s.upstream);
    h->upkeep_at = instant_add(fence_now(), span_ms(SLOTS_MS));
    return OUTCOME_REACHED;
}

/* Tells whether to discard a rewind or a clone that cannot become consistent.  A restarted agent calls an unfinished rewind a
 * clone.  copy_command would probably restore the same old backup again, so it runs again only on an operator's command. */
static bool should_copy_again(const struct hand *h)
{
    bool is_ordered = h->goal.copy_orders != h->patience.orders;
    return h->goal.kind == GOAL_REWIND ||
           (h->goal.kind == GOAL_CLONE && (!h->config->copy_command[0] || is_ordered));
}

static enum pg_outcome step_follow(struct hand *h)
{
    enum pg_outcome o = set_upstream(h);
    if (o != OUTCOME_REACHED || hand_phase_now(h) != PG_STARTING)
        return o;
    const char *hopeless = pg_stall_watch_start(h);
    if (!hopeless)
        return step_wait(h);
    if (should_copy_again(h) && pg_process_kill(h, KILL_WAIT_MS))
        pg_rewind_abandon(h);
    return hand_fail(h, "%s", hopeless);
}

/* A failure costs the term, but "pg_ctl restart" holds the port for a moment before the interlock ends its server.  That one
 * may be gone by now, so the first failure is never believed. */
static enum pg_outcome fail_primary_start(struct hand *h, const char *why)
{
    if (pg_process_foreign(h) || h->act.failures++ == 0)
        return OUTCOME_LATER;
    return hand_fail(h, "%s", why);
}

static enum pg_outcome step_start_primary(struct hand *h)
{
    struct problem why = {0};
    struct pg_control control;

    if (h->stillborn >= STILLBORN_MAX)
        return hand_fail(h, "PostgreSQL does not start: %s", pg_perform_read_failure(h));
    if (h->stillborn && crash_held(h))
        return OUTCOME_LATER;
    if (h->start_failed)
        hand_progress(h, PG_GOAL_RUNNING, "PostgreSQL does not start: %s", pg_perform_read_failure(h));

    /* The directory must be the one that the cluster knows as its primary's. */
    if (!pg_process_control(h, &control, &why))
        return hand_fail(h, "%s", why.fact);
    if (control.standby)
        return hand_fail(h, "cannot start as primary: an unfinished promotion left the data directory in "
                            "standby mode");
    if (h->goal.timeline && control.timeline != h->goal.timeline)
        return hand_fail(h, "the data directory is on timeline %u, but the cluster is on timeline %u",
                         control.timeline, h->goal.timeline);
    if (!pg_fork_check_primary(h, control.timeline))
        return OUTCOME_FAILED;

    enum pg_outcome in_time = hand_in_time(h);
    if (in_time != OUTCOME_AGAIN)
        return in_time;

    struct pg_config_state s = {.plain = h->start_failed, .sync = h->goal.sync, .dir = h->goal.dir};
    pg_parameters_start(h, &s);
    pg_standby_limits_of_primary(h, &s);
    pg_admission_prepare(h, &s);
    if (!pg_config_write_all(h, &s, &why) || !pg_process_signal_file(h, false, &why))
        return hand_fail(h, "%s", why.fact);
    pg_commit_library_prepare(h);
    pg_interlock_set(h);

    /* The guard must be armed before a primary exists.  The lease may have ended during the preparations, so it is
     * checked again. */
    if (!fence_page_arm(h->setup.page, h->setup.bell, h->goal.term, 1000))
        return hand_fail(h, "the guard process, which a primary requires for fencing, does not answer");
    enum pg_outcome outcome = hand_in_time(h);
    if (outcome == OUTCOME_AGAIN && !pg_process_start(h, true, &why))
        outcome = fail_primary_start(h, why.fact);
    if (outcome != OUTCOME_AGAIN)
        fence_page_disarm(h->setup.page, h->setup.bell);
    return outcome;
}

/* The first failures may have a remedy, such as earlier parameters, and the very first is logged in the user's language. */
static bool has_bad_rewind(struct hand *h)
{
    return h->start_failed && h->stillborn >= STILLBORN_MAX && pg_rewind_is_unproven(h) &&
           pg_log_blames_data(h);
}

/* The rewind has saved whatever existed only here, so the clone that follows loses nothing. */
static enum pg_outcome give_up_rewind(struct hand *h)
{
    const char *cause = pg_perform_read_failure(h);

    log_event(LOG_LEVEL_WARNING, "rewind_failed",
              "PostgreSQL does not start after the rewind: %s; taking a base backup instead", cause);
    pg_rewind_abandon(h);
    return hand_fail(h, "PostgreSQL does not start after the rewind: %s", cause);
}

static enum pg_outcome start_standby(struct hand *h, bool sealed)
{
    struct problem why = {0};
    struct pg_control control;

    pg_seal_report_stopped(h);
    if (crash_held(h))
        return OUTCOME_LATER;
    if (!sealed && has_bad_rewind(h))
        return give_up_rewind(h);
    if (h->start_failed)
        hand_progress(h, PG_GOAL_RUNNING, "PostgreSQL does not start: %s", pg_perform_read_failure(h));

    /* A promotion that has already opened the assigned timeline cannot be repeated. */
    if (h->goal.kind == GOAL_PROMOTE && pg_process_control(h, &control, NULL) &&
        control.timeline >= h->goal.timeline) {
        if (hand_ms_since(h->act.crashed_at) < CRASH_GIVE_UP_MS)
            return OUTCOME_LATER;
        return hand_fail(h,
                         "cannot promote: PostgreSQL is stopped, and its data directory is already on "
                         "timeline %u",
                         control.timeline);
    }

    if (!pg_host_check_unflushed_wal(h, &why))
        return hand_fail_on_host(h, why.fact);

    const struct wal_folder wal = pg_archive_wal_folder(h);
    pg_host_only_return_wal(&wal, hand_sample(h).system_id);
    struct pg_config_state s = {.sealed = sealed,
                                .plain = h->start_failed,
                                .delay_ms = pg_delayed_wanted_ms(h),
                                .nobody = true,
                                .keeps_wal = pg_archive_waits(h),
                                .dir = h->goal.dir,
                                .upstream = sealed ? NULL : hand_member(h, h->goal.upstream)};

    pid_t foreign = pg_process_foreign(h);
    if (foreign) /* Outside an adoption, pg_server_watch_check() deals with it. */
        return pg_process_adopts(h) && pg_stop_foreign(h, foreign) ? OUTCOME_AGAIN : OUTCOME_LATER;

    /* Delay the start until this host has checked newly set cluster-wide parameters, or the server might need another
     * restart at once.  An election may be waiting for a sealed server, so that waits only at a new member's first start,
     * which would have none of the parameters. */
    if ((!sealed || !h->parameters.has_proven) && pg_parameters_undecided(h))
        return OUTCOME_LATER;
    pg_parameters_start(h, &s);
    pg_standby_limits_of_standby(h, &s);

    if (s.upstream && !pg_slots_leave(h))
        return hand_fail(h, "could not read or drop a replication slot");
    pg_archive_timeline_set_aside(h);
    pg_promote_clean_history(h);
    if (!sealed) {
        pg_delayed_drop(h);
        s.sealed = s.slow = !pg_upstream_may_stream(h);
    }

    pg_seal_note_start(h, sealed);
    pg_admission_prepare(h, &s);
    if (!pg_config_write_all(h, &s, &why) || !pg_process_signal_file(h, true, &why))
        return hand_fail_on_host(h, why.fact);
    pg_commit_library_prepare(h);
    if (!pg_process_start(h, false, &why))
        return hand_fail_on_host(h, why.fact);
    return OUTCOME_AGAIN;
}

/* A standby that follows another primary asks for WAL from the beginning of its segment on, and commits wait for it: up to a
 * whole segment, twice.  Sent now, while nobody waits, it is the rest of the segment instead, once. */
static const char SEGMENT_SQL[] =
    "SELECT (pg_current_wal_lsn() - '0/0'::pg_lsn) % setting::numeric > setting::numeric / 4"
    " AND has_function_privilege('pg_switch_wal()', 'execute') AS long FROM pg_settings WHERE name = 'wal_segment_size'";

/* Waits until the successor confirms more WAL.  A broken connection counts as streaming for some seconds, and a server that
 * is stopping accepts no new one. */
static void await_successor(struct hand *h, instant began)
{
    lsn_t first = h->goal.successor == MEMBER_NONE ? 0 : pg_stop_find_confirmed(h);
    bool is_silent = first != 0 && first != UINT64_MAX;

    while (is_silent && hand_ms_since(began) < h->config->core.switchover_timeout_ms / 2 &&
           hand_wait(h, -1, 0, CONFIRM_MS)) {
        pg_sync_work(h); /* Commits may be waiting for the same standby. */
        is_silent = pg_stop_find_confirmed(h) <= first;
    }
}

/* What is long, while everybody still writes.  If it does not work out, the switchover takes the time instead. */
static void prepare_switchover(struct hand *h)
{
    instant began = fence_now(), one;
    int64_t enough_ms = h->config->core.switchover_timeout_ms / 4;
    pg_candidate_try_successor(h);
    /* The longer one takes, the more everybody writes meanwhile, and that is left for the one that ends the stop. */
    int n = 0;
    do {
        one = fence_now();
        if (!pg_conn_cache_control(h) || !pg_conn_command(h, h->control, "CHECKPOINT", CHECKPOINT_MS, true))
            return;
        h->checkpointed = fence_now();
    } while (++n < CHECKPOINTS_MAX && hand_ms_since(one) > CHECKPOINT_LONG_MS &&
             hand_ms_since(began) < enough_ms);
    if (pg_conn_is_true(h, h->control, SEGMENT_SQL, ASK_MS))
        pg_conn_command(h, h->control, "SELECT pg_switch_wal()", ASK_MS, true);
    if (pg_stop_await_archive(h) > CHECKPOINT_LONG_MS &&
        pg_conn_command(h, h->control, "CHECKPOINT", CHECKPOINT_MS, true))
        h->checkpointed = fence_now();
    pg_slots_named_wait(h, began);
    await_successor(h, began);
    pg_promote_identify(h);
}

/* Brings a running primary to GOAL_PRIMARY or GOAL_INIT. */
static enum pg_outcome step_primary(struct hand *h)
{
    struct problem why = {0};
    if (!pg_roles_ensure(h, &why))
        return atomic_load(&h->interrupt) ? OUTCOME_AGAIN : hand_fail(h, "%s", why.fact);
    uint32_t timeline = pg_promote_find_timeline(h);
    if (timeline == 0)
        return OUTCOME_LATER;
    if (h->goal.timeline && timeline != h->goal.timeline)
        return hand_fail(h, "PostgreSQL is on timeline %u, but the cluster is on timeline %u", timeline,
                         h->goal.timeline);
    if (!pg_fork_check_primary(h, timeline)) /* An earlier agent may have ended before it could check. */
        return OUTCOME_FAILED;
    if (!h->conf_known) { /* taken over from an earlier agent: the record's names are in the goal */
        struct pg_config_state s = {.sync = h->goal.sync, .dir = h->goal.dir};
        if (!pg_process_reconfigure(h, &s, &why))
            return hand_fail(h, "%s", why.fact);
    }
    if (!fence_page_arm(h->setup.page, h->setup.bell, h->goal.term, 1000))
        return hand_fail(h, "the guard process, which a primary requires for fencing, does not answer");
    if (h->goal.checkpoint)
        prepare_switchover(h);
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    h->upkeep_at = instant_never();
    return OUTCOME_REACHED;
}

/* Promotes the standby if the operator's promote_program allows it.  The program may take seconds, so we poll it.  That
 * lets the worker notice a new goal, and the status shows what we are waiting for. */
static enum pg_outcome step_promote(struct hand *h)
{
    static const char waits[] = "waiting for promote_program";
    char why[PG_DETAIL_SIZE / 2] = "";

    if (hand_phase_now(h) != PG_RECOVERY || !h->setup.permit)
        return pg_promote_standby(h);

    bool told = strcmp(hand_sample(h).detail, waits) == 0;
    switch (h->setup.permit(h->setup.permit_arg, h->goal.term, why, sizeof why)) {
    case HAND_PERMIT_GIVEN: break;
    case HAND_PERMIT_WAIT:
        if (!told)
            hand_progress(h, PG_GOAL_RUNNING, "%s", waits);
        hand_wait(h, h->postmaster_fd, POLLIN, PERMIT_TICK_MS);
        return OUTCOME_AGAIN;
    case HAND_PERMIT_REFUSED:
        hand_edit(h);
        h->forbidden = instant_add(fence_now(), span_ms(FORBIDDEN_MS));
        pthread_mutex_unlock(&h->lock);
        return hand_fail(h, "vetoed by promote_program: %s", why);
    }

    if (told) {
        hand_edit(h);
        h->sample.detail[0] = '\0';
        hand_post(h);
    }
    return pg_promote_standby(h);
}

static enum pg_outcome step_start(struct hand *h, enum pg_step step)
{
    enum pg_outcome o = pg_data_pursue(h, WANT_SERVER);
    if (o != OUTCOME_REACHED)
        return o;
    if (!pg_wal_trust_examine(h))
        return OUTCOME_LATER;
    if (pg_rewind_await_order(h))
        return OUTCOME_AGAIN;
    pg_drift_review(h);
    pg_datadir_stamp(h);
    return step == STEP_START_PRIMARY ? step_start_primary(h) : start_standby(h, step == STEP_START_SEALED);
}

/* Creates or adopts the first data of the cluster. */
static enum pg_outcome step_create(struct hand *h, enum pg_step step)
{
    /* The first start needs the cluster's parameters.  Without archive_mode, a restore would not archive the history of
     * its new timeline. */
    if (pg_parameters_are_untried(h))
        return OUTCOME_LATER;

    enum pg_outcome o = pg_data_pursue(h, WANT_NOTHING);
    if (o != OUTCOME_REACHED)
        return o;
    if (pg_rebuild_is_due(h))
        o = pg_rebuild_run(h);
    else
        o = step == STEP_INITDB ? pg_roles_initdb(h) : pg_roles_adopt(h);
    return step == STEP_ADOPT && o == OUTCOME_REACHED ? step_start_primary(h) : o;
}

enum pg_outcome pg_perform_step(struct hand *h, enum pg_step step)
{
    struct problem why = {0};
    bool uses_old_data =
        step == STEP_START_STANDBY || step == STEP_START_SEALED || step == STEP_REWIND || step == STEP_CLONE;

    if (uses_old_data && !pg_rebuild_inherit_data(h, &why))
        return hand_fail(h, "%s", why.fact);
    if (hand_sample(h).promoted_by_hand && (step == STEP_FOLLOW || step == STEP_START_STANDBY))
        return hand_fail(h, "the server was promoted outside pgmesh, and must be rewound or re-cloned");

    switch (step) {
    case STEP_UNSET:
    case STEP_COUNT: break;
    case STEP_REST: return OUTCOME_LATER;
    case STEP_REACHED: return OUTCOME_REACHED;
    case STEP_FAIL:
        if (hand_phase_now(h) == PG_BROKEN && hand_sample(h).detail[0] && pg_process_foreign(h))
            return hand_fail_on_host(h, hand_sample(h).detail);
        if (hand_phase_now(h) == PG_BROKEN && hand_sample(h).detail[0]) /* The detail gives the cause. */
            return hand_fail(h, "%s", hand_sample(h).detail);
        return hand_fail(h, "cannot bring PostgreSQL into the required state while it is %s",
                         pg_phase_name(hand_phase_now(h)));
    case STEP_WAIT: return step_wait(h);
    case STEP_KILL: return step_kill(h);
    case STEP_INITDB:
    case STEP_ADOPT: return step_create(h, step);
    case STEP_START_PRIMARY:
    case STEP_START_STANDBY:
    case STEP_START_SEALED: return step_start(h, step);
    case STEP_PRIMARY: return step_primary(h);
    case STEP_PROMOTE: return step_promote(h);
    case STEP_PROMOTED: return pg_promote_finish(h);
    case STEP_FOLLOW: return step_follow(h);
    case STEP_SEAL: {
        if (hand_phase_now(h) != PG_STARTING)
            return pg_seal_standby(h);
        pg_seal_report_stopped(h);
        enum pg_outcome o = pg_seal_cut(h);
        return o == OUTCOME_AGAIN ? step_wait(h) : o;
    }
    case STEP_REWIND: return pg_data_pursue(h, WANT_REWIND);
    case STEP_CLONE: return pg_data_pursue(h, WANT_CLONE);
    case STEP_SHUTDOWN:
        if (h->goal.kind == GOAL_UPGRADE && hand_phase_now(h) != PG_STOPPING && !pg_upgrade_is_ready(h))
            return hand_fail(h, PG_UPGRADE_NOT_READY);
        return pg_stop_cleanly(h);
    case STEP_UPGRADE: return pg_data_pursue(h, WANT_UPGRADE);
    }
    return hand_fail(h, "internal error: the agent has no action for the current state of PostgreSQL");
}
