/* What PostgreSQL says of its configuration, as people are told; and a real one is asked, where one is installed. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include "mesh/io/system/pg_install.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_host_check.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <glob.h>
#include <sys/wait.h>
#include <pwd.h>
#include <sys/stat.h>

static struct config config;
static struct problem problem;

static void set_up(void)
{
    scratch_open();
    config_default(&config);
    strcpy(config.member, "db1");
    strcpy(config.file, "/etc/pgmesh/db1/node.conf");
    strcpy(config.data_dir, "/srv/pg");
    strcpy(config.hba[0], "hst all all 10.0.0.0/8 scram-sha-256");
    config.n_hba = 1;
    strcpy(config.parameters[0].name, "work_mem");
    strcpy(config.parameters[0].value, "lots");
    config.n_parameters = 1;
    scratch_text("pgmesh_hba.conf", "local all all peer\nhst all all 10.0.0.0/8 scram-sha-256\nlocal all\n");
    scratch_text("pgmesh_ident.conf", "pgmesh root pgmesh\na b\n");
    problem = (struct problem){0};
}

#define FIRST "LOG:  skipping missing configuration file \"/srv/pg/postgresql.conf\"\n"
#define UP    FIRST "LOG:  starting PostgreSQL 15.18\nLOG:  listening on Unix socket \"/tmp/x\"\n"
#define WAL \
    "LOG:  database system was shut down at 2026-01-01\nFATAL:  required WAL directory \"pg_wal\" does not exist\n" \
    "LOG:  startup process (PID 7) exited with exit code 1\nLOG:  database system is shut down\n"
static const struct word_row {
    const char *name, *output; /* % stands for the folder */
    bool good;
    const char *fact, *detail, *hint;
} word_rows[] = {
    {"all is there but the WAL", UP WAL, true, "", "", ""},
    {"a library that talks", UP "LOG:  pg_cron scheduler started\n" WAL, true, "", "", ""},
    {"a value",
     FIRST
     "LOG:  invalid value for parameter \"work_mem\": \"lots\"\nFATAL:  configuration file \"%/pgmesh.conf\" contains errors\n",
     false, "invalid value for parameter \"work_mem\": \"lots\"",
     "It is set by pg.work_mem = lots in /etc/pgmesh/db1/node.conf.", ""},
    {"PostgreSQL's own hint",
     FIRST
     "LOG:  invalid value for parameter \"port\": \"1 x\"\nHINT:  Be plain.\nFATAL:  configuration file \"%/pgmesh.conf\" contains errors\n",
     false, "invalid value for parameter \"port\": \"1 x\"", "", "Be plain."},
    {"a line of pg_hba in node.conf",
     UP
     "LOG:  invalid connection type \"hst\"\nCONTEXT:  line 2 of configuration file \"%/pgmesh_hba.conf\"\nFATAL:  could not load %/pgmesh_hba.conf\n",
     false, "invalid connection type \"hst\"",
     "The line is \"hst all all 10.0.0.0/8 scram-sha-256\", from pg_hba in /etc/pgmesh/db1/node.conf.", ""},
    {"a line of the adopted pg_hba.conf",
     UP
     "LOG:  end-of-line before role specification\nCONTEXT:  line 3 of configuration file \"%/pgmesh_hba.conf\"\nFATAL:  could not load %/pgmesh_hba.conf\n",
     false, "end-of-line before role specification", "The line is \"local all\", from /srv/pg/pg_hba.conf.",
     ""},
    {"a line of pg_ident.conf: it starts, and lets the agent in no more",
     UP "LOG:  missing entry in file \"%/pgmesh_ident.conf\" at end of line 2\n" WAL, false, "missing entry",
     "The line is \"a b\", from /srv/pg/pg_ident.conf.", ""},
    {"a line that cannot match without TLS is none that is wrong",
     UP
     "LOG:  hostssl record cannot match because SSL is disabled\nHINT:  Set ssl = on in postgresql.conf.\nCONTEXT:  line 1 of configuration file \"%/pgmesh_hba.conf\"\n"
     "LOG:  invalid connection type \"hst\"\nCONTEXT:  line 2 of configuration file \"%/pgmesh_hba.conf\"\nFATAL:  could not load %/pgmesh_hba.conf\n",
     false, "invalid connection type \"hst\"",
     "The line is \"hst all all 10.0.0.0/8 scram-sha-256\", from pg_hba in /etc/pgmesh/db1/node.conf.", ""},
    {"an expression in pg_ident.conf, of which 15 says no place",
     UP "LOG:  invalid regular expression \"[\": brackets [] not balanced\n" WAL, false,
     "invalid regular expression \"[\": brackets [] not balanced", "", ""},
    {"no certificate",
     FIRST "FATAL:  could not load server certificate file \"server.crt\": No such file or directory\n",
     false, "could not load server certificate file \"server.crt\": No such file or directory", "", ""},
    {"settings that exclude each other",
     FIRST "postgres: max_wal_senders (16) must be less than work_mem (1)\n", false,
     "max_wal_senders (16) must be less than work_mem (1)",
     "It is set by pg.work_mem = lots in /etc/pgmesh/db1/node.conf.", ""},
    {"a group of the socket",
     UP
     "LOG:  group \"x\" does not exist\nWARNING:  could not create Unix-domain socket\nFATAL:  could not create any Unix-domain sockets\n",
     false, "group \"x\" does not exist", "",
     "User \"postgres\" must belong to the group that unix_socket_group names."},
    {"it could not run", "could not execute \"/nowhere/postgres\": No such file or directory\n", false,
     "could not execute \"/nowhere/postgres\": No such file or directory", "", ""},
    {"silence", "", false, "PostgreSQL exited without an error message", "", ""},
};

