/* PostgreSQL's configuration as pgmesh owns it: names, ownership, texts. */
// LINK: node/pg/state/pg_config.c node/pg/state/pg_config_hba.c node/pg/state/pg_restore_filter.c node/connect/pg_tls.c
#include "node/pg/hand.h"
#include "node/pg/state/pg_config.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static struct config config;
static char text[PG_CONFIG_TEXT];
static const struct hand_member members[] = {
    {.id = 1, .name = "db-1", .pg = {"10.0.0.1", 5432}},
    {.id = 2,
     .name = "db-2",
     .pg = {"10.0.0.2", 5433},
     .n_mesh = 2,
     .mesh = {{"10.0.0.2", 7400}, {"fd00::2", 7400}}},
    {.id = 3, .name = "db-3", .pg = {"db3.example", 5432}, .n_mesh = 1, .mesh = {{"10.9.0.3", 7400}},
     .ips = {[ADDRESSES_MAX] = {"10.8.0.3"}}}};

static void set_up(void)
{
    config_default(&config);
    strcpy(config.member, "db-1");
    strcpy(config.data_dir, "/srv/it's/data");
}

/* The last line that sets a parameter, as PostgreSQL would take it. */
static const char *setting(const char *name)
{
    static char value[2048];
    size_t n = strlen(name);
    value[0] = '\0';
    for (const char *line = text; *line; line += strcspn(line, "\n"), line += *line == '\n')
        if (strncmp(line, name, n) == 0 && strncmp(line + n, " = ", 3) == 0)
            snprintf(value, sizeof value, "%.*s", (int)strcspn(line + n + 3, "\n"), line + n + 3);
    return value;
}

static void write_text(const struct pg_config_state *s)
{
    ck_assert_uint_gt(pg_config_text(text, sizeof text, &config, 1, s, members, 3), 0);
}

/* ---- names ------------------------------------------------------------------------------------------------------- */

static const struct application_row {
    const char *name, *text;
    bool good;
    const char *member;
    dir_id dir;
} application_rows[] = {
    {"plain", "pgmesh_db-1_00000000000000a1", true, "db-1", 0xa1},
    {"underscores in the name", "pgmesh_a_b_ffffffffffffffff", true, "a_b", UINT64_MAX},
    {"no directory", "pgmesh_db-1", false, "", 0},
    {"directory too short", "pgmesh_db-1_00a1", false, "", 0},
    {"capitals", "pgmesh_db-1_00000000000000A1", false, "", 0},
    {"no member", "pgmesh_00000000000000a1", false, "", 0},
    {"somebody else's", "walreceiver", false, "", 0},
    {"a name too long", "pgmesh_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa_00000000000000a1", false, "", 0},
};

START_TEST(application_names)
{
    const struct application_row *row = &application_rows[_i];
    char member[NAME_SIZE] = "", again[PG_APPLICATION_SIZE];
    dir_id dir = 0;
    EXPECT_INT(pg_config_parse_application(row->text, member, &dir), row->good, row);
    if (!row->good)
        return;
    EXPECT_TEXT(member, row->member, row);
    EXPECT(dir == row->dir, row);
    pg_config_application(again, member, dir);
    EXPECT_TEXT(again, row->text, row);
}
END_TEST

START_TEST(longest_application_name_fits_postgresql)
{
    char out[PG_APPLICATION_SIZE];
    pg_config_application(out, "abcdefghijklmnopqrstuvwxyzabcde", UINT64_MAX);
    ck_assert_uint_lt(strlen(out), 63);
}
END_TEST

START_TEST(names_of_a_set)
{
    char out[PG_NAMES_SIZE];
    struct pg_config_state s = {.sync = {.k = 1, .n = 2, .m = {{2, 0xb}, {3, 0xc}}}};
    ck_assert(pg_config_names(out, &s, members, 3));
    ck_assert_str_eq(out, "ANY 1 (\"pgmesh_db-2_000000000000000b\", \"pgmesh_db-3_000000000000000c\")");
    s.nobody = true;
    ck_assert(pg_config_names(out, &s, members, 3));
    ck_assert_str_eq(out, "ANY 1 (\"" PG_NOBODY "\")");
    s = (struct pg_config_state){.sync = {0}};
    ck_assert(pg_config_names(out, &s, members, 3));
    ck_assert_str_eq(out, "");
    s = (struct pg_config_state){.sync = {.k = 1}}; /* strict, and nobody may confirm: commits wait */
    ck_assert(pg_config_names(out, &s, members, 3));
    ck_assert_str_eq(out, "ANY 1 (\"" PG_NOBODY "\")");
    s = (struct pg_config_state){.sync = {.k = 1, .n = 1, .m = {{9, 1}}}};
    ck_assert(pg_config_names(out, &s, members, 3)); /* a revoked member */
    ck_assert_str_eq(out, "ANY 1 (\"pgmesh_0_0000000000000001\")");
}
END_TEST

