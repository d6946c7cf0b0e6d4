/* test_config_port.c: which local_port options are accepted, alone and beside another cluster's. */
#include "mesh/io/config/config_port.h"

#include <check.h>
#include <string.h>

static const struct row {
    const char *listen, *other_listen; /* the other cluster has port 5432; NULL: there is none */
    uint16_t port, replicas;
    const char *error;
} rows[] = {
    {"localhost", NULL, 5432, 5433, NULL},
    {"localhost, 172.17.0.1,fd00::1 /run/app", NULL, 5432, 0, NULL},
    {"nonsense", NULL, 0, 0, NULL},
    {"localhost", NULL, 5432, 5432, "both 5432"},
    {"127.0.0.1:5432", NULL, 5432, 0, "invalid entry"},
    {"example.org", NULL, 0, 5433, "invalid entry"},
    {" , ", NULL, 5432, 0, "is empty"},
    {"*, localhost", NULL, 5432, 0, "cannot combine *"},
    {"localhost", "localhost", 5434, 5435, NULL},
    {"127.0.0.2", "localhost", 5432, 0, NULL},
    {"/run/a", "*", 5432, 0, NULL},
    {"127.0.0.1", "localhost", 5432, 0, "already used"},
    {"*", "10.0.0.1", 5434, 5432, "already used"},
};

START_TEST(options_are_checked)
{
    static struct config c, other = {.local_port = 5432};
    const struct row *row = &rows[_i];
    struct problem why = {0};
    c.local_port = row->port;
    c.local_port_replicas = row->replicas;
    snprintf(c.local_port_listen, sizeof c.local_port_listen, "%s", row->listen);
    snprintf(other.local_port_listen, sizeof other.local_port_listen, "%s",
             row->other_listen ? row->other_listen : "");
    bool good = config_check_ports(&c, &why) && config_check_ports_differ(&c, &other, &why);
    ck_assert_msg(row->error ? !good && strstr(why.fact, row->error) : good, "%s: %s", row->listen, why.fact);
}

int main(void)
{
    Suite *suite = suite_create("config_port");
    TCase *t = tcase_create("config_port");
    tcase_add_loop_test(t, options_are_checked, 0, sizeof rows / sizeof *rows);
    suite_add_tcase(suite, t);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed != 0;
}
