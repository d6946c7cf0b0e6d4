/* Who is connected to, by which name its certificate is checked, and who gets in: the words, without any server. */
// LINK: node/pg/state/pg_config.c node/pg/state/pg_config_hba.c node/pg/state/pg_restore_filter.c node/connect/pg_tls.c
#include "node/pg/hand.h"
#include "node/pg/state/pg_config.h"
#include "node/connect/pg_tls.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static struct config config;
static char out[PG_CONFIG_TEXT];
static const struct hand_member members[] = {
    {.id = 1, .name = "db1", .pg = {"10.0.0.1", 5432}},
    {.id = 2, .name = "db2", .pg = {"10.0.0.2", 5432}},
    {.id = 3, .name = "db3", .pg = {"pg3.example.org", 5432}, .ips = {[ADDRESSES_MAX] = {"10.0.0.3"}}}};

static void set_up(void)
{
    config_default(&config);
    strcpy(config.member, "db1");
    strcpy(config.data_dir, "/data");
}

static void verify(const char *names, bool certificate)
{
    config.pg_tls = CONFIG_TLS_VERIFY;
    strcpy(config.pg_tls_ca, "/it's/ca.crt");
    strcpy(config.pg_tls_names, names);
    strcpy(config.pg_tls_cert, certificate ? "/c.crt" : "");
    strcpy(config.pg_tls_key, certificate ? "/c.key" : "");
}

/* ---- where and by which name ---------------------------------------------------------------------------------------- */

static const struct to_row {
    const char *name, *names, *member, *host, *at, *text;
} to_rows[] = {
    {"the address is in the certificate", "", "db2", "10.0.0.2", "10.0.0.2", " host='10.0.0.2'"},
    {"a pattern", "%m.example.org", "db2", "10.0.0.2", "10.0.0.2",
     " host='db2.example.org' hostaddr='10.0.0.2'"},
    {"IPv6", "%m.example.org", "db2", "fd00::2", "fd00::2", " host='db2.example.org' hostaddr='fd00::2'"},
    {"one for all", "pg.example.org", "db2", "10.0.0.2", "10.0.0.2",
     " host='pg.example.org' hostaddr='10.0.0.2'"},
    {"its own", "db1:a.example.org, db2:b.example.org", "db2", "10.0.0.2", "10.0.0.2",
     " host='b.example.org' hostaddr='10.0.0.2'"},
    {"its own before the pattern", "db2:b,%m.org", "db2", "10.0.0.2", "10.0.0.2",
     " host='b' hostaddr='10.0.0.2'"},
    {"its own behind the pattern", "%m.org,db2:b", "db2", "10.0.0.2", "10.0.0.2",
     " host='b' hostaddr='10.0.0.2'"},
    {"others' alone", "db1:a", "db2", "10.0.0.2", "10.0.0.2", " host='10.0.0.2'"},
    {"a name that begins like ours", "db:a,db22:b", "db2", "10.0.0.2", "10.0.0.2", " host='10.0.0.2'"},
    {"an address that is a name", "%m.other", "db3", "pg3.example.org", "pg3.example.org",
     " host='pg3.example.org'"},
    {"a name with its stated address", "", "db3", "pg3.example.org", "10.0.0.3",
     " host='pg3.example.org' hostaddr='10.0.0.3'"},
    {"our own server, over the loopback", "", "db1", "10.0.0.1", "127.0.0.1",
     " host='10.0.0.1' hostaddr='127.0.0.1'"},
};

START_TEST(to)
{
    const struct to_row *row = &to_rows[_i];
    struct pg_tls tls;
    struct text t = {out, sizeof out, 0};
    verify(row->names, false);
    pg_tls_to(&tls, &config, row->member, row->host, row->at);
    pg_tls_put(&t, &tls);
    char expected[512];
    snprintf(expected, sizeof expected, "%s sslmode='verify-full' sslrootcert='/it\\'s/ca.crt'", row->text);
    ck_assert_msg(strcmp(out, expected) == 0, "row \"%s\": %s", row->name, out);
}
END_TEST

/* Without the setting, and over a socket, all stays as libpq does it. */
START_TEST(plain)
{
    struct pg_tls tls;
    pg_tls_to(&tls, &config, "db2", "10.0.0.2", "10.0.0.2");
    ck_assert(tls.n == 1 && strcmp(tls.keys[0], "host") == 0 && strcmp(tls.values[0], "10.0.0.2") == 0);
    verify("%m.org", true);
    pg_tls_to(&tls, &config, "db1", "/run/postgresql", "/run/postgresql");
    ck_assert(tls.n == 1 && strcmp(tls.values[0], "/run/postgresql") == 0);
}
END_TEST