START_TEST(words)
{
    const struct word_row *row = &word_rows[_i];
    char output[2048];
    size_t n = 0;
    for (const char *p = row->output; *p; p++)
        n += (size_t)snprintf(output + n, sizeof output - n, *p == '%' ? "%s" : "%.1s",
                              *p == '%' ? scratch : p);
    output[n] = '\0';
    EXPECT_INT(pg_dry_run_judge(&config, scratch, output, &problem), row->good, row);
    EXPECT(strncmp(problem.fact, row->fact, strlen(row->fact)) == 0 && !row->fact[0] == !problem.fact[0],
           row);
    EXPECT_TEXT(problem.detail, row->detail, row);
    EXPECT_TEXT(problem.hint, row->hint, row);
}
END_TEST

START_TEST(tls_without_a_certificate)
{
    config.pg_tls = CONFIG_TLS_VERIFY;
    ck_assert(!pg_dry_run_judge(
        &config, scratch,
        FIRST "FATAL:  could not load server certificate file \"server.crt\": No such file or directory\n",
        &problem));
    ck_assert_msg(strstr(problem.hint, "pg.ssl_cert_file") != NULL, "%s", problem.hint);
}
END_TEST

static const struct asked_row {
    const char *name, *parameter, *value, *hba, *fact;
} asked_rows[] = {
    {"good", "work_mem", "64MB", NULL, ""},
    {"a value", "work_mem", "lots", NULL, "invalid value for parameter \"work_mem\""},
    {"a name", "work_men", "64MB", NULL, "unrecognized configuration parameter \"work_men\""},
    {"an extension's name", "auto_explain.log_min_duration", "3s", NULL, ""},
    {"data that are elsewhere: the trial stays in its folder", "data_directory", "/nowhere", NULL, ""},
    {"a library", "shared_preload_libraries", "nowhere", NULL, "could not access file \"nowhere\""},
    {"TLS without a certificate: it gets a self-signed one", "ssl", "on", NULL, ""},
    {"a missing certificate is not replaced", "ssl_cert_file", "none.crt", NULL, "\"none.crt\""},
    {"settings that exclude each other", "wal_level", "minimal", NULL, "WAL streaming"},
    {"a value that the trial itself sets", "shared_buffers", "much", NULL,
     "invalid value for parameter \"shared_buffers\""},
    {"more memory than there is", "shared_buffers", "4TB", NULL, "PostgreSQL would need "},
    {"more locks than memory bears, beside the server that runs", "max_locks_per_transaction", "10000000",
     NULL, "in addition to shared_buffers"},
    {"fewer connections than are kept back", "max_connections", "2", NULL, "must be less than"},
    {"a library of each session", "session_preload_libraries", "nowhere", NULL,
     "could not access file \"nowhere\""},
    {"one of those that users may load", "local_preload_libraries", "nowhere", NULL,
     "could not access file \"$libdir/plugins/nowhere\""},
    {"one that is there", "session_preload_libraries", "auto_explain", NULL, ""},
    {"a group that is not there", "unix_socket_group", "nobodys", NULL, "group \"nobodys\" does not exist"},
    {"a line of pg_hba", "work_mem", "64MB", "host all all 10.0.0.0/8",
     "end-of-line before authentication method"},
};

