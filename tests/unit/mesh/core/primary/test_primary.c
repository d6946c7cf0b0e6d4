/* The primary: when it is ready, when it gives its term up, when it starts PostgreSQL again. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "mesh/core/state/statement.h"
#include "tests/unit/support/rig_rows.h"
#include "tests/unit/support/suite.h"

static void dead(struct rig *r)
{
    r->pg.phase = PG_DOWN;
    r->pg.confirmed_dead = true;
    r->pg.answering = false;
    rig_sample(r);
}
static void up(struct rig *r)
{
    r->pg.phase = PG_PRIMARY;
    r->pg.answering = true;
    r->pg.confirmed_dead = false;
}

/* ---- ready ------------------------------------------------------------------------------------------------------------ */

static void no_answer(struct rig *r)
{
    r->pg.answering = false;
}
static void frozen(struct rig *r)
{
    r->pg.frozen = true;
}
static void closed(struct rig *r)
{
    r->pg.closed = true;
}
static void other_timeline(struct rig *r)
{
    r->pg.timeline++;
}
static void other_system(struct rig *r)
{
    r->pg.system_id++;
}
static void in_recovery(struct rig *r)
{
    r->pg.phase = PG_RECOVERY;
}
static void no_grants(struct rig *r)
{
    for (member_id id = DB2; id <= W2; id++)
        r->grants[id] = false;
}
static void strict_empty(struct durable *d)
{
    strict(d), empty(d);
}

static const struct ready_row {
    const char *name;
    void (*disk)(struct durable *);
    void (*before)(struct rig *);
    bool ready;
} ready_rows[] = {
    {"writable, leased, on the record's timeline", NULL, nothing, true},
    {"no lease", NULL, no_grants, false},
    {"it does not write and flush", NULL, no_answer, false},
    {"frozen by the guard", NULL, frozen, false},
    {"it admits no application yet", NULL, closed, false},
    {"on another timeline", NULL, other_timeline, false},
    {"of another cluster", NULL, other_system, false},
    {"still a standby", NULL, in_recovery, false},
    {"strict with a set", strict, nothing, true},
    {"strict with nobody to confirm", strict_empty, nothing, false},
};

START_TEST(ready)
{
    const struct ready_row *row = &ready_rows[_i];
    struct rig *r = rig_running_with(DB1, row->disk);
    row->before(r);
    rig_sample(r);
    rig_run(r, 700);
    EXPECT_INT(r->core->hold.ready, row->ready, row);
}
END_TEST

/* After each restart in the same term, it is ready only when the hand has opened it. */
START_TEST(restarted_it_waits_for_its_standbys)
{
    struct rig *r = rig_running(DB1);
    r->core->set.on_crash = ON_CRASH_RESTART;
    for (int round = 1; round <= 2; round++) {
        dead(r);
        ck_assert(rig_said(r, "+restart"));
        rig_clear(r);
        r->pg.closed = true;
        up(r);
        rig_wait(r, 200);
        ck_assert(lease_held(r->core) && !r->core->hold.ready);
        r->pg.closed = false;
        rig_wait(r, 100);
        ck_assert(r->core->hold.ready);
        r->pg.standbys[1].streaming = false; /* commits wait from now on, and nobody has to leave for that */
        rig_wait(r, 100);
        ck_assert(r->core->hold.ready);
        r->pg.standbys[1].streaming = true;
    }
}
END_TEST

START_TEST(a_standby_promoted_by_hand_loses_its_identity_once)
{
    struct rig *r = rig_running(DB2);
    dir_id listed = r->core->disk.dir;
    r->pg.promoted_by_hand = true;
    dead(r);
    dir_id drawn = r->core->disk.dir;
    ck_assert(drawn != 0 && drawn != listed);
    rig_sample(r);
    ck_assert(r->core->disk.dir == drawn);
}
END_TEST

START_TEST(a_standby_ahead_proves_a_rollback)
{
    struct rig *r = rig_running(DB1);
    r->core->set.on_crash = ON_CRASH_RESTART;
    dead(r);
    r->beat[DB3].pg.lsn = RIG_LSN + 100;
    rig_run(r, 100);
    up(r);
    rig_wait(r, 100);
    ck_assert(!r->core->hold.ready);
    ck_assert_int_eq(r->core->goal.kind, GOAL_DOWN);
    ck_assert(rig_said(r, "a standby has more WAL"));
    dir_id served_from = r->core->disk.dir;
    r->pg.phase = PG_DOWN;
    r->pg.confirmed_dead = true;
    rig_sample(r);
    ck_assert(r->core->goal.distrust && !term_is_released(r->core));
    r->pg.distrusted = served_from;
    rig_sample(r);
    rig_restart(r);
    ck_assert(term_is_released(r->core));
    ck_assert(r->core->disk.dir != served_from);
}
END_TEST

