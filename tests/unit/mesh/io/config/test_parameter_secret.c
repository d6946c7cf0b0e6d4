/* Which parameters GET /config hides from a client without a login. */
#include "mesh/io/config/parameter_secret.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *value;
    bool is_secret;
} rows[] = {
    {"app.keyboard", "de", false},
    {"app.Keyboard_layout", "de", false},
    {"reports.database", "compass", false},
    {"app.country", "Turkey", false},
    {"app.home", "https://example.org:8443/", false},
    {"password_encryption", "scram-sha-256", false},

    {"app.apikey", "x", true},
    {"app.dbpassword", "x", true},
    {"app.jwtsecret", "x", true},
    {"app.keydata", "x", true},
    {"app.keyboard_key", "x", true},
    {"app.telecompassword", "x", true},
    {"secrets.shop", "x", true},
    {"app.source", "dbname=compass password=x", true},
    {"app.uri", "postgres://a:x@h", true},
    {"app.notify", "https://hooks.example.org/T0/B0/x", true},
    {"app.notify", "https://example.org?k=x", true},
    {"app.servers", "https://example.org,amqp://a:x@h", true},
};

START_TEST(secrets_are_told_from_ordinary_words)
{
    const struct row *row = &rows[_i];
    ck_assert_msg(parameter_secret_is_likely(row->name, row->value) == row->is_secret, "%s = %s", row->name,
                  row->value);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("parameter_secret");
    tcase_add_loop_test(suite_case(suite, "guesses"), secrets_are_told_from_ordinary_words, 0, ROWS(rows));
    return suite_run(suite);
}
