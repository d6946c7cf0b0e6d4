/* The forwarder gives no encrypted connection to a server that has crashed and not yet exited. */
// LINK: node/port/[!m]*.c
#define _GNU_SOURCE
#include "tests/unit/support/port_rig.h"
#include "tests/unit/support/suite.h"

#define PING     "\0\0\0\x1a\0\3\0\0user\0pgmesh_ping\0\0"
#define RECOVERY "E\0\0\0\x13SFATAL\0C57P03\0\0"
#define NO_RULE  "E\0\0\0\x13SFATAL\0C28000\0\0"
#define PASSWORD "R\0\0\0\x08\0\0\0\3"
#define ALERT    "24 bytes that end TLS..."
#define WARNING  "terminating connection because of crash of another server process"

static void end_session(struct session s, const char *last_words)
{
    put_bytes(s.client, BYTES("request"));
    expect_bytes(s.backend, BYTES("request"));
    if (*last_words != '\0') {
        put_bytes(s.backend, last_words, strlen(last_words));
        expect_bytes(s.client, last_words, strlen(last_words));
    }
    close(s.backend);
    expect_end(s.client);
}

static void expect_handshake(int client, int server)
{
    put_bytes(accept_packet(server, BYTES(SSL_REQUEST)), BYTES("S"));
    expect_bytes(client, BYTES("S"));
}

/* The backend that was killed says nothing, and the others send a warning. */
START_TEST(a_client_waits_for_the_next_primary_after_a_crash)
{
    start_with_db1();
    end_session(open_tls_session(false, DB1), _i == 0 ? "" : WARNING);

    int client = connect_client(false, BYTES(SSL_REQUEST));
    for (int i = 0; i < 2; i++) {
        put_bytes(accept_packet(DB1, BYTES(PING)), BYTES(RECOVERY));
        ck_assert(stays_silent(client));
        advance_clock(20);
    }
    send_route(make_route(6, DB2));
    expect_handshake(client, DB2);
}

START_TEST(a_reader_avoids_a_standby_that_has_crashed)
{
    start_port(100);
    struct port_route r = make_route(5, DB1);
    add_server(&r, DB2, false);
    send_route(r);
    end_session(open_tls_session(true, DB2), WARNING);

    int client = connect_client(true, BYTES(SSL_REQUEST));
    put_bytes(accept_packet(DB2, BYTES(PING)), BYTES(RECOVERY));
    expect_handshake(client, DB1);
}

START_TEST(a_healthy_server_gets_one_ping_however_slowly_it_answers)
{
    start_with_db1();
    end_session(open_tls_session(false, DB1), WARNING);

    int client = connect_client(false, BYTES(SSL_REQUEST));
    int ping = accept_packet(DB1, BYTES(PING));
    advance_clock(2 * (port_time)WAIT_MS);
    if (_i == 0)
        put_bytes(ping, BYTES(PASSWORD));
    else
        put_bytes(ping, BYTES(NO_RULE));
    expect_handshake(client, DB1);
    open_tls_session(false, DB1);
}

START_TEST(sessions_that_keep_being_ended_starve_no_client)
{
    start_with_db1();
    struct session first = open_tls_session(false, DB1), second = open_tls_session(false, DB1);
    end_session(first, WARNING);

    int client = connect_client(false, BYTES(SSL_REQUEST));
    ck_assert(send(accept_packet(DB1, BYTES(PING)), BYTES(PASSWORD), 0) > 0);
    put_bytes(second.client, BYTES("request"));
    close(second.backend);
    expect_handshake(client, DB1);
}

START_TEST(other_ends_and_other_clients_cause_no_ping)
{
    start_with_db1();
    end_session(open_tls_session(false, DB1), ALERT);
    end_session(open_session(false, DB1), WARNING);

    struct session s = open_tls_session(false, DB1);
    close(s.client);
    expect_end(s.backend);
    close(s.backend);
    run_turns();

    end_session(open_tls_session(false, DB1), WARNING);
    open_session(false, DB1);
}

int main(void)
{
    Suite *suite = suite_create("port_ping");
    TCase *t = suite_case(suite, "port_ping");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, a_client_waits_for_the_next_primary_after_a_crash, 0, 2);
    tcase_add_test(t, a_reader_avoids_a_standby_that_has_crashed);
    tcase_add_loop_test(t, a_healthy_server_gets_one_ping_however_slowly_it_answers, 0, 2);
    tcase_add_test(t, sessions_that_keep_being_ended_starve_no_client);
    tcase_add_test(t, other_ends_and_other_clients_cause_no_ping);
    return suite_run(suite);
}
