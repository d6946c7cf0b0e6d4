/* The files of an adopted directory: taken over whole, or not at all. */
// LINK: tests/unit/support/hand_path.c node/pg/state/pg_config.c node/pg/state/pg_config_hba.c node/pg/state/pg_hba_gate.c
// LINK: node/pg/state/pg_config_file.c node/pg/state/pg_drift.c node/pg/server/pg_config_write.c node/connect/pg_tls.c node/connect/pg_tls_cert.c
// LINK: node/pg/state/pg_restore_filter.c node/pg/state/pg_revoked.c
#define _GNU_SOURCE
#include "mesh/io/cluster/roster_hba.h"
#include "node/pg/server/pg_config_fallback.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/pg_hba_gate.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <errno.h>

static struct config config;
static struct hand hand;
static struct problem problem;

static const char *accepted; /* what stands in for the owner's files; NULL: PostgreSQL takes them */

char *pg_config_fallback_choose(struct hand *h, const struct pg_config_state *s)
{
    (void)h, (void)s;
    return accepted ? strdup(accepted) : NULL;
}

static void set_up(void)
{
    accepted = NULL;
    scratch_open();
    config_default(&config);
    strcpy(config.member, "db1");
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch);
    config.bootstrap = CONFIG_BOOTSTRAP_ADOPT;
    hand = (struct hand){.config = &config};
    problem = (struct problem){0};
}

/* A file of n lines of 64 bytes, "line NUMBER", the last of them number n - 1. */
static void lines(const char *name, int n)
{
    FILE *f = fopen(scratch_path(name), "we");
    ck_assert_ptr_nonnull(f);
    for (int i = 0; i < n; i++)
        fprintf(f, "# line %06d %*s\n", i, 49, "");
    fclose(f);
}

static bool holds(const char *name, const char *what)
{
    static char text[4 * 1024 * 1024];
    FILE *f = fopen(scratch_path(name), "re");
    size_t n = f ? fread(text, 1, sizeof text - 1, f) : 0;
    text[n] = '\0';
    if (f)
        fclose(f);
    return strstr(text, what) != NULL;
}