static void nothing_posted(void *arg, const struct pg_sample *s)
{
    (void)arg, (void)s;
}

START_TEST(a_real_one)
{
    const struct asked_row *row = &asked_rows[_i];
    static struct hand hand;
    glob_t found;
    const struct passwd *user = getpwnam("postgres");
    if (!user || geteuid() != 0 || glob("/usr/lib/postgresql/*/bin", 0, NULL, &found) != 0) {
        puts("no PostgreSQL in /usr/lib/postgresql, or not root: nobody was asked");
        return;
    }
    ck_assert_int_eq(chmod(scratch, 0755),
                     0); /* its parent, as that of every data directory, is open to PostgreSQL */
    for (size_t i = 0; i < found.gl_pathc; i++) {
        snprintf(config.bin_dir, sizeof config.bin_dir, "%s", found.gl_pathv[i]);
        snprintf(config.data_dir, sizeof config.data_dir, "%s/none", scratch); /* of a cluster to be */
        strcpy(config.parameters[0].name, row->parameter);
        strcpy(config.parameters[0].value, row->value);
        config.pg_tls_self_signed = strcmp(row->parameter, "ssl_cert_file") == 0;
        config.n_hba = row->hba != NULL;
        if (row->hba)
            strcpy(config.hba[0], row->hba);
        hand = (struct hand){
            .config = &config, .uid = user->pw_uid, .gid = user->pw_gid, .drop = true, .wake = -1, .end = -1};
        hand.setup = (struct hand_setup){.config = &config, .self = 1, .post = nothing_posted};
        problem = (struct problem){0};
        bool good = pg_dry_run(&hand, &(struct pg_config_state){.nobody = true}, TRIAL_HERE, &problem);
        ck_assert_msg(good == !row->fact[0] && strstr(problem.fact, row->fact), "row \"%s\", %s: %s",
                      row->name, config.bin_dir, problem.fact);
    }
    globfree(&found);
}
END_TEST

/* A start on the server's own data would fail, and one in an empty folder does not. */
static const struct data_row {
    const char *name, *parameter, *value, *fact;
} data_rows[] = {
    {"as it is", "wal_level", "logical", ""},
    {"a logical slot is there", "wal_level", "replica", "with wal_level = replica"},
    {"as many slots as there are", "max_replication_slots", "2", ""},
    {"fewer slots than there are", "max_replication_slots", "1", "with max_replication_slots = 1"},
    {"fewer prepared transactions", "max_prepared_transactions", "0", "max_prepared_transactions = 0"},
};

static void make_slot(const char *name, uint32_t database, uint32_t persistency)
{
    char path[64], state[200] = "";
    snprintf(path, sizeof path, "pg_replslot/%s", name);
    ck_assert_int_eq(mkdir(scratch_path(path), 0700), 0);
    memcpy(state + 80, &database, sizeof database);
    memcpy(state + 84, &persistency, sizeof persistency);
    snprintf(path, sizeof path, "pg_replslot/%s/state", name);
    scratch_write(path, state, sizeof state, 0600);
}