/* ---- giving up --------------------------------------------------------------------------------------------------------- */

enum outcome { GOES_ON, STARTS_AGAIN, GIVES_UP, STOPS_FIRST };
static void crash(struct rig *r)
{
    dead(r);
}
static void crash_alone(struct rig *r)
{
    r->alive &= ~6u, rig_run(r, 1000), dead(r);
}
static void crash_too_few(struct rig *r) /* of two in the set with k = 1 both would have to be sealed */
{
    r->alive &= ~(1u << (DB3 - 1)), rig_run(r, 1000), dead(r);
}
static void crash_bounded(struct rig *r)
{
    r->core->set.max_loss_kb = 1, dead(r);
}
static void crash_exact(struct rig *r)
{
    r->core->set.max_loss_kb = 0, dead(r);
}
/* db2 receives nothing for six seconds, and db3 everything. */
static void crash_db2_stale(struct rig *r)
{
    for (int i = 0; i < 12; i++) {
        r->beat[DB3].pg.lsn = r->pg.lsn += 64;
        r->n_sent = r->handled = 0;
        rig_wait(r, 500);
    }
    dead(r);
}
static void crash_stale_or_closed(struct rig *r)
{
    r->beat[DB3].pg.preflight = PREFLIGHT_UNREACHABLE, crash_db2_stale(r);
}
static void crash_restart(struct rig *r)
{
    r->core->set.on_crash = ON_CRASH_RESTART, dead(r);
}
static void crash_alone_failover(struct rig *r)
{
    r->core->set.on_crash = ON_CRASH_FAILOVER, crash_alone(r);
}
static void crash_not_reaped(struct rig *r)
{
    r->pg.phase = PG_DOWN, r->pg.answering = false, rig_sample(r);
}
static void hangs_shortly(struct rig *r)
{
    r->pg.answering = false, rig_wait(r, 2500);
}
static void hangs(struct rig *r)
{
    r->pg.answering = false, rig_wait(r, 3500);
}
static void hangs_frozen(struct rig *r)
{
    r->pg.answering = false, r->pg.frozen = true, rig_wait(r, 3500);
}
static void silent_at_last(struct rig *r) /* the question before the last one was answered 3 s ago */
{
    r->pg.answering = false, r->pg.unanswered_ms = 3100, rig_wait(r, 100);
}
static void halted_by_somebody(struct rig *r)
{
    r->pg.answering = false, r->pg.halted = true, rig_wait(r, 100);
}
static void halted_by_the_guard(struct rig *r)
{
    r->pg.frozen = true, halted_by_somebody(r);
}
static void halted_alone(struct rig *r)
{
    r->alive &= ~6u, rig_run(r, 1000), halted_by_somebody(r);
}
static void crash_observed(struct rig *r)
{
    observe_everywhere(r), crash(r);
}
static void crash_observed_here(struct rig *r)
{
    observe_everywhere(r), r->beat[DB2].observe_only = 0, rig_run(r, 100), crash(r);
}
static void crash_observed_beside_0_2(struct rig *r)
{
    r->core->set.observe_only = true, crash(r);
}
static void hangs_observed(struct rig *r)
{
    observe_everywhere(r), hangs(r);
}
static void hangs_then_dead(struct rig *r)
{
    hangs(r), dead(r);
}
static void goal_fails(struct rig *r)
{
    r->pg.progress = PG_GOAL_FAILED, rig_sample(r);
}
static void broken_dead(struct rig *r)
{
    r->pg.phase = PG_BROKEN, r->pg.answering = false, r->pg.confirmed_dead = true, rig_sample(r);
}
static void other_directory(struct rig *r)
{
    r->core->disk.dir = 999, rig_sample(r);
}
static void other_directory_dead(struct rig *r)
{
    r->core->disk.dir = 999, dead(r);
}

