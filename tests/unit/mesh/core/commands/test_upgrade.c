/* A major upgrade: the primary goes on with other data.  Who accepts that, what becomes of the directories of before, and that neither
 * the old nor the new data serve while it is open. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/state/restore.h"
#include "mesh/io/status/recover.h"
#include "mesh/io/system/status_text.h"
#include "tests/unit/support/proposals.h"
#include "tests/unit/support/suite.h"

#include <jansson.h>

enum { NEW_SYSTEM = 199, NEW_DIR = 301, NEW_TIMELINE = 9 };

static void edit_upgrade(struct record *x)
{
    x->term++;
    x->system_id = NEW_SYSTEM;
    x->primary_dir = NEW_DIR;
    x->timeline = NEW_TIMELINE;
    x->n_history = 1;
    x->history[0] = (struct history_row){.timeline = NEW_TIMELINE, .term = x->term};
    x->joint = false;
    memset(x->sync, 0, sizeof x->sync);
}
static void edit_upgrade_elsewhere(struct record *x)
{
    edit_upgrade(x);
    x->primary = DB2;
}

/* The root's word reaches the core; nothing else of the roster changes. */
static void allow(struct rig *r, uint64_t from, uint64_t to)
{
    struct roster_news news = {.renewals = {.n = 1, .r = {{from, to}}}};
    rig_roster(r, &news);
}

/* ---- voters --------------------------------------------------------------------------------------------------------- */

static const struct vote_row {
    const char *name;
    uint64_t from, to; /* what the root has allowed */
    void (*edit)(struct record *);
    member_id who; /* proposes it */
    int nack;      /* 0: accepted */
} vote_rows[] = {
    {"the root has allowed it", RIG_SYSTEM, NEW_SYSTEM, edit_upgrade, DB1, 0},
    {"whoever finds it undecided", RIG_SYSTEM, NEW_SYSTEM, edit_upgrade, DB3, 0},
    {"without the root's word", 1, 2, edit_upgrade, DB1, NACK_ILLEGAL},
    {"with its word on other data", RIG_SYSTEM, NEW_SYSTEM + 1, edit_upgrade, DB1, NACK_ILLEGAL},
    {"with its word on the way back", NEW_SYSTEM, RIG_SYSTEM, edit_upgrade, DB1, NACK_ILLEGAL},
    {"another primary, while this one is granted a lease", RIG_SYSTEM, NEW_SYSTEM, edit_upgrade_elsewhere,
     DB2, NACK_GRANT},
};

START_TEST(votes)
{
    const struct vote_row *row = &vote_rows[_i];
    struct rig *r = rig_running(W1);
    allow(r, row->from, row->to);
    struct proposal *p = rig_change(r, 20, row->edit);
    p->ballot = rig_ballot(20, row->who);
    rig_clear(r);
    rig_accept(r, p);
    EXPECT_INT(rig_nack(r), row->nack, row);
    EXPECT_INT(rig_count(r, FRAME_ACCEPTED), row->nack == 0, row);
}
END_TEST

/* ---- directories of before ---------------------------------------------------------------------------------------------- */

START_TEST(a_standby_gives_its_data_up)
{
    struct rig *r = rig_running(DB2);
    allow(r, RIG_SYSTEM, NEW_SYSTEM);
    rig_clear(r);
    rig_decide(r, rig_change(r, 20, edit_upgrade));
    ck_assert_uint_eq(decided(r->core)->system_id, NEW_SYSTEM);
    ck_assert_uint_eq(r->core->disk.dir, 0);
    rig_run(r, 100);
    ck_assert_int_eq(r->goal.kind, GOAL_DOWN); /* nobody reads the old data under the new record */
    ck_assert(!rig_said(r, "+foreign-directory"));
    r->pg.phase = PG_DOWN;
    r->pg.confirmed_dead = true;
    rig_sample(r);
    rig_clear(r);
    rig_seal(r, DB3, 30);
    rig_wait(r, 500);
    ck_assert_int_eq(rig_count(r, FRAME_SEALED), 0);
    ck_assert_uint_eq(r->core->disk.dir, 0);
}
END_TEST

START_TEST(a_strangers_data_are_left_alone)
{
    struct rig *r = rig_running(DB2);
    allow(r, RIG_SYSTEM, NEW_SYSTEM);
    r->pg.system_id = 12345;
    r->pg.phase = PG_DOWN;
    rig_sample(r);
    rig_run(r, 200);
    ck_assert(rig_said(r, "+foreign-directory"));
    ck_assert_int_ne(r->core->goal.kind, GOAL_CLONE);
}
END_TEST

