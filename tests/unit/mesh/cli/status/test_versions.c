/* Which versions of PostgreSQL, and of the hosts' libraries, "pgmesh ready" warns of. */
// LINK: mesh/cli/status/versions.c mesh/cli/common/output.c
#include "mesh/cli/status/versions.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct row {
    const char *name;
    int primary, standby; /* server_version_num */
    const char *sorts, *standby_sorts;
    const char *said; /* the only finding's words; NULL: there is none */
} rows[] = {
    {"good ones", 150018, 150018, "", "", NULL},
    {"not known yet", 0, 0, "", "", NULL},
    {"the last 15 whose commits may not wait", 150012, 150013, "", "",
     "db1: PostgreSQL 15.12 may not wait for standbys right after a start: acknowledged commits can be lost; upgrade "
     "it to 15.13 or newer"},
    {"the last such 16, a standby", 160009, 160008, "", "", "db2: PostgreSQL 16.8 may not wait"},
    {"the last such 17", 170004, 170005, "", "", "upgrade it to 17.5 or newer"},
    {"18 never had it", 180000, 180000, "", "", NULL},
    {"a standby that gets stuck", 150016, 150018, "", "",
     "db2: PostgreSQL 15.18 can get stuck as a standby if the primary runs an older minor version; upgrade it to 15.19 or newer"},
    {"it does not as a primary", 150018, 150016, "", "", NULL},
    {"nor behind one whose version is not known", 0, 150018, "", "", NULL},
    {"one order of text", 170010, 170010, "libc 2.36", "libc 2.36", NULL},
    {"two", 170010, 170010, "libc 2.36", "libc 2.41",
     "db2 sorts text with libc 2.41, but the primary uses libc 2.36"},
    {"the standby's is not known", 170010, 170010, "libc 2.36", "", NULL},
};

START_TEST(findings)
{
    static struct view v;
    const struct row *r = &rows[_i];
    json_t *answer =
        json_pack("{s:s, s:s, s:[{s:s, s:s, s:s, s:b, s:i, s:s}, {s:s, s:s, s:s, s:b, s:i, s:s}]}", "self",
                  "db1", "primary", "db1", "members", "name", "db1", "role", "database", "state", "up",
                  "ready", 1, "server_version_num", r->primary, "collation_version", r->sorts, "name", "db2",
                  "role", "database", "state", "up", "streaming", 1, "server_version_num", r->standby,
                  "collation_version", r->standby_sorts);
    view_read(&v, answer);
    json_t *list = versions_findings(&v);
    ck_assert_msg(json_array_size(list) == (r->said != NULL), "%s: %zu findings", r->name,
                  json_array_size(list));
    if (r->said != NULL)
        ck_assert_msg(strstr(json_string_value(json_array_get(list, 0)), r->said) != NULL, "%s: \"%s\"",
                      r->name, json_string_value(json_array_get(list, 0)));
    json_decref(list);
    json_decref(answer);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("versions");
    tcase_add_loop_test(suite_case(suite, "findings"), findings, 0, ROWS(rows));
    return suite_run(suite);
}
