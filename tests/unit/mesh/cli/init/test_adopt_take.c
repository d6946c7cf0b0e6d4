/* What becomes of a server's configuration that is adopted, wherever its files are. */
// LINK: mesh/cli/init/adopt.c mesh/cli/init/adopt_tls.c mesh/cli/init/adopt_find.c mesh/cli/init/adopt_dirs.c mesh/cli/pgconf/hba.c
// LINK: mesh/cli/pgconf/extra_files.c mesh/cli/spec/plan.c mesh/cli/spec/plan_check.c mesh/cli/spec/plan_warnings.c mesh/cli/common/output.c
// LINK: mesh/cli/init/adopt_patroni.c
// LINK: mesh/cli/init/adopt_report.c mesh/cli/init/adopt_reading.c mesh/cli/init/adopt_compare.c
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <sys/sendfile.h>
#include <sys/wait.h>

#include "mesh/cli/init/adopt.h"
#include "mesh/io/system/procfs.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct plan plan;
static struct adoption adoption;
static struct problem problem;

static void set_up(void)
{
    scratch_open();
    mkdir(scratch_path("data"), 0700);
    mkdir(scratch_path("etc"), 0755);
    scratch_text("data/PG_VERSION", "15\n");
    plan_begin(&plan);
    plan.cluster = "orders";
    problem = (struct problem){0};
    ck_assert(plan_member_add(&plan, "db1,database,fra,127.0.0.1", "db1", &problem));
    ck_assert(plan_member_add(&plan, "db2,database,ams,192.0.2.1", "db2", &problem));
}

static void tear_down(void)
{
    extra_files_close(&plan.beside);
    scratch_close();
}

/* `format` has a %s for the scratch folder. */
static void write_file(const char *name, const char *format)
{
    char *lines = NULL;
    ck_assert_int_ge(asprintf(&lines, format, scratch), 0);
    scratch_text(name, lines);
    free(lines);
}

static bool try_take(const char *conf)
{
    adoption = (struct adoption){.from = {.name = "15/main"}};
    snprintf(adoption.from.conf, sizeof adoption.from.conf, "%s", scratch_path(conf));
    snprintf(adoption.from.data, sizeof adoption.from.data, "%s", scratch_path("data"));
    return adopt_take(&adoption, &plan, &problem);
}

static void take(const char *conf)
{
    ck_assert_msg(try_take(conf), "%s", problem.fact);
}

static const char *bytes_of(enum beside_kind kind)
{
    static char out[1024];
    const char *bytes = plan.beside.files[kind].bytes;
    snprintf(out, sizeof out, "%.*s", (int)plan.beside.files[kind].n, bytes ? bytes : "");
    return out;
}

static const char *value_of(int member, const char *option)
{
    const char *value = plan_value(&plan, &plan.members[member], option);
    return value ? value : "none";
}

static const struct row {
    const char *name, *conf, *own,
        *elsewhere;     /* the file that is read; data/postgresql.conf; etc/site.conf */
    const char *wanted; /* of the postgresql.conf that all databases get */
} rows[] = {
    {"beside Debian's", "etc/postgresql.conf", "", "work_mem = 4MB\nlog_line_prefix = 'it''s \\\\ '\n",
     "work_mem = '4MB'\nlog_line_prefix = 'it''s \\\\ '\n"},
    {"in the data directory", "data/postgresql.conf", "work_mem = 4MB\n", "", ""},
    {"and including another one", "data/postgresql.conf", "work_mem = 4MB\ninclude '%s/etc/site.conf'\n",
     "max_connections = 300\n", "max_connections = '300'\n"},
    {"which is overruled", "data/postgresql.conf", "include '%s/etc/site.conf'\nwork_mem = 4MB\n",
     "work_mem = 5MB\n", ""},
};

