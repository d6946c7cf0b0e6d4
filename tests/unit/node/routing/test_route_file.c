/* Connection strings, and the file that leads applications. */
// LINK: node/routing/route_file.c
#define _GNU_SOURCE
#include "mesh/io/util/conninfo.h"
#include "node/routing/route_file.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

/* ---- connection strings ----------------------------------------------------------------------------------------------------- */

#define KEYS \
    " connect_timeout=2 keepalives_idle=1 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=10000\n"
#define URIS \
    "&connect_timeout=2&keepalives_idle=1&keepalives_interval=1&keepalives_count=3&tcp_user_timeout=10000\n"
static const struct address hosts[] = {{"10.0.0.2", 5432}, {"fd00::3", 5433}};
static const struct text_row {
    const char *name;
    enum conninfo_format format;
    enum conninfo_want want;
    int n;
    const char *text;
} text_rows[] = {
    {"keywords", CONNINFO_KEYWORDS, CONNINFO_READ_WRITE, 1,
     "host=10.0.0.2 port=5432 target_session_attrs=read-write" KEYS},
    {"keywords, two", CONNINFO_KEYWORDS, CONNINFO_PREFER_STANDBY, 2,
     "host=10.0.0.2,fd00::3 port=5432,5433 target_session_attrs=prefer-standby" KEYS},
    {"uri", CONNINFO_URI, CONNINFO_READ_WRITE, 2,
     "postgresql://10.0.0.2:5432,[fd00::3]:5433/?target_session_attrs=read-write" URIS},
    {"hosts", CONNINFO_HOST, CONNINFO_READ_WRITE, 2, "10.0.0.2\nfd00::3\n"},
    {"env", CONNINFO_ENV, CONNINFO_READ_WRITE, 2,
     "PGHOST=10.0.0.2,fd00::3\nPGPORT=5432,5433\nPGTARGETSESSIONATTRS=read-write\nPGCONNECT_TIMEOUT=2\n"},
};

START_TEST(texts)
{
    const struct text_row *row = &text_rows[_i];
    char out[CONNINFO_SIZE];
    EXPECT_INT(conninfo_print(out, row->format, row->want, hosts, row->n), strlen(row->text), row);
    EXPECT_TEXT(out, row->text, row);
}
END_TEST

START_TEST(the_longest_fits)
{
    static struct address many[CONNINFO_HOSTS_MAX];
    char out[CONNINFO_SIZE];
    for (int i = 0; i < CONNINFO_HOSTS_MAX; i++) {
        memset(many[i].host, 'h', ADDRESS_HOST_SIZE - 1);
        many[i].port = 65535;
    }
    for (int f = CONNINFO_KEYWORDS; f <= CONNINFO_ENV; f++)
        ck_assert_uint_lt(
            conninfo_print(out, (enum conninfo_format)f, CONNINFO_PREFER_STANDBY, many, CONNINFO_HOSTS_MAX),
            CONNINFO_SIZE);
}
END_TEST

START_TEST(files_and_the_term)
{
    static struct config c;
    struct hand_member members[2] = {{.id = 1, .app = {"10.0.0.2", 5432}},
                                     {.id = 2, .app = {"fd00::3", 5433}}};
    struct routing r = {.term = 7, .primary = 2};
    struct problem why = {0};
    size_t n;
    config_default(&c);
    snprintf(c.state_dir, sizeof c.state_dir, "%s", scratch);
    snprintf(c.route_file, sizeof c.route_file, "%s", scratch_path("app.conninfo"));
    ck_assert_uint_eq(route_file_term(&c), 0);
    ck_assert_msg(route_file_write(&c, members, 2, &r, &why), "%s", why.fact);
    ck_assert_uint_eq(route_file_term(&c), 7);
    ck_assert_str_eq(scratch_read("app.conninfo", &n),
                     "host=fd00::3 port=5433 target_session_attrs=read-write" KEYS);
    ck_assert_str_eq(scratch_read("app.conninfo.all", &n),
                     "host=fd00::3,10.0.0.2 port=5433,5432 target_session_attrs=read-write" KEYS);
    r.primary = 3;
    ck_assert(!route_file_write(&c, members, 2, &r, &why));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("route_file");
    TCase *tcase = suite_case(suite, "texts");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, texts, 0, ROWS(text_rows));
    tcase_add_test(tcase, the_longest_fits);
    tcase_add_test(tcase, files_and_the_term);
    return suite_run(suite);
}
