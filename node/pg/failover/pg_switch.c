#include "node/pg/failover/pg_switch.h"

#include "node/pg/failover/pg_candidate.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/replication/pg_delayed.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_stop.h"
#include "node/pg/bootstrap/pg_roles.h"
#include "node/pg/failover/pg_fork_check.h"
#include "node/pg/failover/pg_promote.h"
#include "node/pg/failover/pg_seal.h"
#include "node/pg/replication/pg_slots.h"
#include "node/pg/replication/pg_slots_named.h"
#include "node/pg/replication/pg_upstream.h"

enum {
    CHECKPOINT_MS = 60000,
    CHECKPOINT_LONG_MS = 250,
    CHECKPOINTS_MAX = 3, /* before a switchover */
    ASK_MS = 2000,
    SLOTS_MS = 1000 /* a former primary's slots are made anew soon, so that a promotion need not */
};

/* ---- following ------------------------------------------------------------------------------------------------------- */

enum pg_outcome pg_switch_follow(struct hand *h)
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
                h->conf.upstream == s.upstream && h->conf.feeder == s.feeder && h->conf.delay_ms == s.delay_ms;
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

/* ---- before a planned switchover ---------------------------------------------------------------------------------------- */

/* A standby that follows another primary asks for WAL from the beginning of its segment on, and commits wait for it: up to a
 * whole segment, twice.  Sent now, while nobody waits, it is the rest of the segment instead, once. */
static const char SEGMENT_SQL[] =
    "SELECT (pg_current_wal_lsn() - '0/0'::pg_lsn) % setting::numeric > setting::numeric / 4"
    " AND has_function_privilege('pg_switch_wal()', 'execute') AS long FROM pg_settings WHERE name = 'wal_segment_size'";

/* What is long, while everybody still writes.  If it does not work out, the switchover takes the time instead. */
static void get_ready(struct hand *h)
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
    pg_promote_identify(h);
}

/* ---- being primary ---------------------------------------------------------------------------------------------------------- */

enum pg_outcome pg_switch_primary(struct hand *h)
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
        get_ready(h);
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    h->upkeep_at = instant_never();
    return OUTCOME_REACHED;
}
