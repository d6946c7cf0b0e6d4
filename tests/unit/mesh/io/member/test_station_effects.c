/* What stands behind a STORE waits until it is on disk, also where a thread of its own writes it. */
#define _GNU_SOURCE
#include "mesh/core/state/core_state.h"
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
    station_perform(station, on_thread);
    if (on_thread) {
        await_flush();
        ck_assert_uint_eq(count_frames(), 0);
        ck_assert_int_eq(n_orders, 0);
        station_perform_held(station);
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
    tcase_add_test(tcase, effects_keep_their_order_around_flushes);
    tcase_add_test(tcase, a_vote_that_hangs_and_then_fails_is_never_given);
    tcase_add_loop_test(tcase, votes_and_orders_follow_only_a_store_that_worked, 0, 4);
    return suite_run(suite);
}
