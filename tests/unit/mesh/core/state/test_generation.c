/* The generation of the vote file shows an old copy however often that restarts, and tells a new witness from one that has
 * lost its votes. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

static void hear_of_own_generation(struct rig *r, uint64_t generation)
{
    static struct heartbeat h;
    h = r->beat[DB1];
    h.n_heard = 1;
    h.heard[0] = (struct heard){.who = r->self, .counter = generation, .nonce = 4, .seq = 1};
    rig_say(r, heartbeat, FRAME_HEARTBEAT, DB1, &h);
}

static const struct restart_row {
    const char *name;
    uint64_t stored; /* the generation in the file at the first of the restarts */
    uint64_t known;  /* the generation that the others remember */
    bool lost;
} restart_rows[] = {
    {"a copy from one vote ago", RIG_COUNTER, RIG_COUNTER + GENERATION_STEP, true},
    {"a copy that has used up its small steps", RIG_COUNTER + GENERATION_STEP - 5,
     RIG_COUNTER + GENERATION_STEP, true},
    {"a copy of the first vote file", 0, GENERATION_STEP, true},
    {"the newest file", RIG_COUNTER, RIG_COUNTER, false},
    {"the newest file, heard during its restarts", RIG_COUNTER, RIG_COUNTER + 150, false},
};

START_TEST(restarts_do_not_catch_up)
{
    const struct restart_row *row = &restart_rows[_i];
    struct rig *r = rig_new(W1);
    r->disk.counter = row->stored;

    rig_start(r);
    for (int i = 0; i < 200; i++)
        rig_restart(r);

    hear_of_own_generation(r, row->known);
    EXPECT_INT(r->core->disk.lost, row->lost, row);
}
END_TEST

static void take_generation_of_earlier_release(struct durable *d)
{
    d->counter = 57;
}

START_TEST(a_file_of_an_earlier_release_leaves_its_copies_behind)
{
    static struct durable stored;
    struct rig *r = rig_running_with(W1, take_generation_of_earlier_release);

    ck_assert(wire_get_durable(&stored, r->stored, r->stored_len));
    ck_assert_uint_eq(stored.counter, GENERATION_STEP);
    ck_assert(may_vote(r->core));
}
END_TEST

static const struct admission_row {
    const char *name;
    member_id who;
    uint64_t generation;
    bool is_behind;
    bool is_admitted;
} admission_rows[] = {
    {"a witness that has never voted", W1, 3, false, true},
    {"a witness that has voted", W1, GENERATION_STEP + 2, false, false},
    {"a witness that lacks the cluster state", W1, 3, true, false},
    {"a database server", DB3, 3, false, false},
};

static struct rig *run_beside_lost_member(const struct admission_row *row)
{
    struct rig *r = rig_new(DB1);
    r->counter[row->who] = row->generation;
    r->beat[row->who].lost = true;
    r->beat[row->who].votes = false;
    r->voting = 1u << (DB2 - 1) | 1u << (W2 - 1);

    rig_start(r);
    for (int ms = 0; ms < 3000; ms += 50) {
        /* The rig's members adopt each cluster state that they are sent. */
        if (row->is_behind)
            r->beat[row->who].decided = rig_ballot(1, DB1);
        rig_wait(r, 50);
    }
    return r;
}

START_TEST(only_a_new_witness_is_admitted_without_a_command)
{
    const struct admission_row *row = &admission_rows[_i];
    struct rig *r = run_beside_lost_member(row);

    EXPECT(lease_held(r->core), row);
    EXPECT_INT(record_voter(decided(r->core), row->who)->epoch, row->is_admitted, row);
}
END_TEST

START_TEST(a_witness_that_never_takes_its_vote_is_given_up)
{
    struct rig *r = run_beside_lost_member(&admission_rows[0]);

    for (int i = 0; i < 10; i++) {
        r->beat[W1].decided = decided_ballot(r->core);
        rig_clear(r);
        rig_wait(r, 2500);
    }
    ck_assert_uint_eq(record_voter(decided(r->core), W1)->epoch, 4);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("generation");
    TCase *copies = suite_case(suite, "copies");
    tcase_add_loop_test(copies, restarts_do_not_catch_up, 0, ROWS(restart_rows));
    tcase_add_test(copies, a_file_of_an_earlier_release_leaves_its_copies_behind);

    TCase *first = suite_case(suite, "first vote");
    tcase_add_loop_test(first, only_a_new_witness_is_admitted_without_a_command, 0, ROWS(admission_rows));
    tcase_add_test(first, a_witness_that_never_takes_its_vote_is_given_up);
    return suite_run(suite);
}
