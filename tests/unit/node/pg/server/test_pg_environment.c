/* What of the agent's environment PostgreSQL gets. */
// LINK: node/pg/server/pg_environment.c
#include "node/pg/server/pg_environment.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct row {
    const char *name, *given, *wanted; /* wanted: "" when nothing of that name is to be there */
} rows[] = {
    {"what the unit says", "AWS_REGION=eu-central-1", "AWS_REGION=eu-central-1"},
    {"a tool's own, which begins like libpq's", "PGBACKREST_STANZA=orders", "PGBACKREST_STANZA=orders"},
    {"its path", "PATH=/opt/bin", "PATH=/opt/bin"},
    {"a path, where none is given", "X=1",
     "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
    {"the home of PostgreSQL's user, not of the agent's", "HOME=/root", "HOME=/var/lib/postgresql"},
    {"the user", "USER=root", "USER=postgres"},
    {"its other name", "LOGNAME=root", "LOGNAME=postgres"},
    {"the language", "LANG=de_DE.UTF-8", "LANG=de_DE.UTF-8"},
    {"messages that the agent can read", "LC_MESSAGES=de_DE.UTF-8", "LC_MESSAGES=C"},
    {"also where all is set", "LC_ALL=de_DE.UTF-8", "LANG=de_DE.UTF-8"},
    {"and that itself is not", "LC_ALL=de_DE.UTF-8", "LC_ALL="},
    {"libpq's variables", "PGHOSTADDR=10.0.0.1", "PGHOSTADDR="},
    {"the one with an underscore", "PGCONNECT_TIMEOUT=1", "PGCONNECT_TIMEOUT="},
    {"the guard's", "PGMESH_GUARD_PAGE=3", "PGMESH_GUARD_PAGE="},
    {"systemd's", "NOTIFY_SOCKET=/run/x", "NOTIFY_SOCKET="},
};

START_TEST(one_variable)
{
    static struct pg_environment e;
    const struct row *row = &rows[_i];
    char *from[] = {(char *)row->given, NULL};
    size_t name = strcspn(row->wanted, "=") + 1;
    const char *found = NULL;
    int times = 0;
    pg_environment_make(&e, from, "postgres", "/var/lib/postgresql");
    for (const char *const *p = e.of; *p; p++)
        if (strncmp(*p, row->wanted, name) == 0) {
            found = *p;
            times++;
        }
    EXPECT_INT(times, row->wanted[name] ? 1 : 0, row);
    if (found)
        EXPECT_TEXT(found, row->wanted, row);
}
END_TEST

START_TEST(too_much_is_left_out)
{
    static struct pg_environment e;
    static char *from[2 * PG_ENVIRONMENT_MAX + 1];
    static char huge[PG_ENVIRONMENT_TEXT];
    for (int i = 0; i < 2 * PG_ENVIRONMENT_MAX; i++)
        from[i] = "X=1";
    memset(huge, 'h', sizeof huge - 1);
    pg_environment_make(&e, from, "postgres", huge);
    ck_assert_str_eq(e.of[0], "USER=postgres");
    ck_assert_ptr_null(e.of[PG_ENVIRONMENT_MAX]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_environment");
    TCase *tcase = suite_case(suite, "environment");
    tcase_add_loop_test(tcase, one_variable, 0, ROWS(rows));
    tcase_add_test(tcase, too_much_is_left_out);
    return suite_run(suite);
}
