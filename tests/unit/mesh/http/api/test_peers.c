/* Which other pgmesh-http are asked for the page, and whose word counts. */
// LINK: mesh/http/api/peers.c
#include "mesh/http/api/peers.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct row {
    const char *name, *text;
    int n; /* -1: refused */
    const char *url, *token;
} rows[] = {
    {"nothing", "", 0, NULL, NULL},
    {"a comment, and a blank line", "# the ones in Oslo\n\n", 0, NULL, NULL},
    {"an address", "http://10.2.0.1:8008\n", 1, "http://10.2.0.1:8008", ""},
    {"with slashes at its end", "http://10.2.0.1:8008//", 1, "http://10.2.0.1:8008", ""},
    {"with a token, over TLS", "https://db1.example:8008 abc # viewer\n", 1, "https://db1.example:8008",
     "abc"},
    {"a token that all could read on its way", "http://10.2.0.1:8008 abc", -1, NULL, NULL},
    {"another protocol", "file:///etc/passwd", -1, NULL, NULL},
    {"a password in the address", "https://anna:secret@db1.example", -1, NULL, NULL},
    {"a third word", "https://db1.example abc def", -1, NULL, NULL},
    {"no protocol", "10.2.0.1:8008", -1, NULL, NULL},
};

START_TEST(lines)
{
    static struct others others;
    struct problem why = {.fact = ""};
    const struct row *r = &rows[_i];
    bool good = peers_parse(r->text, "clusters", &others, &why);
    EXPECT_INT(good ? others.n : -1, r->n, r);
    EXPECT(good == (why.fact[0] == '\0'), r);
    if (r->n > 0) {
        EXPECT_TEXT(others.of[0].url, r->url, r);
        EXPECT_TEXT(others.of[0].token, r->token, r);
    }
}
END_TEST

START_TEST(a_file_that_is_too_long)
{
    static struct others others;
    static char text[(OTHERS_MAX + 1) * 16];
    struct problem why = {.fact = ""};
    for (int i = 0; i <= OTHERS_MAX - MEMBERS_MAX; i++)
        strcat(text, "http://a:1\n");
    ck_assert(!peers_parse(text, "clusters", &others, &why));
    ck_assert_ptr_nonnull(strstr(why.fact, "clusters:33:"));
}
END_TEST

static const struct members_row {
    const char *name, *listen;
    uint16_t port;
    const char *cert;
    int n;
    const char *first;
} members_rows[] = {
    {"they are asked at our own port", "10.0.1.1", 8009, "", 2, "http://10.0.2.1:8009"},
    {"over TLS where we have it", "10.0.1.1", 8008, "http.crt", 2, "https://10.0.2.1:8008"},
    {"not if we are there for this host alone", "127.0.0.1", 8008, "", 0, NULL},
};

START_TEST(members)
{
    static struct others others;
    static struct config config;
    static struct cluster cluster;
    const struct members_row *r = &members_rows[_i];
    static const struct {
        const char *name, *host;
        enum role role;
        bool revoked;
    } all[] = {{"db1", "10.0.1.1", ROLE_DATABASE, false},
               {"db2", "10.0.2.1", ROLE_DATABASE, false},
               {"db3", "10.0.3.1", ROLE_DATABASE, true},
               {"wit1", "fd00::1", ROLE_WITNESS, false},
               {"anna", "", ROLE_OPERATOR, false}};
    memset(&others, 0, sizeof others);
    snprintf(config.member, sizeof config.member, "db1");
    snprintf(config.http_tls_cert, sizeof config.http_tls_cert, "%s", r->cert);
    config.n_http_listen = 1;
    config.http_listen[0].port = r->port;
    snprintf(config.http_listen[0].host, sizeof config.http_listen[0].host, "%s", r->listen);
    cluster.n = 5;
    for (int i = 0; i < 5; i++) {
        struct cluster_member *m = &cluster.members[i];
        snprintf(m->member.name, sizeof m->member.name, "%s", all[i].name);
        m->member.role = all[i].role;
        m->member.revoked = all[i].revoked;
        m->n_mesh = all[i].role != ROLE_OPERATOR;
        m->mesh[0].port = 7400;
        snprintf(m->mesh[0].host, sizeof m->mesh[0].host, "%s", all[i].host);
    }
    peers_add_members(&others, &config, &cluster);
    EXPECT_INT(others.n, r->n, r);
    if (r->n > 0)
        EXPECT_TEXT(others.of[0].url, r->first, r);
    if (r->n > 1)
        EXPECT(strstr(others.of[1].url, "://[fd00::1]:") != NULL, r);
}
END_TEST

START_TEST(whose_word_counts)
{
    json_t *cut_off = json_pack("{s:i, s:i}", "term", 3, "votes", 1),
           *of_all = json_pack("{s:i, s:i}", "term", 3, "votes", 4),
           *newer = json_pack("{s:i, s:i}", "term", 4, "votes", 3);
    ck_assert(peers_knows_more(of_all, cut_off) && !peers_knows_more(cut_off, of_all));
    ck_assert(peers_knows_more(newer, of_all) && !peers_knows_more(of_all, newer));
    json_decref(cut_off);
    json_decref(of_all);
    json_decref(newer);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("others");
    tcase_add_loop_test(suite_case(suite, "file"), lines, 0, ROWS(rows));
    tcase_add_test(suite_case(suite, "room"), a_file_that_is_too_long);
    tcase_add_loop_test(suite_case(suite, "members"), members, 0, ROWS(members_rows));
    tcase_add_test(suite_case(suite, "words"), whose_word_counts);
    return suite_run(suite);
}