/* ---- texts ---------------------------------------------------------------------------------------------------------- */

static const struct slots_row {
    const char *name, *wal_level;
    int major;
    bool nobody;
    const char *synchronized, *feedback;
} slots_rows[] = {
    {"17, logical", "logical", 17, false, "'pgmesh_2,pgmesh_3'", "'on'"},
    {"a standby waits for nobody", "logical", 18, true, "''", "'on'"},
    {"15 does not know them", "logical", 15, false, "", ""},
    {"nobody decodes", "replica", 17, false, "", ""},
};

/* The member itself stands in its set when its term begins, and has no slot of its own. */
START_TEST(failover_slots_wait_for_the_sync_set)
{
    const struct slots_row *row = &slots_rows[_i];
    config.n_parameters = 1;
    strcpy(config.parameters[0].name, "wal_level");
    strcpy(config.parameters[0].value, row->wal_level);
    write_text(&(struct pg_config_state){.major = row->major,
                                         .nobody = row->nobody,
                                         .upstream = &members[1],
                                         .sync = {.k = 1, .n = 3, .m = {{1, 0xa}, {2, 0xb}, {3, 0xc}}}});
    EXPECT_TEXT(setting("synchronized_standby_slots"), row->synchronized, row);
    EXPECT_TEXT(setting("sync_replication_slots"), row->feedback, row);
    EXPECT_TEXT(setting("hot_standby_feedback"), row->feedback, row);
    EXPECT(!strstr(setting("primary_conninfo"), "dbname=replication") == (row->feedback[0] != '\0'), row);
}
END_TEST

START_TEST(a_witness_log_is_named_by_its_member_id)
{
    char out[PG_NAMES_SIZE];
    struct pg_config_state s = {.sync = {.k = 1, .n = 2, .m = {{2, 0xb}, {7, (dir_id)DIR_LOG_TAG << 32 | 5}}}};
    ck_assert(pg_config_names(out, &s, members, 3));
    ck_assert_ptr_nonnull(strstr(out, "_000000000000000b\", \"pgmesh_witness.7_77616c2100000005\")"));
    ck_assert_uint_eq(pg_config_find_witness(&s), 7);
    ck_assert(pg_config_lists_standby(&s, 1));
    ck_assert(!pg_config_lists_standby(&s, 2));
}
END_TEST

START_TEST(a_follower_names_itself_and_its_upstream)
{
    write_text(&(struct pg_config_state){.nobody = true, .dir = 0xa1, .upstream = &members[1]});
    const char *info = setting("primary_conninfo");
    ck_assert_ptr_nonnull(strstr(info, "host=''10.0.0.2''"));
    ck_assert_ptr_nonnull(strstr(info, "port=''5433''"));
    ck_assert_ptr_nonnull(strstr(info, "application_name=''pgmesh_db-1_00000000000000a1''"));
    ck_assert_ptr_nonnull(strstr(info, "passfile=''/srv/it\\\\''s/data/pgmesh.pass''"));
    ck_assert_str_eq(setting("primary_slot_name"), "'pgmesh_1'");
    ck_assert_str_eq(setting("synchronous_standby_names"), "'ANY 1 (\"" PG_NOBODY "\")'");
    ck_assert_str_eq(setting("wal_retrieve_retry_interval"), "'100ms'");
    ck_assert_str_eq(setting("restart_after_crash"), "'off'");
}
END_TEST