static const struct outcome_row {
    const char *name;
    void (*disk)(struct durable *);
    void (*event)(struct rig *);
    enum outcome outcome;
} outcome_rows[] = {
    {"nothing happens", NULL, nothing, GOES_ON},
    {"a crash, and another is fit: released at once", NULL, crash, GIVES_UP},
    {"a crash, and nobody else is fit: started again", NULL, crash_alone, STARTS_AGAIN},
    {"a crash, and one is fit, too few to prove that nothing is lost: started again", NULL, crash_too_few,
     STARTS_AGAIN},
    {"a crash under async, and a little may be lost: released", async, crash_bounded, GIVES_UP},
    {"a crash under async, and nothing may be lost: started again", async, crash_exact, STARTS_AGAIN},
    {"a crash under async, and one standby keeps up: released", async_empty, crash_db2_stale, GIVES_UP},
    {"a crash under async, and that one has a closed port: started again", async_empty, crash_stale_or_closed,
     STARTS_AGAIN},
    {"a crash under sync: max_loss does not matter", NULL, crash_exact, GIVES_UP},
    {"a crash, and restarts are wanted", NULL, crash_restart, STARTS_AGAIN},
    {"a crash, and failovers are wanted", NULL, crash_alone_failover, GIVES_UP},
    {"a crash while paused: started again", paused, crash, STARTS_AGAIN},
    {"a crash, and all only observe: started again", NULL, crash_observed, STARTS_AGAIN},
    {"a crash, and one standby does more than observe: released", NULL, crash_observed_here, GIVES_UP},
    {"a crash, and the standbys do not say whether they only observe", NULL, crash_observed_beside_0_2, STARTS_AGAIN},
    {"no answer while paused: nobody would replace it", paused, hangs, GOES_ON},
    {"no answer, and all only observe", NULL, hangs_observed, GOES_ON},
    {"it is down, but processes may be left: nothing is sworn", NULL, crash_not_reaped, GOES_ON},
    {"no answer for less than the timeout", NULL, hangs_shortly, GOES_ON},
    {"no answer: stopped first", NULL, hangs, STOPS_FIRST},
    {"no answer, as it turns out, for longer than the timeout: stopped first", NULL, silent_at_last, STOPS_FIRST},
    {"no answer because the guard froze it", NULL, hangs_frozen, GOES_ON},
    {"every process was halted: no answer can come", NULL, halted_by_somebody, STOPS_FIRST},
    {"every process was halted while paused: it may go on", paused, halted_by_somebody, GOES_ON},
    {"every process was halted, and nobody else is fit", NULL, halted_alone, GOES_ON},
    {"every process was halted, by the guard", NULL, halted_by_the_guard, GOES_ON},
    {"no answer, then every process reaped: released", NULL, hangs_then_dead, GIVES_UP},
    {"the goal cannot be reached: stopped first", NULL, goal_fails, STOPS_FIRST},
    {"it cannot be run, and nothing is left of it: released", NULL, broken_dead, GIVES_UP},
    {"another directory than the record's, running: stopped first", NULL, other_directory, STOPS_FIRST},
    {"another directory than the record's, dead: released", NULL, other_directory_dead, GIVES_UP},
};

START_TEST(outcomes)
{
    const struct outcome_row *row = &outcome_rows[_i];
    struct rig *r = rig_running_with(DB1, row->disk);
    rig_clear(r);
    row->event(r);
    bool released = r->core->disk.released_term == RIG_TERM;
    EXPECT_INT(released, row->outcome == GIVES_UP, row);
    EXPECT_INT(rig_count(r, FRAME_RELEASE) > 0, row->outcome == GIVES_UP, row);
    EXPECT_INT(rig_said(r, "+restart"), row->outcome == STARTS_AGAIN, row);
    EXPECT_INT(r->core->hold.asking, row->outcome == GOES_ON || row->outcome == STARTS_AGAIN, row);
    EXPECT_INT(r->core->goal.kind == GOAL_DOWN, row->outcome == STOPS_FIRST || row->outcome == GIVES_UP, row);
}
END_TEST

START_TEST(a_stop_is_no_crash)
{
    struct rig *r = rig_running_with(DB1, paused);
    r->pg.clean = true;
    dead(r);
    ck_assert(rig_said(r, "+restart: reason=PostgreSQL was stopped term="));
    ck_assert(!rig_said(r, "PostgreSQL crashed"));
}
END_TEST

static void served(struct durable *d)
{
    d->served_term = RIG_TERM;
}
static void unserved(struct durable *d)
{
    d->served_term = 0;
}
static void served_paused(struct durable *d)
{
    served(d), paused(d);
}
static void served_async(struct durable *d)
{
    served(d), async_empty(d);
}
static void want_failover(struct rig *r)
{
    r->core->set.on_crash = ON_CRASH_FAILOVER;
}
static void exceed_limit_idly(struct rig *r)
{
    r->core->set.start_timeout_ms = 5000;
}
static void exceed_limit_busily(struct rig *r)
{
    exceed_limit_idly(r), r->pg.busy = true;
}
static void want_restart(struct rig *r)
{
    r->core->set.on_crash = ON_CRASH_RESTART;
}
static void alone(struct rig *r)
{
    r->alive &= ~6u;
}
static void close_standbys(struct rig *r)
{
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = PREFLIGHT_UNREACHABLE;
}
static void lack_address(struct rig *r)
{
    r->pg.virtual_address = VIRTUAL_ADDRESS_UNUSABLE;
    r->beat[DB2].pg.preflight = r->beat[DB3].pg.preflight = PREFLIGHT_NO_VIRTUAL_ADDRESS;
}
static void lack_address_and_close(struct rig *r)
{
    lack_address(r);
    close_standbys(r);
}

