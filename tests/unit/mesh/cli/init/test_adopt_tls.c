/* What an adoption says about the server's certificate, with certificates that openssl makes. */
// LINK: mesh/cli/init/adopt_tls.c mesh/cli/pgconf/extra_files.c
#define _GNU_SOURCE
#include "mesh/cli/init/adopt.h"
#include "mesh/io/util/format.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>

static const struct {
    const char *ssl, *cert, *names, *note;
} rows[] = {
    {"on", NULL, "IP:10.0.1.1", "does not match db2 (10.0.2.1), db3 (db3.example.org)."},
    {"on", "server.crt", "IP:10.0.2.1", "does not match db3 (db3.example.org)."},
    {"true", NULL, "IP:10.0.2.1,DNS:*.example.org", NULL},
    {"on", NULL, "DNS:10.0.2.1,DNS:db3.example.org", NULL},
    {"on", "missing.crt", "IP:10.0.1.1", "may not match db2"},
    {"on", "/etc/ssl/certs/ssl-cert-snakeoil.pem", "IP:10.0.1.1", NULL},
    {NULL, NULL, "IP:10.0.1.1", "will not be encrypted"},
};

START_TEST(the_servers_that_it_does_not_match_are_named)
{
    static struct plan plan = {
        .n_members = 4,
        .members = {
            {.name = "db1", .role = ROLE_DATABASE, .mesh = {{.host = "10.0.1.1"}}},
            {.name = "db2", .role = ROLE_DATABASE, .mesh = {{.host = "10.0.2.1"}}},
            {.name = "db3", .role = ROLE_DATABASE, .has_app = true, .app = {.host = "db3.example.org"}},
            {.name = "wit1", .role = ROLE_WITNESS, .mesh = {{.host = "10.0.4.1"}}}}};
    const char *command =
        text("cd '%s' && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
             " -subj /CN=db1 -addext 'subjectAltName=%s' -keyout key -out server.crt 2>/dev/null",
             scratch, rows[_i].names);
    ck_assert_int_eq(system(command), 0); // NOLINT(*-command-processor): fixed words
    const char *note = adopt_tls_note(&plan, &plan.members[0], scratch, rows[_i].ssl, rows[_i].cert);
    ck_assert_msg(rows[_i].note == NULL ? note == NULL : note != NULL && strstr(note, rows[_i].note) != NULL,
                  "%s", note != NULL ? note : "no note");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("adopt_tls");
    TCase *tcase = suite_case(suite, "certificate");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, the_servers_that_it_does_not_match_are_named, 0, ROWS(rows));
    return suite_run(suite);
}