/* The way is that to the primary, which may have a second network that the feeder lacks. */
START_TEST(a_leaf_connects_to_the_only_address_of_its_feeder)
{
    struct hand_member primary = members[2];
    primary.pg_other = (struct address){"10.7.0.3", 5432};
    write_text(&(struct pg_config_state){
        .nobody = true, .dir = 0xa1, .upstream = &primary, .feeder = &members[1], .way = 1});
    const char *info = setting("primary_conninfo");
    ck_assert_ptr_nonnull(strstr(info, "host=''10.0.0.2''"));
    ck_assert_ptr_nonnull(strstr(info, "port=''5433''"));
    ck_assert_ptr_nonnull(strstr(info, "application_name=''pgmesh_db-1_0000000000000000''"));
}
END_TEST

START_TEST(sealed_receives_and_restores_nothing)
{
    strcpy(config.parameters[0].name, "restore_command");
    strcpy(config.parameters[0].value, "cp /archive/%f %p");
    config.n_parameters = 1;
    write_text(&(struct pg_config_state){.sealed = true, .nobody = true, .upstream = &members[1]});
    ck_assert_str_eq(setting("primary_conninfo"), "''");
    ck_assert_str_eq(setting("primary_slot_name"), "''");
    ck_assert_str_eq(setting("restore_command"), "''");
    ck_assert_str_eq(setting("wal_retrieve_retry_interval"), "'5ms'");
    write_text(&(struct pg_config_state){.sealed = true, .slow = true, .nobody = true});
    ck_assert_str_eq(setting("wal_retrieve_retry_interval"), "'1s'");
    write_text(&(struct pg_config_state){.sealed = true, .reads_archive = true, .nobody = true});
    ck_assert_str_eq(setting("restore_command"), "''");
    write_text(&(struct pg_config_state){.nobody = true, .upstream = &members[1]});
    ck_assert_ptr_nonnull(strstr(setting("restore_command"), "'case %f in *) exit 1 ;; "));
    write_text(&(struct pg_config_state){.nobody = true, .reads_archive = true, .upstream = &members[1]});
    ck_assert_str_eq(setting("restore_command"), "'cp /archive/%f %p'");
}
END_TEST

START_TEST(after_a_failed_start_the_log_can_be_read)
{
    strcpy(config.parameters[0].name, "lc_messages");
    strcpy(config.parameters[0].value, "de_DE.UTF-8");
    strcpy(config.parameters[1].name, "log_destination");
    strcpy(config.parameters[1].value, "syslog");
    config.n_parameters = 2;
    write_text(&(struct pg_config_state){.nobody = true});
    ck_assert_str_eq(setting("lc_messages"), "'de_DE.UTF-8'");
    ck_assert_str_eq(setting("log_destination"), "'syslog'");
    write_text(&(struct pg_config_state){.nobody = true, .plain = true});
    ck_assert_str_eq(setting("lc_messages"), "'C'");
    ck_assert_str_eq(setting("log_destination"), "'stderr'");
}
END_TEST

/* What it can still read must not keep the primary from removing dead rows for as long as the delay. */
START_TEST(a_delayed_standby_holds_nobody_back)
{
    strcpy(config.parameters[0].name, "hot_standby_feedback");
    strcpy(config.parameters[0].value, "on");
    config.n_parameters = 1;
    write_text(&(struct pg_config_state){.nobody = true, .upstream = &members[1]});
    ck_assert_str_eq(setting("recovery_min_apply_delay"), "'0'");
    ck_assert_str_eq(setting("hot_standby_feedback"), "'on'");
    write_text(&(struct pg_config_state){.nobody = true, .upstream = &members[1], .delay_ms = 3600000});
    ck_assert_str_eq(setting("recovery_min_apply_delay"), "3600000ms");
    ck_assert_str_eq(setting("hot_standby_feedback"), "'off'");
}
END_TEST

START_TEST(values_are_quoted)
{
    strcpy(config.parameters[0].name, "log_line_prefix");
    strcpy(config.parameters[0].value, "it's \\ %m");
    config.n_parameters = 1;
    write_text(&(struct pg_config_state){0});
    ck_assert_str_eq(setting("log_line_prefix"), "'it''s \\\\ %m'");
    ck_assert_str_eq(setting("include_if_exists"), "'/srv/it''s/data/postgresql.conf'");
}
END_TEST

