/* Which settings of PgBouncer get a warning. */
// LINK: node/routing/pooler_settings.c
#include "node/routing/pooler_settings.h"
#include "tests/unit/support/suite.h"

#include <string.h>

enum { ROUTES = 0, PORT = 10000 };

static const struct row {
    const char *name, *value;
    uint32_t port_wait_ms;
    bool is_good;
} rows[] = {
    {"pool_mode", "transaction", PORT, true},
    {"pool_mode", "statement", PORT, true},
    {"pool_mode", "session", PORT, false},
    {"server_check_delay", "0", PORT, true},
    {"server_check_delay", "0.5", PORT, false},
    {"server_check_delay", "30", ROUTES, true},
    {"server_check_query", ";", PORT, true},
    {"server_check_query", "<empty>", PORT, true},
    {"server_check_query", "", PORT, false},
    {"server_reset_query_always", "1", PORT, false},
    {"server_connect_timeout", "15", PORT, true},
    {"server_connect_timeout", "10", PORT, false},
    {"server_connect_timeout", "15", 2 * PORT, false},
    {"server_connect_timeout", "2", ROUTES, true},
    {"query_wait_timeout", "0", PORT, true},
    {"query_wait_timeout", "5", PORT, false},
    {"server_login_retry", "0.2", PORT, true},
    {"server_login_retry", "15", PORT, false},
    {"min_pool_size", "0", PORT, true},
    {"min_pool_size", "5", PORT, false},
    {"min_pool_size", "5", ROUTES, false},
    {"so_reuseport", "1", PORT, false},
    {"ignore_startup_parameters", "extra_float_digits", PORT, true},
    {"ignore_startup_parameters", "extra_float_digits,options", ROUTES, false},
    {"default_pool_size", "100", PORT, true},
};

START_TEST(judges_settings)
{
    const struct row *r = &rows[_i];
    struct pooler_setting setting = {r->name, r->value, NULL};
    struct problem problem = {0};

    ck_assert_int_eq(pooler_settings_check(&setting, r->port_wait_ms, &problem), r->is_good);
    ck_assert_int_eq(strstr(problem.fact, r->name) == NULL, r->is_good);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pooler_settings");

    tcase_add_loop_test(suite_case(suite, "settings"), judges_settings, 0, ROWS(rows));
    return suite_run(suite);
}