/* PostgreSQL's walreceiver cuts a longer one off in silence. */
START_TEST(standby)
{
    struct pg_config_state s = {.nobody = true, .upstream = &members[1], .dir = 0xa1};
    verify("%m.example.org", true);
    ck_assert_uint_gt(pg_config_text(out, sizeof out, &config, 1, &s, members, 3), 0);
    const char *info = strstr(out, "primary_conninfo");
    ck_assert_ptr_nonnull(info);
    ck_assert_ptr_nonnull(
        strstr(info, "host=''db2.example.org'' hostaddr=''10.0.0.2'' sslmode=''verify-full''"));
    ck_assert_ptr_nonnull(strstr(info, "sslcert=''/c.crt'' sslkey=''/c.key''"));
    const char *own = strstr(out, "ssl_cert_file = '/c.crt'"), *yours = strstr(out, "include_if_exists");
    ck_assert_msg(own && own < yours, "the server's own certificate counts more");
}
END_TEST

/* ---- who gets in ------------------------------------------------------------------------------------------------------- */

static bool has_line(const char *line)
{
    const char *at = strstr(out, line);
    return at && (at == out || at[-1] == '\n') && at[strlen(line)] == '\n';
}

START_TEST(by_password)
{
    verify("", false);
    strcpy(config.hba[config.n_hba++], "host all app all trust");
    ck_assert_uint_gt(pg_config_hba(out, sizeof out, &config, members, 3, NULL, true), 0);
    ck_assert(has_line("hostssl replication pgmesh_replication 10.0.0.2/32 scram-sha-256"));
    ck_assert(has_line("hostssl postgres,template1 pgmesh_rewind 10.0.0.3/32 scram-sha-256"));
    ck_assert(has_line("hostssl postgres,template1 pgmesh_observer all scram-sha-256"));
    ck_assert(has_line("host all app all trust"));
    for (const char *line = out; *line; line += strcspn(line, "\n"), line += *line == '\n')
        if (strncmp(line, "host ", 5) == 0)
            ck_assert_msg(strstr(line, " app ") || strstr(line, " reject"), "plain: %.60s", line);
    pg_config_ident(out, sizeof out, &config, members, 3, "", NULL);
    ck_assert_ptr_null(strstr(out, PG_CONFIG_MAP));
}
END_TEST

START_TEST(by_certificate)
{
    verify("%m.example.org", true);
    ck_assert_uint_gt(pg_config_hba(out, sizeof out, &config, members, 3, NULL, false), 0);
    ck_assert(has_line("hostssl replication pgmesh_replication 10.0.0.2/32 cert map=" PG_CONFIG_MAP));
    ck_assert(has_line("hostssl all pgmesh samehost cert map=" PG_CONFIG_MAP));
    ck_assert(has_line("hostssl postgres,template1 pgmesh_observer all scram-sha-256"));
    static const struct {
        const char *own, *line;
        bool there;
    } rows[] = {
        {"", PG_CONFIG_MAP " \"db2\" pgmesh_replication", true},
        {"", PG_CONFIG_MAP " \"db2.example.org\" pgmesh_rewind", true},
        {"", PG_CONFIG_MAP " \"pg3.example.org\" pgmesh_replication", true},
        {"pgmesh", PG_CONFIG_MAP " \"pgmesh\" pgmesh_replication", true},
        {"/.*", PG_CONFIG_MAP " \"/.*\" pgmesh_replication", false},
        {"a\" pgmesh", PG_CONFIG_MAP " \"a\" pgmesh\" pgmesh_replication", false},
        {"", PG_CONFIG_MAP " \"\" pgmesh_replication", false},
        {"", PG_CONFIG_MAP " \"db2\" pgmesh_observer", false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        ck_assert_uint_gt(pg_config_ident(out, sizeof out, &config, members, 3, rows[i].own, NULL), 0);
        ck_assert_msg(has_line(rows[i].line) == rows[i].there, "row %zu", i);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_tls");
    TCase *words = suite_case(suite, "words"), *entries = suite_case(suite, "entries");
    tcase_add_checked_fixture(words, set_up, NULL);
    tcase_add_loop_test(words, to, 0, ROWS(to_rows));
    tcase_add_test(words, plain);
    tcase_add_test(words, standby);
    tcase_add_checked_fixture(entries, set_up, NULL);
    tcase_add_test(entries, by_password);
    tcase_add_test(entries, by_certificate);
    return suite_run(suite);
}
