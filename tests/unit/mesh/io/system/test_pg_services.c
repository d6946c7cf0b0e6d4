/* Which units would start a data directory, by what "systemctl show" prints.  In the table, @ is the test's directory. */
#define _GNU_SOURCE
#include "mesh/io/system/pg_services.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#define STARTS(command) "ExecStart={ path=/bin/x ; argv[]=" command " ; ignore_errors=no ; pid=0 }\n"
#define PGDG            STARTS("/usr/pgsql-15/bin/postmaster -D ${PGDATA}")

enum verdict { NONE, SERVER, SCRIPT };

static const struct {
    const char *properties, *file;
    enum verdict verdict;
    bool is_disabled;
} units[] = {
    {PGDG "Environment=PGDATA=@/data/ PG_OOM_ADJUST_VALUE=0\n", "", SERVER, false},
    {PGDG "Environment=PGDATA=@/data/\n", "", NONE, true},
    {PGDG "Environment=PGDATA=@/link\n", "", SERVER, false},
    {PGDG "Environment=PGDATA=@/data2\n", "", NONE, false},
    {PGDG "Environment=PGDATA=@/data\nEnvironmentFiles=@/file (ignore_errors=no)\n", "PGDATA=/other\n", NONE,
     false},
    {PGDG "Environment=PGDATA=/other\nEnvironmentFiles=@/file (ignore_errors=no)\n", "PGDATA='@/data'",
     SERVER, false},
    {STARTS("/opt/pg/bin/pg_ctl start --pgdata=@/data"), "", SERVER, false},
    {STARTS("/opt/pg/bin/postgres -D @/etc"), "", SERVER, false},
    {STARTS("/opt/pg/bin/postgres -D /other") "Environment=PGDATA=@/data\n", "", NONE, false},
    {STARTS("/usr/bin/patroni @/file"), "postgresql:\n  data_dir: \"@/data\"\n", SERVER, false},
    {STARTS("/usr/bin/patroni @/file"), "postgresql:\n# data_dir: @/data\n  data_dir: /other\n", NONE, false},
    {STARTS("@/file"), "#!/bin/sh\nsu postgres -c 'pg_ctl -D @/data start'\n", SCRIPT, false},
    {STARTS("/usr/bin/wal-g daemon /home/postgres") "Environment=PGDATA=@/data\n", "", NONE, false},
};

static void write_expanded(const char *name, const char *text)
{
    FILE *out = fopen(scratch_path(name), "we");

    ck_assert_ptr_nonnull(out);
    for (; *text != '\0'; text++)
        (void)(*text == '@' ? fputs(scratch, out) : fputc(*text, out));
    ck_assert_int_eq(fclose(out), 0);
}

START_TEST(a_unit_is_found_if_it_starts_the_directory)
{
    struct pg_service found[PG_SERVICES_MAX];

    ck_assert(mkdir(scratch_path("data"), 0700) == 0 && mkdir(scratch_path("etc"), 0700) == 0);
    ck_assert_int_eq(symlink("data", scratch_path("link")), 0);
    write_expanded("etc/postgresql.conf", "data_directory = '@/data'\n");
    write_expanded("properties", units[_i].properties);
    write_expanded("file", units[_i].file);
    if (!units[_i].is_disabled)
        write_expanded("enabled", "");

    /* The directory has no version, so this unit is examined first, and the machine's own are not known here. */
    write_expanded("systemctl",
                   "#!/bin/sh\ncase $* in show*' postgresql-0.service') /bin/cat @/properties ;;\n"
                   "is-enabled*) [ -e @/enabled ] ;; *) exit 1 ;; esac\n");
    ck_assert(chmod(scratch_path("systemctl"), 0700) == 0 && setenv("PATH", scratch, 1) == 0);

    ck_assert_int_eq(pg_services_find(found, scratch_path("data")), units[_i].verdict != NONE);
    ck_assert(units[_i].verdict == NONE || found[0].is_script == (units[_i].verdict == SCRIPT));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_services");
    TCase *tcase = suite_case(suite, "units");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, a_unit_is_found_if_it_starts_the_directory, 0, sizeof units / sizeof *units);
    return suite_run(suite);
}
