/* What a new cluster gets besides initdb's own choice. */
// LINK: tests/unit/support/hand_path.c node/pg/bootstrap/pg_initdb.c
#define _GNU_SOURCE /* nftw */
#include "node/pg/bootstrap/pg_initdb.h"

#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_version.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct config config;
static struct hand hand = {.config = &config};

static bool small;

/* initdb, as far as it matters here: 64 and 5 segments of 4 MB. */
int pg_run(struct hand *h, struct pg_run *r)
{
    (void)h;
    small = false;
    for (int i = 0; r->args[i]; i++)
        small = small || strcmp(r->args[i], "--wal-segsize=4") == 0;
    scratch_text("postgresql.conf",
                 "#wal_level = replica\nmax_wal_size = 256MB\nmin_wal_size = 20MB\n#archive_mode = off\n"
                 "#wal_buffers = -1\t\t\t# min 32kB\n");
    return 0;
}
/* Not called here. */
const char *pg_run_first_error(struct pg_run *r)
{
    return r->output;
}
int pg_version_of_programs(struct hand *h)
{
    (void)h;
    return 15;
}
bool pg_process_remove_tree(const char *path)
{
    return path != NULL;
}

static const struct size_row {
    const char *name, *options, *settings;
} size_rows[] = {
    {"as with PostgreSQL's own segments", "", "max_wal_size = 1GB  \nmin_wal_size = 80MB\n"},
    {"with a locale", "--locale=de_DE.UTF-8", "max_wal_size = 1GB  \nmin_wal_size = 80MB\n"},
    {"the owner's segments", "--wal-segsize=4", "max_wal_size = 256MB\nmin_wal_size = 20MB\n"},
    {"the owner's size", "--set max_wal_size=256MB", "max_wal_size = 256MB\nmin_wal_size = 20MB\n"},
};

START_TEST(small_segments_bring_no_more_checkpoints)
{
    const struct size_row *r = &size_rows[_i];
    static struct pg_run run;
    char wanted[160];
    size_t n;
    strcpy(config.initdb_options, r->options);
    EXPECT_INT(pg_initdb(&hand, scratch, "", &run), 0, r);
    snprintf(wanted, sizeof wanted, "#wal_level = replica\n%s#archive_mode = off\n%s\t\t# min 32kB\n",
             r->settings, strstr(r->options, "wal") ? "#wal_buffers = -1\t" : "wal_buffers = 16MB");
    EXPECT_TEXT(scratch_read("postgresql.conf", &n), wanted, r);
}
END_TEST

static const struct archive_row {
    const char *name, *parameter, *value;
    bool small;
} archive_rows[] = {
    {"no archive", "work_mem", "64MB", true},
    {"an archive", "archive_mode", "on", true},
    {"pgBackRest", "archive_command", "pgbackrest --stanza=orders archive-push %p", true},
    {"WAL-G", "Archive_Command", "envdir /etc/env /usr/bin/wal-g wal-push %p", false},
    {"a script that runs WAL-G", "archive_command", "sh SCRATCH/wal_g.sh %p", false},
    {"another script", "archive_command", "sh SCRATCH/copy.sh %p", true},
};

START_TEST(only_wal_g_gets_segments_of_the_usual_size)
{
    const struct archive_row *r = &archive_rows[_i];
    static struct pg_run run;
    config.initdb_options[0] = '\0';
    config.n_parameters = 1;
    snprintf(config.parameters[0].name, sizeof config.parameters[0].name, "%s", r->parameter);
    snprintf(config.parameters[0].value, sizeof config.parameters[0].value, "%s", r->value);
    if (strstr(r->value, "SCRATCH"))
        snprintf(config.parameters[0].value, sizeof config.parameters[0].value, "sh %.200s%s", scratch,
                 strchr(r->value, '/'));
    scratch_text("wal_g.sh", "exec wal-g wal-push $1\n");
    scratch_text("copy.sh", "cp $1 /archive\n");
    EXPECT_INT(pg_initdb(&hand, scratch, "", &run), 0, r);
    EXPECT_INT(small, r->small, r);

    /* The same holds for a cluster-wide parameter. */
    hand.parameters.asked.of[0] = config.parameters[0];
    hand.parameters.asked.n = 1;
    config.n_parameters = 0;
    EXPECT_INT(pg_initdb(&hand, scratch, "", &run), 0, r);
    EXPECT_INT(small, r->small, r);
    hand.parameters.asked.n = 0;
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("initdb");
    TCase *sizes = suite_case(suite, "sizes");
    tcase_add_checked_fixture(sizes, scratch_open, scratch_close);
    tcase_add_loop_test(sizes, small_segments_bring_no_more_checkpoints, 0, ROWS(size_rows));
    tcase_add_loop_test(sizes, only_wal_g_gets_segments_of_the_usual_size, 0, ROWS(archive_rows));
    return suite_run(suite);
}
