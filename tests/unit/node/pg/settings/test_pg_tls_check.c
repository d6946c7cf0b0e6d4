/* A server's certificate is made for every address at which the other databases look for it. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#define _GNU_SOURCE
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_tls_check.h"
#include "node/pg/settings/pg_tls_watch.h"
#include "node/pg/state/hand_state.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <time.h>

static const struct row {
    const char *name, *other, *names; /* other: the second address */
    const char *refused;              /* the address that the certificate lacks; NULL: it is good */
} rows[] = {
    {"one network", "", "IP:10.0.0.1", NULL},
    {"both", "10.1.0.1", "IP:10.0.0.1,IP:10.1.0.1", NULL},
    {"the first alone", "10.1.0.1", "IP:10.0.0.1", "10.1.0.1"},
    {"the second alone", "10.1.0.1", "IP:10.1.0.1", "10.0.0.1"},
};

START_TEST(for_all_addresses)
{
    static struct config config;
    static struct hand hand;
    const struct row *row = &rows[_i];
    struct problem problem = {0};
    char command[600];
    scratch_open();
    snprintf(
        command, sizeof command,
        "cd '%s' && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 10 -subj /CN=x "
        "-addext subjectAltName=%s -keyout a.key -out a.crt 2>/dev/null",
        scratch, row->names);
    ck_assert_int_eq(system(command), 0); // NOLINT(*-command-processor): fixed words
    config_default(&config);
    strcpy(config.member, "db1");
    config.pg_tls = CONFIG_TLS_VERIFY;
    snprintf(config.pg_tls_ca, sizeof config.pg_tls_ca, "%s", scratch_path("a.crt"));
    hand = (struct hand){.config = &config, .setup = {.self = 1, .n_members = 1}};
    hand.setup.members[0] = (struct hand_member){.id = 1, .name = "db1", .pg = {"10.0.0.1", 5432}};
    strcpy(hand.setup.members[0].pg_other.host, row->other);
    EXPECT_INT(pg_tls_check_server(&hand, config.pg_tls_ca, &problem), row->refused == NULL, row);
    if (row->refused)
        ck_assert_msg(strstr(problem.fact, row->refused) != NULL, "row \"%s\": %s", row->name, problem.fact);
    strcpy(hand.setup.members[0].app.host, "10.1.0.1");
    EXPECT_INT(pg_tls_check_applications(&hand, config.pg_tls_ca, &problem),
               strstr(row->names, "10.1.0.1") != NULL, row);
    struct pg_tls_watch watch = {0}; /* "pgmesh doctor" tells the same */
    pg_tls_watch_name_files(&hand, &watch, config.pg_tls_ca, scratch_path("a.key"), "");
    ck_assert(pg_tls_watch(&hand, &watch) & PREFLIGHT_CERTIFICATE);
    EXPECT_INT(watch.lacks_app, strstr(row->names, "10.1.0.1") == NULL, row);
    scratch_close();
}
END_TEST

static const struct end_row {
    const char *name, *authorities, *client_ca; /* the files that make up pg_tls_ca; ssl_ca_file */
    int days;
} ends[] = {
    {"the authority ends first", "old.crt", "", 10},
    {"it has been renewed", "old.crt new.crt", "", 100},
    {"in the other order", "new.crt old.crt", "", 100},
    {"another authority ends", "other.crt new.crt", "", 100},
    {"the clients' authority ends", "new.crt", "other.crt", 5},
};

START_TEST(the_first_end_counts)
{
    static struct config config;
    static struct hand hand;
    const struct end_row *row = &ends[_i];
    char command[1200];
    scratch_open();
    snprintf(
        command, sizeof command,
        "cd '%s' && exec 2>/dev/null && new='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes' &&"
        " openssl req -x509 $new -days 10 -subj /CN=ca -keyout ca.key -out old.crt &&"
        " openssl req -x509 -key ca.key -days 400 -subj /CN=ca -out new.crt &&"
        " openssl req -x509 $new -days 5 -subj /CN=other -keyout other.key -out other.crt &&"
        " openssl req $new -subj /CN=db1 -keyout a.key |"
        " openssl x509 -req -CA old.crt -CAkey ca.key -set_serial 1 -days 100 -out a.crt && cat %s >ca.crt",
        scratch, row->authorities);
    ck_assert_int_eq(system(command), 0); // NOLINT(*-command-processor): fixed words
    config_default(&config);
    config.pg_tls = CONFIG_TLS_VERIFY;
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch);
    snprintf(config.pg_tls_ca, sizeof config.pg_tls_ca, "%s", scratch_path("ca.crt"));
    hand = (struct hand){.config = &config};
    struct pg_tls_watch watch = {0};
    pg_tls_watch_name_files(&hand, &watch, "a.crt", "a.key", row->client_ca);
    pg_tls_watch(&hand, &watch);
    EXPECT_INT((watch.until - time(NULL) + 3600) / 86400, row->days, row);
    scratch_close();
}
END_TEST

START_TEST(settings_that_cannot_be_read_do_not_pass)
{
    static struct config config;
    static struct hand hand;
    static struct pg_run run;
    struct problem problem = {0};

    scratch_open();
    config_default(&config);
    config.pg_tls = CONFIG_TLS_VERIFY;
    snprintf(config.bin_dir, sizeof config.bin_dir, "%s", scratch);
    const char *killed = "#!/bin/sh\nkill -9 $$\n";
    scratch_write("postgres", killed, strlen(killed), 0755);
    hand = (struct hand){.config = &config, .wake = -1, .end = -1};

    ck_assert(!pg_tls_check(&hand, scratch, &run, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "could not check the certificates"));
    scratch_close();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_tls_check");
    tcase_add_loop_test(suite_case(suite, "the server's"), for_all_addresses, 0, ROWS(rows));
    tcase_add_loop_test(suite_case(suite, "ends"), the_first_end_counts, 0, ROWS(ends));
    tcase_add_test(suite_case(suite, "no answer"), settings_that_cannot_be_read_do_not_pass);
    return suite_run(suite);
}
