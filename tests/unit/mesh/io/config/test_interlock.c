/* The interlock holds for the member's directory only, is written once, and leaves the owner's file as it was. */
#define _GNU_SOURCE
#include <signal.h>
#include <sys/resource.h>

#include "mesh/io/config/interlock.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static void make_data(const char *name, const char *conf)
{
    char path[64];

    ck_assert_int_eq(mkdir(scratch_path(name), 0700), 0);
    snprintf(path, sizeof path, "%s/pg_wal", name);
    ck_assert_int_eq(mkdir(scratch_path(path), 0700), 0);
    snprintf(path, sizeof path, "%s/postgresql.conf", name);
    scratch_text(path, conf);
}

static bool set(bool is_stopped)
{
    (void)mkdir(scratch_path("state"), 0700);
    return interlock_write_setting(scratch_path("state"), NULL) &&
           interlock_set(scratch_path("data/"), scratch_path("state"), is_stopped, NULL);
}

static bool is_set(const char *name)
{
    return interlock_is_set(scratch_path(name));
}

static const char *read_conf(void)
{
    size_t n;
    return scratch_read("data/postgresql.conf", &n);
}

static const struct {
    const char *before, *after_removal;
} files[] = {
    {"", ""},
    {"port = 1\n", "port = 1\n"},
    {"port = 1", "port = 1\n"},
    {"port = 1\r\n# \xe9\r\n", "port = 1\r\n# \xe9\r\n"},
    {"hba_file = '/etc/rules'\n", "hba_file = '/etc/rules'\n"},
    {"a = 'open\ninclude 'none'\n", "a = 'open\ninclude 'none'\n"},
};

START_TEST(it_is_set_once_and_removed_whole)
{
    char first[1024];

    make_data("data", files[_i].before);
    ck_assert(!is_set("data"));
    ck_assert(set(false) && is_set("data"));

    snprintf(first, sizeof first, "%s", read_conf());
    ck_assert(set(true) && set(false));
    ck_assert_str_eq(read_conf(), first);

    ck_assert(interlock_remove(scratch_path("data"), NULL) && !is_set("data"));
    ck_assert_str_eq(read_conf(), files[_i].after_removal);
    ck_assert_int_ne(access(scratch_path(".data.pgmesh.interlock"), F_OK), 0);
}
END_TEST

START_TEST(only_a_later_hba_file_repeats_the_lines)
{
    char edited[1024];

    make_data("data", "");
    ck_assert(set(false));
    snprintf(edited, sizeof edited, "%swork_mem = 1MB\n", read_conf());
    scratch_text("data/postgresql.conf", edited);
    ck_assert(set(false));
    ck_assert_str_eq(read_conf(), edited);

    snprintf(edited, sizeof edited, "%shba_file = '/etc/rules'\n", read_conf());
    scratch_text("data/postgresql.conf", edited);
    ck_assert(!is_set("data"));
    ck_assert(set(false) && is_set("data"));
}
END_TEST

START_TEST(it_follows_no_copy)
{
    make_data("data", "");
    ck_assert(set(false));
    make_data("backup", read_conf());
    ck_assert(!is_set("backup"));

    /* A restore in place has emptied pg_wal. */
    ck_assert(set(true));
    ck_assert_int_eq(unlink(scratch_path("data/" INTERLOCK_IN_DATA)), 0);
    ck_assert(is_set("data"));

    /* Another host has a snapshot of the whole volume, but no state directory. */
    ck_assert(set(true));
    ck_assert_int_eq(rename(scratch_path("state"), scratch_path("gone")), 0);
    ck_assert(!is_set("data"));
}
END_TEST

START_TEST(it_is_not_among_the_owners_settings)
{
    struct pgconf settings = {0};

    make_data("data", "hba_file = '/etc/rules'\n");
    ck_assert(set(true));
    ck_assert(pgconf_read(&settings, scratch_path("data/postgresql.conf"), NULL));
    ck_assert_str_eq(pgconf_value(&settings, "hba_file", ""), "/etc/rules");
    pgconf_close(&settings);
}
END_TEST

START_TEST(a_full_disk_leaves_no_half_line)
{
    char conf[1024];
    struct rlimit before;

    snprintf(conf, sizeof conf, "#%900s\n", "");
    make_data("data", conf);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);

    (void)signal(SIGXFSZ, SIG_IGN);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){strlen(conf) + 100, before.rlim_max});
    bool is_written = set(false);
    setrlimit(RLIMIT_FSIZE, &before);

    ck_assert(!is_written);
    ck_assert_str_eq(read_conf(), conf);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("interlock");
    TCase *tcase = suite_case(suite, "files");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, it_is_set_once_and_removed_whole, 0, sizeof files / sizeof *files);
    tcase_add_test(tcase, only_a_later_hba_file_repeats_the_lines);
    tcase_add_test(tcase, it_follows_no_copy);
    tcase_add_test(tcase, it_is_not_among_the_owners_settings);
    tcase_add_test(tcase, a_full_disk_leaves_no_half_line);
    return suite_run(suite);
}