/* They are in no node.conf, for that would count more than "pgmesh set". */
START_TEST(parameters_go_to_all_databases)
{
    const struct row *row = &rows[_i];
    write_file("data/postgresql.conf", row->own);
    write_file("etc/postgresql.conf", "include 'site.conf'\n");
    scratch_text("etc/site.conf", row->elsewhere);
    take(row->conf);
    EXPECT_TEXT(bytes_of(BESIDE_CONF), row->wanted, row);
    EXPECT_TEXT(value_of(1, "pg_conf_file"), row->wanted[0] ? "postgresql.conf" : "none", row);
    EXPECT_TEXT(value_of(1, "pg.work_mem"), "none", row);
}
END_TEST

/* "NOW -> THEN" of a parameter that will be different. */
static const char *change_of(const char *name)
{
    const char *found = "none";
    for (int i = 0; i < adoption.n_changes; i++)
        if (strcmp(adoption.changes[i].name, name) == 0) {
            ck_assert_str_eq(found, "none"); /* told once */
            found = text("%s -> %s", adoption.changes[i].now, adoption.changes[i].then);
        }
    return found;
}

static const struct needed {
    const char *name, *conf, *set, *parameter;
    const char *node, *file,
        *change; /* in node.conf; in the postgresql.conf of all databases; what is told */
} needed[] = {
    {"too few walsenders", "etc/postgresql.conf", "max_wal_senders = 2\n", "max_wal_senders", "2", "",
     "2 -> 3"},
    {"in the data directory", "data/postgresql.conf", "max_wal_senders = 2\n", "max_wal_senders", "2", "",
     "2 -> 3"},
    {"no slots", "data/postgresql.conf", "max_replication_slots = 0\n", "max_replication_slots", "0", "",
     "0 -> 2"},
    {"enough of them", "etc/postgresql.conf", "max_wal_senders = 3\n", "max_wal_senders", "3", "", "none"},
    {"which stay there", "data/postgresql.conf", "max_wal_senders = 3\n", "max_wal_senders", "none", "",
     "none"},
    {"no WAL for standbys", "etc/postgresql.conf", "wal_level = minimal\n", "wal_level", "none",
     "wal_level = 'replica'\n", "minimal -> replica"},
    {"nor in the data directory", "data/postgresql.conf", "wal_level = minimal\n", "wal_level", "none",
     "wal_level = 'replica'\n", "minimal -> replica"},
};

START_TEST(what_the_members_need_is_raised_and_told)
{
    const struct needed *row = &needed[_i];
    scratch_text(row->conf, row->set);
    take(row->conf);
    EXPECT_TEXT(value_of(1, text("pg.%s", row->parameter)), row->node, row);
    EXPECT_TEXT(bytes_of(BESIDE_CONF), row->file, row);
    EXPECT_TEXT(change_of(row->parameter), row->change, row);
}
END_TEST

static const struct altered {
    const char *name, *set, *fact;
} altered[] = {
    {"walsenders", "max_wal_senders = '2'\n",
     "ALTER SYSTEM has set max_wal_senders to 2, but this cluster needs 3"},
    {"the level of WAL", "wal_level = 'minimal'\n",
     "ALTER SYSTEM has set wal_level to minimal: standbys would not be able to replicate"},
};

/* The agent would refuse to start with it. */
START_TEST(what_alter_system_has_set_cannot_be_raised)
{
    const struct altered *row = &altered[_i];
    scratch_text("data/postgresql.conf", "");
    scratch_text("data/postgresql.auto.conf", row->set);
    ck_assert(!try_take("data/postgresql.conf"));
    EXPECT_TEXT(problem.fact, row->fact, row);
}
END_TEST

START_TEST(a_certificate_elsewhere_is_copied)
{
    write_file("data/postgresql.conf", "ssl_cert_file = '%s/etc/orders.crt'\nssl_key_file = 'server.key'\n");
    scratch_text("etc/orders.crt", "certificate");
    take("data/postgresql.conf");
    ck_assert_str_eq(value_of(0, "pg.ssl_cert_file"), scratch_path("etc/orders.crt"));
    ck_assert_str_eq(value_of(1, "pg.ssl_cert_file"), "server.crt");
    ck_assert_str_eq(bytes_of(BESIDE_CERT), "certificate");
    ck_assert_str_eq(value_of(1, "pg.ssl_key_file"), "none"); /* it goes with the data */
}
END_TEST

