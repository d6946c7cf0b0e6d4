/* Certificates as openssl makes them: whom they are for, who stands for them, until when, and whose key it is. */
// LINK: node/connect/pg_tls_cert.c
#define _GNU_SOURCE
#include "node/connect/pg_tls_cert.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { DAY = 86400 };

static struct problem problem;

/* Runs in the scratch folder. */
static void shell(const char *command)
{
    char line[1200];
    snprintf(line, sizeof line, "cd '%s' && { %s; } >/dev/null 2>&1", scratch, command);
    ck_assert_msg(system(line) == 0, "%s", command); // NOLINT(*-command-processor): fixed words
}

#define NEW "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "

static void set_up(void)
{
    scratch_open();
    problem = (struct problem){0};
    shell(NEW "-x509 -days 100 -subj /CN=ours -keyout ca.key -out ca.crt && " NEW
              "-x509 -days 100 -subj /CN=others -keyout other.key -out other.crt");
}

/* a.crt and a.key, signed by ca.crt. */
static void make(const char *subject, const char *extensions, int days)
{
    char line[1000];
    snprintf(
        line, sizeof line,
        NEW
        "-subj '%s' -keyout a.key -out a.csr && printf '%s' >ext && "
        "openssl x509 -req -in a.csr -CA ca.crt -CAkey ca.key -set_serial 7 -days %d -extfile ext -out a.crt",
        subject, extensions, days);
    shell(line);
}

static const struct for_row {
    const char *name, *subject, *extensions, *host;
    bool good;
    const char *names;
} for_rows[] = {
    {"its host name", "/CN=x", "subjectAltName=DNS:db1.example.org,DNS:db1", "db1", true,
     "db1.example.org db1"},
    {"another host's", "/CN=db2", "subjectAltName=DNS:db1.example.org", "db2", false, "db1.example.org"},
    {"a whole domain's", "/CN=x", "subjectAltName=DNS:*.example.org", "db1.example.org", true,
     "*.example.org"},
    {"not two levels of it", "/CN=x", "subjectAltName=DNS:*.example.org", "a.b.example.org", false,
     "*.example.org"},
    {"no part of a name", "/CN=x", "subjectAltName=DNS:db*.example.org", "db1.example.org", false,
     "db*.example.org"},
    {"the common name alone", "/CN=db1.example.org", "", "db1.example.org", true, "db1.example.org"},
    {"its address", "/CN=x", "subjectAltName=IP:10.0.0.1", "10.0.0.1", true, "x"},
    {"its address, as IPv6", "/CN=x", "subjectAltName=IP:fd00::1", "fd00:0::1", true, "x"},
    {"another address", "/CN=x", "subjectAltName=IP:10.0.0.1", "10.0.0.2", false, "x"},
    {"names, and an address is wanted", "/CN=x", "subjectAltName=DNS:db1", "10.0.0.1", false, "db1"},
    {"an address for a common name", "/CN=10.0.0.1", "", "10.0.0.1", true, "10.0.0.1"},
};

START_TEST(is_for)
{
    const struct for_row *row = &for_rows[_i];
    char names[200];
    make(row->subject, row->extensions, 10);
    EXPECT_INT(pg_tls_cert_is_for(scratch_path("a.crt"), row->host, names, sizeof names), row->good, row);
    EXPECT_TEXT(names, row->names, row);
}
END_TEST

static const struct verify_row {
    const char *name, *extensions;
    int days;
    const char *ca;
    enum pg_tls_use use;
    const char *refused; /* NULL: it is good */
} verify_rows[] = {
    {"ours", "", 10, "ca.crt", PG_TLS_SERVER, NULL},
    {"ours, for a client", "", 10, "ca.crt", PG_TLS_CLIENT, NULL},
    {"of another authority", "", 10, "other.crt", PG_TLS_SERVER, "issuer"},
    {"ended", "", -1, "ca.crt", PG_TLS_SERVER, "expired"},
    {"for servers alone", "extendedKeyUsage=serverAuth", 10, "ca.crt", PG_TLS_CLIENT, "purpose"},
    {"for clients alone", "extendedKeyUsage=clientAuth", 10, "ca.crt", PG_TLS_SERVER, "purpose"},
    {"no authorities", "", 10, "a.key", PG_TLS_SERVER, "does not contain a PEM CA certificate"},
    {"no file of them", "", 10, "missing", PG_TLS_SERVER, "does not contain a PEM CA certificate"},
};

