/* Seals of standbys that have not replayed their WAL: who gets them, what they count for, who is proposed, and when. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "tests/unit/support/takeover_base.h"

#include <stdio.h>

enum { AHEAD = RIG_LSN + 64, READABLE = RIG_LSN - 64, OLDER_VERSION = 0 };

static void report_own_seal(struct rig *r, enum pg_replay replay, lsn_t lsn)
{
    r->pg.sealed = true;
    r->pg.upstream = MEMBER_NONE;
    r->pg.replay = replay;
    r->pg.lsn = lsn;
    r->pg.replay_lsn = replay == PG_REPLAY_DONE ? lsn : READABLE;
    rig_sample(r);
}

/* ---- db2 is asked by db3 ---- */

static struct rig *ask_for_seal(uint8_t asker_says)
{
    struct rig *r = rig_running(DB2);
    r->beat[DB3].seal_replay = asker_says;
    rig_silence(r);
    rig_clear(r);
    rig_seal(r, DB3, 20);
    return r;
}

static struct sealed_statement read_seal(const struct rig *r)
{
    struct sealed_statement s;
    const struct rig_frame *f = rig_sent(r, FRAME_SEALED);
    ck_assert(f && wire_get_sealed(&s, f->body, f->len));
    return s;
}

START_TEST(a_seal_states_all_that_was_received_and_is_renewed_after_replay)
{
    struct rig *r = ask_for_seal(1 + PG_REPLAY_DONE);
    report_own_seal(r, _i ? PG_REPLAY_STUCK : PG_REPLAY_RUNS, RIG_LSN);
    ck_assert_uint_eq(read_seal(r).sealed.lsn, RIG_LSN);
    ck_assert_uint_eq(read_seal(r).backlog_bytes, RIG_LSN - READABLE);
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    rig_sample(r);
    ck_assert_int_eq(rig_count(r, FRAME_SEALED), 2);
    ck_assert_uint_eq(read_seal(r).backlog_bytes, 0);
}
END_TEST

START_TEST(an_older_proposer_is_answered_only_after_replay)
{
    struct rig *r = ask_for_seal(OLDER_VERSION);
    report_own_seal(r, PG_REPLAY_STUCK, RIG_LSN);
    ck_assert_int_eq(rig_count(r, FRAME_SEALED), 0);
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    ck_assert_int_eq(rig_count(r, FRAME_SEALED), 1);
}
END_TEST

START_TEST(a_counted_directory_on_a_timeline_of_no_term_gives_no_seal)
{
    struct rig *r = ask_for_seal(1 + PG_REPLAY_DONE);
    r->pg.timeline = RIG_TIMELINE + 1;
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    ck_assert_int_eq(rig_count(r, FRAME_SEALED), 0);
}
END_TEST

START_TEST(the_last_wal_is_copied_from_a_standby_that_is_ahead_and_replays)
{
    struct rig *r = ask_for_seal(1 + PG_REPLAY_DONE);
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    r->beat[DB3].pg.lsn = AHEAD;
    rig_beat(r, DB3);
    ck_assert_int_eq(r->core->goal.fetch_from, MEMBER_NONE);
    r->beat[DB3].seal_replay = 1 + PG_REPLAY_RUNS;
    rig_beat(r, DB3);
    ck_assert_int_eq(r->core->goal.fetch_from, DB3);
    ck_assert_uint_eq(r->core->goal.fetch_to, AHEAD);
    report_own_seal(r, PG_REPLAY_DONE, AHEAD);
    ck_assert_uint_eq(read_seal(r).sealed.lsn, AHEAD);
}
END_TEST