static const struct reserve_row {
    const char *name;
    int major;
    const char *connections, *kept; /* NULL: not written */
} reserve_rows[] = {
    {"15 knows none", 15, NULL, NULL},
    {"16", 16, NULL, "'5'"},
    {"17, of a hundred", 17, "100", "'5'"},
    {"17, of a few", 17, "8", NULL},
};

/* What node.conf does not say the directory's own postgresql.conf may. */
static const struct included_row {
    const char *name, *included, *parameter, *value, *setting, *written; /* the beginning of it */
} included_rows[] = {
    {"few connections", "max_connections = 8\n", "work_mem", "4MB", "reserved_connections", ""},
    {"without an equals sign", "\tMax_Connections 8 # few\n", "work_mem", "4MB", "reserved_connections", ""},
    {"the last one counts", "max_connections = 8\nmax_connections = 80", "work_mem", "4MB",
     "reserved_connections", "'5'"},
    {"a comment", "#max_connections = 8\n", "work_mem", "4MB", "reserved_connections", "'5'"},
    {"another parameter", "max_connections_x = 8\n", "work_mem", "4MB", "reserved_connections", "'5'"},
    {"node.conf counts more", "max_connections = 8\n", "max_connections", "100", "reserved_connections",
     "'5'"},
    {"more WAL is kept anyway", "wal_keep_size = '100 GB'\n", "work_mem", "4MB", "wal_keep_size", "'1GB'"},
    {"less is", "wal_keep_size=64MB#\n", "work_mem", "4MB", "wal_keep_size", "8192MB"},
    {"a slot may keep more", "max_slot_wal_keep_size = 20GB\n", "work_mem", "4MB", "wal_keep_size",
     "20480MB"},
};

START_TEST(own_file_is_heeded)
{
    const struct included_row *row = &included_rows[_i];
    strcpy(config.parameters[0].name, row->parameter);
    strcpy(config.parameters[0].value, row->value);
    config.n_parameters = 1;
    write_text(
        &(struct pg_config_state){.major = 17, .nobody = true, .keeps_wal = true, .limits_wal = true, .included = row->included});
    const char *written = setting(row->setting);
    EXPECT(row->written[0] ? strncmp(written, row->written, strlen(row->written)) == 0 : !written[0], row);
}
END_TEST

START_TEST(connections_are_kept_for_our_roles)
{
    const struct reserve_row *row = &reserve_rows[_i];
    strcpy(config.parameters[0].name, "max_connections");
    strcpy(config.parameters[0].value, row->connections ? row->connections : "");
    config.n_parameters = row->connections != NULL;
    write_text(&(struct pg_config_state){.major = row->major});
    if (row->kept)
        EXPECT_TEXT(setting("reserved_connections"), row->kept, row);
    else
        EXPECT(strstr(text, "reserved_connections") == NULL, row);
}
END_TEST

static const struct raised_row {
    const char *name, *value, *written;
} raised_rows[] = {
    {"none", "0", "3 # not 0: the members need as many"},
    {"enough", "3", "'3'"},
    {"no number", "1O", "'1O'"},
};

START_TEST(slots_are_there_for_each_member)
{
    const struct raised_row *row = &raised_rows[_i];
    strcpy(config.parameters[0].name, "max_replication_slots");
    strcpy(config.parameters[0].value, row->value);
    config.n_parameters = 1;
    write_text(&(struct pg_config_state){0});
    EXPECT_TEXT(setting("max_replication_slots"), row->written, row);
}
END_TEST

static int count_of(const char *what)
{
    int n = 0;
    for (const char *at = text; (at = strstr(at, what)); at += strlen(what))
        n++;
    return n;
}

static const struct kept_row {
    const char *name, *parameter, *value;
    bool nobody;
    const char *kept; /* the beginning of what is written last */
} kept_rows[] = {
    {"as much as a slot may keep", "work_mem", "4MB", true, "8192MB"},
    {"a primary keeps it by itself", "work_mem", "4MB", false, "'1GB'"},
    {"a smaller limit", "max_slot_wal_keep_size", "3 GB", true, "3072MB"},
    {"no unit: megabytes", "max_slot_wal_keep_size", "5000", true, "5000MB"},
    {"no limit", "max_slot_wal_keep_size", "-1", true, "2147483647MB"},
    {"a limit below what is kept anyway", "max_slot_wal_keep_size", "64MB", true, "'1GB'"},
    {"more is kept anyway", "wal_keep_size", "1TB", true, "'1TB'"},
};

