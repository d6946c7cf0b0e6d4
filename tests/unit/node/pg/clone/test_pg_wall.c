/* What a program can do behind the wall, with the rights of an old and of a new kernel, and behind mounts. */
// LINK: node/pg/clone/pg_wall.c node/pg/datadir/pg_remove.c
#define _GNU_SOURCE
#include "mesh/io/system/run.h"
#include "node/pg/clone/pg_wall.h"
#include "node/pg/datadir/pg_remove.h"
#include "tests/unit/support/emulation.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *command;
    bool passes_partial, passes_complete, passes_mounts;
} rows[] = {
    {"overwrite", "echo x >data/file", false, false, false},
    {"truncate", "perl -e 'truncate(q(data/file), 0) or exit 1'", true, false, false},
    {"a hard link", "ln data/file spool/link", false, false, false},
    {"a symbolic link", "ln -s ../data/file spool/link; echo x >spool/link", false, false, false},
    {"a tablespace", "rmdir disk/PG_15_1", false, false, false},
    {"the link on its path", "rm links/disk", false, false, false},
    {"the old data", "touch data.old/file", false, false, false},
    {"a log beside the data", "echo x >log", true, true, true},
    {"a spool", "mkdir spool/in && touch spool/in/wal && ln spool/in/wal data/copy/wal", true, true, false},
    {"a move from it", "touch spool/wal && mv spool/wal data/copy/wal", true, true, true},
    {"a directory on the path", "mv disk moved", false, false, false},
    {"a new directory beside a tablespace", "cp -a disk/PG_15_1 disk/new && touch new.log", false, false,
     true},
};

static bool run_shell(const char *command, bool (*confine)(const void *), const void *wall)
{
    char output[256];
    struct run run = {.program = "/bin/sh",
                      .args = (const char *const[]){"-c", command, NULL},
                      .folder = scratch,
                      .confine = confine,
                      .confine_arg = wall,
                      .output = {.at = output, .size = sizeof output}};

    return run_program(&run);
}

static struct pg_used *create_server(void)
{
    ck_assert(run_shell(
        "mkdir -p data/copy data/pg_tblspc data.old disk/PG_15_1 links spool && touch data/file log &&"
        "ln -s ../disk links/disk && ln -s \"$PWD/links/disk\" data/pg_tblspc/1",
        NULL, NULL));
    return pg_used_find(scratch_path("data"));
}

START_TEST(denies_only_what_is_used)
{
    const struct row *row = &rows[_i / 2];
    enum pg_wall_strength strength = _i % 2 ? PG_WALL_COMPLETE : PG_WALL_PARTIAL;

    if (pg_wall_probe() < strength)
        return;

    struct pg_used *used = create_server();
    int ruleset = pg_wall_build(strength, used, false);
    pg_used_free(used);
    ck_assert(ruleset > 0 && pg_wall_allow(ruleset, strength, scratch_path("data/copy")));

    bool passes = run_shell(row->command, pg_wall_enter, &ruleset);
    close(ruleset);
    EXPECT_INT(passes, strength == PG_WALL_COMPLETE ? row->passes_complete : row->passes_partial, row);
}
END_TEST

START_TEST(mounts_deny_only_what_is_used)
{
    const struct row *row = &rows[_i];

    if (!run_shell("unshare --mount true", NULL, NULL))
        return;

    struct pg_used *used = create_server();
    struct pg_wall_mounts *mounts =
        pg_wall_mounts_plan(used, (const char *const[]){scratch_path("data/copy"), NULL}, false);
    pg_used_free(used);
    ck_assert_ptr_nonnull(mounts);

    bool passes = run_shell(row->command, pg_wall_mounts_enter, mounts);
    pg_wall_mounts_free(mounts);
    EXPECT_INT(passes, row->passes_mounts, row);
    ck_assert_msg(run_shell("echo x >data/file", NULL, NULL), "the server itself must still write");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_wall");
    TCase *all = suite_case(suite, "all");

    tcase_add_checked_fixture(all, scratch_open, scratch_close);
    tcase_add_loop_test(all, denies_only_what_is_used, 0, 2 * ROWS(rows));
    if (!skip_if_emulated("mounts", "QEMU does not pass open_tree() on to the kernel"))
        tcase_add_loop_test(all, mounts_deny_only_what_is_used, 0, ROWS(rows));
    return suite_run(suite);
}
