/* The first start of a cluster failed: who repeats it, and what a seal without WAL is worth. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "tests/unit/support/proposals.h"
#include "tests/unit/support/suite.h"

/* db1 has given its term up before any primary was ready. */
static void unserved(struct durable *d)
{
    struct record *r = &d->decided.proposal.record;
    r->system_id = 0;
    r->timeline = r->n_history = 0;
    r->joint = false;
    memset(r->sync, 0, sizeof r->sync);
    d->released_term = RIG_TERM;
    d->has_release = true;
    d->release = (struct release){.who = DB1, .term = RIG_TERM};
}
static void served(struct durable *d)
{
    unserved(d);
    d->decided.proposal.record.system_id = RIG_SYSTEM;
}
static void of_other_directory(struct durable *d)
{
    unserved(d);
    d->dir++;
}
static void not_released(struct durable *d)
{
    unserved(d);
    d->released_term = 0;
    d->has_release = false;
}

static void stopped(struct rig *r)
{
    r->pg = (struct pg_sample){.phase = PG_DOWN, .confirmed_dead = true, .upstream_age_ms = EVIDENCE_NEVER};
}
static void no_data(struct rig *r)
{
    stopped(r), r->pg.phase = PG_ABSENT;
}
static void unusable(struct rig *r)
{
    stopped(r), r->pg.phase = PG_BROKEN;
}
static void disk_full(struct rig *r)
{
    stopped(r), r->pg.preflight = PREFLIGHT_DISK_FULL;
}

static struct rig *released_with(member_id self, void (*disk)(struct durable *), void (*pg)(struct rig *))
{
    struct rig *r = rig_new(self);
    disk(&r->disk);
    pg(r);
    rig_start(r);
    for (int id = DB1; id <= W2; id++)
        r->beat[id].verdict = VERDICT_RELEASED;
    rig_sample(r);
    return r;
}

static const struct repeat_row {
    const char *name;
    member_id self;
    void (*disk)(struct durable *);
    void (*pg)(struct rig *);
    bool repeats;
} repeat_rows[] = {
    {"with data", DB1, unserved, stopped, true},
    {"without data yet", DB1, unserved, no_data, true},
    {"another database does not", DB2, unserved, stopped, false},
    {"another directory does not", DB1, of_other_directory, stopped, false},
    {"a directory that cannot be used does not", DB1, unserved, unusable, false},
    {"without room on the disk", DB1, unserved, disk_full, false},
    {"in a term that runs", DB1, not_released, stopped, false},
};

START_TEST(repeated)
{
    const struct repeat_row *row = &repeat_rows[_i];
    struct rig *r = released_with(row->self, row->disk, row->pg);
    r->voting = (1u << (DB2 - 1)) | (1u << (W1 - 1)) | (1u << (W2 - 1));
    rig_run(r, 4000);
    const struct record *now = decided(r->core);
    EXPECT_INT(now->term, row->repeats ? RIG_TERM + 1 : RIG_TERM, row);
    EXPECT_INT(now->primary, DB1, row);
    EXPECT_INT(now->primary_dir, 101, row);
    EXPECT_INT(now->timeline, 0, row);
    EXPECT(!rig_said(r, "goal=seal"), row); /* an adopted server that still runs is left alone */
}
END_TEST

/* Data that come out of a backup take hours. */
START_TEST(a_restore_is_waited_for)
{
    struct rig *r = rig_new(DB1);
    not_released(&r->disk);
    no_data(r);
    rig_start(r);
    r->core->set.start_timeout_ms = 2000;
    rig_sample(r);
    rig_run(r, 1000);
    ck_assert_int_eq(r->core->goal.kind, GOAL_INIT);
    r->pg.phase = PG_BUSY;
    r->pg.goal_seq = r->core->goal.seq;
    rig_sample(r);
    rig_run(r, 5000);
    ck_assert(!rig_said(r, "+primary-failing"));
    ck_assert_int_eq(r->core->goal.kind, GOAL_INIT);
    r->pg.phase = PG_DOWN;
    rig_sample(r);
    rig_run(r, 5000);
    ck_assert(rig_said(r, "+primary-failing"));
}
END_TEST

START_TEST(each_try_comes_later)
{
    struct rig *r = released_with(DB1, unserved, stopped);
    r->core->judged.learnt = true; /* this start has tried already */
    rig_run(r, 2500);
    rig_clear(r);
    rig_run(r, 5000);
    ck_assert_int_eq(rig_count(r, FRAME_PREPARE), 0);
    rig_run(r, 5000);
    ck_assert_int_gt(rig_count(r, FRAME_PREPARE), 0);
}
END_TEST

START_TEST(a_seal_for_others_shows_its_wal)
{
    struct rig *r = released_with(DB1, unserved, stopped);
    r->core->judged.learnt = true;
    rig_run(r, 2500);
    rig_clear(r);
    rig_seal(r, DB3, 20); /* it may know that a primary was ready */
    rig_run(r, 200);
    ck_assert_int_eq(rig_count(r, FRAME_SEALED), 0);
}
END_TEST

static const struct seal_row {
    const char *name;
    void (*disk)(struct durable *);
    bool counts;
} seal_rows[] = {{"no primary was ever ready", unserved, true}, {"a primary was ready", served, false}};

START_TEST(without_wal)
{
    const struct seal_row *row = &seal_rows[_i];
    static struct durable d;
    row->disk(&d);
    EXPECT_INT(seal_counts(&d.decided.proposal.record, &(struct sealed){.id = DB1, .dir = 101}), row->counts,
               row);
    EXPECT(seal_counts(&d.decided.proposal.record, &(struct sealed){.id = DB1, .dir = 101, .timeline = 1}),
           row);
}
END_TEST

/* Voters check it, whatever the proposer thinks. */
START_TEST(a_takeover_by_a_seal_without_wal_is_refused)
{
    struct rig *r = rig_running(W1);
    rig_silence(r);
    rig_clear(r);
    struct proposal *p = take(r);
    for (int i = 0; i < p->why.n_seals; i++) {
        p->why.seals[i].sealed.timeline = 0;
        rig_sign_sealed(r, &p->why.seals[i]);
    }
    rig_accept(r, p);
    ck_assert_int_eq(rig_nack(r), NACK_SEALS);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("first_start");
    TCase *first = suite_case(suite, "first start");
    tcase_add_loop_test(first, repeated, 0, ROWS(repeat_rows));
    tcase_add_test(first, a_restore_is_waited_for);
    tcase_add_test(first, each_try_comes_later);
    tcase_add_test(first, a_seal_for_others_shows_its_wal);
    tcase_add_loop_test(first, without_wal, 0, ROWS(seal_rows));
    tcase_add_test(first, a_takeover_by_a_seal_without_wal_is_refused);
    return suite_run(suite);
}
