/* test_port.c: the forwarder's loop, with a fake clock, between mock clients and mock servers on loopback. */
// LINK: node/port/[!m]*.c
#define _GNU_SOURCE
#include "tests/unit/support/port_rig.h"
#include "tests/unit/support/suite.h"

START_TEST(new_primary_resets_connections_and_replays_no_statement)
{
    start_with_db1();
    struct session idle = open_session(false, DB1), busy = open_session(false, DB1);
    put_bytes(busy.client, BYTES("commit"));
    int eager = connect_client(false, BYTES(STARTUP "statement"));
    accept_packet(DB1, BYTES(STARTUP));
    advance_clock(700);
    send_route(make_route(6, DB2));
    expect_reset(idle.client);
    expect_reset(busy.client);
    int backend = accept_packet(DB2, BYTES(STARTUP));
    ck_assert(stays_silent(backend) && stays_silent(servers[DB2]));
    put_bytes(backend, BYTES(IDLE));
    expect_bytes(eager, BYTES(IDLE));
    expect_bytes(backend, BYTES("statement"));
    ck_assert_uint_eq(port.report.resets, 2);
    ck_assert_uint_eq(port.report.outage_term, 6);
    ck_assert_uint_eq(port.report.outage_ms, 700);
}

START_TEST(lower_term_is_ignored_and_same_primary_keeps_connections)
{
    start_with_db1();
    struct session s = open_session(false, DB1);
    send_route(make_route(4, DB2));
    run_query(s, BYTES(IDLE));
    send_route(make_route(6, DB1));
    run_query(s, BYTES(IDLE));
    open_session(false, DB1);
}

START_TEST(connections_outlast_time_and_the_agent)
{
    start_with_db1();
    struct session s = open_session(false, DB1);
    int slow = connect_client(false, BYTES(STARTUP)), backend = accept_packet(DB1, BYTES(STARTUP));
    close(agent);
    advance_clock(86400000);
    run_query(s, BYTES(IDLE));
    put_bytes(backend, BYTES(IDLE));
    expect_bytes(slow, BYTES(IDLE));
    open_session(false, DB1);
    ck_assert(!port.quit);
}

START_TEST(forwarder_exits_when_unused_after_a_clean_stop)
{
    const uint32_t goodbye = PORT_GOODBYE;
    start_with_db1();
    struct session s = open_session(false, DB1);
    ck_assert(port_send(agent, &goodbye, sizeof goodbye, NULL));
    close(agent);
    advance_clock(60000);
    ck_assert(!port.quit);
    close(s.backend);
    ck_assert(await_readable(s.client, TURNS_MAX));
    advance_clock(60000);
    ck_assert(port.quit);
}

START_TEST(idle_host_reports_no_outage)
{
    start_with_db1();
    open_session(false, DB1);
    advance_clock(60000);
    send_route(make_route(6, DB2));
    advance_clock(60000);
    open_session(false, DB2);
    ck_assert_uint_eq(port.report.outage_term, 0);
}

START_TEST(closed_session_is_not_the_start_of_an_outage)
{
    start_with_db1();
    struct session gone = open_session(false, DB1), busy = open_session(false, DB1);
    put_bytes(gone.client, BYTES(TERMINATE));
    expect_bytes(gone.backend, BYTES(TERMINATE));
    close(gone.backend);
    advance_clock(4000);
    put_bytes(busy.client, BYTES("query"));
    expect_bytes(busy.backend, BYTES("query"));
    advance_clock(700);
    send_route(make_route(6, DB2));
    open_session(false, DB2);
    ck_assert_uint_eq(port.report.outage_ms, 700);
}

START_TEST(outage_is_reported_although_the_clients_reconnect_elsewhere)
{
    start_with_db1();
    put_bytes(open_session(false, DB1).client, BYTES("query"));
    advance_clock(700);
    send_route(make_route(6, DB2));
    advance_clock(400);
    ck_assert_uint_eq(port.report.outage_term, 6);
    ck_assert_uint_eq(port.report.outage_ms, 700);
    send_route(make_route(7, DB1));
    advance_clock(400);
    ck_assert_uint_eq(port.report.outage_term, 6);
}