START_TEST(wal_that_no_archive_has_is_kept)
{
    const struct kept_row *row = &kept_rows[_i];
    strcpy(config.parameters[0].name, row->parameter);
    strcpy(config.parameters[0].value, row->value);
    config.n_parameters = 1;
    write_text(&(struct pg_config_state){.nobody = row->nobody, .keeps_wal = true, .limits_wal = true});
    EXPECT(strncmp(setting("wal_keep_size"), row->kept, strlen(row->kept)) == 0, row);
    write_text(&(struct pg_config_state){.nobody = true, .keeps_wal = true}); /* It may exist nowhere else. */
    EXPECT(strncmp(setting("wal_keep_size"), "2147483647MB", 12) == 0, row);
}
END_TEST

START_TEST(hba_lines_come_in_order)
{
    strcpy(config.hba[0], "host all app 10.0.0.0/8 scram-sha-256");
    strcpy(config.hba[1], "host replication pgmesh_replication 10.8.0.0/16 scram-sha-256");
    config.n_hba = 2;
    ck_assert_uint_gt(pg_config_hba(text, sizeof text, &config, members, 3, "local all all trust", false), 0);
    const char *reject = strstr(text, " reject"), *app = strstr(text, "host all app"),
               *adopted = strstr(text, "local all all trust");
    const char *more = strstr(text, "10.8.0.0/16");
    ck_assert(reject && app && adopted && more && more < reject && reject < app && app < adopted);
}
END_TEST

#define PEER_RULE "local   all             all                                     peer\n"
#define LAST_RULE "host    replication     all             ::1/128                 scram-sha-256\n"
#define INITDB_RULES "# TYPE\n" PEER_RULE LAST_RULE
#define APP_RULE "host app app 10.0.0.0/8 scram-sha-256\n"
static const struct {
    const char *from_files, *in_data_dir;
    bool is_ignored;
} ignored_rows[] = {
    {NULL, INITDB_RULES, true},
    {NULL, APP_RULE, true},
    {NULL, "# no rules\n", false},
    {APP_RULE, INITDB_RULES, true},
    {APP_RULE LAST_RULE, INITDB_RULES, true},
    {"#" PEER_RULE LAST_RULE, INITDB_RULES, true},
    {APP_RULE INITDB_RULES, INITDB_RULES, false},
    {APP_RULE, INITDB_RULES APP_RULE, false},
    {INITDB_RULES, INITDB_RULES APP_RULE, false},
    {APP_RULE, "local all all peer\n" APP_RULE, false},
};

START_TEST(unread_rules_are_recognized)
{
    pg_config_hba(text, sizeof text, &config, members, 3, ignored_rows[_i].from_files, false);
    ck_assert_int_eq(pg_config_ignores_rules(text, ignored_rows[_i].in_data_dir), ignored_rows[_i].is_ignored);
}
END_TEST

START_TEST(members_alone_replicate)
{
    ck_assert_uint_gt(pg_config_hba(text, sizeof text, &config, members, 3, NULL, false), 0);
    ck_assert_int_eq(count_of("host replication pgmesh_replication "), 6);
    ck_assert_int_eq(count_of("host postgres,template1 pgmesh_rewind "), 5);
    ck_assert_int_eq(count_of(" 10.0.0.2/32 "), 2);
    ck_assert_int_eq(count_of(" fd00::2/128 "), 2);
    ck_assert_int_eq(count_of("db3.example"), 0);
    ck_assert_int_eq(count_of(" 10.8.0.3/32 "), 2);
    ck_assert_ptr_null(strstr(text, "pgmesh_replication all"));
    ck_assert_uint_gt(pg_config_ident(text, sizeof text, &config, members, 3, "", "mine a b"), 0);
    ck_assert_ptr_nonnull(strstr(text, "pgmesh root pgmesh_replication\n"));
    ck_assert_ptr_nonnull(strstr(text, "mine a b\n"));
}
END_TEST

