/* One link: when it counts as up, by the echoes that come. */
#include "mesh/io/transport/transport_link.h"
#include "tests/unit/support/suite.h"

#include <zmq.h>

static instant at_ms(int64_t ms)
{
    return (instant){(1000 + ms) * 1000000, (1000 + ms) * 1000000};
}

/* A link to a peer of the test's own making, at times of its own making: echoes come when it says. */
struct paced {
    void *context, *peer;
    struct link_identity identity;
    struct link link;
};

static bool paced_send(struct paced *p, int64_t ms)
{
    return link_send(&p->link, &p->identity, (const uint8_t *)"x", 1, MARK_NONE, at_ms(ms));
}

static bool paced_up(struct paced *p, int64_t ms)
{
    zmq_msg_t frame;
    zmq_msg_init(&frame);
    while (link_wants_echo(&p->link, &p->identity, at_ms(ms)) &&
           link_listen(&p->link, &p->identity, &frame, at_ms(ms)))
        ck_abort_msg("an echo was taken for a frame");
    zmq_msg_close(&frame);
    return link_is_up(&p->link, &p->identity, at_ms(ms));
}

static void paced_open(struct paced *p)
{
    *p = (struct paced){.context = zmq_ctx_new(), .identity = {.silence = span_ms(200), .poll = -1}};
    p->peer = zmq_socket(p->context, ZMQ_DEALER);
    p->link.socket = zmq_socket(p->context, ZMQ_DEALER);
    ck_assert_int_eq(zmq_bind(p->peer, "inproc://peer"), 0);
    ck_assert_int_eq(zmq_connect(p->link.socket, "inproc://peer"), 0);
    ck_assert(!paced_up(p, 0)); /* nothing is known */
    ck_assert(paced_send(p, 0));
    ck_assert_int_eq(zmq_send(p->peer, "", 1, 0), 1);
    ck_assert(paced_up(p, 1));
}

static void paced_close(struct paced *p)
{
    int zero = 0;
    zmq_setsockopt(p->link.socket, ZMQ_LINGER, &zero, sizeof zero);
    link_close(&p->link, &p->identity);
    zmq_setsockopt(p->peer, ZMQ_LINGER, &zero, sizeof zero);
    zmq_close(p->peer);
    zmq_ctx_term(p->context);
}

START_TEST(silence_counts_from_a_frame_that_wants_an_echo)
{
    struct paced p;
    paced_open(&p);
    ck_assert(paced_send(&p, 60)); /* follows on one that was echoed: gets none */
    ck_assert(paced_up(&p, 1000));
    ck_assert(paced_send(&p, 1000));
    ck_assert(paced_send(&p, 1150)); /* the first one counts */
    ck_assert(paced_up(&p, 1200));
    ck_assert(!paced_up(&p, 1201));
    paced_close(&p);
}
END_TEST

/* An echo may take longer than a silence, if it has before: the path is slow, not broken. */
START_TEST(a_slow_path_is_a_link)
{
    struct paced p;
    bool stayed = true;
    paced_open(&p);
    for (int64_t round = 1; round <= 20; round++) {
        ck_assert(paced_send(&p, 1000 * round));
        for (int ms = 50; ms < 300; ms += 50)
            stayed = paced_up(&p, 1000 * round + ms);
        ck_assert(round > 1 || !stayed);
        ck_assert_int_eq(zmq_send(p.peer, "", 1, 0), 1);
        ck_assert(paced_up(&p, 1000 * round + 300));
    }
    ck_assert(stayed);
    paced_close(&p);
}
END_TEST

START_TEST(an_echo_that_waits_is_taken_in_before_a_link_is_judged)
{
    struct paced p;
    paced_open(&p);
    ck_assert(paced_send(&p, 200));
    ck_assert_int_eq(zmq_send(p.peer, "", 1, 0), 1);
    ck_assert(paced_up(&p, 5000));
    ck_assert(paced_send(&p, 5000));
    ck_assert(!paced_up(&p, 5201));
    ck_assert_int_eq(zmq_send(p.peer, "", 1, 0), 1);
    ck_assert(paced_up(&p, 5300)); /* late, and yet it works */
    paced_close(&p);
}
END_TEST

/* Sends a frame that wants no echo, and returns the mark with which it arrives. */
static uint8_t send_quietly(struct paced *p, int64_t ms)
{
    uint8_t part[2], mark = MARK_NONE;
    int more;
    size_t size = sizeof more;
    while (zmq_recv(p->peer, part, sizeof part, ZMQ_DONTWAIT) >= 0) {
    }
    ck_assert(link_send(&p->link, &p->identity, (const uint8_t *)"x", 1, MARK_HEARD | MARK_QUIET, at_ms(ms)));
    ck_assert_int_eq(zmq_recv(p->peer, part, sizeof part, 0), 1);
    ck_assert_int_eq(zmq_getsockopt(p->peer, ZMQ_RCVMORE, &more, &size), 0);
    if (more)
        ck_assert_int_eq(zmq_recv(p->peer, &mark, 1, 0), 1);
    return mark;
}

static void echo_with(struct paced *p, uint8_t byte, int64_t ms)
{
    ck_assert_int_eq(zmq_send(p->peer, &byte, 1, 0), 1);
    ck_assert(paced_up(p, ms));
}

START_TEST(marks_go_only_to_a_peer_that_reads_them)
{
    struct paced p;
    paced_open(&p);
    ck_assert_uint_eq(send_quietly(&p, 1000), MARK_NONE);
    echo_with(&p, ECHO_READS_MARKS, 1150);
    ck_assert_uint_eq(send_quietly(&p, 2000), MARK_HEARD | MARK_QUIET);
    ck_assert(paced_up(&p, 3000)); /* no echo is missing */
    ck_assert(paced_send(&p, 3000));
    ck_assert_uint_eq(send_quietly(&p, 3050), MARK_HEARD); /* one is */
    echo_with(&p, 0, 3150);                                /* it was put back to an older version */
    ck_assert_uint_eq(send_quietly(&p, 4000), MARK_NONE);
    paced_close(&p);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("transport_link");
    TCase *tcase = suite_case(suite, "link");
    tcase_add_test(tcase, a_slow_path_is_a_link);
    tcase_add_test(tcase, silence_counts_from_a_frame_that_wants_an_echo);
    tcase_add_test(tcase, an_echo_that_waits_is_taken_in_before_a_link_is_judged);
    tcase_add_test(tcase, marks_go_only_to_a_peer_that_reads_them);
    return suite_run(suite);
}