START_TEST(outage_lasts_while_the_new_primary_is_out_of_reach)
{
    start_with_db1();
    put_bytes(open_session(false, DB1).client, BYTES("query"));
    close(servers[DB2]);
    servers[DB2] = bind_loopback(&server_at[DB2]);
    advance_clock(700);
    send_route(make_route(6, DB2));
    int refused = connect_client(false, BYTES(STARTUP));
    advance_clock(WAIT_MS / 2);
    ck_assert(stays_silent(refused));
    advance_clock(WAIT_MS / 2);
    expect_error(refused, "C57P03", "db2");
    ck_assert(listen(servers[DB2], 16) == 0);
    advance_clock(_i == 0 ? 500 : 20000); /* a client that comes much later was not waiting */
    open_session(false, DB2);
    ck_assert_uint_eq(port.report.outage_ms, 700 + WAIT_MS + (_i == 0 ? 500 : 0));
}

START_TEST(outage_is_not_repeated_for_the_next_term_of_the_same_primary)
{
    start_with_db1();
    put_bytes(open_session(false, DB1).client, BYTES("query"));
    advance_clock(700);
    send_route(make_route(6, DB2));
    advance_clock(400);
    send_route(make_route(7, DB2));
    open_session(false, DB2);
    ck_assert_uint_eq(port.report.outage_term, 6);
}

START_TEST(clients_that_have_left_do_not_lengthen_the_next_outage)
{
    start_with_db1();
    put_bytes(open_session(false, DB1).client, BYTES("query"));
    close(servers[DB2]);
    advance_clock(700);
    send_route(make_route(6, DB2));
    int refused = connect_client(false, BYTES(STARTUP));
    advance_clock(WAIT_MS);
    expect_error(refused, "C57P03", "db2");
    advance_clock(5000);
    advance_clock(400);
    ck_assert_uint_eq(port.report.outage_term, 6);
    ck_assert_uint_eq(port.report.outage_ms, 700 + WAIT_MS);
    int client = connect_client(false, BYTES(STARTUP));
    advance_clock(300);
    send_route(make_route(7, DB1));
    put_bytes(accept_packet(DB1, BYTES(STARTUP)), BYTES(IDLE));
    expect_bytes(client, BYTES(IDLE));
    ck_assert_uint_eq(port.report.outage_term, 7);
    ck_assert_uint_eq(port.report.outage_ms, 300);
}

/* DB3 stands for a stale name of DB2. */
static struct port_route make_route_with_name(uint64_t term)
{
    struct port_route r = make_route(term, DB2);
    r.servers[0].addresses[r.servers[0].n_addresses++] = server_at[DB3];
    return r;
}

START_TEST(address_at_which_postgresql_answers_is_kept)
{
    start_with_db1();
    send_route(make_route_with_name(6));
    connect_client(false, BYTES(STARTUP));
    put_bytes(accept_packet(DB2, BYTES(STARTUP)), BYTES("E\0\0\0\x14SFATAL\0C57P03\0\0"));
    advance_clock(100);
    accept_packet(DB2, BYTES(STARTUP));
    ck_assert(stays_silent(servers[DB3]));
}

START_TEST(late_failure_does_not_lead_back_to_its_address)
{
    start_with_db1();
    send_route(make_route_with_name(6));
    connect_client(false, BYTES(STARTUP));
    int first = accept_packet(DB2, BYTES(STARTUP));
    connect_client(false, BYTES(STARTUP));
    int second = accept_packet(DB2, BYTES(STARTUP));
    close(first);
    close(second);
    advance_clock(100);
    accept_packet(DB3, BYTES(STARTUP));
    ck_assert(stays_silent(servers[DB2]));
}

START_TEST(new_primary_is_tried_at_its_announced_address_first)
{
    start_with_db1();
    send_route(make_route_with_name(6));
    connect_client(false, BYTES(STARTUP));
    close(accept_packet(DB2, BYTES(STARTUP)));
    run_turns();
    struct port_route r = make_route(7, DB1);
    r.promoting = true;
    send_route(r);
    send_route(make_route_with_name(8));
    advance_clock(100);
    accept_packet(DB2, BYTES(STARTUP));
    ck_assert(stays_silent(servers[DB3]));
}

