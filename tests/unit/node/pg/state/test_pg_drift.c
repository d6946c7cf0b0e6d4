/* A value that pgmesh did not write is drift; one that it wrote earlier is a reload still under way. */
// LINK: node/pg/state/pg_drift.c
#include "node/pg/state/pg_drift.h"
#include "tests/unit/support/suite.h"

enum { NAMES = 1u << GUARDED_STANDBY_NAMES, FSYNC = 1u << GUARDED_FSYNC };
enum finding { FINE, HARMLESS, PENDING, FOREIGN };

static struct pg_guarded_values with_names(const char *names)
{
    return (struct pg_guarded_values){{[GUARDED_STANDBY_NAMES] = names}};
}

/* Each step is a letter and a value: s starts a server, w writes for a running one, o observes, p observes a primary. */
static const struct history_row {
    const char *name, *steps[5];
    enum finding last;
} histories[] = {
    {"as it was started", {"sA", "oA"}, FINE},
    {"emptied by somebody", {"sA", "o"}, FOREIGN},
    {"set by somebody", {"s", "oB"}, FOREIGN},
    {"a reload is under way", {"sA", "wB", "oA"}, PENDING},
    {"two reloads are under way", {"sA", "wB", "wC", "oB"}, PENDING},
    {"emptied during a reload", {"sA", "wB", "o"}, FOREIGN},
    {"set back to an earlier value of ours", {"s", "wA", "oA", "o"}, FOREIGN},
    {"an earlier server's value", {"s", "sA", "o"}, FOREIGN},
    {"restored", {"sA", "o", "wA", "oA"}, FINE},
    {"a repair that has not worked", {"sA", "o", "wA", "o"}, FOREIGN},
    {"an earlier agent's server, before anything is written", {"oX"}, FINE},
    {"an earlier agent's value", {"wA", "oX"}, PENDING},
    {"changed after the first value was seen", {"wA", "oA", "oX"}, FOREIGN},
    {"a primary's change hangs", {"sA", "pA", "wB", "pA"}, HARMLESS},
    {"emptied while that change hangs", {"sA", "pA", "wB", "p"}, FOREIGN},
    {"promoted without the reload", {"s", "o", "wA", "p"}, PENDING},
    {"a former primary, promoted without the reload", {"sA", "pA", "s", "wA", "p"}, PENDING},
    {"an earlier agent's primary", {"pX", "wA", "pX"}, PENDING},
};

START_TEST(observed_values_are_judged)
{
    const struct history_row *row = &histories[_i];
    struct pg_drift d = {0};
    struct pg_drift_verdict v = {0};
    for (int i = 0; i < ROWS(row->steps) && row->steps[i]; i++) {
        const struct pg_guarded_values values = with_names(row->steps[i] + 1);
        const struct pg_drift before = d;
        if (row->steps[i][0] == 's')
            pg_drift_start(&d, &values);
        else if (row->steps[i][0] == 'w')
            pg_drift_expect(&d, &values);
        else
            v = pg_drift_judge(&d, &before, &values);
        if (row->steps[i][0] == 'p')
            pg_drift_note_primary(&d, &values);
    }
    EXPECT_INT(v.pending, row->last == PENDING || row->last == HARMLESS ? NAMES : 0, row);
    EXPECT_INT(pg_drift_find_unsafe(&d, v.pending), row->last == PENDING ? NAMES : 0, row);
    EXPECT_INT(v.foreign, row->last == FOREIGN ? NAMES : 0, row);
}
END_TEST

START_TEST(an_answer_from_before_a_write_confirms_nothing)
{
    const struct pg_guarded_values a = with_names("A"), b = with_names("B");
    struct pg_drift d;
    pg_drift_start(&d, &a);
    struct pg_drift before = d;
    pg_drift_expect(&d, &b);
    pg_drift_expect(&d, &a);
    pg_drift_judge(&d, &before, &a);
    before = d;
    struct pg_drift_verdict v = pg_drift_judge(&d, &before, &b);
    ck_assert(v.pending == NAMES && !v.foreign);
}
END_TEST

static const struct strip_row {
    const char *name, *text, *left;
    unsigned found;
} strips[] = {
    {"as ALTER SYSTEM writes it", "# note\nfsync = 'off'\nwork_mem = '8MB'\n", "# note\nwork_mem = '8MB'\n",
     FSYNC},
    {"by hand", "\tFSYNC=off\r\nsynchronous_standby_names''", "", FSYNC | NAMES},
    {"a comment, and a longer name", "#fsync = off\nfsync.x = 1", "#fsync = off\nfsync.x = 1", 0},
    {"one that is not asked for", "restore_command = 'cp'\n", "restore_command = 'cp'\n", 0},
};

START_TEST(only_guarded_lines_are_removed)
{
    const struct strip_row *row = &strips[_i];
    char text[128];
    snprintf(text, sizeof text, "%s", row->text);
    unsigned found = pg_drift_strip(text, NAMES | FSYNC);
    EXPECT_INT(found, row->found, row);
    ck_assert_str_eq(text, row->left);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_drift");
    TCase *tcase = suite_case(suite, "pg_drift");
    tcase_add_loop_test(tcase, observed_values_are_judged, 0, ROWS(histories));
    tcase_add_test(tcase, an_answer_from_before_a_write_confirms_nothing);
    tcase_add_loop_test(tcase, only_guarded_lines_are_removed, 0, ROWS(strips));
    return suite_run(suite);
}
