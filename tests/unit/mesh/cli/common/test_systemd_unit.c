/* Which service of this host a member is. */
// LINK: mesh/cli/common/systemd_unit.c
// LINK: mesh/cli/common/output.c
#define _GNU_SOURCE
#include "mesh/cli/common/systemd_unit.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *services[3], *near, *found;
} rows[] = {
    {"the only one", {"pgmesh-node@db1.service"}, NULL, "pgmesh-node@db1"},
    {"pgmesh-http is no member",
     {"pgmesh-node@db1.service", "pgmesh-http@db1.service"},
     NULL,
     "pgmesh-node@db1"},
    {"nor is a relay",
     {"pgmesh-relay@wit1.service", "pgmesh-witness@wit1.service"},
     "/var/lib/pgmesh/wit1/control.sock",
     "pgmesh-witness@wit1"},
    {"two", {"pgmesh-node@db1.service", "pgmesh-witness@wit1.service"}, NULL, NULL},
    {"two, and one is named",
     {"pgmesh-node@db1.service", "pgmesh-witness@wit1.service"},
     "/var/lib/pgmesh/wit1/control.sock",
     "pgmesh-witness@wit1"},
    {"another is named", {"pgmesh-node@db1.service"}, "db12", NULL},
    {"strangers", {"ssh.service", "postgresql@15-main.service"}, NULL, NULL},
    {"none", {NULL}, NULL, NULL},
};

START_TEST(services)
{
    const struct row *row = &rows[_i];
    for (int i = 0; i < 3 && row->services[i]; i++)
        scratch_text(row->services[i], "");
    const char *found = service_of_member(scratch, row->near);
    EXPECT_TEXT(found ? found : "none", row->found ? row->found : "none", row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("service");
    TCase *tcase = suite_case(suite, "service");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, services, 0, ROWS(rows));
    return suite_run(suite);
}
