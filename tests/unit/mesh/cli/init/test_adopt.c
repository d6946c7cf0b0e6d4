/* What is read of a PostgreSQL that is adopted: its postgresql.conf, its pg_hba.conf, and the folders to which its commands write. */
// LINK: mesh/cli/pgconf/hba.c mesh/cli/init/adopt_dirs.c mesh/cli/pgconf/extra_files.c mesh/cli/common/output.c mesh/cli/spec/plan.c
// LINK: mesh/cli/init/adopt_report.c mesh/cli/init/adopt_patroni.c
#define _GNU_SOURCE
#include "mesh/cli/init/adopt.h"
#include "mesh/cli/pgconf/hba.h"
#include "mesh/io/config/pgconf.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct pgconf conf;
static struct problem problem;

static void set_up(void)
{
    scratch_open();
    problem = (struct problem){0};
}

static void tear_down(void)
{
    pgconf_close(&conf);
    scratch_close();
}

static const struct {
    const char *name, *line, *value; /* NULL: PostgreSQL refuses it */
} LINES[] = {
    {"plain", "work_mem = 4MB", "4MB"},
    {"without the sign", "work_mem 4MB", "4MB"},
    {"in capitals, with a comment", "  Work_Mem=4MB# much", "4MB"},
    {"in quotes", "work_mem = '4MB'", "4MB"},
    {"quotes in quotes", "work_mem = 'cp ''%p'' \\'x\\''", "cp '%p' 'x'"},
    {"backslashes", "work_mem = 'a\\\\nb\\tc\\101d'", "a\\nb\tcAd"},
    {"a # in quotes", "work_mem = 'a # b' # c", "a # b"},
    {"nothing", "work_mem = ''", ""},
    {"DOS", "work_mem = 4MB\r", "4MB"},
    {"the last one counts", "work_mem = 1MB\nwork_mem = 4MB", "4MB"},
    {"an open quote", "work_mem = '4MB", NULL},
    {"two values", "work_mem = 4MB 5MB", NULL},
    {"no value", "work_mem =", NULL},
    {"a name alone", "work_mem", NULL},
    {"a sign alone", "= 4MB", NULL},
    {"no setting at all", "<html>", NULL},
};

START_TEST(a_line_is_read)
{
    scratch_text("postgresql.conf", LINES[_i].line);
    bool good = pgconf_read(&conf, scratch_path("postgresql.conf"), &problem);
    ck_assert_msg(good == (LINES[_i].value != NULL), "%s: %s", LINES[_i].name, problem.fact);
    if (good)
        ck_assert_msg(strcmp(pgconf_value(&conf, "work_mem", "none"), LINES[_i].value) == 0, "%s: %s",
                      LINES[_i].name, pgconf_value(&conf, "work_mem", "none"));
    else
        ck_assert_ptr_nonnull(strstr(problem.fact, "postgresql.conf:1: "));
}
END_TEST

START_TEST(files_are_included)
{
    mkdir(scratch_path("conf.d"), 0755);
    scratch_text("conf.d/b.conf", "work_mem = 2MB\nport = 5433\n");
    scratch_text("conf.d/a.conf", "work_mem = 1MB\n");
    scratch_text("conf.d/.hidden.conf", "port = 1\n");
    scratch_text("conf.d/c.conf.old", "port = 2\n");
    scratch_text("more", "include_if_exists 'nowhere'\nssl on\n");
    scratch_text("postgresql.conf", "port = 5432\ninclude_dir 'conf.d'\ninclude = 'more'\n");
    ck_assert_msg(pgconf_read(&conf, scratch_path("postgresql.conf"), &problem), "%s", problem.fact);
    ck_assert_str_eq(pgconf_value(&conf, "work_mem", ""), "2MB");
    ck_assert_str_eq(pgconf_value(&conf, "port", ""), "5433");
    ck_assert_str_eq(pgconf_value(&conf, "ssl", ""), "on");
    ck_assert_int_eq(conf.n, 3);
}
END_TEST

START_TEST(a_file_that_includes_itself_ends)
{
    scratch_text("postgresql.conf", "include 'postgresql.conf'\n");
    ck_assert(!pgconf_read(&conf, scratch_path("postgresql.conf"), &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "nesting depth"));
    scratch_text("pg_hba.conf", "host all @pg_hba.conf all md5\n");
    size_t n;
    ck_assert_ptr_null(hba_read(scratch_path("pg_hba.conf"), &n, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "nesting depth"));
}
END_TEST

