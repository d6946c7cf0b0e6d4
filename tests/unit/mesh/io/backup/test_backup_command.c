/* A backup that pgmesh repeats gets options that keep the older ones, and any other command stays as it is. */
#include "mesh/io/backup/backup_command.h"
#include "tests/unit/support/suite.h"

static const struct {
    const char *command;
    struct backup_tool tool;
    const char *kept, *full; /* NULL: like the text before it */
} rows[] = {
    {"pgbackrest --stanza=o --type=full backup",
     {true, 1},
     "pgbackrest --no-expire-auto --stanza=o --type=full backup",
     NULL},
    {"/usr/bin/pgbackrest --type=diff --repo=2 backup",
     {true, 2},
     "/usr/bin/pgbackrest --no-expire-auto --type=diff --repo=2 backup",
     "/usr/bin/pgbackrest --no-expire-auto --type=full --repo=2 backup"},
    {"pgbackrest backup --type incr --repo 3",
     {true, 3},
     "pgbackrest --no-expire-auto backup --type incr --repo 3",
     "pgbackrest --no-expire-auto backup --type full --repo 3"},
    {"ssh pgbackrest 'sudo -u pgbackrest pgbackrest --repo1-path=/x backup'",
     {true, 1},
     "ssh pgbackrest 'sudo -u pgbackrest pgbackrest --no-expire-auto --repo1-path=/x backup'",
     "ssh pgbackrest 'sudo -u pgbackrest pgbackrest --no-expire-auto --type=full --repo1-path=/x backup'"},
    {"pgbackrest --type=full $(test -e x && echo --backup-standby) backup",
     {true, 1},
     "pgbackrest --no-expire-auto --type=full $(test -e x && echo --backup-standby) backup",
     NULL},
    {"pgbackrest --stanza=o check && pgbackrest --type=full --expire-auto backup",
     {true, 1},
     "pgbackrest --stanza=o check && pgbackrest --type=full --no-expire-auto backup",
     NULL},
    {"pgbackrest --stanza=o check && echo backup && pgbackrest --type=full --expire-auto backup",
     {true, 1},
     "pgbackrest --stanza=o check && echo backup && pgbackrest --type=full --no-expire-auto backup",
     NULL},
    {"pgbackrest --type=full --no-expire-auto backup; pgbackrest expire", {false, 1}, NULL, NULL},
    {"pgbackrest --type=full backup && pgbackrest --repo=2 --type=full backup",
     {true, 0},
     "pgbackrest --no-expire-auto --type=full backup && pgbackrest --no-expire-auto --repo=2 --type=full backup",
     NULL},
    {"PGBACKREST_REPO=2 pgbackrest --type=full --no-expire-auto backup", {true, 0}, NULL, NULL},
    {"barman backup orders", {false, 0}, NULL, NULL},
    {"ssh pgbackrest /usr/local/bin/run backup", {false, 0}, NULL, NULL},
    {"my-pgbackrest --type=diff backup # pgbackrest", {false, 0}, NULL, NULL},
};

START_TEST(reads_and_rewrites)
{
    const char *kept = rows[_i].kept ? rows[_i].kept : rows[_i].command;
    struct backup_tool tool = backup_command_inspect(rows[_i].command);
    char out[256];

    ck_assert(tool.can_keep == rows[_i].tool.can_keep);
    ck_assert_int_eq(tool.repository, rows[_i].tool.repository);

    backup_command_rewrite(&(struct text){out, sizeof out, 0}, rows[_i].command, false);
    ck_assert_str_eq(out, kept);
    backup_command_rewrite(&(struct text){out, sizeof out, 0}, rows[_i].command, true);
    ck_assert_str_eq(out, rows[_i].full ? rows[_i].full : kept);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("backup_command");

    tcase_add_loop_test(suite_case(suite, "all"), reads_and_rewrites, 0, sizeof rows / sizeof *rows);
    return suite_run(suite);
}
