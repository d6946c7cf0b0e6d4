/* A passfile that an editor has saved: libpq finds the password in it. */
// LINK: node/connect/pg_link.c
#define _GNU_SOURCE
#include "node/connect/pg_link.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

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

int main(void)
{
    Suite *suite = suite_create("pg_link");
    TCase *all = suite_case(suite, "passfile");
    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, passwords_are_found, 0, ROWS(rows));
    return suite_run(suite);
}