START_TEST(all_wal_is_copied_from_a_sealed_standby_that_may_not_be_promoted)
{
    const lsn_t far = RIG_LSN + (100 << 20);
    struct rig *r = ask_for_seal(1 + PG_REPLAY_DONE);
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    r->beat[DB3].pg.lsn = far;
    if (_i == 0)
        r->beat[DB3].pg.priority = 0;
    else
        r->beat[DB3].pg.preflight = _i == 1 ? PREFLIGHT_DELAYED : PREFLIGHT_CHECKSUM;
    rig_beat(r, DB3);
    ck_assert_int_eq(r->core->goal.fetch_from, MEMBER_NONE);
    r->beat[DB3].sealed_for = r->core->disk.sealed_for;
    rig_beat(r, DB3);
    ck_assert_int_eq(r->core->goal.fetch_from, DB3);
    ck_assert_uint_le(r->core->goal.fetch_to, RIG_LSN + (64 << 20));
    report_own_seal(r, PG_REPLAY_DONE, r->core->goal.fetch_to);
    ck_assert_uint_eq(r->core->goal.fetch_to, far);
}
END_TEST

START_TEST(nobody_is_followed_while_a_copy_may_add_wal)
{
    struct rig *r = ask_for_seal(1 + PG_REPLAY_RUNS);
    r->beat[DB3].pg.lsn = AHEAD;
    rig_beat(r, DB3);
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    rig_sample(r);
    ck_assert_int_eq(r->core->goal.fetch_from, DB3);
    rig_decide(r, rig_takeover(r, 20, DB3));
    ck_assert_int_eq(r->core->goal.kind, GOAL_SEAL);
    ck_assert_int_eq(r->core->goal.fetch_from, MEMBER_NONE);
    rig_sample(r);
    ck_assert_int_eq(r->core->goal.kind, GOAL_FOLLOW);
}
END_TEST

/* ---- db2 proposes ---- */

static void collect_promises(struct rig *r)
{
    for (int i = W1; i <= W2; i++) {
        member_id id = (member_id)i;
        static struct promised m;
        m.accepted = r->core->disk.decided.proposal;
        m.promise = (struct promise){.who = id,
                                     .ballot = r->core->proposer.ballot,
                                     .takeover = true,
                                     .accepted = m.accepted.ballot,
                                     .term = RIG_TERM,
                                     .verdict = VERDICT_GONE};
        rig_sign_promise(r, &m.promise);
        rig_say(r, promised, FRAME_PROMISE, id, &m);
    }
}

static void say_seal(struct rig *r, uint8_t says, lsn_t lsn, uint64_t backlog)
{
    struct sealed_statement s = {
        .ballot = r->core->proposer.ballot,
        .sealed = {.id = DB3, .dir = 103, .wal_term = RIG_TERM, .timeline = RIG_TIMELINE, .lsn = lsn},
        .backlog_bytes = backlog};
    r->beat[DB3].seal_replay = says;
    rig_beat(r, DB3);
    rig_sign_sealed(r, &s);
    rig_say(r, sealed, FRAME_SEALED, DB3, &s);
}

static const struct record *find_proposed(const struct rig *r)
{
    return r->core->proposer.phase == PROPOSER_ACCEPT ? &r->core->proposer.proposal.record : NULL;
}

static const struct choice_row {
    const char *name, *event;
    lsn_t lsn; /* of db3 */
    enum pg_replay own;
    uint8_t says;
    member_id proposed;
} choice_rows[] = {
    {"db3 replays the same WAL", NULL, RIG_LSN, PG_REPLAY_DONE, 1 + PG_REPLAY_RUNS, DB2},
    {"db3 cannot read the same WAL", NULL, RIG_LSN, PG_REPLAY_DONE, 1 + PG_REPLAY_STUCK, DB2},
    {"db3 replays more", "+replay-awaited", AHEAD, PG_REPLAY_DONE, 1 + PG_REPLAY_RUNS, MEMBER_NONE},
    {"db3 has more and cannot read it", "+operator-needed", AHEAD, PG_REPLAY_DONE, 1 + PG_REPLAY_STUCK,
     MEMBER_NONE},
    {"neither can read its WAL", "+operator-needed", RIG_LSN, PG_REPLAY_STUCK, 1 + PG_REPLAY_STUCK,
     MEMBER_NONE},
    {"an older version's backlog is an incomplete record", NULL, AHEAD, PG_REPLAY_DONE, OLDER_VERSION, DB3},
};

