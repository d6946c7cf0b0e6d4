/* A member without a vote file takes its cluster for new only by a command for its own process, and only if no member knows
 * better. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

/* All members run, and have neither a vote file nor data. */
static struct rig *start_empty(member_id self)
{
    struct rig *r = rig_new(self);
    struct record *first = &r->setup.first;
    first->version = first->term = 1;
    first->system_id = 0;
    first->timeline = first->n_history = 0;
    memset(first->sync, 0, sizeof first->sync);
    for (int id = DB1; id <= APP1; id++) {
        r->beat[id] = (struct heartbeat){.decided_term = 1,
                                         .accepted_term = 1,
                                         .lost = true,
                                         .sql_seen_ms = EVIDENCE_NEVER,
                                         .outage_ms = EVIDENCE_NEVER,
                                         .pg = {.phase = id <= DB3 ? PG_ABSENT : PG_NONE}};
        r->grants[id] = false;
    }
    r->pg = (struct pg_sample){.phase = self <= DB3 ? PG_ABSENT : PG_NONE,
                               .confirmed_dead = true,
                               .upstream_age_ms = EVIDENCE_NEVER};
    r->no_store = true;
    rig_start(r);
    rig_wait(r, 200);
    return r;
}

static struct command make_start(const struct rig *r, const char *suffix)
{
    struct command m = rig_command(r, COMMAND_START, r->self);
    snprintf(m.why, sizeof m.why, "%016llx%s", (unsigned long long)r->core->nonce, suffix);
    return m;
}

static enum answer_code submit(struct rig *r, struct command *m)
{
    rig_clear(r);
    rig_submit(r, m);
    ck_assert_int_eq(r->answers, 1);
    return answer_code_of_sentence(r->answer.text);
}

static void change_nothing(struct rig *r)
{
    (void)r;
}
static void stop_database(struct rig *r)
{
    r->alive &= ~(1u << (DB2 - 1));
}
static void stop_witness(struct rig *r)
{
    r->alive &= ~(1u << (W2 - 1));
}
static void stop_observer(struct rig *r)
{
    r->alive &= ~(1u << (APP1 - 1));
}
static void accept_later_record(struct rig *r)
{
    r->beat[W1].accepted = rig_ballot(1, DB1);
}
static void give_standby_data(struct rig *r)
{
    r->beat[DB2].pg.phase = PG_DOWN;
}
static void give_primary_data(struct rig *r)
{
    r->pg.phase = PG_DOWN;
}
static void delay_sample(struct rig *r)
{
    r->beat[DB3].pg.phase = PG_NONE;
}

static const struct row {
    const char *name;
    void (*prepare)(struct rig *);
    const char *suffix;
    enum answer_code code;
} rows[] = {
    {"all are empty", change_nothing, "", ANSWER_STARTED},
    {"an observer is down", stop_observer, "", ANSWER_STARTED},
    {"a database is down", stop_database, "", ANSWER_START_INCOMPLETE},
    {"a witness is down", stop_witness, "", ANSWER_START_INCOMPLETE},
    {"a database has not looked yet", delay_sample, "", ANSWER_START_INCOMPLETE},
    {"a voter has accepted something", accept_later_record, "", ANSWER_STARTED_BEFORE},
    {"a standby has data", give_standby_data, "", ANSWER_START_HAS_DATA},
    {"a standby has data, and the primary none to adopt", give_standby_data, " adopt", ANSWER_START_HAS_DATA},
    {"the primary has data", give_primary_data, "", ANSWER_START_HAS_DATA},
    {"the primary's data is adopted", give_primary_data, " adopt", ANSWER_STARTED},
    {"another nonce", change_nothing, "0", ANSWER_START_EXPIRED},
};

START_TEST(is_accepted_only_for_a_new_cluster)
{
    const struct row *row = &rows[_i];
    struct rig *r = start_empty(DB1);
    row->prepare(r);
    rig_wait(r, 1000);
    struct command m = make_start(r, row->suffix);
    bool started = row->code == ANSWER_STARTED;
    ck_assert_msg(submit(r, &m) == row->code, "%s: %s", row->name, r->answer.text);
    ck_assert_msg(r->core->disk.lost != started, "%s", row->name);
    ck_assert_uint_eq(r->core->disk.dir, started ? r->setup.first.primary_dir : 0);
}
END_TEST

START_TEST(cannot_be_replayed_on_another_empty_volume)
{
    struct rig *r = start_empty(DB1);
    struct command m = make_start(r, "");
    ck_assert_int_eq(submit(r, &m), ANSWER_STARTED);
    rig_start(r);
    rig_wait(r, 200);
    ck_assert_int_eq(submit(r, &m), ANSWER_START_EXPIRED);
    ck_assert(r->core->disk.lost);
}
END_TEST

START_TEST(is_stored_and_gives_the_vote)
{
    struct rig *r = start_empty(W1);
    struct command m = make_start(r, "");
    ck_assert_int_eq(submit(r, &m), ANSWER_STARTED);
    r->no_store = false;
    rig_restart(r);
    r->beat[DB2].lost = r->beat[DB3].lost = false;
    rig_wait(r, 200);
    ck_assert(may_vote(r->core));
}
END_TEST

START_TEST(the_first_primary_waits_without_a_limit)
{
    struct rig *r = start_empty(DB1);
    r->core->set.start_timeout_ms = 1000;
    rig_wait(r, 2000);
    ck_assert(!r->core->hold.asking && r->goal.kind != GOAL_INIT);
    struct command m = make_start(r, "");
    ck_assert_int_eq(submit(r, &m), ANSWER_STARTED);
    rig_wait(r, 200);
    ck_assert(r->core->hold.asking && !term_is_released(r->core));
}
END_TEST

START_TEST(does_not_readmit_a_voter)
{
    struct rig *r = rig_new(W1);
    r->disk.lost = true;
    rig_start(r);
    rig_wait(r, 200);
    struct command m = make_start(r, " adopt");
    ck_assert_int_eq(submit(r, &m), ANSWER_STARTED_BEFORE);
    ck_assert(r->core->disk.lost);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("first_start_command");
    TCase *start = suite_case(suite, "start");
    tcase_add_loop_test(start, is_accepted_only_for_a_new_cluster, 0, sizeof rows / sizeof rows[0]);
    tcase_add_test(start, cannot_be_replayed_on_another_empty_volume);
    tcase_add_test(start, is_stored_and_gives_the_vote);
    tcase_add_test(start, the_first_primary_waits_without_a_limit);
    tcase_add_test(start, does_not_readmit_a_voter);
    return suite_run(suite);
}
