/* How often pgmesh-http asks the member for the parameters of the whole cluster. */
// LINK: mesh/http/model/snapshot.c
#include "mesh/http/model/snapshot.h"
#include "mesh/http/model/member.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/suite.h"

static struct snapshot snapshot;
static member_take *take;
static int questions;

/* In place of member.c: the test answers. */
bool member_ask(struct member_line *line, json_t *request, int64_t timeout_ms, member_take *taker, void *arg,
                instant now)
{
    (void)line, (void)timeout_ms, (void)arg, (void)now;
    json_decref(request);
    take = taker;
    questions++;
    return true;
}

static void told(void *arg, struct snapshot *s)
{
    (void)arg, (void)s;
}

static void want(instant now)
{
    json_t *answer = json_pack("{s:[]}", "parameters");
    if (!snapshot_asked_parameters(&snapshot, now)) {
        snapshot_want_parameters(&snapshot, now);
        take(&snapshot, answer, NULL);
    }
    ck_assert(snapshot_asked_parameters(&snapshot, now));
    json_decref(answer);
}

START_TEST(many_readers_ask_the_member_ten_times_a_second)
{
    instant now = instant_add(instant_never(), span_ms(5000));
    ck_assert(snapshot_open(&snapshot, NULL, told, NULL));
    for (int ms = 0; ms < 1000; ms++)
        want(instant_add(now, span_ms(ms)));
    ck_assert_int_eq(questions, 10);
}
END_TEST

START_TEST(what_was_set_is_asked_for_anew)
{
    instant now = instant_add(instant_never(), span_ms(5000)), set = instant_add(now, span_ms(1));
    ck_assert(snapshot_open(&snapshot, NULL, told, NULL));
    want(now);
    snapshot_outdate(&snapshot, set);
    want(set);
    ck_assert_int_eq(questions, 2);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("snapshot");
    TCase *tcase = suite_case(suite, "snapshot");
    tcase_add_test(tcase, many_readers_ask_the_member_ten_times_a_second);
    tcase_add_test(tcase, what_was_set_is_asked_for_anew);
    return suite_run(suite);
}