static const struct recovery_row {
    const char *name;
    void (*disk)(struct durable *);
    void (*before)(struct rig *);
    int ms;
    bool goes_on;
} recovery_rows[] = {
    {"a recovery that is quick", served, nothing, 2500, true},
    {"one that takes longer than answer_timeout, and another is fit", served, nothing, 4000, false},
    {"nobody else is fit", served, alone, 8000, true},
    {"restarts are wanted", served, want_restart, 8000, true},
    {"every standby has a closed port", served, close_standbys, 8000, true},
    {"nobody can hold the virtual address", served, lack_address, 4000, false},
    {"that does not excuse a closed port", served, lack_address_and_close, 8000, true},
    {"async: no standby is known to have kept up", served_async, nothing, 8000, true},
    {"async: failovers are wanted", served_async, want_failover, 4000, false},
    {"async: it still works after start_timeout", served_async, exceed_limit_busily, 8000, true},
    {"async: it has done nothing for start_timeout", served_async, exceed_limit_idly, 8000, false},
    {"while paused", served_paused, nothing, 8000, true},
    {"the first start of this term", unserved, nothing, 8000, true},
};

/* Agent and PostgreSQL fell together, and came back within the lease. */
START_TEST(a_long_recovery)
{
    const struct recovery_row *row = &recovery_rows[_i];
    struct rig *r = rig_new(DB1);
    if (row->disk)
        row->disk(&r->disk);
    r->accepted = r->disk.decided.proposal;
    r->pg.phase = PG_STARTING;
    r->pg.answering = false;
    rig_start(r);
    row->before(r);
    rig_wait(r, row->ms);
    EXPECT_INT(r->core->hold.failing == NULL, row->goes_on, row);
    EXPECT_INT(r->core->goal.kind == GOAL_DOWN, !row->goes_on, row);
}
END_TEST

static const struct recovery_row shutdown_rows[] = {
    {"a shutdown that is quick", NULL, nothing, 2500, true},
    {"one that takes longer than answer_timeout, and another is fit", NULL, nothing, 4000, false},
    {"nobody else is fit", NULL, alone, 8000, true},
    {"restarts are wanted", NULL, want_restart, 8000, true},
    {"nobody may take over", NULL, observe_everywhere, 8000, true},
};

START_TEST(a_long_shutdown_by_hand)
{
    const struct recovery_row *row = &shutdown_rows[_i];
    struct rig *r = rig_running(DB1);
    row->before(r);
    r->pg.phase = PG_STOPPING;
    r->pg.answering = false;
    rig_wait(r, row->ms);
    EXPECT_INT(r->core->goal.kind == GOAL_DOWN, !row->goes_on, row);
}
END_TEST

/* Its disk hangs, so its processes cannot die: the others take over, and it must not raise the record above their ballot. */
START_TEST(a_failing_primary_lets_them_take_over)
{
    for (int failing = 0; failing <= 1; failing++) {
        struct rig *r = rig_running(DB1);
        if (failing)
            hangs(r);
        ck_assert_int_eq(r->core->hold.failing != NULL, failing);
        rig_clear(r);
        r->beat[DB2].promised = r->beat[DB2].sealed_for = rig_ballot(99, DB2);
        rig_wait(r, 500);
        ck_assert_int_eq(rig_count(r, FRAME_PREPARE) > 0, !failing);
    }
}
END_TEST

/* A release says how far its WAL goes, and its signature holds. */
START_TEST(a_release_is_whole)
{
    static struct release x;
    struct rig *r = rig_running(DB1);
    rig_clear(r);
    dead(r);
    const struct rig_frame *f = rig_sent(r, FRAME_RELEASE);
    ck_assert(f && wire_get_release(&x, f->body, f->len));
    ck_assert(release_holds(r->core, &x));
    ck_assert(x.term == RIG_TERM && x.who == DB1 && x.lsn == RIG_LSN && x.successor == MEMBER_NONE);
    ck_assert(lease_held(r->core) == false);
}
END_TEST