START_TEST(waiting_client_gets_57p03_with_the_reason)
{
    start_with_db1();
    struct port_route r = make_route(6, DB2);
    r.promoting = true;
    send_route(r);
    int client = connect_client(false, BYTES(SSL_REQUEST));
    advance_clock(WAIT_MS - 100);
    ck_assert(stays_silent(client) && stays_silent(servers[DB2]));
    ck_assert_uint_eq(port.report.waiting, 1);
    advance_clock(100);
    expect_bytes(client, BYTES("N"));
    put_bytes(client, BYTES(STARTUP));
    expect_error(client, "C57P03", "\"db2\" was elected and is still being promoted");
}

START_TEST(client_waits_through_an_upgrade)
{
    start_with_db1();
    struct port_route r = make_route(6, DB1);
    r.upgrading = 1;
    send_route(r);
    int client = connect_client(false, BYTES(STARTUP));
    advance_clock((port_time)10 * WAIT_MS);
    ck_assert(stays_silent(client) && stays_silent(servers[DB1]));
    if (_i == 0) { /* The upgrade never ends. */
        advance_clock(600000);
        expect_error(client, "C57P03", "a major upgrade or a restore is in progress");
        return;
    }
    if (_i == 1) { /* The primary is lost, and the usual wait begins. */
        r = make_route(7, DB2);
        r.promoting = true;
        send_route(r);
        advance_clock(WAIT_MS - 100);
        ck_assert(stays_silent(client));
        advance_clock(100);
        expect_error(client, "C57P03", "is still being promoted");
        return;
    }
    send_route(make_route(6, DB1));
    accept_packet(DB1, BYTES(STARTUP));
}

START_TEST(server_that_is_starting_up_is_tried_again)
{
    start_with_db1();
    int client = connect_client(false, BYTES(SSL_REQUEST)), backend = accept_packet(DB1, BYTES(SSL_REQUEST));
    put_bytes(backend, BYTES("N"));
    expect_bytes(client, BYTES("N"));
    put_bytes(client, BYTES(STARTUP));
    expect_bytes(backend, BYTES(STARTUP));
    put_bytes(backend, BYTES("E\0\0\0\x13SFATAL\0C57P03\0\0"));
    ck_assert(stays_silent(client));
    advance_clock(50);
    put_bytes(accept_packet(DB1, BYTES(STARTUP)), BYTES("E\0\0\0\x13SFATAL\0C28000\0\0"));
    expect_error(client, "C28000", "FATAL");
}

START_TEST(full_port_refuses_clearly_and_still_passes_cancel_requests)
{
    start_port(1);
    send_route(make_route(5, DB1));
    struct session s = open_session(false, DB1);
    expect_error(connect_client(false, BYTES(STARTUP)), "C53300", "The limit is 1 ");
    connect_client(false, BYTES(CANCEL));
    accept_packet(DB1, BYTES(CANCEL));
    run_query(s, BYTES(IDLE));
}

START_TEST(other_protocols_are_closed)
{
    char byte;
    start_with_db1();
    int client = connect_client(false, BYTES("GET / HT"));
    ck_assert(await_readable(client, TURNS_MAX) && recv(client, &byte, 1, 0) == 0);
    ck_assert(stays_silent(servers[DB1]));
}

START_TEST(drain_lets_transactions_finish_and_holds_the_rest)
{
    start_with_db1();
    struct session idle = open_session(false, DB1), busy = open_session(false, DB1);
    run_query(open_session(false, DB1), BYTES(IN_BLOCK)); /* too old to be waited for */
    advance_clock(5000);
    run_query(busy, BYTES(IN_BLOCK));
    struct port_route r = make_route(5, DB1);
    r.hold_ms = 3000;
    send_route(r);
    connect_client(false, BYTES(STARTUP));
    put_bytes(idle.client, BYTES("begin"));
    run_query(busy, BYTES(IN_BLOCK));
    ck_assert(!port.report.drained);
    run_query(busy, BYTES(IDLE));
    ck_assert(port.report.drained && stays_silent(idle.backend) && stays_silent(servers[DB1]));
    if (_i == 0) /* the switchover is undone */
        send_route(make_route(5, DB1));
    else /* no more news comes */
        advance_clock(3000);
    expect_bytes(idle.backend, BYTES("begin"));
    accept_packet(DB1, BYTES(STARTUP));
}