START_TEST(only_a_standby_that_has_replayed_is_proposed)
{
    const struct choice_row *row = &choice_rows[_i];
    struct rig *r = asking();
    rig_clear(r);
    collect_promises(r);
    report_own_seal(r, row->own, RIG_LSN);
    say_seal(r, row->says, row->lsn, 32);
    rig_wait(r, row->event ? 1300 : 60);
    EXPECT_INT(find_proposed(r) ? find_proposed(r)->primary : MEMBER_NONE, row->proposed, row);
    EXPECT(!row->event || rig_said(r, row->event), row);
    EXPECT(row->says != 1 + PG_REPLAY_RUNS || !rig_said(r, "+operator-needed"), row);
}
END_TEST

START_TEST(the_seal_after_replay_replaces_the_one_before)
{
    struct rig *r = asking();
    collect_promises(r);
    say_seal(r, 1 + PG_REPLAY_RUNS, AHEAD, 32);
    say_seal(r, 1 + PG_REPLAY_DONE, AHEAD, 0);
    say_seal(r, 1 + PG_REPLAY_DONE, AHEAD, 32); /* a late duplicate */
    report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
    rig_wait(r, 60);
    ck_assert(find_proposed(r) && find_proposed(r)->primary == DB3);
}
END_TEST

START_TEST(an_accepted_loss_begins_the_timeline_where_replay_ends)
{
    struct rig *r = asking();
    struct command m = rig_command(r, COMMAND_FAILOVER, DB2);
    m.allow_data_loss = true;
    rig_submit(r, &m);
    report_own_seal(r, PG_REPLAY_STUCK, RIG_LSN);
    collect_promises(r);
    rig_wait(r, 60);
    const struct record *proposed = find_proposed(r);
    ck_assert(proposed && proposed->primary == DB2);
    ck_assert_uint_eq(proposed->history[proposed->n_history - 1].switch_lsn, READABLE);
    ck_assert_uint_eq(r->core->proposer.proposal.why.seals[0].sealed.lsn, RIG_LSN);
}
END_TEST

/* db2 was promoted by hand, so it has a timeline of no term.  An agent that was down at the time has not noticed. */
static const struct {
    const char *name;
    bool was_noticed, allows_loss, has_rival, is_proposed, stays_listed;
} off_history_rows[] = {
    {"an accepted loss promotes the only standby", true, true, false, true, false},
    {"an order alone does not", true, false, false, false, false},
    {"another standby would win in its place, perhaps with less WAL", true, true, true, false, false},
    {"unnoticed, it is promoted too, but its seal proves nothing", false, true, false, true, false},
    {"unnoticed, an order alone changes nothing", false, false, false, false, true},
};

START_TEST(a_standby_off_the_history_takes_over_only_by_force)
{
    const typeof(off_history_rows[0]) *row = &off_history_rows[_i];
    struct rig *r = rig_running(DB2);
    r->beat[DB1].pg.phase = PG_DOWN;
    r->beat[DB3].pg.phase = row->has_rival ? PG_RECOVERY : PG_ABSENT;
    rig_run(r, 100);

    r->pg.promoted_by_hand = row->was_noticed;
    r->pg.timeline = RIG_TIMELINE + 1;
    report_own_seal(r, PG_REPLAY_DONE, AHEAD);
    gone(r);
    rig_silence(r);

    struct command m = rig_command(r, COMMAND_FAILOVER, DB2);
    m.allow_data_loss = row->allows_loss;
    rig_submit(r, &m);
    for (int i = 0; i < 100 && r->core->proposer.phase == PROPOSER_IDLE; i++)
        rig_run(r, 10);
    EXPECT_INT(r->core->proposer.phase == PROPOSER_PREPARE, row->is_proposed, row);

    rig_sample(r);
    rig_sample(r);
    EXPECT_INT(r->core->proposer.n_seals, row->is_proposed, row);
    EXPECT_INT(record_lists(decided(r->core), DB2, r->core->disk.dir), row->stays_listed, row);
}
END_TEST

/* ---- what an election waits for, and for how long ---- */