START_TEST(what_the_first_primary_finds_goes_into_the_record)
{
    struct rig *r = rig_new(DB1);
    struct record *x = &r->disk.decided.proposal.record;
    x->system_id = x->timeline = x->n_history = 0;
    x->term = 1;
    memset(x->sync, 0, sizeof x->sync);
    r->accepted = r->disk.decided.proposal;
    r->pg.timeline = r->pg.timeline_max = 1;
    r->pg.progress = PG_GOAL_REACHED;
    for (member_id id = DB1; id <= APP1; id++)
        r->beat[id].decided_term = r->beat[id].accepted_term = 1;
    rig_start(r);
    rig_wait(r, 3000);
    ck_assert_int_eq(decided(r->core)->system_id, RIG_SYSTEM);
    ck_assert_int_eq(decided(r->core)->timeline, 1);
    ck_assert_int_eq(decided(r->core)->n_history, 1);
    ck_assert(r->core->hold.ready);
}
END_TEST

/* ---- a statement that crashes every primary ------------------------------------------------------------------------------- */

static const char BY_SESSION[] = "PostgreSQL crashed with one of its processes";
static const struct series_row {
    const char *name, *former; /* why the former primary gave up */
    int every_s, crashes;
    bool by_session;
    enum on_crash on_crash;
    bool gives_up; /* at the last one */
} series_rows[] = {
    {"the second primary stays", BY_SESSION, 1, 3, true, ON_CRASH_AUTO, false},
    {"also after a primary of version 0.2", "PostgreSQL crashed with one of its sessions", 1, 1, true,
     ON_CRASH_AUTO, false},
    {"for as long as the crashes go on", BY_SESSION, 50, 3, true, ON_CRASH_AUTO, false},
    {"but not for more than ten minutes", BY_SESSION, 55, 11, true, ON_CRASH_AUTO, true},
    {"a minute later it is another matter", BY_SESSION, 61, 1, true, ON_CRASH_AUTO, true},
    {"the former one fell for another reason", "PostgreSQL crashed", 1, 1, true, ON_CRASH_AUTO, true},
    {"this one does", BY_SESSION, 1, 1, false, ON_CRASH_AUTO, true},
    {"on_crash = failover means it", BY_SESSION, 1, 1, true, ON_CRASH_FAILOVER, true},
};

START_TEST(a_crash_that_follows_the_client_is_not_failed_over)
{
    const struct series_row *row = &series_rows[_i];
    struct rig *r = rig_running(DB1);
    struct release *former = &r->core->disk.release;
    r->core->set.on_crash = row->on_crash;
    r->core->disk.has_release = true;
    *former = (struct release){.who = DB2, .term = RIG_TERM - 1};
    snprintf(former->reason, sizeof former->reason, "%s", row->former);
    for (int i = 1; i <= row->crashes; i++) {
        r->pg.child_crashed = false;
        up(r);
        rig_wait(r, 200);
        /* Time passes for the series alone. */
        struct hold *h = &r->core->hold;
        h->began = instant_add(h->began, span_ms(-1000 * (int64_t)row->every_s));
        if (i > 1)
            h->crashed = instant_add(h->crashed, span_ms(-1000 * (int64_t)row->every_s));
        r->pg.child_crashed = row->by_session;
        dead(r);
        EXPECT_INT(r->core->disk.released_term == RIG_TERM, row->gives_up && i == row->crashes, row);
    }
    if (row->gives_up && row->by_session)
        EXPECT(strcmp(former->reason, BY_SESSION) == 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("primary");
    TCase *tcase = suite_case(suite, "ready");
    tcase_add_loop_test(tcase, ready, 0, ROWS(ready_rows));
    tcase_add_test(tcase, restarted_it_waits_for_its_standbys);
    tcase_add_test(tcase, a_standby_promoted_by_hand_loses_its_identity_once);
    tcase_add_test(tcase, a_standby_ahead_proves_a_rollback);
    tcase_add_test(tcase, what_the_first_primary_finds_goes_into_the_record);
    tcase = suite_case(suite, "giving up");
    tcase_add_loop_test(tcase, outcomes, 0, ROWS(outcome_rows));
    tcase_add_test(tcase, a_stop_is_no_crash);
    tcase_add_loop_test(tcase, a_long_recovery, 0, ROWS(recovery_rows));
    tcase_add_loop_test(tcase, a_long_shutdown_by_hand, 0, ROWS(shutdown_rows));
    tcase_add_test(tcase, a_failing_primary_lets_them_take_over);
    tcase_add_test(tcase, a_release_is_whole);
    tcase_add_loop_test(tcase, a_crash_that_follows_the_client_is_not_failed_over, 0, ROWS(series_rows));
    return suite_run(suite);
}
