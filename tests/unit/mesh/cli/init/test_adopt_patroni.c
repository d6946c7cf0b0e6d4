/* What is read from Patroni's files: tags, the address of the REST API, and what depends on Patroni. */
// LINK: mesh/cli/init/adopt_patroni.c
#include "mesh/cli/init/adopt_patroni.h"
#include "mesh/io/system/lookup.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *yaml;
    bool is_on;
} rows[] = {
    {"a block", "# orders\ntags:\n  nosync: true\n", true},
    {"a flow", "tags: {nofailover: false,nosync: Yes}", true},
    {"JSON", "{\"nosync\": true, \"a\": 1}", true},
    {"quotes and a comment", "tags:\r\n  nosync: 'on' # reports\r\n", true},
    {"off", "tags:\n  nosync: false\n  nofailover: true\n", false},
    {"a comment", "tags:\n#  nosync: true\n", false},
    {"other keys", "was_nosync: true\nnosync_later: true\n", false},
    {"no value", "nosync:", false},
    {"no priority", "tags:\n  sync_priority: 0\n", true},
    {"a priority", "tags:\n  sync_priority: 2\n", false},
};

START_TEST(reads_a_tag)
{
    const struct row *row = &rows[_i];

    EXPECT_INT(adopt_patroni_bars(row->yaml, "nosync", "sync_priority"), row->is_on, row);
}
END_TEST

#define POSTGRESQL "postgresql:\n  listen: 10.0.1.1:5432\n"

static const struct address_row {
    const char *name, *yaml, *address;
} address_rows[] = {
    {"a block", "restapi:\n  listen: 10.0.1.1:8008\n" POSTGRESQL, "10.0.1.1:8008"},
    {"after PostgreSQL's", POSTGRESQL "restapi:\n  listen: '0.0.0.0:8009'", "0.0.0.0:8009"},
    {"gaps", "restapi: # API\r\n\r\n#  listen: 127.0.0.1:1\r\n  listen: 10.0.1.1:8008\r\n", "10.0.1.1:8008"},
    {"a flow", "restapi: {authentication: {username: a}, listen: 10.0.1.1:8008}\n" POSTGRESQL,
     "10.0.1.1:8008"},
    {"JSON", "{\"restapi\": {\"listen\": \"[fd00::1]:8008\"}, \"postgresql\": {\"listen\": \"*:5432\"}}",
     "[fd00::1]:8008"},
    {"all indented", "  restapi:\n    listen: 10.0.1.1:8008\n  postgresql:\n    listen: 10.0.1.1:5432\n",
     "10.0.1.1:8008"},
    {"a name", "restapi:\n  listen: localhost:8008\n", "127.0.0.1:8008"},
    {"only PostgreSQL's", "restapi:\n  connect_address: 10.0.1.1:8008\n" POSTGRESQL, ""},
    {"no port", "restapi:\n  listen: 10.0.1.1\n", ""},
    {"cut off", "restapi: {listen:", ""},
};

START_TEST(finds_the_address)
{
    const struct address_row *row = &address_rows[_i];
    char address[ADOPT_PATRONI_ADDRESS_SIZE] = "";

    EXPECT_INT(adopt_patroni_find_address(row->yaml, address), row->address[0] != '\0', row);
    ck_assert_str_eq(address, row->address);
}
END_TEST

START_TEST(listens_everywhere_if_patroni_did)
{
    const char *const files[] = {"restapi:\n  listen: '*:8008'", "restapi:\n  listen: ':8008'",
                                 "restapi:\n  listen: '[::]:8008'"};
    char address[ADOPT_PATRONI_ADDRESS_SIZE];

    ck_assert(adopt_patroni_find_address(files[_i], address));
    ck_assert_str_eq(address,
                     strcmp(lookup_wildcard(), "::") == 0 ? "0.0.0.0:8008,[::]:8008" : "0.0.0.0:8008");
}
END_TEST

static const struct dependent_row {
    const char *name, *yaml, *settings, *word;
    bool is_listed;
} dependent_rows[] = {
    {"a load balancer", "", "{}", "load balancer", true},
    {"the store's readers", "", "{}", "vip-manager", true},
    {"no callbacks", "postgresql:\n#  callbacks:\n#    on_start: /a\n", "{}", "callbacks", false},
    {"a local callback", "postgresql:\n  callbacks:\n    on_start: /a\n", "{}", "callbacks", true},
    {"a dynamic callback", "", "{\"callbacks\": {\"on_role_change\": \"/a\"}}", "callbacks", true},
    {"a service", "consul:\n  register_service: true\n", "{}", "in Consul", true},
    {"no service", "consul:\n  register_service: false\n", "{}", "in Consul", false},
    {"pre_promote", "postgresql:\n  pre_promote: /a\n", "{}", "promote_program", true},
    {"before_stop", "postgresql:\n  before_stop: /a\n", "{}", "before_stop", true},
};

START_TEST(lists_what_depends_on_patroni)
{
    const struct dependent_row *row = &dependent_rows[_i];
    const char *notes[ADOPT_PATRONI_NOTES_MAX];
    int n = adopt_patroni_list_dependents(row->yaml, row->settings, notes);
    bool is_listed = false;

    for (int i = 0; i < n; i++)
        is_listed = is_listed || strstr(notes[i], row->word) != NULL;
    EXPECT_INT(is_listed, row->is_listed, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("adopt_patroni");
    TCase *t = suite_case(suite, "all");

    tcase_add_loop_test(t, reads_a_tag, 0, ROWS(rows));
    tcase_add_loop_test(t, finds_the_address, 0, ROWS(address_rows));
    tcase_add_loop_test(t, listens_everywhere_if_patroni_did, 0, 3);
    tcase_add_loop_test(t, lists_what_depends_on_patroni, 0, ROWS(dependent_rows));
    return suite_run(suite);
}