START_TEST(absent)
{
    ck_assert_msg(pg_config_write_hba(&hand, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh_hba.conf", "pgmesh_observer") && !holds("pgmesh_hba.conf", "line 000000"));
}
END_TEST

/* As long as PostgreSQL itself takes them. */
START_TEST(whole)
{
    lines("pg_hba.conf", 40000);
    lines("pg_ident.conf", 40000);
    lines("postgresql.auto.conf", 40000);
    pthread_mutex_init(&hand.lock, NULL);
    strcpy(config.pg_pass_file, scratch_path("pass"));
    scratch_text("pass", "*:*:*:pgmesh:secret\n");
    ck_assert_msg(pg_config_write_all(&hand, &(struct pg_config_state){.nobody = true}, &problem), "%s",
                  problem.fact);
    ck_assert(holds("pgmesh_hba.conf", "line 000000") && holds("pgmesh_hba.conf", "line 039999"));
    ck_assert(holds("pgmesh_ident.conf", "line 039999") && holds("postgresql.auto.conf", "line 039999"));
}
END_TEST

/* For a trial: the directory itself, on which a server may run, stays as it is. */
START_TEST(apart)
{
    char folder[128];
    snprintf(folder, sizeof folder, "%s", scratch_path("apart"));
    ck_assert_int_eq(mkdir(folder, 0700), 0);
    scratch_text("pg_hba.conf", "local all all trust\n");
    scratch_text("postgresql.auto.conf", "port = 1\nwork_mem = '8MB'\n");
    ck_assert_msg(pg_config_write_apart(&hand, folder, &(struct pg_config_state){.nobody = true}, &problem),
                  "%s", problem.fact);
    ck_assert(holds("apart/pgmesh_hba.conf", "local all all trust") && holds("apart/pgmesh.conf", "port = "));
    ck_assert(!holds("apart/postgresql.auto.conf", "port") &&
              holds("apart/postgresql.auto.conf", "work_mem"));
    ck_assert(holds("postgresql.auto.conf", "port = 1") && access(scratch_path("pgmesh.conf"), F_OK) < 0);
}
END_TEST

/* Without bootstrap=adopt the directory's own file is nobody's business. */
START_TEST(not_adopted)
{
    config.bootstrap = CONFIG_BOOTSTRAP_INITDB;
    lines("pg_hba.conf", PG_CONFIG_TEXT / 64);
    ck_assert_msg(pg_config_write_hba(&hand, &problem), "%s", problem.fact);
    ck_assert(!holds("pgmesh_hba.conf", "line 000000"));
}
END_TEST

/* As Notepad saves them; its "Unicode" is refused, for PostgreSQL would see a NUL behind each letter. */
START_TEST(named_files_from_windows)
{
    static const char hba[] = "\xef\xbb\xbfhost app app samenet md5\r\n", ident[] = "\xef\xbb\xbfmap a b\r\n",
                      wide[] = "\xff\xfeh\0o\0";
    strcpy(config.pg_hba_file, scratch_path("hba.txt"));
    strcpy(config.pg_ident_file, scratch_path("ident.txt"));
    scratch_write("hba.txt", hba, sizeof hba - 1, 0644);
    scratch_write("ident.txt", ident, sizeof ident - 1, 0644);
    ck_assert_msg(pg_config_write_hba(&hand, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh_hba.conf", "\nhost app app") && holds("pgmesh_ident.conf", "\nmap a b"));
    scratch_write("hba.txt", wide, sizeof wide - 1, 0644);
    ck_assert(!pg_config_write_hba(&hand, &problem));
    ck_assert_msg(strstr(problem.fact, "is in UTF-16") != NULL, "%s", problem.fact);
}
END_TEST

START_TEST(unused_rules_are_set_aside)
{
    static const char rule[] = "host all all all trust\n";
    char unused[FILE_PATH_SIZE];

    scratch_write("pg_hba.conf", rule, sizeof rule - 1, 0600);
    ck_assert(pg_config_drop_unused_rules(scratch, unused, &problem) && unused[0] == '\0');

    ck_assert_int_eq(mkdir(scratch_path("pgmesh_hba.conf"), 0700), 0);
    ck_assert(!pg_config_drop_unused_rules(scratch, unused, &problem));
    ck_assert_int_eq(rmdir(scratch_path("pgmesh_hba.conf")), 0);

    lines("pgmesh_hba.conf", FILE_TEXT_MAX / 64 + 1);
    lines("pg_hba.conf.unused", 1);
    ck_assert_msg(pg_config_drop_unused_rules(scratch, unused, &problem), "%s", problem.fact);
    ck_assert(!holds("pg_hba.conf", "trust") && holds("pg_hba.conf.unused.2", "trust"));
    ck_assert(holds("pg_hba.conf.unused", "line 000000"));
}
END_TEST

START_TEST(unreadable)
{
    ck_assert_int_eq(mkdir(scratch_path("pg_hba.conf"), 0700), 0);
    ck_assert(!pg_config_write_hba(&hand, &problem));
    ck_assert_msg(strstr(problem.fact, "could not read") != NULL, "%s", problem.fact);
}
END_TEST

START_TEST(a_link_is_followed_and_a_pipe_is_not_waited_for)
{
    scratch_text("elsewhere", "host all app all trust\n");
    ck_assert_int_eq(symlink("elsewhere", scratch_path("pg_hba.conf")), 0);
    ck_assert_int_eq(mkfifo(scratch_path("pg_ident.conf"), 0600), 0);
    ck_assert_msg(pg_config_write_hba(&hand, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh_hba.conf", "host all app all trust"));
}
END_TEST

/* What ALTER SYSTEM set stands after all that pgmesh writes: a sealed database would go on asking the archive. */
START_TEST(sealed_asks_no_archive)
{
    struct pg_config_state s = {.nobody = true};
    static const char own[] = "work_mem = '8MB'\nrestore_command = 'cp'\n";
    pthread_mutex_init(&hand.lock, NULL);
    scratch_text("postgresql.auto.conf", own);
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(holds("postgresql.auto.conf", "restore_command"));
    s.sealed = true;
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(!holds("postgresql.auto.conf", "restore_command") && holds("postgresql.auto.conf", "work_mem"));
    ck_assert(holds("pgmesh.conf", "restore_command = ''"));
}
END_TEST

/* One that cannot be read does not keep a database from being sealed. */
START_TEST(sealed_all_the_same)
{
    struct pg_config_state s = {.sealed = true, .nobody = true};
    pthread_mutex_init(&hand.lock, NULL);
    ck_assert_int_eq(mkdir(scratch_path("postgresql.auto.conf"), 0700), 0);
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh.conf", "restore_command = ''"));
}
END_TEST

/* The agent was started anew while PostgreSQL runs: what was chosen for its start is not known any more. */
START_TEST(wal_is_kept_by_the_next_agent)
{
    struct pg_config_state s = {.nobody = true, .keeps_wal = true, .limits_wal = true};
    pthread_mutex_init(&hand.lock, NULL);
    hand.postmaster = 1;
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh.conf", "waits for the archive"));
    s.keeps_wal = false; /* from now on it is known */
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh.conf", "waits for the archive"));
}
END_TEST

/* As much WAL as the directory's own file has kept is not lowered. */
START_TEST(own_file_is_read)
{
    pthread_mutex_init(&hand.lock, NULL);
    scratch_text("postgresql.conf", "wal_keep_size = 100GB\n");
    struct pg_config_state s = {.nobody = true, .keeps_wal = true, .limits_wal = true};
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(!holds("pgmesh.conf", "waits for the archive"));
    ck_assert_ptr_null(hand.conf.included);
}
END_TEST

/* Behind the directory's own, and before what is set for the whole cluster. */
START_TEST(the_named_file_is_read)
{
    static struct parameters cluster = {.n = 1, .of = {{"work_mem", "5MB"}}};
    char *text, *named, *set;
    size_t n;
    pthread_mutex_init(&hand.lock, NULL);
    scratch_text("postgresql.conf", "wal_keep_size = 1GB\n");
    scratch_text("named", "wal_keep_size = 100GB\nwork_mem = 4MB\n");
    strcpy(config.pg_conf_file, scratch_path("named"));
    struct pg_config_state s = {.nobody = true, .keeps_wal = true, .limits_wal = true, .cluster = &cluster};
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(!holds("pgmesh.conf", "waits for the archive"));
    text = scratch_read("pgmesh.conf", &n);
    named = strstr(text, "/named'");
    set = strstr(text, "work_mem = '5MB'");
    ck_assert(named != NULL && set != NULL && strstr(text, "/postgresql.conf'") < named && named < set);
}
END_TEST

static const struct decode_row {
    const char *name, *own, *included, *altered, *parameter;
    bool decodes;
} decode_rows[] = {
    {"nobody says so", "port = 5433\n", "", "", "replica", false},
    {"the own file", "wal_level = logical\n", "", "", NULL, true},
    {"what it includes, in the order of names", "include_dir 'conf.d'\nport = 1", "WAL_Level 'Logical'\n", "", NULL, true},
    {"node.conf counts more", "include_dir = 'conf.d'\n", "wal_level = logical\n", "", "replica", false},
    {"ALTER SYSTEM counts most", "", "", "wal_level = 'logical'\n", "replica", true},
    {"and the other way round", "", "", "wal_level = 'replica'\n", "logical", false},
    {"a file that includes itself", "wal_level = logical\ninclude 'postgresql.conf'\n", "", "", NULL, true},
    {"one that is not there", "include_if_exists 'none'\ninclude other\nwal_level = logical\n", "", "", NULL, true},
};

/* Members copy logical slots by a session in a database, which pg_hba must let in. */
START_TEST(the_server_will_decode)
{
    const struct decode_row *row = &decode_rows[_i];
    scratch_text("postgresql.conf", row->own);
    scratch_text("postgresql.auto.conf", row->altered);
    ck_assert_int_eq(mkdir(scratch_path("conf.d"), 0700), 0);
    scratch_text("conf.d/20.conf", row->included);
    scratch_text("conf.d/10.conf", "wal_level = minimal\n");
    scratch_text("conf.d/30.conf~", "wal_level = minimal\n");
    config.n_parameters = row->parameter != NULL;
    strcpy(config.parameters[0].name, "wal_level");
    strcpy(config.parameters[0].value, row->parameter ? row->parameter : "");
    hand.setup.n_members = 1;
    strcpy(hand.setup.members[0].pg.host, "10.0.0.2");
    ck_assert_msg(pg_config_write_hba(&hand, &problem), "%s", problem.fact);
    EXPECT_INT(holds("pgmesh_hba.conf", "host postgres pgmesh_replication"), row->decodes, row);
}
END_TEST

START_TEST(no_rules_are_written_before_the_first_list)
{
    roster_hba_name_list(&hand.parameters.asked, "host all guest all reject\n");
    ck_assert(!pg_config_write_hba(&hand, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "not yet received"));
    ck_assert(!holds("pgmesh_hba.conf", "pgmesh_observer"));
}
END_TEST

START_TEST(refused_files_are_not_included)
{
    scratch_text("postgresql.conf", "work_memm = 9MB\n");
    accepted = "work_mem = 7MB\n";
    ck_assert_msg(pg_config_write(&hand, &(struct pg_config_state){.nobody = true}, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh.conf", "\nwork_mem = 7MB\n") && !holds("pgmesh.conf", "\ninclude"));
}
END_TEST

START_TEST(a_setting_is_removed_from_what_auto_conf_includes)
{
    scratch_text("postgresql.auto.conf", "work_mem = '8MB'\ninclude 'more.conf'\n");
    scratch_text("more.conf", "fsync = off\njit = off\n");
    ck_assert_msg(pg_config_strip_guarded(&hand, 1u << GUARDED_FSYNC, &problem), "%s", problem.fact);
    ck_assert_str_eq(scratch_read("postgresql.auto.conf", &(size_t){0}), "work_mem = '8MB'\njit = off\n");
}
END_TEST

START_TEST(a_concurrent_alter_system_is_not_overwritten)
{
    struct stat read;
    scratch_text("postgresql.auto.conf", "fsync = off\n");
    ck_assert_int_eq(stat(scratch_path("postgresql.auto.conf"), &read), 0);
    scratch_text("postgresql.auto.conf", "fsync = off\njit = off\n");
    ck_assert(!pg_config_replace_auto(&hand, "", &read, &problem));
    ck_assert(holds("postgresql.auto.conf", "jit"));
}
END_TEST

START_TEST(a_closed_primary_refuses_before_the_owners_lines)
{
    static char open[PG_CONFIG_TEXT];
    size_t n;
    scratch_text("pg_hba.conf", "host all app all trust\n");
    ck_assert(pg_config_write_hba(&hand, &problem));
    snprintf(open, sizeof open, "%s", scratch_read("pgmesh_hba.conf", &n));
    hand.closed = true;
    ck_assert(pg_config_write_hba(&hand, &problem));
    char *text = scratch_read("pgmesh_hba.conf", &n);
    const char *gate = strstr(text, "local all all reject\nhost all all all reject\n");
    ck_assert(gate && strstr(text, "local all pgmesh peer") < gate && gate < strstr(text, "host all app"));
    ck_assert(pg_hba_open(text));
    ck_assert_str_eq(text, open);
    ck_assert(!pg_hba_open(text));
}
END_TEST

/* From PostgreSQL 17 on, primary_conninfo depends on wal_level, wherever that is set. */
START_TEST(the_probe_expects_the_conninfo_that_was_written)
{
    static const struct hand_member primary = {.id = 2, .name = "db2", .pg = {"10.0.0.2", 5432}};
    char written[PG_CONNINFO_SIZE] = "";
    struct pg_config_state s = {.nobody = true, .dir = 1, .upstream = &primary};
    pthread_mutex_init(&hand.lock, NULL);
    scratch_text("PG_VERSION", "17\n");
    scratch_text("postgresql.auto.conf", "wal_level = logical\n");
    ck_assert_msg(pg_config_write(&hand, &s, &problem), "%s", problem.fact);
    ck_assert(holds("pgmesh.conf", "dbname=postgres"));
    s.major = 17;
    s.altered = "wal_level = logical\n";
    pg_config_conninfo(&(struct text){written, sizeof written, 0}, &config, &s);
    const struct pg_drift before = hand.drift.expected;
    const struct pg_guarded_values seen = {{[GUARDED_PRIMARY_CONNINFO] = written}};
    ck_assert_uint_eq(pg_drift_judge(&hand.drift.expected, &before, &seen).foreign, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_config_write");
    TCase *adopted = suite_case(suite, "adopted");
    tcase_add_checked_fixture(adopted, set_up, scratch_close);
    tcase_add_test(adopted, refused_files_are_not_included);
    tcase_add_test(adopted, a_setting_is_removed_from_what_auto_conf_includes);
    tcase_add_test(adopted, a_concurrent_alter_system_is_not_overwritten);
    tcase_add_test(adopted, a_closed_primary_refuses_before_the_owners_lines);
    tcase_add_test(adopted, no_rules_are_written_before_the_first_list);
    tcase_add_test(adopted, absent);
    tcase_add_test(adopted, whole);
    tcase_add_test(adopted, apart);
    tcase_add_test(adopted, not_adopted);
    tcase_add_test(adopted, named_files_from_windows);
    tcase_add_test(adopted, unreadable);
    tcase_add_test(adopted, a_link_is_followed_and_a_pipe_is_not_waited_for);
    tcase_add_test(adopted, unused_rules_are_set_aside);
    tcase_add_test(adopted, own_file_is_read);
    tcase_add_test(adopted, the_named_file_is_read);
    tcase_add_loop_test(adopted, the_server_will_decode, 0, ROWS(decode_rows));
    tcase_add_test(adopted, wal_is_kept_by_the_next_agent);
    tcase_add_test(adopted, the_probe_expects_the_conninfo_that_was_written);
    TCase *sealed = suite_case(suite, "sealed");
    tcase_add_checked_fixture(sealed, set_up, scratch_close);
    tcase_add_test(sealed, sealed_asks_no_archive);
    tcase_add_test(sealed, sealed_all_the_same);
    return suite_run(suite);
}