START_TEST(drain_holds_a_session_only_once_it_is_half_a_second_old)
{
    start_with_db1();
    struct session s = open_session(false, DB1);
    struct port_route r = make_route(5, DB1);
    r.hold_ms = 3000;
    send_route(r);

    run_query(s, BYTES(IDLE));
    advance_clock(499);
    run_query(s, BYTES(IDLE));

    advance_clock(1);
    put_bytes(s.client, BYTES("begin"));
    ck_assert(stays_silent(s.backend));
}

START_TEST(drain_lets_a_pipelined_transaction_commit)
{
    start_with_db1();
    struct session s = open_session(false, DB1);
    run_query(s, BYTES(IDLE)); /* the client has sent DISCARD ALL and BEGIN together */
    put_bytes(s.backend, BYTES(IN_BLOCK));
    expect_bytes(s.client, BYTES(IN_BLOCK));
    struct port_route r = make_route(5, DB1);
    r.hold_ms = 3000;
    send_route(r);
    ck_assert(!port.report.drained);
    run_query(s, BYTES(IDLE));
    ck_assert(port.report.drained);
}

START_TEST(rejected_packet_is_the_error_of_its_client_only)
{
    static char oversized[10100] = "\0\0\x27\x74\0\3\0\0";
    start_with_db1();
    int client =
        _i ? connect_client(false, oversized, sizeof oversized) : connect_client(false, BYTES(HELLO));
    for (int i = 0; i < 3; i++) {
        ck_assert(await_readable(servers[DB1], TURNS_MAX));
        int backend = accept(servers[DB1], NULL, NULL);
        ck_assert(await_readable(backend, TURNS_MAX));
        close(backend);
        advance_clock(20);
        ck_assert_int_eq(port.primary->error, 0);
    }
    expect_end(client);
    open_session(false, DB1);
}

START_TEST(direct_tls_client_waits_for_the_successor_of_a_dead_server)
{
    start_with_db1();
    int client = connect_client(false, BYTES(HELLO));
    close(accept_packet(DB1, BYTES(HELLO)));
    close(servers[DB1]);
    for (int i = 0; i < 10; i++)
        advance_clock(50);
    ck_assert(stays_silent(client));
    send_route(make_route(6, DB2));
    accept_packet(DB2, BYTES(HELLO));
}

START_TEST(hello_in_several_records_is_passed_whole)
{
#define FIRST_RECORD  "\x16\3\1\0\2\1\0"
#define SECOND_RECORD "\x16\3\1\0\4\0\4bo"
#define THIRD_RECORD  "\x16\3\1\0\2dy"
    start_with_db1();
    int client = connect_client(false, BYTES(FIRST_RECORD SECOND_RECORD));
    ck_assert(stays_silent(servers[DB1]));
    put_bytes(client, BYTES(THIRD_RECORD "early data"));
    accept_packet(DB1, BYTES(FIRST_RECORD SECOND_RECORD THIRD_RECORD));
}

START_TEST(half_closed_client_is_served_only_at_once)
{
    start_with_db1();
    struct port_route r = make_route(5, DB1);
    r.hold_ms = _i ? 3000 : 0;
    send_route(r);
    int client = connect_client(false, BYTES(STARTUP "statement"));
    shutdown(client, SHUT_WR);
    if (_i) {
        advance_clock(50);
        send_route(make_route(6, DB2));
        ck_assert(stays_silent(servers[DB2]) && port.n_connections == 0);
        return;
    }
    int backend = accept_packet(DB1, BYTES(STARTUP));
    put_bytes(backend, BYTES(IDLE));
    expect_bytes(backend, BYTES("statement"));
    expect_end(backend);
    expect_bytes(client, BYTES(IDLE));
}

