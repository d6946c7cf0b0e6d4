/* Every parameter that pgmesh writes is known to the PostgreSQL that reads it: each installed version is asked. */
// LINK: node/pg/state/pg_config.c node/pg/state/pg_restore_filter.c node/connect/pg_tls.c
#define _GNU_SOURCE /* nftw */
#include "node/pg/hand.h"
#include "node/pg/state/pg_config.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <glob.h>
#include <sys/wait.h>

enum { NOBODY = 65534 };

static struct config config;
static char text[PG_CONFIG_TEXT];
static const struct hand_member members[] = {{.id = 1, .name = "db1", .pg = {"10.0.0.1", 5432}},
                                             {.id = 2, .name = "db2", .pg = {"10.0.0.2", 5432}}};

static const struct state_row {
    const char *name;
    struct pg_config_state state;
} state_rows[] = {
    {"a primary", {.sync = {.k = 1, .n = 1, .m = {{2, 0xb}}}}},
    {"a standby", {.nobody = true, .dir = 0xa, .upstream = &members[1]}},
    {"a sealed standby", {.nobody = true, .sealed = true}},
    {"a standby with its primary's limits", {.nobody = true, .least = {200, 16, 20, 5, 128}}},
};

static void set_up(void)
{
    scratch_open();
    ck_assert_int_eq(chmod(scratch, 0755), 0);
    config_default(&config);
    strcpy(config.member, "db1");
    strcpy(config.data_dir, scratch);
    scratch_text("postgresql.conf", "");
    scratch_text("postgresql.auto.conf", "");
}

/* The exit status of `postgres -C port` with the file pgmesh.conf; it does not run as root.  `quiet`: errors are expected. */
static int ask_postgres(const char *program, bool quiet)
{
    pid_t pid = fork();
    if (pid == 0) {
        char file[128];
        snprintf(file, sizeof file, "config_file=%s", scratch_path("pgmesh.conf"));
        if (geteuid() == 0 && (setgid(NOBODY) < 0 || setuid(NOBODY) < 0))
            _exit(126);
        if (!freopen("/dev/null", "w", stdout) || (quiet && !freopen("/dev/null", "w", stderr)))
            _exit(126);
        execl(program, program, "-D", scratch, "-c", file, "-C", "port", (char *)NULL);
        _exit(127);
    }
    int status;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static size_t write_for(struct pg_config_state state, int major)
{
    state.major = major;
    size_t n = pg_config_text(text, sizeof text, &config, 1, &state, members, 2);
    ck_assert_uint_gt(n, 0);
    scratch_text("pgmesh.conf", text);
    return n;
}

START_TEST(each_installed_version_knows_them)
{
    const struct state_row *row = &state_rows[_i];
    glob_t found;
    if (glob("/usr/lib/postgresql/*/bin/postgres", 0, NULL, &found) != 0) {
        puts("no PostgreSQL in /usr/lib/postgresql: nobody was asked");
        return;
    }
    for (size_t i = 0; i < found.gl_pathc; i++) {
        int major = atoi(found.gl_pathv[i] + strlen("/usr/lib/postgresql/"));
        size_t n = write_for(row->state, major);
        ck_assert_msg(ask_postgres(found.gl_pathv[i], false) == 0,
                      "row \"%s\": PostgreSQL %d refuses the file", row->name, major);
        snprintf(text + n, sizeof text - n, "no_such_parameter = ''\n");
        scratch_text("pgmesh.conf", text);
        ck_assert_msg(ask_postgres(found.gl_pathv[i], true) != 0, "PostgreSQL %d takes any parameter", major);
    }
    globfree(&found);
}
END_TEST

static const struct version_row {
    const char *name;
    int major;
    bool written;
} version_rows[] = {
    {"15", 15, true}, {"16 has removed it", 16, false}, {"18", 18, false}, {"unknown", 0, false}};

START_TEST(trigger_file_up_to_15)
{
    const struct version_row *row = &version_rows[_i];
    write_for(state_rows[0].state, row->major);
    EXPECT((strstr(text, "promote_trigger_file = ''") != NULL) == row->written, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_config_known");
    TCase *known = suite_case(suite, "known");
    tcase_set_timeout(known, 60);
    tcase_add_checked_fixture(known, set_up, scratch_close);
    tcase_add_loop_test(known, each_installed_version_knows_them, 0, ROWS(state_rows));
    tcase_add_loop_test(known, trigger_file_up_to_15, 0, ROWS(version_rows));
    return suite_run(suite);
}
