/* The ways in which Patroni's files turn a tag on. */
// LINK: mesh/cli/init/adopt_patroni.c
#include "mesh/cli/init/adopt_patroni.h"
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
};

START_TEST(reads_a_tag)
{
    const struct row *row = &rows[_i];

    EXPECT_INT(adopt_patroni_is_on(row->yaml, "nosync"), row->is_on, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("adopt_patroni");

    tcase_add_loop_test(suite_case(suite, "all"), reads_a_tag, 0, ROWS(rows));
    return suite_run(suite);
}
