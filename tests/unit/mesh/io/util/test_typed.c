/* Files as people and their programs save them mean the same as the clean ones: node.conf, tokens and webhooks of pgmesh-http. */
// LINK: mesh/http/model/token.c mesh/http/model/hook.c mesh/http/model/note.c
#define _GNU_SOURCE
#include "mesh/http/model/hook.h"
#include "mesh/http/model/token.h"
#include "mesh/io/config/config.h"
#include "tests/unit/support/draw.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <ctype.h>

enum { SEEDS = 300 };

static struct draw seed;
static struct problem problem;

#define ONE_OF(...) \
    (((const char *const[]){ \
        __VA_ARGS__})[draw_below(&seed, sizeof((const char *[]){__VA_ARGS__}) / sizeof(char *))])

/* Writes the lines with this ending, and what editors, spreadsheets and people add around them; `after`: behind a line. */
static void save(const char *name, const char *const *lines, int n, const char *after)
{
    static char whole[16384];
    FILE *f = fmemopen(whole, sizeof whole, "w");
    const char *end = ONE_OF("\n", "\r\n", "\r");
    fputs(ONE_OF("", "\xef\xbb\xbf"), f);
    for (int i = 0; i < n; i++)
        fprintf(f, "%s%s%s%s%s", ONE_OF("", "# ours, since May\xc3\xa4", " \t"), end, lines[i],
                ONE_OF("", " ", "\t", " # as agreed", after), i + 1 < n ? end : ONE_OF("", end));
    long length = ftell(f);
    fclose(f);
    scratch_write(name, whole, (size_t)length, 0600);
}

/* ---- node.conf ---- */

static const struct setting {
    const char *name, *clean, *others[4]; /* other ways to say it; NULL: the clean one in other quotes */
} settings[] = {
    {"member", "db1", {NULL}},
    {"data_dir", "/srv/pg/orders", {NULL}},
    {"listen",
     "10.0.0.1:7400,[fd00::1]:7401",
     {"10.0.0.1:7400, [fd00::1]:7401", "10.0.0.1:7400 ,[fd00::1]:7401"}},
    {"lease", "2s", {"2 s", "2000ms", "2.0 sec", "2 Seconds"}},
    {"start_timeout", "1h", {"60min", "60 m", "1 hour", "3600s"}},
    {"replica_lag_kb", "32768", {"32MB", "32 mb", "32768kB", "33554432 bytes"}},
    {"copy_rate", "100", {"100MB", "100 M", "102400 kB", "100MiB"}},
    {"log_format", "json", {"JSON", "Json"}},
    {"candidate", "off", {"Off", "no", "FALSE", "0"}},
    {"profile", "relaxed", {"Relaxed"}},
    {"pg.work_mem", "64MB", {NULL}},
    {"pg_hba", "host all all 10.0.0.0/8 scram-sha-256", {NULL}},
    {"hook_user", "", {NULL}},
};

static void say(char out[static 256], const struct setting *s)
{
    static const char *const quotes[][2] = {
        {"", ""}, {"'", "'"}, {"\"", "\""}, {"“", "”"}, {"\xe2\x80\x9e", "“"}, {"‘", "’"}};
    const char *value = s->clean, *const *quote = quotes[draw_below(&seed, ROWS(quotes))];
    size_t others = 0;
    while (others < 4 && s->others[others])
        others++;
    if (others && draw_below(&seed, 2))
        value = s->others[draw_below(&seed, others)];
    snprintf(out, 256, "%s%s%s=%s%s%s%s", ONE_OF("", "  ", "\t"), s->name, ONE_OF("", " ", "\t"),
             ONE_OF("", " ", "  "), quote[0], value, quote[1]);
}

static void tell(char *out, size_t size, const struct config *c)
{
    char value[CONFIG_SHOWN_SIZE];
    FILE *f = fmemopen(out, size, "w");
    for (size_t i = 0; i < config_options_n; i++)
        fprintf(f, "%s=%s\n", config_options[i].name, config_show(c, &config_options[i], value));
    for (int i = 0; i < c->n_hba; i++)
        fprintf(f, "hba %s\n", c->hba[i]);
    for (int i = 0; i < c->n_parameters; i++)
        fprintf(f, "%s %s\n", c->parameters[i].name, c->parameters[i].value);
    fclose(f);
}

