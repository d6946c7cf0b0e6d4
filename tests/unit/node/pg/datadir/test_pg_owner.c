/* Root gives directories to PostgreSQL's user, and none that this user points it to. */
// LINK: node/pg/datadir/pg_owner.c
#define _GNU_SOURCE
#include "node/pg/datadir/pg_owner.h"

#include <sys/fsuid.h>

#include "node/pg/state/hand_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { USER = 65534 };
static struct hand hand = {.drop = true, .uid = USER, .gid = USER};

void hand_files_as_postgres(const struct hand *h, bool on)
{
    setfsuid(on ? h->uid : 0);
}

static void make_link(const char *target, const char *name, uid_t owner)
{
    ck_assert_int_eq(symlink(target, scratch_path(name)), 0);
    ck_assert_int_eq(lchown(scratch_path(name), owner, owner), 0);
}

/* "home" is the user's, and "system" is root's. */
static void set_up(void)
{
    static const char *const directories[] = {"home", "home/volume", "system", "system/inner"};
    scratch_open();
    ck_assert_int_eq(chmod(scratch, 0755), 0);
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        ck_assert_int_eq(mkdir(scratch_path(directories[i]), 0755), 0);
        ck_assert_int_eq(chmod(scratch_path(directories[i]), 0755), 0);
    }
    ck_assert_int_eq(chown(scratch_path("home"), USER, USER), 0);
    make_link("../system", "home/users", USER);
    make_link(scratch_path("system"), "home/roots", 0);
    make_link("users", "home/indirect", 0);
    make_link(".", "home/self", USER);
    make_link("loop", "home/loop", 0);
}

static bool is_given(const char *name)
{
    struct stat st;
    return stat(scratch_path(name), &st) == 0 && st.st_uid == USER;
}

static const struct row {
    const char *name;
    bool (*give)(const struct hand *h, const char *path);
    const char *path;
    bool given;
} rows[] = {
    {"a new directory", pg_owner_make_dir, "home/data.new", true},
    {"a new one in root's", pg_owner_make_dir, "system/data.new", true},
    {"a new one behind root's link", pg_owner_make_dir, "home/roots/data.new", true},
    {"a new one behind the user's link, in the user's", pg_owner_make_dir, "home/self/data.new", true},
    {"a new one behind the user's link, in root's", pg_owner_make_dir, "home/users/data.new", false},
    {"an old one there", pg_owner_make_dir, "home/users/inner", false},
    {"a link in its place", pg_owner_make_dir, "home/users", false},
    {"a volume", pg_owner_take_dir, "home/volume", true},
    {"one behind root's link", pg_owner_take_dir, "home/roots/", true},
    {"one behind the user's link", pg_owner_take_dir, "home/users", false},
    {"root's link to the user's link", pg_owner_take_dir, "home/indirect/inner", false},
    {"a loop", pg_owner_take_dir, "home/loop", false},
};

START_TEST(gives)
{
    const struct row *row = &rows[_i];
    EXPECT_INT(row->give(&hand, scratch_path(row->path)), row->given, row);
    EXPECT_INT(is_given(row->path), row->given, row);
}
END_TEST

START_TEST(sets_the_mode_of_the_users_only)
{
    struct stat st;
    ck_assert(!pg_owner_set_mode(&hand, scratch_path("home/users")));
    ck_assert(!pg_owner_set_mode(&hand, scratch_path("home/users/inner")));
    ck_assert(stat(scratch_path("system/inner"), &st) == 0 && (st.st_mode & 0777) == 0755);
    ck_assert(pg_owner_set_mode(&hand, scratch_path("home")));
    ck_assert(stat(scratch_path("home"), &st) == 0 && (st.st_mode & 0777) == 0700);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_owner");
    TCase *all = suite_case(suite, "pg_owner");
    if (geteuid() != 0) {
        puts("ok pg_owner # SKIP it needs root");
        return 0;
    }
    tcase_add_checked_fixture(all, set_up, scratch_close);
    tcase_add_loop_test(all, gives, 0, ROWS(rows));
    tcase_add_test(all, sets_the_mode_of_the_users_only);
    return suite_run(suite);
}