START_TEST(its_data)
{
    const struct data_row *row = &data_rows[_i];
    static struct hand hand;
    char bin[FILE_PATH_SIZE];
    const struct passwd *user = getpwnam("postgres");
    if (!user || geteuid() != 0 || !pg_install_programs(bin, "auto", "")) {
        puts("no PostgreSQL, or not root: nobody was asked");
        return;
    }
    ck_assert_int_eq(chmod(scratch, 0755), 0);
    ck_assert_int_eq(mkdir(scratch_path("pg_replslot"), 0700), 0);
    make_slot("reader", 5, 0);
    make_slot("standby", 0, 0);
    make_slot("copy", 0, 2);
    ck_assert_int_eq(mkdir(scratch_path("pg_twophase"), 0700), 0);
    scratch_text("pg_twophase/000002E4", "");
    strcpy(config.data_dir, scratch);
    config.n_hba = config.n_parameters = 0;
    static struct parameters now;
    now = (struct parameters){.n = 2, .of = {{"max_prepared_transactions", "1"}, {"wal_level", "logical"}}};
    struct config_parameter *p = (struct config_parameter *)parameters_find(&now, row->parameter);
    p = p ? p : &now.of[now.n++];
    strcpy(p->name, row->parameter);
    strcpy(p->value, row->value);
    hand = (struct hand){
        .config = &config, .uid = user->pw_uid, .gid = user->pw_gid, .drop = true, .wake = -1, .end = -1};
    hand.setup = (struct hand_setup){.config = &config, .self = 1, .post = nothing_posted};
    bool good = pg_dry_run(&hand, &(struct pg_config_state){.nobody = true, .cluster = &now}, TRIAL_RUNNING,
                           &problem);
    ck_assert_msg(good == !row->fact[0] && strstr(problem.fact, row->fact), "row \"%s\": %s", row->name,
                  problem.fact);
}
END_TEST

/* PostgreSQL is asked about some parameters only if a file sets them, so no way of setting one may be overlooked. */
static const struct file_row {
    const char *name, *file, *text, *included, *fact;
} file_rows[] = {
    {"a comment", "postgresql.conf", "#session_preload_libraries = nowhere\n", "", ""},
    {"the main file", "postgresql.conf", "session_preload_libraries nowhere", "", "\"nowhere\""},
    {"capital letters", "postgresql.conf", "Local_Preload_Libraries='nowhere'\r\n", "", "/nowhere\""},
    {"ALTER SYSTEM", "postgresql.auto.conf", "session_preload_libraries = 'nowhere'\n", "", "\"nowhere\""},
    {"an include", "postgresql.conf", "include 'conf.d/more.conf'\n", "session_preload_libraries = nowhere\n",
     "\"nowhere\""},
    {"a directory", "postgresql.conf", "include_dir = 'conf.d'\n",
     "logging_collector = yes\nlog_directory = '/proc/none/log'\n", "cannot write log files"},
    {"an include of ALTER SYSTEM's file", "postgresql.auto.conf", "include_if_exists 'conf.d/more.conf'\n",
     "session_preload_libraries = nowhere\n", "\"nowhere\""},
    {"another encoding", "postgresql.conf", "# \xe9\nsession_preload_libraries = nowhere\n", "",
     "\"nowhere\""},
};

START_TEST(wherever_it_is_set)
{
    const struct file_row *row = &file_rows[_i];
    static struct hand hand;
    char bin[FILE_PATH_SIZE];
    const struct passwd *user = getpwnam("postgres");
    if (!user || geteuid() != 0 || !pg_install_programs(bin, "auto", "")) {
        puts("no PostgreSQL, or not root: nobody was asked");
        return;
    }
    ck_assert_int_eq(chmod(scratch, 0755), 0);
    ck_assert_int_eq(mkdir(scratch_path("conf.d"), 0755), 0);
    scratch_write("conf.d/more.conf", row->included, strlen(row->included), 0644);
    scratch_write(row->file, row->text, strlen(row->text), 0644);

    strcpy(config.data_dir, scratch);
    config.n_hba = config.n_parameters = 0;
    hand = (struct hand){
        .config = &config, .uid = user->pw_uid, .gid = user->pw_gid, .drop = true, .wake = -1, .end = -1};
    hand.setup = (struct hand_setup){.config = &config, .self = 1, .post = nothing_posted};
    bool good = pg_dry_run(&hand, &(struct pg_config_state){.nobody = true}, TRIAL_HERE, &problem);
    ck_assert_msg(good == !row->fact[0] && strstr(problem.fact, row->fact), "row \"%s\": %s", row->name,
                  problem.fact);
}
END_TEST

