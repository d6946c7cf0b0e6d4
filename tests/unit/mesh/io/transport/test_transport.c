/* The transport on loopback: a known key passes and speaks for its member, any other is refused and counted. */
#define _GNU_SOURCE
#include "mesh/wire/frame.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/transport/transport.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/suite.h"
#include "tests/unit/support/transport_ends.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <zmq.h>

START_TEST(a_known_key_speaks_for_its_member)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(ends[A].got > 0, B, A);
    ck_assert_int_eq(ends[A].from, id_of(B));
    ck_assert_uint_eq(ends[A].len, 5);
    ck_assert_int_eq(ends[A].first, 'h');
    ck_assert_uint_eq(counted(A).refused_key, 0);
    /* The echo says that this very link works; A has no address of B and sends nothing. */
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    ck_assert_int_eq(transport_link_up(ends[A].transport, id_of(B)), -1);
    transport_send(ends[A].transport, id_of(B), (const uint8_t *)"x", 1, clock_now());
    transport_send(ends[A].transport, 77, (const uint8_t *)"x", 1, clock_now());
    ck_assert_uint_eq(counted(A).sent, 0);
}
END_TEST

/* Opens end i with one peer, A, at a host name and at A's port. */
static void open_named_end(int i, const char *listen, uint16_t port)
{
    struct transport_options o = {.key = &ends[i].key, .n_listen = 1, .n_peers = 1, .silence = span_ms(silence_ms)};
    o.listen[0].port = port;
    strcpy(o.listen[0].host, listen);
    o.peers[0] = (struct transport_peer){.id = id_of(A), .n = 1, .addresses = {{"localhost", transport_port(ends[A].transport, 0)}}};
    memcpy(o.peers[0].key, ends[A].key.public, KEY_SIZE);
    ends[i].transport = transport_open(ends[i].hub, &o, &problem);
    ck_assert_msg(ends[i].transport != NULL, "%s", problem.fact);
}

START_TEST(a_name_leads_only_where_the_key_answers)
{
    char ip[ADDRESS_IP_SIZE];
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_named_end(B, "127.0.0.1", 0);
    open_named_end(C, "127.0.0.2", transport_port(ends[A].transport, 0)); /* an impostor, with another key */
    struct transport *t = ends[B].transport;
    /* The name would lead to A if anybody resolved it. */
    transport_name_try(t, id_of(A), "localhost", "127.0.0.2");
    AWAIT(counted(B).rebuilt >= 2, B, A);
    ck_assert_int_eq(transport_name_link(t, id_of(A), "localhost", ip), NAME_LINK_DOWN);
    ck_assert(ip[0] == '\0' && ends[A].got == 0);

    transport_name_try(t, id_of(A), "localhost", "127.0.0.1");
    AWAIT(transport_name_link(t, id_of(A), "localhost", ip) == NAME_LINK_UP, B, A);
    ck_assert_str_eq(ip, "127.0.0.1");

    transport_name_try(t, id_of(A), "localhost", "127.0.0.2");
    AWAIT(ends[A].got > 100, B, A);
    transport_name_link(t, id_of(A), "localhost", ip);
    ck_assert_str_eq(ip, "127.0.0.1");
    ck_assert_uint_eq(ends[C].got, 0);
}
END_TEST

START_TEST(an_unknown_key_is_refused_and_counted)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0); /* knows B only */
    open_end(C, A, ends[A].key.public, A, 0, 0);
    AWAIT(counted(A).refused_key > 0, C, A);
    ck_assert_uint_eq(ends[A].got, 0);
    ck_assert_uint_eq(counted(C).sent, 0);
}
END_TEST

/* B's place with C's key, and C's with B's: the key decides who speaks, not the configuration of the one who speaks. */
START_TEST(swapped_keys_are_refused)
{
    struct key b = ends[B].key;
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    ends[B].key = ends[C].key;
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(counted(A).refused_key > 0, B, A);
    ck_assert_uint_eq(ends[A].got, 0);
    ends[C].key = b;
    open_end(C, A, ends[A].key.public, A, 0, 0);
    AWAIT(ends[A].got > 0, C, A);
    ck_assert_int_eq(ends[A].from, id_of(B));
}
END_TEST