static const struct seal_row {
    const char *name;
    uint32_t timeline;
    bool counts;
} seal_rows[] = {
    {"of the new data", NEW_TIMELINE, true},
    {"of a timeline that came later", NEW_TIMELINE + 1, true},
    {"of before", RIG_TIMELINE, false},
    {"of just before", NEW_TIMELINE - 1, false},
};

START_TEST(seals)
{
    const struct seal_row *row = &seal_rows[_i];
    struct rig *r = rig_running(W1);
    struct record x = *decided(r->core);
    edit_upgrade(&x);
    EXPECT_INT(seal_counts(&x, &(struct sealed){.id = DB2, .dir = 102, .timeline = row->timeline}),
               row->counts, row);
}
END_TEST

/* ---- the primary ------------------------------------------------------------------------------------------------------- */

static struct rig *ordered(void)
{
    struct rig *r = rig_running(DB1);
    allow(r, RIG_SYSTEM, NEW_SYSTEM);
    for (int id = DB1; id <= W2; id++) {
        r->beat[id].roster_reads = ROSTER_READS_DATA;
        r->beat[id].roster = r->core->roster.digest;
    }
    rig_wait(r, 200);
    struct command m = rig_command(r, COMMAND_UPGRADE, DB1);
    rig_submit(r, &m);
    rig_run(r, 20);
    return r;
}
static void stop(struct rig *r, enum pg_phase phase)
{
    r->pg.phase = phase;
    r->pg.answering = false;
    r->pg.confirmed_dead = r->pg.clean = phase == PG_DOWN;
    r->pg.goal_seq = r->core->goal.seq;
    r->pg.progress = PG_GOAL_RUNNING;
    rig_sample(r);
}
static void upgraded(struct rig *r)
{
    stop(r, PG_DOWN);
    r->pg.progress = PG_GOAL_REACHED;
    r->pg.renewed = NEW_SYSTEM;
    rig_sample(r);
}

START_TEST(it_takes_as_long_as_it_takes)
{
    struct rig *r = ordered();
    ck_assert_int_eq(r->core->goal.kind, GOAL_UPGRADE);
    ck_assert_uint_eq(r->core->goal.system_id, NEW_SYSTEM);
    ck_assert(!r->core->route.upgrading);
    stop(r, PG_BUSY);
    r->core->set.start_timeout_ms = 1000;
    rig_wait(r, 8000);
    ck_assert(r->core->route.upgrading);
    ck_assert(lease_held(r->core)); /* so that nobody takes over */
    ck_assert_int_eq(r->core->goal.kind, GOAL_UPGRADE);
    ck_assert(!rig_said(r, "+primary-failing"));
}
END_TEST

START_TEST(a_restore_needs_members_that_know_it)
{
    struct rig *r = rig_running(DB1);
    allow(r, RIG_SYSTEM, NEW_SYSTEM);
    for (int id = DB1; id <= W2; id++) {
        r->beat[id].roster_reads = ROSTER_READS_RESTORE;
        r->beat[id].roster = r->core->roster.digest;
    }
    if (_i == 0)
        r->beat[W2].roster_reads = ROSTER_READS_SNAPSHOT;
    rig_wait(r, 200);
    struct command m = rig_command(r, COMMAND_UPGRADE, DB1);
    snprintf(m.why, sizeof m.why, RESTORE_WHY "--undo");
    rig_submit(r, &m);
    rig_run(r, 20);
    ck_assert_int_eq(r->core->goal.kind, _i == 0 ? GOAL_PRIMARY : GOAL_UPGRADE);
}
END_TEST

static const struct cancel_row {
    const char *name, *running, *why;
    bool proposed, cancels;
} cancel_rows[] = {
    {"a restore", RESTORE_WHY "--to latest", RESTORE_CANCEL_WHY, false, true},
    {"an undo", RESTORE_WHY "--undo", RESTORE_CANCEL_WHY, false, true},
    {"a restore that the voters may have accepted", RESTORE_WHY "--to latest", RESTORE_CANCEL_WHY, true,
     false},
    {"a major upgrade", "to PostgreSQL 18", RESTORE_CANCEL_WHY, false, false},
    {"a restore, by the command for scheduled operations", RESTORE_WHY "--to latest", "", false, false},
};