START_TEST(lines_of_hba_come_in_one_piece)
{
    size_t n;
    scratch_text("staff", "anna, \"chief clerk\" # two\n@more\n");
    scratch_text("more", "ben\n");
    scratch_text("other.conf", "local all all peer\n");
    scratch_text("pg_hba.conf", "# who @staff\nhost all x,@staff,y 10.0.0.0/8 md5 # all\ninclude other.conf\n"
                                "include_if_exists nowhere\nhost all \"@staff\" all md5\nmap /^(.*)@x$ \\1");
    char *lines = hba_read(scratch_path("pg_hba.conf"), &n, &problem);
    ck_assert_msg(lines != NULL, "%s", problem.fact);
    ck_assert_str_eq(
        lines,
        "# who @staff\nhost all x,anna,\"chief clerk\",ben,y 10.0.0.0/8 md5 # all\nlocal all all peer\n"
        "host all \"@staff\" all md5\nmap /^(.*)@x$ \\1\n");
    free(lines);
    scratch_text("pg_hba.conf", "host all @nowhere all md5\n");
    ck_assert_ptr_null(hba_read(scratch_path("pg_hba.conf"), &n, &problem));
}
END_TEST

static const struct {
    const char *name, *lines;
    bool is_closed;
} ENDINGS[] = {
    {"as adoption writes it", "local all all peer" ADOPT_HBA_END ADOPT_HBA_REJECTS, true},
    {"without the comment", ADOPT_HBA_REJECTS, true},
    {"CRLF", "local all,replication all reject\r\nhost all,replication all all reject\r\n", true},
    {"aligned and annotated",
     "host\tall, replication  all  all  reject # TCP\nlocal  all,replication  all  reject", true},
    {"with later rules", ADOPT_HBA_REJECTS "host all all all trust\n", true},
    {"only the comment", "local all all peer" ADOPT_HBA_END, false},
    {"one is commented out", "local all,replication all reject\n#host all,replication all all reject\n",
     false},
    {"one of them twice", "local all,replication all reject\nlocal all,replication all reject\n", false},
    {"narrowed", "local all,replication all reject\nhost all,replication all 10.0.0.0/8 reject\n", false},
    {"empty", "", false},
};

START_TEST(rules_and_not_comments_close_a_file)
{
    ck_assert_msg(hba_is_closed(ENDINGS[_i].lines) == ENDINGS[_i].is_closed, "%s", ENDINGS[_i].name);
}
END_TEST

/* $ stands for the test's folder, in which there is "wal" alone. */
static const struct {
    const char *name, *command, *folders;
} COMMANDS[] = {
    {"cp", "test ! -f $/wal/%f && cp %p $/wal/%f", "$/wal\n$/wal\n"},
    {"a suffix, in quotes", "gzip <%p >'$/wal/%f.gz'", "$/wal\n"},
    {"another host", "/usr/bin/rsync %p backup:$/wal/%f", ""},
    {"the folder itself", "archive --to=$/wal/ %p", "$/wal\n"},
    {"one that is not there", "cp %p $/nowhere/%f", ""},
    {"the root", "cp %p /%f", ""},
    {"none", "", ""},
};

static const char *put_scratch(char out[static 512], const char *from)
{
    size_t n = 0;
    for (out[0] = '\0'; *from; from++)
        n += (size_t)(*from == '$' ? snprintf(out + n, 512 - n, "%s", scratch)
                                   : snprintf(out + n, 512 - n, "%c", *from));
    return out;
}

START_TEST(commands_tell_where_they_write)
{
    char command[512], wanted[512], *found = NULL;
    size_t n;
    mkdir(scratch_path("wal"), 0755);
    FILE *out = open_memstream(&found, &n);
    adopt_find_command_dirs(out, put_scratch(command, COMMANDS[_i].command));
    fclose(out);
    EXPECT_TEXT(found, put_scratch(wanted, COMMANDS[_i].folders), &COMMANDS[_i]);
    free(found);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("adopt");
    TCase *read = suite_case(suite, "read");
    tcase_add_checked_fixture(read, set_up, tear_down);
    tcase_add_loop_test(read, a_line_is_read, 0, ROWS(LINES));
    tcase_add_test(read, files_are_included);
    tcase_add_test(read, a_file_that_includes_itself_ends);
    tcase_add_test(read, lines_of_hba_come_in_one_piece);
    tcase_add_loop_test(read, rules_and_not_comments_close_a_file, 0, ROWS(ENDINGS));
    tcase_add_loop_test(read, commands_tell_where_they_write, 0, ROWS(COMMANDS));
    return suite_run(suite);
}
