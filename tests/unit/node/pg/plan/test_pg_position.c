/* A standby's position and its timeline come in two answers: what is made of them is never WAL past a fork that it has not gone past. */
// LINK: node/pg/plan/pg_position.c
#include "node/pg/plan/pg_position.h"
#include "policy/lineage.h"
#include "tests/unit/support/suite.h"

enum { FORK = 1000 };

static const struct {
    const char *name;
    struct pg_place place;
    uint32_t says; /* the server, asked for its timeline afterwards; 0: it did not answer */
    bool open;
    lsn_t lsn, replay_lsn; /* of the sample then */
    enum join join;
} places[] = {
    {"nothing has moved", {.replayed = 900}, 0, false, 900, 900, JOIN_FOLLOW},
    {"replay went on, before the fork", {.replayed = 950}, 1, true, 950, 950, JOIN_FOLLOW},
    {"replay went past the fork, on to the next timeline",
     {.replayed = 1100},
     2,
     true,
     1100,
     1100,
     JOIN_FOLLOW},
    {"the same, and its timeline is not known yet", {.replayed = 1100}, 0, true, 900, 900, JOIN_FOLLOW},
    {"it receives the next timeline",
     {.received = 1200, .replayed = 1100, .received_on = 2},
     0,
     false,
     1200,
     1100,
     JOIN_FOLLOW},
    {"its own timeline goes past the fork", {.replayed = 1100}, 1, true, 1100, 1100, JOIN_REWIND},
};

START_TEST(a_place_counts_with_its_timeline)
{
    const struct record r = {.n_history = 2,
                             .history = {{.timeline = 1}, {.timeline = 2, .switch_lsn = FORK, .term = 2}}};
    struct pg_sample s = {
        .phase = PG_RECOVERY, .timeline = 1, .timeline_max = 2, .lsn = 900, .replay_lsn = 900};
    EXPECT_INT(pg_position_is_open(&s, &places[_i].place), places[_i].open, &places[_i]);
    if (places[_i].says)
        s.timeline = places[_i].says;
    pg_position_put(&s, &places[_i].place, places[_i].says != 0);
    EXPECT_INT(s.lsn, places[_i].lsn, &places[_i]);
    EXPECT_INT(s.replay_lsn, places[_i].replay_lsn, &places[_i]);
    EXPECT_INT(lineage_join(&r, s.timeline, s.lsn), places[_i].join, &places[_i]);
}
END_TEST

START_TEST(what_was_sealed_stays)
{
    struct pg_sample s = {.phase = PG_RECOVERY, .timeline = 1, .lsn = 900, .replay_lsn = 800, .sealed = true};
    const struct pg_place place = {.replayed = 850};
    pg_position_put(&s, &place, true);
    ck_assert_uint_eq(s.lsn, 900);
    ck_assert_uint_eq(s.replay_lsn, 850);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_place");
    tcase_add_loop_test(suite_case(suite, "places"), a_place_counts_with_its_timeline, 0, ROWS(places));
    tcase_add_test(suite_case(suite, "seals"), what_was_sealed_stays);
    return suite_run(suite);
}
