/* What an application host has been given to follow a cluster: written, read again, and refused when it is something else. */
#define _GNU_SOURCE
#include "mesh/io/join/host_credentials.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct host_site_key site_key, got;
static struct problem problem;

static void setup(void)
{
    scratch_open();
    problem.fact[0] = '\0';
    site_key = (struct host_site_key){.name = "orders", .site = "fra", .n_relays = 2};
    memset(site_key.cluster.b, 0x11, sizeof site_key.cluster.b);
    memset(site_key.root, 0x22, sizeof site_key.root);
    memset(site_key.secret, 0x33, sizeof site_key.secret);
    for (int i = 0; i < 2; i++) {
        struct host_relay *r = &site_key.relays[i];
        snprintf(r->site, sizeof r->site, "%s", i ? "ams" : "fra");
        snprintf(r->at.host, sizeof r->at.host, "%s", i ? "fd00::1" : "10.0.0.1");
        r->at.port = 7410;
        memset(r->key, 0x44 + i, sizeof r->key);
    }
}

static void teardown(void)
{
    scratch_close();
}

START_TEST(what_is_written_is_read)
{
    struct stat st;
    const char *path = scratch_path("door.key");
    ck_assert(host_credentials_write(path, &site_key, &problem));
    ck_assert_int_eq(stat(path, &st), 0);
    ck_assert_uint_eq(st.st_mode & 0777, 0600);
    ck_assert_msg(host_credentials_read(path, &got, &problem), "%s", problem.fact);
    ck_assert_mem_eq(&got.cluster, &site_key.cluster, sizeof site_key.cluster);
    ck_assert_mem_eq(got.root, site_key.root, KEY_SIZE);
    ck_assert_mem_eq(got.secret, site_key.secret, KEY_SIZE);
    ck_assert_str_eq(got.name, "orders");
    ck_assert_str_eq(got.site, "fra");
    ck_assert_int_eq(got.n_relays, 2);
    for (int i = 0; i < 2; i++) {
        ck_assert_str_eq(got.relays[i].site, site_key.relays[i].site);
        ck_assert(address_equal(&got.relays[i].at, &site_key.relays[i].at));
        ck_assert_mem_eq(got.relays[i].key, site_key.relays[i].key, KEY_SIZE);
    }
}
END_TEST

/* In the file as it is written: the first `from` becomes `to`. */
static const struct refused_row {
    const char *name, *from, *to, *fact;
} refused_rows[] = {
    {"another format", "pgmesh-door 1", "pgmesh-door 2", ":1: the file was not written by"},
    {"an id that is cut", "cluster 11", "cluster 1", ":2: the file was not written by"},
    {"a root that is none", "root 22", "root zz", ":3: the file was not written by"},
    {"a site that is none", "site fra", "site Fra", ":4: the file was not written by"},
    {"no secret", "secret 33", "relay 33", ":5: the file was not written by"},
    {"a malformed relay", "10.0.0.1:7410", "relay.example.org:port", ":6: the file was not written by"},
    {"a relay nobody reaches", "10.0.0.1:7410", "0.0.0.0:7410", ":6: the file was not written by"},
    {"two roots", "site fra", "root 2222222222222222222222222222222222222222222222222222222222222222",
     "the file was not written by"},
    {"one word more", "site fra", "site fra x y z", ":4: the file was not written by"},
};

START_TEST(what_is_no_site_key_is_refused)
{
    const struct refused_row *row = &refused_rows[_i];
    char text[4096], *at;
    size_t n;
    ck_assert(host_credentials_write(scratch_path("good"), &site_key, &problem));
    snprintf(text, sizeof text, "%s", scratch_read("good", &n));
    at = strstr(text, row->from);
    ck_assert_msg(at != NULL, "row \"%s\"", row->name);
    char *changed = NULL;
    ck_assert_int_gt(asprintf(&changed, "%.*s%s%s", (int)(at - text), text, row->to, at + strlen(row->from)),
                     0);
    scratch_write("door.key", changed, strlen(changed), 0600);
    free(changed);
    ck_assert_msg(!host_credentials_read(scratch_path("door.key"), &got, &problem), "row \"%s\"", row->name);
    ck_assert_msg(strstr(problem.fact, row->fact) != NULL, "row \"%s\": %s", row->name, problem.fact);
}
END_TEST

/* As editors, spreadsheets and copies over Windows leave a file. */
static const struct saved_row {
    const char *name, *begin, *blank, *end; /* blank: in the place of each one */
} saved_rows[] = {
    {"as it is written", "", " ", "\n"},          {"on Windows", "\xef\xbb\xbf", " ", "\r\n"},
    {"blanks at the end", "", " ", "  \n"},       {"tabs", "", "\t", "\t\n"},
    {"lines in between", "", " ", "\n\n"},        {"aligned", "", "   ", "\n"},
    {"of Windows, doubled", "", " ", "\r\n\r\n"},
};

