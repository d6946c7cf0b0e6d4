/* What stands behind a STORE waits until it is on disk, also where a thread of its own writes it. */
#define _GNU_SOURCE
#include "mesh/core/state/core_state.h"
#include "mesh/core/state/core_state.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/util/clock.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <fcntl.h>
#include <poll.h>

static struct loop loop;
static struct station the_station, *const station = &the_station;
static char seen[16]; /* for each effect that reached the hand, the last byte of the store at that time */
static int n_seen;

static void look_at_store(void *arg, const struct routing *route)
{
    size_t n;
    (void)arg, (void)route;
    const char *bytes = scratch_read("state/store", &n);
    seen[n_seen++] = bytes[n - 1];
}

static void look_at_sample(void *arg, const struct pg_sample *sample, bool may_scrub, uint16_t warm_list)
{
    (void)sample, (void)may_scrub, (void)warm_list;
    look_at_store(arg, NULL);
}

/* A letter is a STORE of that letter, a dot is something that others see, and "!" is the same without waiting. */
static void step_with(const char *effects)
{
    loop.effects->n = 0;
    for (const char *at = effects; *at; at++) {
        uint8_t *bytes = &loop.effects->arena[at - effects];
        *bytes = (uint8_t)*at;
        loop.effects->e[loop.effects->n++] = (struct effect){.kind = *at < 'a' ? EFFECT_ROUTE : EFFECT_STORE,
                                                             .at_once = *at == '!',
                                                             .bytes = bytes,
                                                             .len = 1,
                                                             .vote.number = *bytes};
    }
    station_perform(station);
    memset(loop.effects, 0xff, sizeof *loop.effects); /* the step of another cluster */
}

/* Returns the number that the core would be told, or 0. */
static uint64_t finish_write(void)
{
    struct vote_summary stored;
    while (workers_collect(loop.writers) == NULL)
        poll(&(struct pollfd){.fd = workers_get_fd(loop.writers), .events = POLLIN}, 1, -1);
    return station_finish_write(station, &stored) ? stored.number : 0;
}

static void setup(void)
{
    struct problem problem;
    keys_begin();
    scratch_open();
    n_seen = 0;
    memset(seen, 0, sizeof seen);
    loop = (struct loop){.effects = malloc(sizeof *loop.effects), .writers = workers_open(1, 1, true)};
    static struct core core;
    *station = (struct station){.loop = &loop,
                                .core = &core,
                                .running = true,
                                .writes_later = true,
                                .hand = {.route = look_at_store, .taken = look_at_sample}};
    ck_assert(store_open(&station->store, scratch_path("state"), &problem));
    ck_assert(store_save(&station->store, (const uint8_t *)"0", 1, &problem));
}

static void teardown(void)
{
    store_close(&station->store);
    free(loop.effects);
    workers_close(&loop.writers);
    scratch_close();
}

START_TEST(effects_wait_for_the_newest_of_the_stores_that_wait)
{
    step_with(".a.");
    step_with("b.");
    step_with("c.");
    station_confirm_sample(station, &(struct pg_sample){0});
    ck_assert_str_eq(seen, "0");
    ck_assert_uint_eq(finish_write(), 'a');
    ck_assert_str_eq(seen, "0a");
    ck_assert_uint_eq(finish_write(), 'c');
    step_with(".");
    ck_assert_str_eq(seen, "0acccc");
    ck_assert_ptr_null(station->writing);
}
END_TEST

/* To open a pipe is to wait for its reader, and it cannot be flushed. */
START_TEST(a_vote_that_hangs_and_then_fails_is_never_given)
{
    ck_assert_int_eq(mkfifo(scratch_path("state/store.tmp"), 0600), 0);
    step_with("a.");
    step_with("b.!");
    ck_assert_str_eq(seen, "0");
    int reader = open(scratch_path("state/store.tmp"), O_RDONLY);
    ck_assert_uint_eq(finish_write(), 0);
    close(reader);
    ck_assert(!station->running && station->end == LOOP_FAILED && station->writing == NULL);
    ck_assert_int_eq(station->waiting.n, 0);
    look_at_store(NULL, NULL);
    ck_assert_str_eq(seen, "00");
}
END_TEST