START_TEST(who_may_connect_is_as_before)
{
    write_file("data/postgresql.conf", "hba_file = '%s/etc/access'\n");
    scratch_text("data/pg_hba.conf", "local all all trust\n");
    scratch_text("etc/access", "host app app 10.0.0.0/8 scram-sha-256\n");
    take("data/postgresql.conf");
    ck_assert_str_eq(value_of(1, "pg_hba_file"), "pg_hba.conf");
    const char *lines = bytes_of(BESIDE_HBA);
    ck_assert_int_eq(strncmp(lines, "host app app ", 13), 0);
    ck_assert_ptr_nonnull(
        strstr(lines, "\nlocal all,replication all reject\nhost all,replication all all reject\n"));
}
END_TEST

static bool is_noted(const char *words)
{
    bool found = false;
    for (int i = 0; i < adoption.n_notes; i++)
        found = found || strstr(adoption.notes[i], words) != NULL;
    return found;
}

/* The copies name them, too. */
START_TEST(files_that_other_hosts_need_are_told)
{
    write_file("data/postgresql.conf", "include '%s/etc/site.conf'\n");
    scratch_text("etc/site.conf", "max_connections = 300\nwork_mem = 4MB\n");
    scratch_text("data/postgresql.auto.conf",
                 "ssl_cert_file = '/etc/ssl/orders.crt'\nssl_key_file = 'server.key'\n");
    take("data/postgresql.conf");
    ck_assert(is_noted("site.conf is included by "));
    ck_assert(is_noted("ALTER SYSTEM has set ssl_cert_file to /etc/ssl/orders.crt"));
    ck_assert(!is_noted("server.key"));
}
END_TEST

START_TEST(only_a_socket_in_tmp_is_moved)
{
    scratch_text("etc/postgresql.conf",
                 text("unix_socket_directories = '%s/pg'\n", _i == 0 ? "/tmp" : "/tmpfs"));
    take("etc/postgresql.conf");
    ck_assert_str_eq(change_of("unix_socket_directories"),
                     _i == 0 ? "/tmp/pg -> /var/run/postgresql" : "none");
}
END_TEST

START_TEST(a_directory_has_many_names)
{
    char link[300];
    snprintf(link, sizeof link, "%s/", scratch_path("link"));
    ck_assert_int_eq(symlink("data", scratch_path("link")), 0);
    scratch_text("etc/postgresql.conf", "");
    ck_assert(plan_set(&plan, text("data_dir=%s", link), &problem));
    take("etc/postgresql.conf");
}
END_TEST

/* The kernel publishes a program's arguments late in exec, after it has closed the O_CLOEXEC descriptors. */
static void await_arguments(pid_t pid, const char *program)
{
    char first[300];

    for (int i = 0; i < 30000; i++) {
        if (procfs_read(pid, "cmdline", first, sizeof first) > 0 && strcmp(first, program) == 0)
            return;
        usleep(1000);
    }
    ck_abort_msg("%s did not start", program);
}

/* A process called postgres, with the arguments that pg_ctl would give it. It is a copy of echo, which accepts
 * any arguments and then waits for room in a full pipe. A copy of this program would not do, because under an
 * emulator the kernel reports the emulator as the program. */
static pid_t start_server(void)
{
    int full[2];
    const char *program = scratch_path("bin/postgres"), *data = scratch_path("data"),
               *etc = scratch_path("etc");
    mkdir(scratch_path("bin"), 0755);
    int from = open("/bin/echo", O_RDONLY | O_CLOEXEC),
        to = open(program, O_WRONLY | O_CREAT | O_CLOEXEC, 0755);
    while (sendfile(to, from, NULL, 1 << 20) > 0) {
    }
    close(from);
    close(to);
    ck_assert_int_eq(pipe2(full, O_NONBLOCK), 0);
    while (write(full[1], "........", 8) > 0) {
    }
    ck_assert_int_eq(fcntl(full[1], F_SETFL, 0), 0);
    pid_t pid = fork();
    if (pid == 0) {
        if (chdir(data) == 0 && dup2(full[1], STDOUT_FILENO) >= 0)
            execl(program, program, "-D", etc, "-c", "Work-Mem=4MB", "--cluster_name=a=b", "-N", "300",
                  "-B64", NULL);
        _exit(1);
    }
    await_arguments(pid, program);
    return pid;
}