START_TEST(what_people_save_is_read)
{
    const struct saved_row *row = &saved_rows[_i];
    size_t n, size = 0;
    char *changed = NULL;
    ck_assert(host_credentials_write(scratch_path("good"), &site_key, &problem));
    const char *text = scratch_read("good", &n);
    FILE *f = open_memstream(&changed, &size);
    fputs(row->begin, f);
    for (size_t i = 0; i < n; i++)
        if (text[i] == '\n')
            fputs(row->end, f);
        else if (text[i] == ' ' && i > sizeof "pgmesh-door 1")
            fputs(row->blank, f);
        else
            fputc(text[i], f);
    fclose(f);
    scratch_write("door.key", changed, size, 0600);
    free(changed);
    ck_assert_msg(host_credentials_read(scratch_path("door.key"), &got, &problem), "row \"%s\": %s",
                  row->name, problem.fact);
    ck_assert_mem_eq(&got, &site_key, sizeof site_key);
}
END_TEST

START_TEST(a_missing_site_key_tells_what_to_do)
{
    ck_assert(!host_credentials_read(scratch_path("none"), &got, &problem));
    ck_assert_ptr_nonnull(strstr(problem.hint, "pgmesh hosts key"));
}
END_TEST

START_TEST(a_site_key_that_others_can_read_is_refused)
{
    ck_assert(host_credentials_write(scratch_path("door.key"), &site_key, &problem));
    ck_assert_int_eq(chmod(scratch_path("door.key"), 0644), 0);
    ck_assert(!host_credentials_read(scratch_path("door.key"), &got, &problem));
}
END_TEST

START_TEST(a_site_key_without_a_relay_is_refused)
{
    site_key.n_relays = 0;
    ck_assert(host_credentials_write(scratch_path("door.key"), &site_key, &problem));
    ck_assert(!host_credentials_read(scratch_path("door.key"), &got, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "lacks one of the required lines"));
}
END_TEST

/* ---- whose cluster it is ------------------------------------------------------------------------------------------ */

static struct cluster_base base;
static struct roster roster;

static void roster_take(const char *line)
{
    char text[ROSTER_LINE_SIZE + 32];
    int news;
    snprintf(text, sizeof text, "pgmesh-roster 1\n%s\n", line);
    ck_assert_msg(roster_merge(&roster, &base.cluster, text, strlen(text), "roster", &news, &problem), "%s",
                  problem.fact);
}

START_TEST(the_cluster_of_the_site_key_with_another_root_key_by_now)
{
    char line[ROSTER_LINE_SIZE];
    struct key next;
    cluster_base_make(&base);
    site_key.cluster = base.cluster.id;
    memcpy(site_key.root, base.root.public, KEY_SIZE);
    ck_assert(host_credentials_opens(&site_key, &base.cluster, &roster));
    keys_generate(&next, NULL);
    roster_sign_root(line, &base.cluster, next.public, 2, &base.root);
    roster_take(line);
    ck_assert_mem_eq(base.cluster.root, next.public, KEY_SIZE);
    ck_assert(host_credentials_opens(&site_key, &base.cluster, &roster));
    site_key.cluster.b[0] ^= 1;
    ck_assert(!host_credentials_opens(&site_key, &base.cluster, &roster));
}
END_TEST

/* A relay signs the true first record by a key of its own, gives a voter another key, and hands over to the true root key. */
START_TEST(a_root_key_that_only_hands_over_to_ours_is_not_ours)
{
    char line[ROSTER_LINE_SIZE];
    struct key thief, voter;
    cluster_base_make(&base);
    site_key.cluster = base.cluster.id;
    memcpy(site_key.root, base.root.public, KEY_SIZE);
    keys_generate(&thief, NULL);
    keys_generate(&voter, NULL);
    cluster_sign_record(&base.cluster, &thief);
    for (int i = 0; i < base.cluster.n; i++)
        cluster_certify(&base.cluster, &base.cluster.members[i], &thief);
    struct cluster_member m = base.cluster.members[DB1];
    memcpy(m.member.key, voter.public, KEY_SIZE);
    cluster_certify(&base.cluster, &m, &thief);
    roster_sign_member(line, &base.cluster, &m, 2, &thief);
    roster_take(line);
    roster_sign_root(line, &base.cluster, base.root.public, 3, &thief);
    roster_take(line);
    ck_assert_mem_eq(base.cluster.root, site_key.root, KEY_SIZE);
    ck_assert_mem_eq(&base.cluster.id, &site_key.cluster, sizeof site_key.cluster);
    ck_assert_mem_eq(base.cluster.members[DB1].member.key, voter.public,
                     KEY_SIZE); /* the harm that it would do */
    ck_assert(!host_credentials_opens(&site_key, &base.cluster, &roster));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("host_door");
    TCase *t = suite_case(s, "host_door");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, what_is_written_is_read);
    tcase_add_loop_test(t, what_is_no_site_key_is_refused, 0, ROWS(refused_rows));
    tcase_add_loop_test(t, what_people_save_is_read, 0, ROWS(saved_rows));
    tcase_add_test(t, a_missing_site_key_tells_what_to_do);
    tcase_add_test(t, a_site_key_that_others_can_read_is_refused);
    tcase_add_test(t, a_site_key_without_a_relay_is_refused);
    tcase_add_test(t, the_cluster_of_the_site_key_with_another_root_key_by_now);
    tcase_add_test(t, a_root_key_that_only_hands_over_to_ours_is_not_ours);
    return suite_run(s);
}