START_TEST(drain_pauses_an_encrypted_session_after_each_answer)
{
    start_with_db1();
    struct session s = open_tls_session(false, DB1);
    advance_clock(500);
    struct port_route r = make_route(5, DB1);
    r.hold_ms = 3000;
    send_route(r);
    put_bytes(s.client, BYTES("commit"));
    expect_bytes(s.backend, BYTES("commit"));
    advance_clock(4);
    put_bytes(s.backend, BYTES("secret"));
    expect_bytes(s.client, BYTES("secret"));
    put_bytes(s.client, BYTES("begin"));
    advance_clock(3);
    ck_assert(stays_silent(s.backend));
    advance_clock(1);
    expect_bytes(s.backend, BYTES("begin"));
}

START_TEST(outage_includes_connections_that_were_refused_under_tls)
{
    start_with_db1();
    struct port_route r = make_route(5, DB1);
    r.doubted = true;
    send_route(r);
    for (int i = 0; i < 3; i++) {
        close(open_tls_session(false, DB1).backend);
        advance_clock(1000);
    }
    send_route(make_route(6, DB2));
    open_session(false, DB2);
    ck_assert_uint_eq(port.report.outage_ms, 3000);
}

START_TEST(forwarder_of_a_removed_cluster_frees_its_addresses)
{
    const uint32_t kind = PORT_SOCKET_FILE;
    char path[] = "/tmp/pgmesh-test-port-XXXXXX";
    const struct port_fds file = {1, {mkstemp(path)}};
    start_with_db1();
    ck_assert(port_send(agent, &kind, sizeof kind, &file));
    struct session s = open_session(false, DB1);
    close(agent);
    advance_clock(1000);
    ck_assert(unlink(path) == 0 && port.n_listeners == 2);
    advance_clock(500);
    ck_assert_int_eq(port.n_listeners, 0);
    run_query(s, BYTES(IDLE));
}

int main(void)
{
    Suite *suite = suite_create("port");
    TCase *t = suite_case(suite, "port");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, new_primary_resets_connections_and_replays_no_statement);
    tcase_add_test(t, lower_term_is_ignored_and_same_primary_keeps_connections);
    tcase_add_test(t, connections_outlast_time_and_the_agent);
    tcase_add_test(t, forwarder_exits_when_unused_after_a_clean_stop);
    tcase_add_test(t, idle_host_reports_no_outage);
    tcase_add_test(t, closed_session_is_not_the_start_of_an_outage);
    tcase_add_loop_test(t, outage_lasts_while_the_new_primary_is_out_of_reach, 0, 2);
    tcase_add_test(t, outage_is_not_repeated_for_the_next_term_of_the_same_primary);
    tcase_add_test(t, clients_that_have_left_do_not_lengthen_the_next_outage);
    tcase_add_test(t, address_at_which_postgresql_answers_is_kept);
    tcase_add_test(t, late_failure_does_not_lead_back_to_its_address);
    tcase_add_test(t, new_primary_is_tried_at_its_announced_address_first);
    tcase_add_test(t, waiting_client_gets_57p03_with_the_reason);
    tcase_add_loop_test(t, client_waits_through_an_upgrade, 0, 3);
    tcase_add_test(t, server_that_is_starting_up_is_tried_again);
    tcase_add_test(t, full_port_refuses_clearly_and_still_passes_cancel_requests);
    tcase_add_test(t, other_protocols_are_closed);
    tcase_add_loop_test(t, drain_lets_transactions_finish_and_holds_the_rest, 0, 2);
    tcase_add_test(t, drain_holds_a_session_only_once_it_is_half_a_second_old);
    tcase_add_test(t, drain_lets_a_pipelined_transaction_commit);
    tcase_add_loop_test(t, rejected_packet_is_the_error_of_its_client_only, 0, 2);
    tcase_add_test(t, direct_tls_client_waits_for_the_successor_of_a_dead_server);
    tcase_add_test(t, hello_in_several_records_is_passed_whole);
    tcase_add_loop_test(t, half_closed_client_is_served_only_at_once, 0, 2);
    tcase_add_test(t, drain_pauses_an_encrypted_session_after_each_answer);
    tcase_add_test(t, outage_includes_connections_that_were_refused_under_tls);
    tcase_add_test(t, forwarder_of_a_removed_cluster_frees_its_addresses);
    tcase_add_test(t, outage_is_reported_although_the_clients_reconnect_elsewhere);
    return suite_run(suite);
}
