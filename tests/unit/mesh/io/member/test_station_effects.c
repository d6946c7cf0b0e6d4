/* What stands behind a STORE waits until it is on disk, also where a thread of its own writes it. */
#define _GNU_SOURCE
#include "mesh/io/crypto/keys.h"
#include "mesh/io/member/loop_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <fcntl.h>

enum { NUMBER = 1 };

static struct loop loop;
static struct station stations[NUMBER + 1], *const station = &stations[NUMBER];
static char seen[8]; /* for each effect that reached the hand, the last byte of the store at that time */
static int n_seen;

static void look_at_store(void *arg, const struct routing *route)
{
    size_t n;
    (void)arg, (void)route;
    const char *bytes = scratch_read("state/store", &n);
    seen[n_seen++] = bytes[n - 1];
}

/* A letter is a STORE of that letter, a dot something that others see. */
static void step_with(const char *effects)
{
    loop.effects->n = 0;
    for (const char *at = effects; *at; at++) {
        uint8_t *bytes = &loop.effects->arena[at - effects];
        *bytes = (uint8_t)*at;
        loop.effects->e[loop.effects->n++] =
            (struct effect){.kind = *at == '.' ? EFFECT_ROUTE : EFFECT_STORE, .bytes = bytes, .len = 1};
    }
    station_perform(station, true);
    memset(loop.effects, 0xff, sizeof *loop.effects); /* the step of another cluster */
}

static void await_flush(void)
{
    int number = 0;
    ck_assert_int_eq(read(loop.flushed[0], &number, sizeof number), sizeof number);
    ck_assert_int_eq(number, NUMBER);
    ck_assert(store_flush_is_over(station->flush));
}

static void setup(void)
{
    struct problem problem;
    keys_begin();
    scratch_open();
    n_seen = 0;
    memset(seen, 0, sizeof seen);
    loop = (struct loop){.n = NUMBER + 1, .stations = stations, .effects = malloc(sizeof *loop.effects)};
    *station = (struct station){.loop = &loop, .running = true, .hand = {.route = look_at_store}};
    ck_assert_int_eq(pipe(loop.flushed), 0);
    ck_assert(store_open(&station->store, scratch_path("state"), &problem));
    ck_assert(store_save(&station->store, (const uint8_t *)"0", 1, &problem));
}

static void teardown(void)
{
    store_close(&station->store);
    free(loop.effects);
    free(loop.spare);
    scratch_close();
}

START_TEST(effects_keep_their_order_around_flushes)
{
    step_with(".a.b..");
    await_flush();
    ck_assert_str_eq(seen, "0");
    ck_assert(!station_is_ready(station));
    station_perform_held(station);
    await_flush();
    ck_assert_str_eq(seen, "0a");
    station_perform_held(station);
    ck_assert_str_eq(seen, "0abb");
    ck_assert(station_is_ready(station));
}
END_TEST

/* To open a pipe is to wait for its reader, and it cannot be flushed. */
START_TEST(a_vote_that_hangs_and_then_fails_is_never_given)
{
    ck_assert_int_eq(mkfifo(scratch_path("state/store.tmp"), 0600), 0);
    step_with("a.b.");
    ck_assert(!store_flush_is_over(station->flush));
    int reader = open(scratch_path("state/store.tmp"), O_RDONLY);
    await_flush();
    close(reader);
    station_perform_held(station);
    ck_assert_str_eq(seen, "");
    ck_assert(!station->running && station->end == LOOP_FAILED && station->flush == NULL);
    look_at_store(NULL, NULL);
    ck_assert_str_eq(seen, "0");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("station_effects");
    TCase *tcase = suite_case(suite, "flush");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, effects_keep_their_order_around_flushes);
    tcase_add_test(tcase, a_vote_that_hangs_and_then_fails_is_never_given);
    return suite_run(suite);
}