START_TEST(auto_conf_loses_what_pgmesh_owns)
{
    int removed;
    pg_config_strip(
        text, sizeof text,
        "# comment\nwork_mem = '4MB'\nprimary_conninfo = 'host=elsewhere'\n  PORT=1\nsynchronous_standby_names=''\n"
        "restore_command = 'x'",
        &removed);
    ck_assert_int_eq(removed, 4);
    ck_assert_str_eq(text, "# comment\nwork_mem = '4MB'\n");
}
END_TEST

/* ---- ownership ---------------------------------------------------------------------------------------------------------- */

static const struct owned_row {
    const char *name, *parameter, *value;
    bool allowed;
} owned_rows[] = {
    {"a user's", "work_mem", "64MB", true},
    {"an extension's", "pg_stat_statements.max", "1000", true},
    {"synchronous_commit is the user's", "synchronous_commit", "remote_apply", true},
    {"logical WAL", "wal_level", "logical", true},
    {"no WAL for standbys", "wal_level", "minimal", false},
    {"the names", "synchronous_standby_names", "*", false},
    {"in capitals", "Primary_Conninfo", "host=x", false},
    {"a recovery target", "recovery_target_lsn", "0/1", false},
    {"a delay is an option of ours", "recovery_min_apply_delay", "1h", false},
    {"crash restart", "restart_after_crash", "on", false},
    {"fsync", "fsync", "off", false},
    {"no name", "work mem", "1", false},
    {"a line break", "work_mem", "1\nfsync=off", false},
};

START_TEST(ownership)
{
    const struct owned_row *row = &owned_rows[_i];
    struct problem why = {0};
    config.n_parameters = 1;
    strcpy(config.parameters[0].name, row->parameter);
    strcpy(config.parameters[0].value, row->value);
    EXPECT_INT(config_check_parameters(&config, &why), row->allowed, row);
    EXPECT((why.fact[0] == '\0') == row->allowed, row);
}
END_TEST

START_TEST(who_wants_a_delay_is_told_how)
{
    struct problem why = {0};
    config.n_parameters = 1;
    strcpy(config.parameters[0].name, "recovery_min_apply_delay");
    strcpy(config.parameters[0].value, "1h");
    ck_assert(!config_check_parameters(&config, &why));
    ck_assert_ptr_nonnull(strstr(why.hint, "\"delay = 1h\""));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_config");
    TCase *names = suite_case(suite, "names"), *texts = suite_case(suite, "texts"),
          *owned = suite_case(suite, "owned");
    tcase_add_loop_test(names, application_names, 0, ROWS(application_rows));
    tcase_add_test(names, longest_application_name_fits_postgresql);
    tcase_add_test(names, names_of_a_set);
    tcase_add_checked_fixture(texts, set_up, NULL);
    tcase_add_loop_test(texts, failover_slots_wait_for_the_sync_set, 0, ROWS(slots_rows));
    tcase_add_test(texts, a_follower_names_itself_and_its_upstream);
    tcase_add_test(texts, a_witness_log_is_named_by_its_member_id);
    tcase_add_test(texts, a_leaf_connects_to_the_only_address_of_its_feeder);
    tcase_add_test(texts, sealed_receives_and_restores_nothing);
    tcase_add_test(texts, after_a_failed_start_the_log_can_be_read);
    tcase_add_test(texts, a_delayed_standby_holds_nobody_back);
    tcase_add_test(texts, values_are_quoted);
    tcase_add_loop_test(texts, connections_are_kept_for_our_roles, 0, ROWS(reserve_rows));
    tcase_add_loop_test(texts, own_file_is_heeded, 0, ROWS(included_rows));
    tcase_add_loop_test(texts, slots_are_there_for_each_member, 0, ROWS(raised_rows));
    tcase_add_loop_test(texts, wal_that_no_archive_has_is_kept, 0, ROWS(kept_rows));
    tcase_add_test(texts, hba_lines_come_in_order);
    tcase_add_loop_test(texts, unread_rules_are_recognized, 0, ROWS(ignored_rows));
    tcase_add_test(texts, members_alone_replicate);
    tcase_add_test(texts, auto_conf_loses_what_pgmesh_owns);
    tcase_add_checked_fixture(owned, set_up, NULL);
    tcase_add_loop_test(owned, ownership, 0, ROWS(owned_rows));
    tcase_add_test(owned, who_wants_a_delay_is_told_how);
    return suite_run(suite);
}