/* Who expects another key at the other end does not talk to this one. */
START_TEST(a_server_with_another_key_gets_nothing)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[C].key.public, A, 0, 0);
    open_end(C, A, ends[A].key.public, A, 0, 0);
    AWAIT(counted(A).refused_key > 0, C, A); /* time in which B's handshakes came as well */
    for (int i = 0; i < 20; i++) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        serve();
    }
    ck_assert_uint_eq(ends[A].got, 0);
    ck_assert_uint_eq(counted(B).sent, 0);
}
END_TEST

static void *plain_socket(void *context)
{
    char endpoint[64];
    int zero = 0, port = transport_port(ends[A].transport, 0);
    void *socket = zmq_socket(context, ZMQ_DEALER);
    zmq_setsockopt(socket, ZMQ_LINGER, &zero, sizeof zero);
    snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%d", port);
    ck_assert_int_eq(zmq_connect(socket, endpoint), 0);
    return socket;
}

START_TEST(nobody_comes_in_without_a_key)
{
    void *context = zmq_ctx_new(), *socket;
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    socket = plain_socket(context);
    zmq_send(socket, "hello", 5, ZMQ_DONTWAIT);
    AWAIT(ends[A].got > 3, B, A);
    ck_assert_uint_eq(counted(A).refused_sender, 0); /* it never came so far */
    ck_assert_int_eq(ends[A].from, id_of(B));
    zmq_close(socket);
    zmq_ctx_term(context);
}
END_TEST

START_TEST(who_sends_too_much_is_cut_down)
{
    open_end(A, B, ends[B].key.public, -1, 1, 3); /* a burst of three, then one a second */
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(counted(A).refused_rate > 20, B, A);
    ck_assert_uint_ge(ends[A].got, 3);
    ck_assert_uint_lt(ends[A].got, counted(A).refused_rate);
}
END_TEST

START_TEST(a_giant_ends_the_connection_not_the_program)
{
    static uint8_t giant[FRAME_MAX + 100];
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(ends[A].got > 0, B, A);
    transport_send(ends[B].transport, id_of(A), giant, sizeof giant, clock_now());
    uint64_t before = ends[A].got;
    AWAIT(ends[A].got > before + 2, B, A);
    ck_assert_uint_eq(ends[A].len, 5);
    ck_assert_uint_eq(counted(A).refused_size, 0); /* it was not even read */
    do {
        transport_send(ends[B].transport, id_of(A), giant, FRAME_MAX + 1, clock_now());
        serve();
    } while (counted(A).refused_size == 0);
    memset(giant, 'g', sizeof giant);
    do {
        transport_send(ends[B].transport, id_of(A), giant, FRAME_MAX, clock_now());
        serve();
    } while (ends[A].len != FRAME_MAX);
    ck_assert_int_eq(ends[A].first, 'g');
}
END_TEST

/* The other end goes away and comes back at the same place: without a hand the link stands again. */
START_TEST(a_link_comes_back)
{
    struct transport_options o = {.key = &ends[A].key, .n_listen = 1, .n_peers = 1, .silence = span_ms(200)};
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    strcpy(o.listen[0].host, "127.0.0.1");
    o.listen[0].port = transport_port(ends[A].transport, 0);
    o.peers[0].id = id_of(B);
    memcpy(o.peers[0].key, ends[B].key.public, KEY_SIZE);
    transport_close(&ends[A].transport);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == -1, B, A);
    ends[A].got = 0;
    while ((ends[A].transport = transport_open(ends[A].hub, &o, &problem)) == NULL)
        poll(NULL, 0, 5); /* the closed socket leaves its port a moment later */
    AWAIT(ends[A].got > 0 && transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
}
END_TEST

/* The program at the other end hangs while its kernel and its I/O thread answer: the link is down all the same. */
START_TEST(a_hanging_program_is_no_link)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    while (transport_link_up(ends[B].transport, id_of(A)) == 0 || counted(B).rebuilt == 0) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        transport_tend(ends[B].transport, clock_now());
        poll(NULL, 0, 5);
    }
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
}
END_TEST

