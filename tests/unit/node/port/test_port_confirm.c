/* The forwarder opens a writer's session only on a confirmed primary. */
// LINK: node/port/[!m]*.c
#define _GNU_SOURCE
#include "tests/unit/support/port_rig.h"
#include "tests/unit/support/suite.h"

static int member;

static void start_with_member(port_time vouched_ms)
{
    start_port(100);
    struct port_route r = make_route(5, DB1);
    socklen_t size = sizeof r.confirmation.member;
    r.confirmation = (struct port_confirmation){
        .vouched_until = fake_now + vouched_ms, .member = server_at[DB1], .question = "db1?", .required = 1};
    r.confirmation.member.v4.sin_port = 0;
    member = socket(AF_INET, SOCK_DGRAM, 0);
    ck_assert(bind(member, &r.confirmation.member.any, size) == 0);
    ck_assert(getsockname(member, &r.confirmation.member.any, &size) == 0);
    send_route(r);
}

struct question {
    union port_address from;
    uint8_t bytes[PORT_QUESTION_SIZE + 9];
};

static struct question take_question(void)
{
    struct question q;
    socklen_t size = sizeof q.from;
    ck_assert(await_readable(member, TURNS_MAX));
    ck_assert_int_eq(recvfrom(member, q.bytes, sizeof q.bytes, 0, &q.from.any, &size),
                     PORT_QUESTION_SIZE + 8);
    ck_assert_str_eq((const char *)q.bytes, "db1?");
    return q;
}

static void answer_question(struct question q, bool is_primary)
{
    q.bytes[PORT_QUESTION_SIZE + 8] = is_primary;
    ck_assert_int_eq(sendto(member, q.bytes + PORT_QUESTION_SIZE, 9, 0, &q.from.any, sizeof q.from), 9);
    run_turns();
}

static int connect_with_tls(void)
{
    int client = connect_client(false, BYTES(SSL_REQUEST));
    put_bytes(accept_packet(DB1, BYTES(SSL_REQUEST)), BYTES("S"));
    return client;
}

START_TEST(only_an_answer_to_a_later_question_confirms_a_connection)
{
    start_with_member(0);
    int first = connect_with_tls();
    struct question early = take_question();
    int second = connect_with_tls();
    take_question(); /* it is lost */
    ck_assert(stays_silent(first));
    answer_question(early, true);
    expect_bytes(first, BYTES("S"));
    ck_assert(stays_silent(second));
    advance_clock(100);
    answer_question(take_question(), true);
    expect_bytes(second, BYTES("S"));
}

START_TEST(word_of_the_agent_ends_with_time_with_the_agent_and_with_a_denial)
{
    start_with_member(2000);
    struct session s = open_session(false, DB1);
    answer_question(take_question(), _i != 2);
    if (_i == 0)
        advance_clock(2000);
    else if (_i == 1)
        close(agent);
    int client = connect_client(false, BYTES(STARTUP));
    put_bytes(accept_packet(DB1, BYTES(STARTUP)), BYTES(IDLE));
    for (int i = 0; i < 15; i++)
        advance_clock(100);
    ck_assert(stays_silent(client));
    advance_clock(WAIT_MS);
    expect_error(client, "C57P03", "confirms that server \"db1\" is the primary");
    run_query(s, BYTES(IDLE));
}

START_TEST(a_member_that_never_answers_stops_no_session_until_it_denies)
{
    start_with_member(0);
    int first = connect_with_tls();
    struct question late = take_question();
    ck_assert(stays_silent(first));
    for (int i = 0; i < 12; i++)
        advance_clock(100);
    expect_bytes(first, BYTES("S"));
    expect_bytes(connect_with_tls(), BYTES("S"));
    answer_question(late, false);
    ck_assert(stays_silent(connect_with_tls()));
}

int main(void)
{
    Suite *suite = suite_create("port_confirm");
    TCase *t = suite_case(suite, "port_confirm");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, only_an_answer_to_a_later_question_confirms_a_connection);
    tcase_add_loop_test(t, word_of_the_agent_ends_with_time_with_the_agent_and_with_a_denial, 0, 3);
    tcase_add_test(t, a_member_that_never_answers_stops_no_session_until_it_denies);
    return suite_run(suite);
}