START_TEST(verify)
{
    const struct verify_row *row = &verify_rows[_i];
    char ca[200];
    make("/CN=db1", row->extensions, row->days);
    snprintf(ca, sizeof ca, "%s", scratch_path(row->ca));
    EXPECT_INT(pg_tls_cert_verify(scratch_path("a.crt"), ca, row->use, &problem), row->refused == NULL, row);
    if (row->refused)
        ck_assert_msg(strstr(problem.fact, row->refused) != NULL, "row \"%s\": %s", row->name, problem.fact);
}
END_TEST

/* As Debian's ssl-cert makes one on each host: it is its own authority. */
START_TEST(signed_by_itself)
{
    char path[200], names[100];
    shell(
        NEW
        "-x509 -days 10 -subj /CN=db1 -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:db1"
        " -keyout s.key -out s.crt && cat s.crt other.crt >all.crt");
    snprintf(path, sizeof path, "%s", scratch_path("s.crt"));
    ck_assert_msg(pg_tls_cert_verify(path, scratch_path("all.crt"), PG_TLS_SERVER, &problem), "%s",
                  problem.fact);
    ck_assert(!pg_tls_cert_verify(path, scratch_path("other.crt"), PG_TLS_SERVER, NULL));
    ck_assert(pg_tls_cert_is_for(path, "db1", names, sizeof names));
}
END_TEST

START_TEST(read_one)
{
    struct pg_tls_cert c;
    char path[200];
    make("/O=Example/CN=db1.example.org", "", 10);
    snprintf(path, sizeof path, "%s", scratch_path("a.crt"));
    ck_assert(pg_tls_cert_read(&c, path, &problem));
    ck_assert_str_eq(c.name, "db1.example.org");
    int64_t left = c.until - (int64_t)time(NULL);
    ck_assert_msg(left > 9L * DAY && left <= 10L * DAY, "%lld s are left", (long long)left);
    make("/O=Example", "", 10);
    ck_assert(pg_tls_cert_read(&c, path, &problem) && c.name[0] == '\0');
    ck_assert(!pg_tls_cert_read(&c, scratch_path("a.key"), &problem) &&
              strstr(problem.fact, "not contain a PEM certificate"));
    ck_assert(!pg_tls_cert_read(&c, scratch_path("missing"), &problem) &&
              strstr(problem.fact, "could not read"));
}
END_TEST

static const struct fits_row {
    const char *name, *key, *refused;
} fits_rows[] = {
    {"its own", "a.key", NULL},
    {"another one's", "ca.key", "does not match"},
    {"no key", "ca.crt", "does not contain an unencrypted"},
    {"one under a passphrase", "locked.key", "unencrypted PEM key"},
    {"none", "missing", "could not read"},
};

START_TEST(fits)
{
    const struct fits_row *row = &fits_rows[_i];
    char path[200];
    make("/CN=db1", "", 10);
    shell("openssl pkey -in a.key -aes256 -passout pass:secret -out locked.key");
    snprintf(path, sizeof path, "%s", scratch_path("a.crt"));
    EXPECT_INT(pg_tls_cert_fits(path, scratch_path(row->key), &problem), row->refused == NULL, row);
    if (row->refused)
        ck_assert_msg(strstr(problem.fact, row->refused) != NULL, "row \"%s\": %s", row->name, problem.fact);
}
END_TEST

START_TEST(a_generated_certificate_is_usable)
{
    char pem[PG_TLS_PEM_SIZE], other[PG_TLS_PEM_SIZE], path[256], names[64];
    ck_assert(pg_tls_cert_generate(pem, "db1", &problem) && pg_tls_cert_generate(other, "db1", &problem));
    ck_assert_str_ne(strstr(pem, "PRIVATE KEY"), strstr(other, "PRIVATE KEY"));
    scratch_text("own.pem", pem);
    snprintf(path, sizeof path, "%s", scratch_path("own.pem"));
    ck_assert(pg_tls_cert_fits(path, path, &problem) && pg_tls_cert_is_for(path, "db1", names, sizeof names));
    shell("openssl verify -check_ss_sig -CAfile own.pem own.pem");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_tls_cert");
    TCase *tcase = suite_case(suite, "certificates");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, scratch_close);
    tcase_add_loop_test(tcase, is_for, 0, ROWS(for_rows));
    tcase_add_loop_test(tcase, verify, 0, ROWS(verify_rows));
    tcase_add_test(tcase, signed_by_itself);
    tcase_add_test(tcase, read_one);
    tcase_add_loop_test(tcase, fits, 0, ROWS(fits_rows));
    tcase_add_test(tcase, a_generated_certificate_is_usable);
    return suite_run(suite);
}