START_TEST(cancels)
{
    const struct cancel_row *row = &cancel_rows[_i];
    struct rig *r = ordered();
    snprintf(r->core->operation.command.why, sizeof r->core->operation.command.why, "%s", row->running);
    stop(r, PG_BUSY);
    if (row->proposed)
        upgraded(r);
    struct command m = rig_command(r, COMMAND_CANCEL, MEMBER_NONE);
    snprintf(m.why, sizeof m.why, "%s", row->why);
    rig_submit(r, &m);
    EXPECT_INT(r->answer.id == m.id && r->answer.done, row->cancels, row);
    EXPECT_INT(rig_said(r, "-upgrade"), row->cancels, row);
    EXPECT_INT(r->core->goal.kind == GOAL_PRIMARY, row->cancels, row);
}
END_TEST

START_TEST(a_cancel_lets_the_shutdown_finish)
{
    struct rig *r = ordered();
    snprintf(r->core->operation.command.why, sizeof r->core->operation.command.why,
             RESTORE_WHY "--to latest");
    stop(r, PG_STOPPING);
    struct command m = rig_command(r, COMMAND_CANCEL, MEMBER_NONE);
    snprintf(m.why, sizeof m.why, RESTORE_CANCEL_WHY);
    rig_submit(r, &m);
    rig_run(r, 50);
    ck_assert(r->answer.id == m.id && r->answer.done && r->core->goal.kind == GOAL_UPGRADE);
    upgraded(r);
    ck_assert(rig_said(r, "-upgrade") && r->core->goal.kind == GOAL_PRIMARY);
}
END_TEST

START_TEST(a_failure_leaves_the_old_data_serving)
{
    struct rig *r = ordered();
    stop(r, PG_DOWN);
    r->pg.progress = PG_GOAL_FAILED;
    rig_sample(r);
    rig_run(r, 50);
    ck_assert(rig_said(r, "-upgrade"));
    ck_assert_int_eq(r->core->goal.kind, GOAL_PRIMARY);
    ck_assert_uint_eq(r->core->goal.system_id, RIG_SYSTEM);
    ck_assert_uint_eq(decided(r->core)->term, RIG_TERM);
}
END_TEST

/* Nobody serves them, so nobody may wait for them either. */
START_TEST(data_that_are_gone_end_it)
{
    struct rig *r = ordered();
    stop(r, PG_ABSENT);
    rig_run(r, 50);
    ck_assert(rig_said(r, "-upgrade"));
    ck_assert_int_ne(r->core->goal.kind, GOAL_UPGRADE);
}
END_TEST

/* Somebody else has looked meanwhile, and what was made ready is gone: PostgreSQL never stopped. */
START_TEST(without_data_made_ready_it_goes_on)
{
    struct rig *r = ordered();
    r->pg.goal_seq = r->core->goal.seq;
    r->pg.progress = PG_GOAL_FAILED;
    rig_sample(r);
    rig_run(r, 50);
    ck_assert(rig_said(r, "-upgrade"));
    ck_assert_int_eq(r->core->goal.kind, GOAL_PRIMARY);
    rig_run(r, 300);
    ck_assert(r->core->hold.ready);
    ck_assert(!rig_said(r, "+primary-failing") && !rig_said(r, "+restart"));
}
END_TEST

START_TEST(decided_it_serves_the_new_data)
{
    struct rig *r = ordered();
    dir_id next = r->core->disk.dir_next;
    r->voting = (1u << (DB2 - 1)) | (1u << (W1 - 1)) | (1u << (W2 - 1));
    upgraded(r);
    rig_run(r, 300);
    ck_assert_uint_eq(decided(r->core)->system_id, NEW_SYSTEM);
    ck_assert_uint_eq(decided(r->core)->term, RIG_TERM + 1);
    ck_assert(next != 0 && r->core->disk.dir == next);
    ck_assert(rig_said(r, "+upgraded"));
    rig_run(r, 300);
    ck_assert_int_eq(r->core->goal.kind, GOAL_PRIMARY);
    ck_assert_uint_eq(r->core->goal.system_id, NEW_SYSTEM);
}
END_TEST

