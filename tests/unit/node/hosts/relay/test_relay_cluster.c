/* What a relay takes from the member beside it, and what of that it has for hosts. */
// LINK: node/hosts/relay/cluster.c
#define _GNU_SOURCE
#include "mesh/io/system/log.h"
#include "node/hosts/relay/cluster.h"
#include "policy/reform.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <sys/socket.h>

static struct cluster_base base;
static struct served served;
static struct hosts_news news, found;
static const instant now = {5000000000, 5000000000};

static void setup(void)
{
    scratch_open();
    log_open("test_host_served", CONFIG_LOG_ERROR, CONFIG_LOG_TEXT);
    cluster_base_make(&base);
    served = (struct served){.id = base.cluster.id, .follow.fd = -1, .word.fd = -1};
    news = (struct hosts_news){.cluster = base.cluster.id, .service = {.term = 1, .ready = true}};
}

static void teardown(void)
{
    served_close(&served);
    scratch_close();
}

/* The member's answer to the question that is open. */
static enum served_news answer(json_t *more)
{
    static uint8_t bytes[HOSTS_MESSAGE_MAX];
    static char hex[2 * HOSTS_MESSAGE_MAX + 1];
    int ends[2];
    hex_put(hex, bytes, wire_put_hosts_news(bytes, &news));
    json_t *all = json_pack("{s:s, s:s, s:b}", "digest", "1", "news", hex, "more", 0);
    if (more)
        json_object_update(all, more);
    char *text = json_dumps(all, JSON_COMPACT);
    size_t n = strlen(text);
    text[n] = '\n';
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    served.follow.fd = ends[0];
    served.follow.asked = true;
    enum served_news got = SERVED_NOTHING;
    for (size_t done = 0; done <= n && served.follow.fd >= 0;) {
        ssize_t part = send(ends[1], text + done, n + 1 - done, MSG_NOSIGNAL);
        done += part > 0 ? (size_t)part : 0;
        got = served_read(&served, now);
    }
    close(ends[1]);
    control_client_close(&served.follow);
    free(text);
    json_decref(all);
    json_decref(more);
    return got;
}

/* One that others vote in than in the one before. */
static void add_step(struct ballot b)
{
    struct step *s = &news.steps[news.n_steps++];
    *s = (struct step){.ballot = b, .record = base.cluster.first};
    s->record.voters.v[0].epoch = (uint32_t)b.round % 1000 + 2;
}

START_TEST(a_reformation_takes_the_place_of_what_former_voters_decided)
{
    for (uint64_t round = 1; round <= NEWS_STEPS_MAX + 4; round++) {
        news.n_steps = 0;
        add_step((struct ballot){.round = round, .member = 1});
        ck_assert_int_eq(answer(NULL), SERVED_NEWS);
    }
    served_fill(&served, (struct ballot){0}, &found);
    ck_assert(found.more && found.n_steps == NEWS_STEPS_MAX);

    const struct ballot reform = reform_ballot(&(struct reform){.epoch = 1, .nonce = 7});
    news.n_steps = 0;
    add_step(reform);
    add_step((struct ballot){.round = reform.round + 5, .member = 1});
    ck_assert_int_eq(answer(NULL), SERVED_NEWS);
    served_fill(&served, (struct ballot){0}, &found);
    ck_assert(!found.more && found.n_steps == 2 && ballot_cmp(found.steps[0].ballot, reform) == 0);
}
END_TEST

/* The cluster file with a comment of that length. */
static json_t *members(size_t comment)
{
    size_t n;
    struct problem problem;
    ck_assert_msg(cluster_write(scratch_path("cluster"), &base.cluster, &problem), "%s", problem.fact);
    const char *file = scratch_read("cluster", &n);
    char *text = malloc(n + comment + 3), *end = mempcpy(text, file, n);
    *end++ = '#';
    memset(end, 'x', comment);
    memcpy(end + comment, "\n", 2);
    json_t *out = json_pack("{s:s, s:s, s:s}", "cluster_file", text, "roster", "", "roster_digest", "0");
    free(text);
    return out;
}

START_TEST(a_cluster_file_that_fits_in_no_message_is_refused)
{
    ck_assert_int_eq(answer(members(HOSTS_TEXT_MAX)), SERVED_NOTHING);
    ck_assert(!served.cluster_file && !served.answers);
    ck_assert_int_eq(answer(members(10)), SERVED_NEWS);
    ck_assert(served.cluster_file && served.answers);
}
END_TEST

START_TEST(site_keys_are_told_by_the_next_answer_if_this_one_is_damaged)
{
    char line[ROSTER_LINE_SIZE], text[ROSTER_LINE_SIZE + 32];
    struct site_key_line site_key = {
        .who = base.cluster.members[OPS].member.id, .number = 1, .site = "fra", .n_keys = 1};
    json_t *all = members(10);
    site_key_sign(line, &base.cluster, &site_key, 1, &base.keys[OPS]);
    snprintf(text, sizeof text, "pgmesh-roster 1\n%s\n", line);
    json_object_set_new(all, "roster", json_string(text));
    json_object_set_new(all, "news", json_string("00"));
    ck_assert_int_eq(answer(all), SERVED_NOTHING);
    ck_assert_int_eq(answer(NULL), SERVED_SITE_KEYS);
    ck_assert_int_eq(served.n_site_keys, 1);
    ck_assert_int_eq(answer(NULL), SERVED_NEWS);
}
END_TEST

START_TEST(sums_that_the_member_may_not_have_heard_are_told_again)
{
    for (int asked = 0; asked < 2; asked++) {
        int ends[2];
        ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
        served.told = 5;
        served.told_holding = true;
        served.word.fd = ends[0];
        served.word.asked = asked;
        close(ends[1]);
        served_read(&served, now);
        ck_assert_int_eq(served.word.fd, -1);
        ck_assert(served.told_holding == !asked && (served.told == 5) == !asked);
    }
}
END_TEST

START_TEST(hosts_are_told_that_the_member_is_silent)
{
    instant later = instant_add(now, span_ms(3600000));
    ck_assert(!served_judge(&served, later)); /* it was never heard: there is nothing to tell */
    answer(NULL);
    ck_assert(!served_judge(&served, instant_add(now, span_ms(2499))));
    ck_assert(served_judge(&served, instant_add(now, span_ms(2500))) && served.service.stale);
    ck_assert(!served_judge(&served, later));
    answer(NULL);
    ck_assert(!served_judge(&served, now) && !served.service.stale);
}
END_TEST

/* Or the member would answer when there is news, perhaps after a minute, and hear nothing of hosts until then. */
START_TEST(a_member_that_went_away_is_asked_for_an_answer_at_once)
{
    int ends[2];
    answer(NULL);
    ck_assert(served.digest[0] && served.answers);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    served.follow.fd = ends[0];
    served.follow.asked = true;
    close(ends[1]);
    served_read(&served, now);
    ck_assert(!served.digest[0] && !served.answers);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("host_served");
    TCase *t = suite_case(s, "host_served");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, a_reformation_takes_the_place_of_what_former_voters_decided);
    tcase_add_test(t, a_cluster_file_that_fits_in_no_message_is_refused);
    tcase_add_test(t, site_keys_are_told_by_the_next_answer_if_this_one_is_damaged);
    tcase_add_test(t, sums_that_the_member_may_not_have_heard_are_told_again);
    tcase_add_test(t, hosts_are_told_that_the_member_is_silent);
    tcase_add_test(t, a_member_that_went_away_is_asked_for_an_answer_at_once);
    return suite_run(s);
}
