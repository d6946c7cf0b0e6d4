/* The options that belong to PgBouncer, and the addresses that it shows. */
// LINK: node/routing/route_pgbouncer.c node/connect/port_test.c
// LINK: node/routing/pg_pooler.c
// LINK: node/routing/pooler_databases.c
// LINK: node/connect/pg_link.c
#include "node/routing/pg_pooler.h"
#include "node/routing/route_pgbouncer.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct host_row {
    const char *name, *addr, *host;
    bool same;
} host_rows[] = {
    {"as written", "10.0.1.1", "10.0.1.1", true},
    {"another", "10.0.1.1", "10.0.2.1", false},
    {"IPv6 written at length", "fd00::3", "fd00:0:0:0:0:0:0:3", true},
    {"another IPv6", "fd00::3", "fd00::4", false},
    {"a name", "127.0.0.1", "localhost", true},
    {"a name of another", "10.0.1.1", "localhost", false},
};

START_TEST(addresses_of_a_host)
{
    const struct host_row *row = &host_rows[_i];
    EXPECT_INT(pg_pooler_same_host(row->addr, row->host), row->same, row);
}
END_TEST

START_TEST(options_belong_together)
{
    static struct config c;
    struct problem why = {0};
    config_default(&c);
    ck_assert(route_pgbouncer_check(&c, &why));
    strcpy(c.route_pgbouncer, "host=127.0.0.1");
    ck_assert(route_pgbouncer_check(&c, &why));
    strcpy(c.route_pgbouncer_file, "");
    ck_assert(!route_pgbouncer_check(&c, &why));
    c.local_port = 5432;
    ck_assert(route_pgbouncer_check(&c, &why));
    strcpy(c.route_pgbouncer_databases, "orders pool_size=5");
    ck_assert(!route_pgbouncer_check(&c, &why));
    strcpy(c.route_pgbouncer_file, "/tmp/x");
    ck_assert(route_pgbouncer_check(&c, &why));
    strcpy(c.route_pgbouncer_databases, "orders");
    ck_assert(route_pgbouncer_check(&c, &why));
    strcpy(c.route_pgbouncer_databases, "or,,ders");
    ck_assert(!route_pgbouncer_check(&c, &why));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("route_pgbouncer");
    TCase *tcase = suite_case(suite, "options");
    tcase_add_loop_test(tcase, addresses_of_a_host, 0, ROWS(host_rows));
    tcase_add_test(tcase, options_belong_together);
    return suite_run(suite);
}