START_TEST(node_conf)
{
    static struct config config;
    static char wanted[32768], read[32768];
    char lines[ROWS(settings)][256];
    const char *all[ROWS(settings)];
    for (int i = 0; i < ROWS(settings); i++) {
        snprintf(lines[i], sizeof lines[i], "%s = %s\n", settings[i].name, settings[i].clean);
        all[i] = lines[i];
    }
    FILE *f = fopen(scratch_path("node.conf"), "w");
    for (int i = 0; i < ROWS(settings); i++)
        fputs(all[i], f);
    fclose(f);
    ck_assert_msg(config_load(scratch_path("node.conf"), &config, &problem), "%s", problem.fact);
    tell(wanted, sizeof wanted, &config);
    for (uint64_t n = 0; n < SEEDS; n++) {
        seed.state = n;
        for (int i = 0; i < ROWS(settings); i++)
            say(lines[i], &settings[i]);
        save("node.conf", all, ROWS(settings), "");
        ck_assert_msg(config_load(scratch_path("node.conf"), &config, &problem), "seed %d: %s", (int)n,
                      problem.fact);
        tell(read, sizeof read, &config);
        ck_assert_msg(strcmp(read, wanted) == 0, "seed %d: %s instead of %s", (int)n, read, wanted);
    }
}
END_TEST

/* ---- pgmesh-http ---- */

#define HASH "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"

START_TEST(tokens)
{
    static struct tokens t;
    for (uint64_t n = 0; n < SEEDS; n++) {
        seed.state = n;
        const char *lines[] = {
            ONE_OF("anna:viewer:" HASH, "  anna:viewer:" HASH, "anna:Viewer:" HASH, "anna : viewer : " HASH,
                   "\"anna:viewer:" HASH "\"", "“anna:viewer:" HASH "”", "anna:\u00a0viewer:\u202f" HASH,
                   "anna:viewer:9F86D081884C7D659A2FEAA0C55AD015A3BF4F1B2B0B822CD15D6C15B0F00A08"),
            ONE_OF("bert:admin:cert", "bert:ADMIN:cert", "\tbert:admin:Cert")};
        save("tokens", lines, ROWS(lines), ONE_OF(";", ",,", "\u00a0", "\u00a0# as agreed", "\u200b"));
        ck_assert_msg(token_read(scratch_path("tokens"), &t, &problem), "seed %d: %s", (int)n, problem.fact);
        ck_assert_int_eq(t.n, 2);
        ck_assert_str_eq(t.of[0].name, "anna");
        ck_assert(t.of[0].role == TOKEN_VIEWER && !t.of[0].certificate && t.of[0].hash[0] == 0x9f);
        ck_assert(t.of[1].role == TOKEN_ADMIN && t.of[1].certificate);
    }
}
END_TEST

START_TEST(webhooks)
{
    static struct hooks h;
    for (uint64_t n = 0; n < SEEDS; n++) {
        seed.state = n;
        const char *lines[] = {
            ONE_OF("slack https://chat.example/x", "Slack  https://chat.example/x",
                   "\tslack\thttps://chat.example/x #ops", "slack\u00a0https://chat.example/x",
                   "slack;https://chat.example/x;", "\"slack\",\"https://chat.example/x\",\"\"",
                   "slack 'https://chat.example/x'"),
            ONE_OF("pagerduty https://events.example/v2 KEY", "PagerDuty https://events.example/v2 KEY",
                   "pagerduty https://events.example/v2 \"KEY\"",
                   "pagerduty “https://events.example/v2” ‘KEY’", "pagerduty; https://events.example/v2; KEY",
                   "pagerduty\u2003https://events.example/v2\u2003KEY")};
        save("webhooks", lines, ROWS(lines), ONE_OF(";", "\u00a0", "\u00a0# as agreed", "\u200b"));
        ck_assert_msg(hook_read(scratch_path("webhooks"), &h, &problem), "seed %d: %s", (int)n, problem.fact);
        ck_assert_int_eq(h.n, 2);
        ck_assert(h.of[0].format == NOTE_SLACK && h.of[1].format == NOTE_PAGERDUTY);
        ck_assert_str_eq(h.of[0].url, "https://chat.example/x");
        ck_assert_str_eq(h.of[0].key, "");
        ck_assert_str_eq(h.of[1].key, "KEY");
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("typed");
    TCase *tcase = suite_case(suite, "typed");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_test(tcase, node_conf);
    tcase_add_test(tcase, tokens);
    tcase_add_test(tcase, webhooks);
    return suite_run(suite);
}