/* Who has no connection of its own, or not yet, answers by the one that the peer has made. */
START_TEST(an_answer_comes_by_the_peers_own_connection)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    transport_send(ends[A].transport, id_of(B), (const uint8_t *)"there", 5, clock_now());
    ck_assert_uint_eq(counted(A).sent_back, 0); /* nothing of B came yet: there is no way */
    while (ends[B].got == 0) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        transport_send(ends[A].transport, id_of(B), (const uint8_t *)"there", 5, clock_now());
        serve();
    }
    ck_assert_int_eq(ends[B].from, id_of(A));
    ck_assert_uint_eq(ends[B].len, 5);
    ck_assert_int_eq(ends[B].first, 't');
    ck_assert_uint_gt(counted(A).sent_back, 0);
    ck_assert_int_eq(transport_link_up(ends[A].transport, id_of(B)), -1);
}
END_TEST

/* ... also one that has long been silent, whose peer lost its connection just now. */
START_TEST(an_answer_by_a_link_that_nobody_polls_is_found)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    for (int64_t end = clock_wall_us() + 4000000; clock_wall_us() < end;) { /* longer than it is watched */
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        serve();
    }
    ck_assert_uint_eq(ends[B].got, 0);
    while (ends[B].got < 2) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        transport_send(ends[A].transport, id_of(B), (const uint8_t *)"there", 5, clock_now());
        serve();
    }
    ck_assert_int_eq(ends[B].first, 't');
}
END_TEST

/* A program that hangs for a moment while a peer sends and goes must not be ended by libzmq: with its queue full it stops
 * reading the connection, and 4.3.4 asserts when a ZMTP heartbeat falls due on one that failed in that state. */
START_TEST(a_hanging_program_outlives_its_peers)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    for (int i = 0; i < 300; i++) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        poll(NULL, 0, 1);
    }
    transport_close(&ends[B].transport);
    poll(NULL, 0, 2000); /* time is what it is about */
    ends[A].got = 0;
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    ck_assert_uint_gt(ends[A].got, 0);
}
END_TEST

/* In front of the C library: a sweep of the descriptors begins with the third, and nobody else asks for the protocol. */
static int sweeps;
int getsockopt(int fd, int level, int option, void *value, socklen_t *n)
{
    sweeps += fd == 3 && level == SOL_SOCKET && option == SO_PROTOCOL;
    return (int)syscall(SYS_getsockopt, fd, level, option, value, n);
}
int setsockopt(int fd, int level, int option, const void *value, socklen_t n)
{
    bool rto = level == IPPROTO_TCP && option == 45; /* a kernel that does not know it is swept once only */
    return rto ? 0 : (int)syscall(SYS_setsockopt, fd, level, option, value, n);
}

static instant at_ms(int64_t ms)
{
    return (instant){(1000 + ms) * 1000000, (1000 + ms) * 1000000};
}

/* Three clusters in one process, each with a peer that is not there: their links are made anew again and again, and the
 * descriptors are swept for all of them together. */
START_TEST(descriptors_are_swept_once_for_all_clusters)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    for (int i = B; i <= C; i++) {
        open_end(i, A, ends[A].key.public, A, 0, 0);
        transport_send(ends[i].transport, id_of(A), (const uint8_t *)"hello", 5, at_ms(0));
    }
    ck_assert_int_eq(sweeps, 0);
    transport_tend(ends[A].transport, at_ms(0));
    ck_assert_int_eq(sweeps, 1);
    for (int ms = 1; ms < 250; ms++)
        for (int i = A; i <= C; i++)
            transport_tend(ends[i].transport, at_ms(ms));
    ck_assert_int_eq(sweeps, 1);
    transport_tend(ends[A].transport, at_ms(250)); /* what the others had wanted meanwhile */
    ck_assert_int_eq(sweeps, 2);
    transport_tend(ends[A].transport, at_ms(600)); /* nobody has wanted anything since */
    ck_assert_int_eq(sweeps, 2);
}
END_TEST