/* The conversion fails in the second run, which must cost neither the member nor its vote. */
START_TEST(only_votes_wait_for_a_conversion)
{
    uint8_t vote = 0;
    size_t n = 0;

    if (_i == 1)
        ck_assert_int_eq(chmod(scratch_path("state/store"), 0644), 0);
    station->unsteady_at = instant_add(clock_now(), span_ms(600000));
    station_tend_store(station, clock_now());
    step_with(".a.");
    ck_assert_int_eq(n_seen, 1);

    ck_assert_uint_eq(finish_write(), 0);
    ck_assert_int_eq(n_seen, 1);
    ck_assert_uint_eq(finish_write(), 'a');
    ck_assert(n_seen == 2 && station->running && station->store.has_slots);

    atomic_store(&loop.stop, true);
    station_tend_store(station, clock_now());
    finish_write();
    ck_assert_int_eq(store_load(&station->store, &vote, 1, &n, NULL), STORE_GOOD);
    ck_assert(vote == 'a' && !station->store.has_slots);
}
END_TEST

START_TEST(a_full_queue_loses_only_its_oldest_frames)
{
    struct effect_queue q = {0};
    effect_queue_add(&q, &(struct effect){.kind = EFFECT_SYNC});
    for (uint64_t i = 0; i < 1000; i++) {
        effect_queue_add(&q, &(struct effect){.kind = EFFECT_SEND, .term = i});
        effect_queue_add(&q, &(struct effect){.kind = EFFECT_GOAL, .term = i});
    }
    ck_assert_int_eq(q.n, EFFECT_QUEUE_MAX);
    ck_assert_int_eq(q.first->effect.kind, EFFECT_SYNC);
    ck_assert_uint_eq(q.first->next->effect.term, 1000 - (EFFECT_QUEUE_MAX - 2));
    effect_queue_discard(&q, EFFECT_SEND);
    ck_assert_int_eq(q.n, 2);
    ck_assert_uint_eq(q.first->next->effect.term, 999);
    effect_queue_clear(&q);
}
END_TEST

START_TEST(writes_of_two_files_build_no_backlog)
{
    struct effect_queue q = {0};
    for (uint64_t i = 0; i < 100; i++)
        effect_queue_add(&q, &(struct effect){.kind = i % 2 ? EFFECT_STORE : EFFECT_STORE_RISKS, .term = i});
    ck_assert_int_eq(q.n, EFFECT_QUEUE_WRITES);
    ck_assert_uint_eq(q.first->next->next->effect.term, 98);
    ck_assert_uint_eq(q.first->next->next->next->effect.term, 99);
    effect_queue_clear(&q);
}
END_TEST

static int n_orders;
static void count_lease(void *arg, instant until, uint64_t term)
{
    (void)arg, (void)until, (void)term;
    n_orders++;
}

static void count_goal(void *arg, const struct pg_goal *goal)
{
    (void)arg, (void)goal;
    n_orders++;
}

static void count_sync(void *arg, const struct pg_sync_order *order)
{
    (void)arg, (void)order;
    n_orders++;
}

START_TEST(an_urgent_goal_discards_those_that_wait)
{
    station->hand.goal = count_goal;
    n_orders = 0;
    step_with("a");
    loop.effects->n = 2;
    loop.effects->e[0] = (struct effect){.kind = EFFECT_GOAL};
    loop.effects->e[1] = (struct effect){.kind = EFFECT_GOAL, .at_once = true};
    station_perform(station);
    ck_assert_int_eq(n_orders, 1);
    finish_write();
    ck_assert_int_eq(n_orders, 1);
}
END_TEST

