/* test_port_readers.c: which standby a reader gets, and when it has to leave. */
// LINK: node/port/[!m]*.c
#define _GNU_SOURCE
#include "tests/unit/support/port_rig.h"
#include "tests/unit/support/suite.h"

START_TEST(readers_prefer_the_local_site_and_leave_an_unfit_standby_when_idle)
{
    start_with_db1();
    open_session(true, DB1);
    struct port_route r = make_route(5, DB1);
    add_server(&r, DB2, false);
    add_server(&r, DB3, true);
    send_route(r);
    struct session idle = open_session(true, DB3), busy = open_session(true, DB3);
    run_query(busy, BYTES(IN_BLOCK));
    connect_client(true, BYTES(CANCEL));
    close(accept_packet(DB1, BYTES(CANCEL)));
    close(accept_packet(DB3, BYTES(CANCEL)));
    r.n_servers = 2;
    send_route(r);
    open_session(true, DB2);
    run_query(idle, BYTES(IDLE));
    answer_probes(DB3, 12000);
    expect_end(idle.client);
    run_query(busy, BYTES(IN_BLOCK));
    close(servers[DB3]);
    advance_clock(2000);
    expect_reset(busy.client);
}

static struct port_route start_with_standbys(int n)
{
    start_with_db1();
    struct port_route r = make_route(5, DB1);
    for (int id = DB2; id < DB2 + n; id++)
        add_server(&r, id, false);
    send_route(r);
    return r;
}

START_TEST(lag_cuts_no_encrypted_reader_that_works)
{
    static char rows[8192 + 22];
    start_with_standbys(1);
    struct session idle = open_tls_session(true, DB2), busy = open_tls_session(true, DB2),
                   waiting = open_tls_session(true, DB2), exporting = open_tls_session(true, DB2);
    put_bytes(waiting.client, BYTES("query"));
    put_bytes(exporting.client, BYTES("query"));
    put_bytes(exporting.backend, rows, sizeof rows);
    ck_assert_int_eq(recv(exporting.client, rows, sizeof rows, MSG_WAITALL), sizeof rows);
    send_route(make_route(5, DB1));
    for (int i = 0; i < 3; i++) {
        answer_probes(DB2, 25000);
        run_query(busy, BYTES("secret"));
    }
    expect_end(idle.client);
    ck_assert(stays_silent(waiting.client) && stays_silent(exporting.client));
}

START_TEST(readers_leave_a_frozen_standby)
{
    start_with_standbys(1);
    struct session plain = open_session(true, DB2), tls = open_tls_session(true, DB2);
    put_bytes(plain.client, BYTES("query"));
    put_bytes(tls.client, BYTES("query"));
    send_route(make_route(5, DB1));
    advance_clock(8000);
    ck_assert(stays_silent(plain.client) && stays_silent(tls.client));
    advance_clock(3000);
    expect_reset(plain.client);
    expect_reset(tls.client);
}

/* Each further connection could be a cancel request for the first one. */
START_TEST(encrypted_readers_share_a_standby_and_plain_ones_spread)
{
    struct port_route r = start_with_standbys(1);
    struct session first = open_tls_session(true, DB2);
    add_server(&r, DB3, false);
    send_route(r);
    open_tls_session(true, DB2);
    open_session(true, DB3);
    r.servers[2].is_local = true;
    send_route(r);
    open_tls_session(true, DB3);
    put_bytes(first.client, BYTES("query"));
    expect_bytes(first.backend, BYTES("query"));
    advance_clock(1000);
    open_tls_session(true, DB2);
}

/* The pool replaces its one session again and again, and the old one always has a statement running. */
START_TEST(busy_encrypted_pool_returns_to_the_near_standby)
{
    bool has_long_statements = _i;
    struct port_route r = start_with_standbys(1);
    struct session old = open_tls_session(true, DB2);
    add_server(&r, DB3, false);
    r.servers[2].is_local = true;
    send_route(r);

    put_bytes(old.client, BYTES("query"));
    expect_bytes(old.backend, BYTES("query"));
    if (has_long_statements) {
        advance_clock(1000);
        struct session detour = open_tls_session(true, DB2);
        close(old.backend);
        expect_end(old.client);
        put_bytes(detour.client, BYTES("query"));
        expect_bytes(detour.backend, BYTES("query"));
        advance_clock(1000);
    }
    open_tls_session(true, DB3);
}

static void expect_stale_refusal(void)
{
    int client = connect_client(true, BYTES(STARTUP));
    advance_clock(WAIT_MS);
    expect_error(client, "57P03", "local_port_max_staleness");
    ck_assert(stays_silent(servers[DB1]) && stays_silent(servers[DB2]));
}

START_TEST(stale_readers_are_refused_only_beyond_a_limit)
{
    max_staleness_ms = _i ? 30000 : 0;
    struct port_route r = start_with_standbys(1);
    if (max_staleness_ms != 0) /* The host has had no news yet. */
        expect_stale_refusal();

    r.fresh_until = fake_now + 2000;
    send_route(r);
    ck_assert_int_eq(port.report.stale_since, 0);
    advance_clock(31900);
    ck_assert_int_eq(port.report.stale_since, r.fresh_until);
    struct session old = open_session(true, DB2);

    /* An agent that has restarted has forgotten its news. */
    port_time stale_since = r.fresh_until;
    r.fresh_until = 0;
    send_route(r);
    advance_clock(100);
    ck_assert_int_eq(port.report.stale_since, stale_since);
    if (max_staleness_ms != 0)
        expect_stale_refusal();
    else
        open_session(true, DB2);
    run_query(old, BYTES(IDLE));
    open_session(false, DB1);

    connect_client(true, BYTES(STARTUP));
    r.fresh_until = fake_now + 2000;
    send_route(r);
    accept_packet(DB2, BYTES(STARTUP));
}

int main(void)
{
    Suite *suite = suite_create("port_readers");
    TCase *t = suite_case(suite, "port_readers");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, readers_prefer_the_local_site_and_leave_an_unfit_standby_when_idle);
    tcase_add_test(t, lag_cuts_no_encrypted_reader_that_works);
    tcase_add_test(t, readers_leave_a_frozen_standby);
    tcase_add_test(t, encrypted_readers_share_a_standby_and_plain_ones_spread);
    tcase_add_loop_test(t, busy_encrypted_pool_returns_to_the_near_standby, 0, 2);
    tcase_add_loop_test(t, stale_readers_are_refused_only_beyond_a_limit, 0, 2);
    return suite_run(suite);
}