/* The primary writes for that long, and only db3 receives it. */
static void fall_behind(struct rig *r, int ms)
{
    r->alive |= 1U << (DB1 - 1);
    for (; ms > 0; ms -= 500) {
        r->beat[DB1].pg.lsn = r->beat[DB3].pg.lsn += 64;
        r->n_sent = r->handled = 0;
        rig_wait(r, 500);
    }
    r->alive &= ~(1U << (DB1 - 1));
}

static void lose_db3(struct rig *r)
{
    r->alive &= ~(1U << (DB3 - 1));
}

static void stop_primary(struct rig *r)
{
    lose_db3(r);
    r->beat[DB1].pg.phase = PG_DOWN;
    r->beat[DB1].pg.ready = false;
    r->beat[DB1].request_term = 0;
    r->beat[DB1].farewell = 1;
    rig_beat(r, DB1);
}

static void lost_ahead(struct rig *r)
{
    fall_behind(r, 6000), lose_db3(r);
}

static void stopped_ahead(struct rig *r)
{
    r->beat[DB1].pg.lsn = AHEAD;
    stop_primary(r);
}

static void starting_again(struct rig *r)
{
    stopped_ahead(r);
    r->beat[DB1].farewell = 0;
    r->beat[DB1].pg.lsn = READABLE;
    r->beat[DB1].connect_failures.n = 0;
    rig_beat(r, DB1);
}

static void starting_rolled_back(struct rig *r)
{
    starting_again(r);
    r->beat[DB1].pg.dir = 0;
    rig_beat(r, DB1);
}

static void starting_without_votes(struct rig *r)
{
    starting_rolled_back(r);
    r->beat[DB1].lost = true;
    rig_beat(r, DB1);
}

static void lost_after_restart(struct rig *r)
{
    struct heartbeat serving = r->beat[DB1];
    stopped_ahead(r);
    r->beat[DB1] = serving;
    rig_beat(r, DB1);
}

static void release_with(struct rig *r, const char *reason)
{
    stopped_ahead(r);
    r->core->disk.has_release = true;
    r->core->disk.release = (struct release){.who = DB1, .term = RIG_TERM, .lsn = AHEAD};
    snprintf(r->core->disk.release.reason, sizeof r->core->disk.release.reason, "%s", reason);
}

static void released_ahead(struct rig *r)
{
    release_with(r, "PostgreSQL was stopped");
}

static void crashed_ahead(struct rig *r)
{
    release_with(r, "PostgreSQL crashed");
}

static void absent_meanwhile(struct rig *r)
{
    lose_db3(r);
    rig_restart(r);
    r->n_sent = r->handled = 0;
    rig_wait(r, (int)r->core->set.boot_grace_ms);
}

static void closed_here(struct rig *r)
{
    lose_db3(r);
    connect_test_record(&r->beat[DB1].connect_failures, DB2, CONNECT_REFUSED, r->core->now);
    rig_beat(r, DB1);
}

static void closed_and_starting(struct rig *r)
{
    closed_here(r), starting_again(r);
}

static void closed_and_rolled_back(struct rig *r)
{
    closed_here(r), starting_rolled_back(r);
}

static void barred_ahead(struct rig *r)
{
    r->beat[DB3].pg.priority = 0;
    fall_behind(r, 500);
}

static void delayed_ahead(struct rig *r)
{
    r->beat[DB3].delay_ms = 60000;
    barred_ahead(r);
}

static void closed_ahead(struct rig *r)
{
    r->beat[DB3].pg.preflight = PREFLIGHT_UNREACHABLE;
    fall_behind(r, 500);
}

static void closed_far_ahead(struct rig *r)
{
    closed_ahead(r), fall_behind(r, 6000);
}

