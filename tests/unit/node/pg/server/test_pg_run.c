/* Which line of a failed program is told: the first error, and not what it tidies up afterwards. */
// LINK: node/pg/server/pg_environment.c node/pg/server/pg_run.c
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/suite.h"

#include <string.h>

/* Not called here. */
bool hand_wait(struct hand *h, int fd, short events, int timeout_ms)
{
    (void)h, (void)fd, (void)events, (void)timeout_ms;
    return true;
}
bool hand_ends(const struct hand *h)
{
    (void)h;
    return false;
}
int fence_entry_fd(const struct fence *f)
{
    (void)f;
    return -1;
}

static const struct {
    const char *name, *output, *error, *last;
} rows[] = {
    {"a copy without a slot",
     "pg_basebackup: error: could not send replication command \"CREATE_REPLICATION_SLOT\": ERROR:  all replication "
     "slots are in use\nHINT:  Free one or increase max_replication_slots.\n"
     "pg_basebackup: removing contents of data directory \"/srv/pg.new\"\n",
     "could not send replication command \"CREATE_REPLICATION_SLOT\": ERROR:  all replication slots are in use",
     "pg_basebackup: removing contents of data directory \"/srv/pg.new\""},
    {"behind its progress", "  1/9 kB (11%)\r  5/9 kB (55%)\rpg_basebackup: error: no room\n\n", "no room",
     "pg_basebackup: error: no room"},
    {"a server's last word", "LOG:  starting\nFATAL:  could not load \"x\"\nLOG:  shut down\n",
     "could not load \"x\"", "LOG:  shut down"},
    {"a tool's",
     "P00   INFO: restore command begin\nP00  ERROR: [075]: no backup set\nP00   INFO: restore aborted\n",
     "[075]: no backup set", "P00   INFO: restore aborted"},
    {"no error", "Done.\n", "Done.", "Done."},
    {"nothing", "\n", "no error message", "no error message"},
};

START_TEST(the_first_error_is_told)
{
    static struct pg_run r;
    snprintf(r.output, sizeof r.output, "%s", rows[_i].output);
    EXPECT_TEXT(pg_run_first_error(&r), rows[_i].error, &rows[_i]);
    EXPECT_TEXT(pg_run_last_line(&r), rows[_i].last, &rows[_i]);
    EXPECT_TEXT(r.output, rows[_i].output, &rows[_i]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_run");
    tcase_add_loop_test(suite_case(suite, "messages"), the_first_error_is_told, 0, ROWS(rows));
    return suite_run(suite);
}