/* Nobody answers the proposal.  Whatever becomes of the agent, what the old data took now would be lost if it were decided yet. */
START_TEST(open_it_serves_nothing)
{
    struct rig *r = ordered();
    r->voting = 0;
    r->promising = (1u << (DB2 - 1)) | (1u << (W1 - 1)) | (1u << (W2 - 1)); /* they hear of no ACCEPT */
    upgraded(r);
    rig_run(r, 600);
    ck_assert(upgrade_undecided(r->core));
    rig_restart(r);
    stop(r, PG_DOWN);
    r->pg.renewed = 0;
    rig_wait(r, 4000);
    ck_assert(upgrade_undecided(r->core));
    ck_assert_int_ne(r->core->goal.kind, GOAL_PRIMARY);
    ck_assert_int_ne(r->core->goal.kind, GOAL_PROMOTE);
}
END_TEST

/* The system identifier that new voters, named by the root after a majority is lost, would go on with. */
static uint64_t recoverable(const struct rig *r)
{
    static struct cluster cluster = {.name = "orders"};
    static struct certificate cert;
    const struct status_view v = {.cluster = &cluster, .core = r->core, .now = r->core->now};
    json_t *survey = recover_survey(&v);
    ck_assert(status_read_certificate(&cert, survey));
    json_decref(survey);
    return cert.proposal.record.system_id;
}

/* The primary is lost with a majority while its proposal is open: nobody else has the new data, and those of before are whole. */
START_TEST(a_recovery_goes_on_with_data_that_are_there)
{
    struct rig *r = rig_running(DB2);
    allow(r, RIG_SYSTEM, NEW_SYSTEM);
    const struct proposal p = *rig_change(r, 20, edit_upgrade);
    rig_accept(r, &p);
    ck_assert_uint_eq(r->core->disk.accepted.record.system_id, NEW_SYSTEM);
    ck_assert_uint_eq(recoverable(r), RIG_SYSTEM);
    r->core->peers[W1].beat.decided =
        p.ballot; /* who is left knows that it was decided: they may have served */
    ck_assert_uint_eq(recoverable(r), NEW_SYSTEM);
}
END_TEST

static void old_version(struct rig *r)
{
    r->beat[W1].roster_reads = 1;
}
static void word_unheard(struct rig *r)
{
    r->beat[DB2].roster ^= 1;
}
static const struct refused_row {
    const char *name;
    void (*before)(struct rig *);
    const char *text;
    bool detail, hint;
} refused_rows[] = {
    {"a member of an older version", old_version, "not every member is ready for an upgrade", true, true},
    {"one that has not heard the root's word", word_unheard, "not every member has heard the root key's word",
     true, true},
};

START_TEST(refused)
{
    const struct refused_row *row = &refused_rows[_i];
    struct rig *r = rig_running(DB1);
    allow(r, RIG_SYSTEM, NEW_SYSTEM);
    for (int id = DB1; id <= W2; id++) {
        r->beat[id].roster_reads = ROSTER_READS_DATA;
        r->beat[id].roster = r->core->roster.digest;
    }
    row->before(r);
    rig_wait(r, 200);
    rig_clear(r);
    struct command m = rig_command(r, COMMAND_UPGRADE, DB1);
    rig_submit(r, &m);
    EXPECT_REFUSED(r, m, row);
    EXPECT_INT(r->core->goal.kind, GOAL_PRIMARY, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("upgrade");
    TCase *all = suite_case(suite, "upgrade");
    tcase_add_loop_test(all, votes, 0, ROWS(vote_rows));
    tcase_add_test(all, a_standby_gives_its_data_up);
    tcase_add_test(all, a_strangers_data_are_left_alone);
    tcase_add_loop_test(all, seals, 0, ROWS(seal_rows));
    tcase_add_test(all, it_takes_as_long_as_it_takes);
    tcase_add_loop_test(all, a_restore_needs_members_that_know_it, 0, 2);
    tcase_add_loop_test(all, cancels, 0, ROWS(cancel_rows));
    tcase_add_test(all, a_cancel_lets_the_shutdown_finish);
    tcase_add_test(all, a_failure_leaves_the_old_data_serving);
    tcase_add_test(all, data_that_are_gone_end_it);
    tcase_add_test(all, without_data_made_ready_it_goes_on);
    tcase_add_test(all, decided_it_serves_the_new_data);
    tcase_add_test(all, open_it_serves_nothing);
    tcase_add_test(all, a_recovery_goes_on_with_data_that_are_there);
    tcase_add_loop_test(all, refused, 0, ROWS(refused_rows));
    return suite_run(suite);
}
