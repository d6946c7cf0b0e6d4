/* When a copy that failed is tried again: looks soon, copies at most as an idle primary can bear. */
// LINK: node/pg/plan/pg_clone_backoff.c
#include "node/pg/plan/pg_clone_backoff.h"
#include "tests/unit/support/suite.h"

static instant at(int s)
{
    return instant_add((instant){1000, 1000}, span_ms(s * INT64_C(1000)));
}

/* One failure after the other, each as soon as it may come: the pauses between. */
START_TEST(looks_grow_to_a_minute)
{
    static const int pauses[] = {5, 10, 20, 40, 60, 60};
    struct pg_patience p = {0};
    int now = 0;
    for (int i = 0; i < ROWS(pauses); i++) {
        ck_assert_int_eq(pg_clone_backoff_wait(&p, 1, at(now)), 0);
        pg_clone_backoff_failed(&p, 1, at(now), PG_FAILED_LOOK, "no room");
        ck_assert_int_gt(pg_clone_backoff_wait(&p, 1, at(now + pauses[i] - 1)), 0);
        now += pauses[i];
    }
    ck_assert_int_eq(pg_clone_backoff_wait(&p, 1, at(now)), 0);
    ck_assert(pg_clone_backoff_may(&p, 1, at(now), true, instant_never())); /* nothing was ever asked for */
}
END_TEST

START_TEST(copies_without_the_primary_grow_to_ten_minutes)
{
    static const int pauses[] = {5, 10, 20, 40, 80, 160, 320, 600, 600};
    struct pg_patience p = {0};
    int now = 0;
    for (int i = 0; i < ROWS(pauses); i++) {
        pg_clone_backoff_failed(&p, 1, at(now), PG_FAILED_ASIDE, "the archive is away");
        ck_assert_int_gt(pg_clone_backoff_wait(&p, 1, at(now + pauses[i] - 1)), 0);
        now += pauses[i];
        ck_assert_int_eq(pg_clone_backoff_wait(&p, 1, at(now)), 0);
    }
    ck_assert(pg_clone_backoff_may(&p, 1, at(now), true, instant_never()));
}
END_TEST

enum { NO_TURN = -1 };
static const struct row {
    const char *name;
    uint64_t term;
    enum pg_failure first, second; /* PG_FAILED_LOOK: there was none */
    int since_s, turn_s;           /* the last copy; when it is our turn */
    bool idle, may;
} rows[] = {
    {"the first one", 1, PG_FAILED_LOOK, PG_FAILED_LOOK, 0, NO_TURN, true, true},
    {"the first one, and another standby's failed", 1, PG_FAILED_LOOK, PG_FAILED_LOOK, 500, 501, true, false},
    {"its turn has come", 1, PG_FAILED_LOOK, PG_FAILED_LOOK, 501, 501, true, true},
    {"a primary with work does not mind", 1, PG_FAILED_LOOK, PG_FAILED_LOOK, 500, 501, false, true},
    {"a copy failed", 1, PG_FAILED_COPY, PG_FAILED_LOOK, 599, NO_TURN, true, false},
    {"a copy of a primary with work failed", 1, PG_FAILED_COPY, PG_FAILED_LOOK, 599, NO_TURN, false, false},
    {"ten minutes ago", 1, PG_FAILED_COPY, PG_FAILED_LOOK, 600, 600, true, true},
    {"another standby's copy began since", 1, PG_FAILED_COPY, PG_FAILED_LOOK, 900, 1200, true, false},
    {"the link broke", 1, PG_FAILED_LINK, PG_FAILED_LOOK, 10, 600, true, true},
    {"and broke again", 1, PG_FAILED_LINK, PG_FAILED_LINK, 10, NO_TURN, true, false},
    {"another primary", 2, PG_FAILED_COPY, PG_FAILED_COPY, 1, NO_TURN, true, true},
};

START_TEST(a_copy)
{
    const struct row *r = &rows[_i];
    struct pg_patience p = {0};
    instant turn = r->turn_s == NO_TURN ? instant_never() : at(r->turn_s);
    if (r->first != PG_FAILED_LOOK)
        pg_clone_backoff_failed(&p, 1, at(0), r->first, "it broke");
    if (r->second != PG_FAILED_LOOK)
        pg_clone_backoff_failed(&p, 1, at(0), r->second, "it broke");
    EXPECT_INT(pg_clone_backoff_may(&p, r->term, at(r->since_s), r->idle, turn), r->may, r);
}
END_TEST

