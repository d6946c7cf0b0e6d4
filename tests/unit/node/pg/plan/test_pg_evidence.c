/* Which evidence permits the destruction of a data directory. */
// LINK: node/pg/plan/pg_evidence.c
#include "node/pg/plan/pg_evidence.h"
#include "tests/unit/support/suite.h"

#define OURS(how, wal) .holding = HOLDING_OURS, .base = (how), .chain = (wal)

static const struct evidence_row {
    const char *name;
    struct pg_evidence evidence;
    bool is_permitted;
} rows[] = {
    {"nothing was read", {.holding = HOLDING_UNKNOWN}, false},
    {"an empty directory", {.holding = HOLDING_NOTHING}, true},
    {"another cluster", {.holding = HOLDING_FOREIGN, .base = BASE_SHARED, .chain = CHAIN_EMPTY}, false},
    {"no WAL past the fork", {OURS(BASE_SHARED, CHAIN_EMPTY)}, true},
    {"a whole chain, read back", {OURS(BASE_SHARED, CHAIN_WHOLE), .is_copy_read = true}, true},
    {"a whole chain without a copy", {OURS(BASE_SHARED, CHAIN_WHOLE)}, false},
    {"a copy of a broken chain", {OURS(BASE_SHARED, CHAIN_BROKEN), .is_copy_read = true}, false},
    {"unreadable WAL", {OURS(BASE_SHARED, CHAIN_UNKNOWN), .is_copy_read = true}, false},
    {"a copy without a base", {OURS(BASE_DIFFERS, CHAIN_WHOLE), .is_copy_read = true}, false},
    {"a primary that did not answer", {OURS(BASE_UNKNOWN, CHAIN_EMPTY)}, false},
    {"a broken chain in a mount point", {OURS(BASE_SHARED, CHAIN_BROKEN), .is_fixed = true}, false},
    {"known as the only copy", {OURS(BASE_SHARED, CHAIN_EMPTY), .is_only_copy = true}, false},
    {"logs that could not be saved", {OURS(BASE_SHARED, CHAIN_EMPTY), .has_unsaved = true}, false},
    {"the same in a mount point",
     {OURS(BASE_SHARED, CHAIN_EMPTY), .has_unsaved = true, .is_fixed = true},
     true},
    {"an interrupted rewind", {.holding = HOLDING_TORN}, true},
    {"an interrupted rewind of the only copy", {.holding = HOLDING_TORN, .is_only_copy = true}, false},
    {"upgraded", {.holding = HOLDING_SUPERSEDED}, false},
    {"upgraded in a mount point", {.holding = HOLDING_SUPERSEDED, .is_fixed = true}, true},
    {"upgraded, but the only copy",
     {.holding = HOLDING_SUPERSEDED, .is_fixed = true, .is_only_copy = true},
     false},
};

START_TEST(only_evidence_permits_destruction)
{
    const struct evidence_row *row = &rows[_i];
    EXPECT_INT(pg_evidence_find_objection(&row->evidence) == NULL, row->is_permitted, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_evidence");
    tcase_add_loop_test(suite_case(suite, "rule"), only_evidence_permits_destruction, 0, ROWS(rows));
    return suite_run(suite);
}
