/* What ends the finding of a disk that was full. */
#include "mesh/io/system/disk_health.h"
#include "policy/finding.h"
#include "tests/unit/support/suite.h"

#include <errno.h>

static const struct row {
    const char *name;
    int error;
    bool is_untested, is_cloning;
    int64_t waited_ms;
    uint64_t finding;
} rows[] = {
    {"a test passes", .finding = 0},
    {"it is still full", .error = ENOSPC, .finding = PREFLIGHT_DATA_DISK},
    {"no test is possible", .is_untested = true, .finding = PREFLIGHT_DATA_DISK},
    {"a test has only begun", .is_untested = true, .waited_ms = 5, .finding = PREFLIGHT_DATA_DISK},
    {"a test is not permitted", .error = EACCES, .is_untested = true, .finding = PREFLIGHT_DISK_UNTESTED},
    {"a long clone is writing to it", .is_untested = true, .is_cloning = true, .finding = 0},
};

START_TEST(only_a_test_ends_a_finding)
{
    const struct row *row = &rows[_i];
    struct disk_health health = {0};
    struct disk_facts facts = {
        .name = "data", .finding = PREFLIGHT_DATA_DISK, .error = ENOSPC, .patience_ms = 3000};
    instant now = {.boot_ns = 100000000000, .raw_ns = 100000000000};
    EXPECT_INT(disk_health_judge(&health, &facts, now), PREFLIGHT_DATA_DISK, row);

    facts.error = row->error;
    facts.is_untested = row->is_untested;
    facts.is_cloning = row->is_cloning;
    facts.waited_ms = row->waited_ms;
    EXPECT_INT(disk_health_judge(&health, &facts, instant_add(now, span_ms(60000))), row->finding, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("disk_health");
    TCase *tcase = suite_case(suite, "cure");

    tcase_add_loop_test(tcase, only_a_test_ends_a_finding, 0, sizeof rows / sizeof *rows);
    return suite_run(suite);
}