START_TEST(few_frames_are_echoed)
{
    silence_ms = 60000;
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(ends[A].got > 100 && transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    ck_assert_uint_le(counted(A).echoes, 3); /* one for each connection */
}
END_TEST

/* A frame that has arrived when this returns, unless a link is being made anew. */
static void say_once(int from, int to)
{
    uint64_t got = ends[to].got;
    transport_send(ends[from].transport, id_of(to), (const uint8_t *)"hello", 5, held);
    for (int i = 0; i < 200 && ends[to].got == got; i++)
        serve();
}

START_TEST(who_says_that_it_hears_us_need_not_echo)
{
    open_end(A, C, ends[C].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    struct transport_peer b = peer_of(B, B, &ends[B].key, NULL);
    ck_assert(transport_add(ends[A].transport, &b, &problem));
    held = clock_now();
    for (uint64_t quiet = 0, echoes = 0; quiet < 30; echoes = counted(A).echoes + counted(B).echoes) {
        held = instant_add(held, span_ms(100));
        say_once(A, B);
        say_once(B, A);
        bool up = transport_link_up(ends[A].transport, id_of(B)) == 0;
        quiet = up && echoes == counted(A).echoes + counted(B).echoes ? quiet + 1 : 0;
    }
    /* B goes on speaking, and takes nothing in any more. */
    struct transport *deaf = ends[B].transport;
    ends[B].transport = NULL;
    for (int beat = 0; beat < 25; beat++) { /* longer than any echo is waited for */
        uint64_t got = ends[A].got;
        held = instant_add(held, span_ms(100));
        transport_send(ends[A].transport, id_of(B), (const uint8_t *)"hello", 5, held);
        transport_send(deaf, id_of(A), (const uint8_t *)"hello", 5, held);
        for (int i = 0; i < 200 && ends[A].got == got; i++)
            serve();
    }
    ends[B].transport = deaf;
    ck_assert_int_eq(transport_link_up(ends[A].transport, id_of(B)), -1);
}
END_TEST

/* As "listen = 0.0.0.0:7400,[::]:7400" asks. */
START_TEST(any_address_of_both_families)
{
    struct transport_options o = {.key = &ends[A].key, .n_listen = 1, .silence = span_ms(200)};
    strcpy(o.listen[0].host, "::");
    ends[B].transport = transport_open(ends[B].hub, &o, &problem);
    if (ends[B].transport == NULL)
        return; /* no IPv6 here */
    o.listen[0].port = o.listen[1].port = transport_port(ends[B].transport, 0);
    transport_close(&ends[B].transport);
    transport_hub_close(&ends[B].hub); /* its port is free only now */
    strcpy(o.listen[1].host, "0.0.0.0");
    o.n_listen = 2;
    ends[A].transport = transport_open(ends[A].hub, &o, &problem);
    ck_assert_msg(ends[A].transport != NULL, "%s", problem.fact);
}
END_TEST

START_TEST(an_address_in_use_is_told)
{
    struct transport_options o = {.key = &ends[B].key, .n_listen = 1, .silence = span_ms(200)};
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    strcpy(o.listen[0].host, "127.0.0.1");
    o.listen[0].port = transport_port(ends[A].transport, 0);
    ck_assert_ptr_null(transport_open(ends[B].hub, &o, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "could not listen on 127.0.0.1:"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("transport");
    TCase *tcase = suite_case(suite, "transport");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_known_key_speaks_for_its_member);
    tcase_add_test(tcase, an_unknown_key_is_refused_and_counted);
    tcase_add_test(tcase, a_name_leads_only_where_the_key_answers);
    tcase_add_test(tcase, swapped_keys_are_refused);
    tcase_add_test(tcase, a_server_with_another_key_gets_nothing);
    tcase_add_test(tcase, nobody_comes_in_without_a_key);
    tcase_add_test(tcase, who_sends_too_much_is_cut_down);
    tcase_add_test(tcase, a_giant_ends_the_connection_not_the_program);
    tcase_add_test(tcase, a_link_comes_back);
    tcase_add_test(tcase, a_hanging_program_is_no_link);
    tcase_add_test(tcase, an_answer_comes_by_the_peers_own_connection);
    tcase_add_test(tcase, an_answer_by_a_link_that_nobody_polls_is_found);
    tcase_add_test(tcase, a_hanging_program_outlives_its_peers);
    tcase_add_test(tcase, few_frames_are_echoed);
    tcase_add_test(tcase, who_says_that_it_hears_us_need_not_echo);
    tcase_add_test(tcase, descriptors_are_swept_once_for_all_clusters);
    tcase_add_test(tcase, any_address_of_both_families);
    tcase_add_test(tcase, an_address_in_use_is_told);
    return suite_run(suite);
}
