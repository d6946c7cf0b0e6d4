/* libpq finds the password in a passfile that an editor has saved, and a wait ends at its nearest limit. */
// LINK: node/connect/pg_link.c
#define _GNU_SOURCE
#include "mesh/io/util/clock.h"
#include "node/connect/pg_link.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <poll.h>

static const struct row {
    const char *name, *text, *password;
} rows[] = {
    {"as it was made", "*:*:*:pgmesh_observer:secret\n", "secret"},
    {"with a byte-order mark", "\xef\xbb\xbf*:*:*:pgmesh_observer:secret\n", "secret"},
    {"and CR LF", "\xef\xbb\xbf*:*:*:pgmesh_observer:secret\r\n", "secret"},
    {"somebody else's", "\xef\xbb\xbf*:*:*:pgmesh:secret\n", ""},
};

START_TEST(passwords_are_found)
{
    const struct row *row = &rows[_i];
    const char *keys[] = {"host", "user", "passfile", NULL};
    const char *values[] = {scratch, "pgmesh_observer", scratch_path("pg.pass"),
                            NULL}; /* no socket is there */
    scratch_write("pg.pass", row->text, strlen(row->text), 0600);
    PGconn *c = pg_link_begin(keys, values, false);
    ck_assert_ptr_nonnull(c);
    EXPECT_TEXT(PQpass(c) ? PQpass(c) : "", row->password, row);
    PQfinish(c);
}
END_TEST

static const struct limit {
    const char *name;
    int total_ms, step_ms;
} limits[] = {
    {"no limit for a step", 100, 0},
    {"the step ends first", 60000, 100},
    {"the whole ends first", 100, 60000},
};

START_TEST(a_silent_server_costs_the_shorter_limit)
{
    const struct limit *row = &limits[_i];
    const long long began_ms = clock_ms();
    const struct pg_link_wait wait = {
        .end = instant_add(clock_now(), span_ms(row->total_ms)), .wake = -1, .step_ms = row->step_ms};

    ck_assert(!pg_link_await(-1, POLLIN, &wait));
    EXPECT_INT(clock_ms() - began_ms >= 90 && clock_ms() - began_ms < 30000, true, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_link");
    TCase *all = suite_case(suite, "passfile");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, passwords_are_found, 0, ROWS(rows));
    tcase_add_loop_test(all, a_silent_server_costs_the_shorter_limit, 0, ROWS(limits));
    return suite_run(suite);
}