/* Frames that the station has handed to its transport, whether a connection took them or not. */
static uint64_t count_frames(void)
{
    struct transport_counters counters;
    transport_count(station->transport, &counters);
    return counters.sent + counters.send_failed;
}

/* Gives the station one peer, which listens on the loopback interface. Returns the peer's end. */
static struct transport *connect_peer(struct transport_hub *own_hub, struct transport_hub *peer_hub)
{
    static struct core core = {.n_members = 1};
    static struct key own_key, peer_key;
    struct problem problem;
    keys_generate(&own_key, NULL);
    keys_generate(&peer_key, NULL);
    struct transport_options options = {
        .key = &peer_key, .n_listen = 1, .listen = {{.host = "127.0.0.1"}}, .silence = span_ms(200)};
    struct transport *peer = transport_open(peer_hub, &options, &problem);
    ck_assert_msg(peer != NULL, "%s", problem.fact);

    options.key = &own_key;
    options.n_peers = 1;
    options.peers[0] = (struct transport_peer){.id = 2, .n = 1, .addresses = {options.listen[0]}};
    options.peers[0].addresses[0].port = transport_port(peer, 0);
    memcpy(options.peers[0].key, peer_key.public, KEY_SIZE);
    station->transport = transport_open(own_hub, &options, &problem);
    ck_assert_msg(station->transport != NULL, "%s", problem.fact);
    core.members[0].id = options.peers[0].id;
    station->core = &core;
    return peer;
}

/* The four rows: the store is written by a thread or at once, and that works or fails. */
START_TEST(votes_and_orders_follow_only_a_store_that_worked)
{
    static const enum effect_kind kinds[] = {EFFECT_STORE, EFFECT_SEND, EFFECT_LEASE, EFFECT_GOAL,
                                             EFFECT_SYNC};
    bool on_thread = _i & 1, fails = _i & 2;
    struct problem problem;
    struct transport_hub *own_hub = transport_hub_open(1, false, &problem);
    struct transport_hub *peer_hub = transport_hub_open(1, false, &problem);
    ck_assert(own_hub != NULL && peer_hub != NULL);
    struct transport *peer = connect_peer(own_hub, peer_hub);
    station->hand = (struct loop_hand){.lease = count_lease, .goal = count_goal, .sync = count_sync};
    n_orders = 0;
    if (fails)
        ck_assert_int_eq(mkdir(scratch_path("state/store.tmp"), 0700), 0);

    loop.effects->n = 0;
    loop.effects->arena[0] = 'v';
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        loop.effects->e[loop.effects->n++] =
            (struct effect){.kind = kinds[i], .to = 1, .bytes = loop.effects->arena, .len = 1};
    station->writes_later = on_thread;
    station_perform(station);
    if (on_thread) {
        ck_assert_uint_eq(count_frames(), 0);
        ck_assert_int_eq(n_orders, 0);
        finish_write();
    }
    ck_assert_uint_eq(count_frames(), fails ? 0 : 1);
    ck_assert_int_eq(n_orders, fails ? 0 : 3);
    ck_assert(station->running == !fails);

    transport_close(&station->transport);
    transport_close(&peer);
    transport_hub_close(&own_hub);
    transport_hub_close(&peer_hub);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("station_effects");
    TCase *tcase = suite_case(suite, "flush");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, effects_wait_for_the_newest_of_the_stores_that_wait);
    tcase_add_loop_test(tcase, only_votes_wait_for_a_conversion, 0, 2);
    tcase_add_test(tcase, a_full_queue_loses_only_its_oldest_frames);
    tcase_add_test(tcase, writes_of_two_files_build_no_backlog);
    tcase_add_test(tcase, an_urgent_goal_discards_those_that_wait);
    tcase_add_test(tcase, a_vote_that_hangs_and_then_fails_is_never_given);
    tcase_add_loop_test(tcase, votes_and_orders_follow_only_a_store_that_worked, 0, 4);
    return suite_run(suite);
}
