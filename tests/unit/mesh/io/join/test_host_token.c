/* The line by which application hosts join: what was put in comes out; what was cut or changed is refused by name. */
#include "mesh/io/join/host_token.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static struct host_site_key site_key, got;
static char line[HOST_LINE_SIZE], bent[HOST_LINE_SIZE + 8];

static void make(int relays, size_t name)
{
    memset(&site_key, 0, sizeof site_key);
    keys_begin();
    keys_random(&site_key.cluster, sizeof site_key.cluster);
    keys_random(site_key.root, sizeof site_key.root);
    keys_random(site_key.secret, sizeof site_key.secret);
    memset(site_key.name, 'o', name);
    memset(site_key.site, 'f', name);
    site_key.n_relays = relays;
    for (int i = 0; i < relays; i++) {
        struct host_relay *r = &site_key.relays[i];
        memset(r->site, 'l', name);
        keys_random(r->key, sizeof r->key);
        r->at =
            (struct address){.host = "fd00:1111:2222:3333:4444:5555:6666:7777", .port = (uint16_t)(7410 + i)};
    }
    host_token_put(line, &site_key);
}

START_TEST(what_was_put_in_comes_out)
{
    struct problem problem = {0};
    for (int relays = 1; relays <= HOST_LINE_RELAYS; relays++)
        for (size_t name = 1; name < NAME_SIZE; name++) {
            make(relays, name);
            ck_assert_msg(host_token_get(&got, line, &problem), "%s", problem.fact);
            ck_assert_mem_eq(&got, &site_key, sizeof site_key);
            ck_assert_uint_eq(
                strspn(line, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"),
                strlen(line));
        }
}
END_TEST

/* Lines are in people's playbooks: later versions must read them. */
START_TEST(a_line_of_the_first_version_is_read)
{
    struct problem problem = {0};
    static const char first[] =
        "pgmh1-AJUIWxCgAQEBAQEBAQEBAQEBAQEBAQICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMD"
        "AwMDAwMDAwMGb3JkZXJzA2ZyYQEDbHV4DjE5Mi4wLjIuMzo3NDEwBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQ";
    ck_assert_msg(host_token_get(&got, first, &problem), "%s", problem.fact);
    ck_assert_str_eq(got.name, "orders");
    ck_assert_str_eq(got.site, "fra");
    ck_assert(got.cluster.b[15] == 1 && got.root[31] == 2 && got.secret[31] == 3 && got.n_relays == 1);
    ck_assert_str_eq(got.relays[0].site, "lux");
    ck_assert_str_eq(got.relays[0].at.host, "192.0.2.3");
    ck_assert(got.relays[0].at.port == 7410 && got.relays[0].key[31] == 4);
}
END_TEST

START_TEST(a_cut_line_is_told_as_such)
{
    struct problem problem;
    make(2, 5);
    for (size_t n = 6; n < strlen(line); n++) {
        memcpy(bent, line, n);
        bent[n] = '\0';
        problem = (struct problem){0};
        ck_assert_msg(!host_token_get(&got, bent, &problem) &&
                          strstr(problem.fact, "the join token is truncated"),
                      "%zu: %s", n, problem.fact);
        ck_assert(problem.hint[0] != '\0');
    }
}
END_TEST

/* Whichever character: it is never taken for another cluster's, or another key. */
START_TEST(a_changed_line_is_refused)
{
    struct problem problem = {0};
    make(1, 3);
    size_t n = strlen(line);
    for (size_t i = 0; i < n; i++) {
        memcpy(bent, line, n + 1);
        bent[i] = (char)(bent[i] == 'x' ? 'y' : 'x');
        ck_assert_msg(!host_token_get(&got, bent, &problem), "%zu", i);
        ck_assert_int_eq(got.n_relays, 0);
    }
}
END_TEST

static const struct odd_row {
    const char *line, *fact;
} odd_rows[] = {
    {"", "invalid join token for an"},
    {"pgmesh-join-1-abcdef", "invalid join token for an"},
    {"pgmh2-AAAA", "newer version"},
    {"pgmh1-", "the join token is truncated"},
    {"pgmh1-????????????", "the join token is truncated"},
    {"pgmhx-AAAA", "is corrupted"},
};

START_TEST(other_words_are_refused)
{
    struct problem problem = {0};
    ck_assert_msg(!host_token_get(&got, odd_rows[_i].line, &problem) &&
                      strstr(problem.fact, odd_rows[_i].fact),
                  "%s: %s", odd_rows[_i].line, problem.fact);
    make(1, 3);
    memcpy(bent, line, strlen(line) + 1);
    ck_assert(!host_token_get(&got, strcat(bent, "AAAA"), &problem) && strstr(problem.fact, "corrupted"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("host_line");
    TCase *tcase = suite_case(suite, "the line");
    tcase_add_test(tcase, what_was_put_in_comes_out);
    tcase_add_test(tcase, a_line_of_the_first_version_is_read);
    tcase_add_test(tcase, a_cut_line_is_told_as_such);
    tcase_add_test(tcase, a_changed_line_is_refused);
    tcase_add_loop_test(tcase, other_words_are_refused, 0, ROWS(odd_rows));
    return suite_run(suite);
}