START_TEST(a_server_that_runs_is_found)
{
    static struct adopt_found found[ADOPT_FOUND_MAX];
    struct pgconf given = {0};
    char data[300];
    snprintf(data, sizeof data, "%s", scratch_path("data"));
    pid_t pid = start_server();
    scratch_text("data/postmaster.pid", text("%d\n%s\n1\n5999\n/run/there\n", (int)pid, data));
    int n = adopt_find(found), i = 0;
    while (i < n && strcmp(found[i].data, data) != 0)
        i++;
    bool read = i < n && adopt_read_arguments(&found[i], &given, &problem);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    ck_assert(read);
    ck_assert_str_eq(found[i].conf, scratch_path("etc/postgresql.conf"));
    ck_assert_str_eq(found[i].port, "5999");
    ck_assert_str_eq(found[i].socket, "/run/there");
    ck_assert_str_eq(pgconf_value(&given, "work_mem", "none"), "4MB");
    ck_assert_str_eq(pgconf_value(&given, "cluster_name", "none"), "a=b");
    ck_assert_str_eq(pgconf_value(&given, "max_connections", "none"), "300");
    ck_assert_str_eq(pgconf_value(&given, "shared_buffers", "none"), "64");
    pgconf_close(&given);
}
END_TEST

START_TEST(other_hosts_get_the_same_data_directory)
{
    ck_assert(plan_member_add(&plan, "db3,database,fra,127.0.0.2", "db3", &problem));
    ck_assert(plan_member_add(&plan, "db4,database,ams,192.0.2.2,data=/srv/own", "db4", &problem));
    scratch_text("etc/postgresql.conf", "");
    take("etc/postgresql.conf");
    ck_assert_str_eq(value_of(1, "data_dir"), scratch_path("data"));
    ck_assert_str_eq(value_of(2, "data_dir"), "/var/lib/postgresql/15/orders");
    ck_assert_str_eq(value_of(3, "data_dir"), "/srv/own");
}
END_TEST

START_TEST(the_repository_of_pgbackrest_is_writable)
{
    mkdir(scratch_path("repository"), 0750);
    write_file("etc/pgbackrest.conf", "[global]\nrepo1-path=%s/repository\n");
    write_file(
        "etc/postgresql.conf",
        "archive_command = 'pgbackrest --config=%s/etc/pgbackrest.conf --stanza=main archive-push %%p'\n");
    take("etc/postgresql.conf");
    ck_assert_ptr_nonnull(strstr(bytes_of(BESIDE_WRITABLE), text("%s\n", scratch_path("repository"))));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("adopt_take");
    TCase *all = suite_case(suite, "adopted");
    tcase_add_checked_fixture(all, set_up, tear_down);
    tcase_add_loop_test(all, parameters_go_to_all_databases, 0, ROWS(rows));
    tcase_add_loop_test(all, what_the_members_need_is_raised_and_told, 0, ROWS(needed));
    tcase_add_loop_test(all, what_alter_system_has_set_cannot_be_raised, 0, ROWS(altered));
    tcase_add_test(all, a_certificate_elsewhere_is_copied);
    tcase_add_test(all, who_may_connect_is_as_before);
    tcase_add_test(all, files_that_other_hosts_need_are_told);
    tcase_add_loop_test(all, only_a_socket_in_tmp_is_moved, 0, 2);
    tcase_add_test(all, a_directory_has_many_names);
    tcase_add_test(all, a_server_that_runs_is_found);
    tcase_add_test(all, other_hosts_get_the_same_data_directory);
    tcase_add_test(all, the_repository_of_pgbackrest_is_writable);
    return suite_run(suite);
}