static const struct wait_row {
    const char *name;
    void (*disk)(struct durable *);
    void (*before)(struct rig *);
    int seconds;
    member_id proposed;
} wait_rows[] = {
    {"a lost primary had more", async_empty, lost_ahead, 0, DB2},
    {"a primary that was shut down had no more", async_empty, stop_primary, 0, DB2},
    {"it had more, and kept its term", async_empty, stopped_ahead, 30, DB2},
    {"it had more, and gave up its term", async_empty, released_ahead, 30, DB2},
    {"it is heard again, but does not serve", async_empty, starting_again, 30, DB2},
    {"it is heard again, without its vote file", async_empty, starting_without_votes, 0, DB2},
    {"it is heard again, with a directory that was rolled back", async_empty, starting_rolled_back, 0, DB2},
    {"it has served again, and is lost", async_empty, lost_after_restart, 0, DB2},
    {"it had crashed before it was shut down", async_empty, crashed_ahead, 0, DB2},
    {"this standby did not see how it ended", async_empty, absent_meanwhile, 30, DB2},
    {"sync: the seals prove that nothing is lost", only_db2, stopped_ahead, 0, DB2},
    {"sync: our port is closed, and the primary is lost", only_db2, closed_here, 0, DB2},
    {"sync: our port is closed, and the primary restarts", only_db2, closed_and_starting, 30, DB2},
    {"sync: our port is closed, and the primary was rolled back", only_db2, closed_and_rolled_back, 0, DB2},
    {"a standby that may not be promoted has more", async_empty, barred_ahead, 10, DB2},
    {"a delayed standby has more", async_empty, delayed_ahead, 0, DB2},
    {"a standby with a closed port has a little more", async_empty, closed_ahead, 0, DB2},
    {"it has seconds more", async_empty, closed_far_ahead, 0, DB3},
};

START_TEST(every_wait_has_a_reason_and_an_end)
{
    const struct wait_row *row = &wait_rows[_i];
    struct rig *r = asking_with(row->disk, row->before);
    bool db3_seals = r->beat[DB3].pg.preflight & PREFLIGHT_UNREACHABLE;

    for (int i = 0; i < 400 && !find_proposed(r); i++) {
        r->n_sent = r->handled = 0;
        if (db3_seals)
            say_seal(r, 1 + PG_REPLAY_DONE, r->beat[DB3].pg.lsn, 0);
        report_own_seal(r, PG_REPLAY_DONE, RIG_LSN);
        collect_promises(r);
        rig_wait(r, 100);
    }

    EXPECT_INT(find_proposed(r) ? find_proposed(r)->primary : MEMBER_NONE, row->proposed, row);
    EXPECT_INT(count_ms_since(r->core, r->core->quorum_since) / 2000 * 2, row->seconds, row);
    EXPECT_INT(rig_said(r, "+primary-awaited"), row->seconds == 30, row);
}
END_TEST

START_TEST(the_reported_gap_survives_a_restart_of_the_primary)
{
    struct rig *r = asking_with(async_empty, starting_again);
    rig_clear(r);
    rig_decide(r, rig_takeover(r, 200, DB2));
    ck_assert(rig_said(r, "+gap: gap_bytes=64 "));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("seal_replay");
    TCase *asked = suite_case(suite, "asked"), *proposing = suite_case(suite, "proposing");
    tcase_add_loop_test(asked, a_seal_states_all_that_was_received_and_is_renewed_after_replay, 0, 2);
    tcase_add_test(asked, an_older_proposer_is_answered_only_after_replay);
    tcase_add_test(asked, a_counted_directory_on_a_timeline_of_no_term_gives_no_seal);
    tcase_add_test(asked, the_last_wal_is_copied_from_a_standby_that_is_ahead_and_replays);
    tcase_add_loop_test(asked, all_wal_is_copied_from_a_sealed_standby_that_may_not_be_promoted, 0, 3);
    tcase_add_test(asked, nobody_is_followed_while_a_copy_may_add_wal);
    tcase_add_loop_test(proposing, only_a_standby_that_has_replayed_is_proposed, 0, ROWS(choice_rows));
    tcase_add_test(proposing, the_seal_after_replay_replaces_the_one_before);
    tcase_add_test(proposing, an_accepted_loss_begins_the_timeline_where_replay_ends);
    tcase_add_loop_test(proposing, a_standby_off_the_history_takes_over_only_by_force, 0,
                        ROWS(off_history_rows));
    tcase_add_loop_test(proposing, every_wait_has_a_reason_and_an_end, 0, ROWS(wait_rows));
    tcase_add_test(proposing, the_reported_gap_survives_a_restart_of_the_primary);
    return suite_run(suite);
}