/* Whose host it is to run on is asked itself. */
START_TEST(more_than_this_host_bears)
{
    static struct hand hand;
    char bin[FILE_PATH_SIZE];
    const struct passwd *user = getpwnam("postgres");
    if (!user || geteuid() != 0 || !pg_install_programs(bin, "auto", "")) {
        puts("no PostgreSQL, or not root: nobody was asked");
        return;
    }
    strcpy(config.data_dir, "/nonexistent/pgmesh");
    strcpy(config.parameters[0].name, "max_locks_per_transaction");
    strcpy(config.parameters[0].value, "10000000");
    config.n_hba = 0;
    hand = (struct hand){
        .config = &config, .uid = user->pw_uid, .gid = user->pw_gid, .drop = true, .wake = -1, .end = -1};
    hand.setup = (struct hand_setup){.config = &config, .self = 1, .post = nothing_posted};
    bool good = pg_dry_run(&hand, &(struct pg_config_state){.nobody = true}, TRIAL_ELSEWHERE, &problem);
    ck_assert_msg(good && problem.fact[0] == '\0', "%s", problem.fact);
}
END_TEST

static const struct folder_row {
    const char *name, *data, *file, *wal, *fact;
} folder_rows[] = {
    {"nothing is there", "data", NULL, "", ""},
    {"somebody's files", "data", "letter.txt", "", "contains files that do not belong to PostgreSQL"},
    {"a server's that lost a file", "data", "global", "", ""},
    {"WAL inside of the data", "data", NULL, "/wal", "is inside data_dir"},
    {"WAL beside them", "data", NULL, "-wal", ""},
};

START_TEST(folders)
{
    const struct folder_row *row = &folder_rows[_i];
    static struct hand hand;
    char path[FILE_PATH_SIZE];
    snprintf(config.data_dir, sizeof config.data_dir, "%s/%s", scratch, row->data);
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch);
    snprintf(config.socket_dir, sizeof config.socket_dir, "%s", scratch);
    strcpy(config.pg_listen, "");
    if (row->wal[0])
        snprintf(config.wal_dir, sizeof config.wal_dir, "%s%s", config.data_dir, row->wal);
    if (row->file) {
        ck_assert_int_eq(mkdir(config.data_dir, 0700), 0);
        snprintf(path, sizeof path, "%s/%s", row->data, row->file);
        scratch_text(path, "");
    }
    hand = (struct hand){.config = &config, .uid = geteuid(), .gid = getegid()};
    bool good = pg_host_check(&hand, &problem);
    ck_assert_msg(good == !row->fact[0] && strstr(problem.fact, row->fact), "row \"%s\": %s", row->name,
                  problem.fact);
}
END_TEST

static const struct reach_row {
    const char *name, *listen, *host;
    unsigned port;
    const char *fact;
} reach_rows[] = {
    {"everywhere", "*", "127.0.0.1", 17431, ""},
    {"at its address, among others", "127.0.0.3, 127.0.0.1", "127.0.0.1", 17431, ""},
    {"a name may mean it", "localhost", "127.0.0.1", 17431, ""},
    {"for this host alone", "localhost", "127.0.0.2", 17431, "pg_listen is \"localhost\""},
    {"nowhere", "", "127.0.0.1", 17431, "pg_listen is \"\""},
    {"at another address", "127.0.0.2", "127.0.0.1", 17431, "pg_listen is \"127.0.0.2\""},
    {"at another port", "*", "127.0.0.1", 17432, "pg_port is 17431"},
    {"another machine passes it on", "127.0.0.1", "192.0.2.1", 17432, ""},
};