/* What the others are told: nothing as long as copies succeed. */
START_TEST(what_the_primary_paid_for)
{
    struct pg_patience p = {0};
    pg_clone_backoff_begin(&p, 1, at(0), instant_never());
    ck_assert(instant_is_never(pg_clone_backoff_paid(&p, 1)));
    pg_clone_backoff_failed(&p, 1, at(5), PG_FAILED_COPY, "it broke");
    ck_assert_int_eq(pg_clone_backoff_paid(&p, 1).raw_ns, at(5).raw_ns);
    ck_assert(instant_is_never(pg_clone_backoff_paid(&p, 2)));
    pg_clone_backoff_begin(&p, 1, at(700), instant_never());
    ck_assert_int_eq(pg_clone_backoff_paid(&p, 1).raw_ns, at(700).raw_ns);
    pg_clone_backoff_done(&p);
    ck_assert(instant_is_never(pg_clone_backoff_paid(&p, 1)));
    pg_clone_backoff_begin(&p, 1, at(800), at(790)); /* others wait for theirs */
    ck_assert_int_eq(pg_clone_backoff_paid(&p, 1).raw_ns, at(800).raw_ns);
}
END_TEST

START_TEST(an_order_waits_for_nothing)
{
    struct pg_patience p = {0};
    pg_clone_backoff_failed(&p, 1, at(0), PG_FAILED_COPY, "it broke");
    pg_clone_backoff_order(&p, 1);
    ck_assert_int_eq(pg_clone_backoff_wait(&p, 1, at(1)), 0);
    ck_assert(pg_clone_backoff_may(&p, 1, at(1), true, at(600)));
    pg_clone_backoff_failed(&p, 1, at(1), PG_FAILED_LOOK,
                            "no room"); /* the order stands until a copy has begun */
    ck_assert(pg_clone_backoff_may(&p, 1, at(6), true, at(600)));
    pg_clone_backoff_failed(&p, 1, at(6), PG_FAILED_COPY, "it broke");
    pg_clone_backoff_order(&p, 1); /* the same one */
    ck_assert(!pg_clone_backoff_may(&p, 1, at(20), true, at(600)));
    pg_clone_backoff_order(&p, 2);
    pg_clone_backoff_done(&p);
    ck_assert(!pg_clone_backoff_may(&p, 1, at(20), true, at(600)));
}
END_TEST

START_TEST(who_does_not_answer_is_asked_again_soon)
{
    struct pg_patience p = {0};
    for (int now = 0; now < 100; now += PG_PATIENCE_REACH_S) {
        ck_assert_int_eq(pg_clone_backoff_wait(&p, 1, at(now)), 0);
        pg_clone_backoff_failed(&p, 1, at(now), PG_FAILED_REACH, "no answer");
        ck_assert_int_gt(pg_clone_backoff_wait(&p, 1, at(now)), 0);
    }
}
END_TEST

START_TEST(done)
{
    struct pg_patience p = {0};
    pg_clone_backoff_failed(&p, 1, at(0), PG_FAILED_COPY, "it broke");
    pg_clone_backoff_done(&p);
    ck_assert_int_eq(pg_clone_backoff_wait(&p, 1, at(0)), 0);
    ck_assert(pg_clone_backoff_may(&p, 1, at(0), true, instant_never()));
}
END_TEST

START_TEST(a_lost_connection_is_recognized_with_and_without_tls)
{
    ck_assert_int_eq(pg_clone_backoff_classify("error: server closed the connection unexpectedly"),
                     PG_FAILED_LINK);
    ck_assert_int_eq(
        pg_clone_backoff_classify("could not send replication command \"SHOW data_directory_mode\": "
                                  "SSL SYSCALL error: EOF detected"),
        PG_FAILED_LINK);
    ck_assert_int_eq(pg_clone_backoff_classify("could not open file \"./x\": Permission denied"),
                     PG_FAILED_COPY);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("patience");
    TCase *tcase = suite_case(suite, "patience");
    tcase_add_test(tcase, looks_grow_to_a_minute);
    tcase_add_test(tcase, copies_without_the_primary_grow_to_ten_minutes);
    tcase_add_loop_test(tcase, a_copy, 0, ROWS(rows));
    tcase_add_test(tcase, what_the_primary_paid_for);
    tcase_add_test(tcase, an_order_waits_for_nothing);
    tcase_add_test(tcase, who_does_not_answer_is_asked_again_soon);
    tcase_add_test(tcase, done);
    tcase_add_test(tcase, a_lost_connection_is_recognized_with_and_without_tls);
    return suite_run(suite);
}