START_TEST(others_reach_it)
{
    const struct reach_row *row = &reach_rows[_i];
    static struct hand hand;
    snprintf(config.data_dir, sizeof config.data_dir, "%s/data", scratch);
    snprintf(config.socket_dir, sizeof config.socket_dir, "%s", scratch);
    strcpy(config.pg_listen, row->listen);
    config.pg_port = 17431;
    hand = (struct hand){.config = &config, .uid = geteuid(), .gid = getegid()};
    hand.setup = (struct hand_setup){.config = &config, .self = 1, .n_members = 2};
    hand.setup.members[0] = (struct hand_member){.id = 1, .pg.port = (uint16_t)row->port};
    strcpy(hand.setup.members[0].pg.host, row->host);
    hand.setup.members[1] = (struct hand_member){.id = 2};
    bool good = pg_host_check(&hand, &problem);
    ck_assert_msg(good == !row->fact[0] && strncmp(problem.fact, row->fact, strlen(row->fact)) == 0,
                  "row \"%s\": %s", row->name, problem.fact);
}
END_TEST

START_TEST(an_old_data_directory)
{
    static struct hand hand;
    hand = (struct hand){.config = &config};
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch);
    scratch_text("PG_VERSION", "14\n");
    ck_assert(!pg_process_check(&hand, &problem));
    ck_assert_str_eq(problem.fact, "PostgreSQL 14 is too old: pgmesh requires version 15 or later");
}
END_TEST

/* A process that was killed leaves its folder; the next trial removes it, and nothing else. */
START_TEST(a_folder_without_its_owner)
{
    static struct hand hand = {.config = &config};
    struct pg_trial_folder running, next;
    char left[32] = "", file[64], empty[] = "/tmp/pgmesh-trial.XXXXXX";
    int out[2];
    ck_assert(pg_dry_run_dir_make(&hand, &running));
    snprintf(file, sizeof file, "%s/PG_VERSION", running.path);
    ck_assert_int_eq(mkdir(file, 0700), 0);
    ck_assert_ptr_nonnull(mkdtemp(empty)); /* as one that is just being made */
    ck_assert_int_eq(pipe(out), 0);
    pid_t child = fork();
    if (child == 0) {
        struct pg_trial_folder own;
        bool good = pg_dry_run_dir_make(&hand, &own);
        snprintf(file, sizeof file, "%s/base", own.path);
        good = good && mkdir(file, 0700) == 0 && write(out[1], own.path, sizeof own.path) > 0;
        _exit(!good);
    }
    ck_assert_int_eq(read(out[0], left, sizeof left), sizeof left);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    ck_assert_int_eq(access(left, F_OK), 0);
    ck_assert(pg_dry_run_dir_make(&hand, &next));
    ck_assert_int_ne(access(left, F_OK), 0);
    ck_assert_int_eq(access(running.path, F_OK), 0);
    ck_assert_int_eq(rmdir(empty), 0);
    pg_dry_run_dir_remove(&next);
    pg_dry_run_dir_remove(&running);
    ck_assert_int_ne(access(running.path, F_OK), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_trial");
    TCase *said = suite_case(suite, "said"), *asked = suite_case(suite, "asked");
    tcase_add_checked_fixture(said, set_up, scratch_close);
    tcase_add_loop_test(said, words, 0, ROWS(word_rows));
    tcase_add_test(said, tls_without_a_certificate);
    tcase_add_loop_test(said, folders, 0, ROWS(folder_rows));
    tcase_add_loop_test(said, others_reach_it, 0, ROWS(reach_rows));
    tcase_add_test(said, an_old_data_directory);
    tcase_add_test(said, a_folder_without_its_owner);
    tcase_set_timeout(asked, 120);
    tcase_add_checked_fixture(asked, set_up, scratch_close);
    tcase_add_loop_test(asked, a_real_one, 0, ROWS(asked_rows));
    tcase_add_test(asked, more_than_this_host_bears);
    tcase_add_loop_test(asked, its_data, 0, ROWS(data_rows));
    tcase_add_loop_test(asked, wherever_it_is_set, 0, ROWS(file_rows));
    return suite_run(suite);
}
