/* What an application host does about a route, and when: the first one at once, that of a new term after a delay of its own. */
// LINK: node/hosts/client/routes.c node/connect/databases.c node/routing/hook_program.c node/connect/pg_link.c node/routing/pg_pooler.c node/routing/pooler_databases.c node/routing/route_*.c node/connect/port_test.c
#define _GNU_SOURCE
#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "node/hosts/client/routes.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>

static struct cluster_base base;
static struct folder folder;
static struct routes *routes;
static struct problem problem;
static instant now;
static const char *hook = "";

static void begin(uint32_t delay_ms)
{
    memset(&folder, 0, sizeof folder);
    folder.cluster = base.cluster;
    folder.self = &base.cluster.members[OPS];
    for (int i = 0; i < 2; i++)
        snprintf(folder.cluster.members[i].app.host, sizeof folder.cluster.members[i].app.host, "10.0.0.%d",
                 i + 1);
    folder.config.hosts_delay_ms = delay_ms;
    folder.config.hook_timeout_ms = 60000;
    strcpy(folder.config.user, "root");
    snprintf(folder.config.hook, sizeof folder.config.hook, "%s", hook);
    snprintf(folder.config.state_dir, sizeof folder.config.state_dir, "%s", scratch);
    snprintf(folder.config.route_file, sizeof folder.config.route_file, "%s/primary.conninfo", scratch);
    routes = routes_open(&folder, -1, &problem);
    ck_assert_msg(routes != NULL, "%s", problem.fact);
}

static void setup(void)
{
    scratch_open();
    log_open("test_host_routes", CONFIG_LOG_ERROR, CONFIG_LOG_TEXT);
    cluster_base_make(&base);
    now = (instant){5000000000, 5000000000};
}

static void teardown(void)
{
    routes_close(&routes);
    scratch_close();
}

static void set(uint64_t term, member_id primary, member_id successor)
{
    routes_set(routes, &(struct routing){.term = term, .primary = primary, .successor = successor}, now);
}

static bool file_leads_to(const char *host)
{
    size_t n;
    while (routes_busy(routes))
        poll(NULL, 0, 1);
    return access(scratch_path("primary.conninfo"), F_OK) == 0 &&
           strstr(scratch_read("primary.conninfo", &n), host) != NULL;
}

START_TEST(without_a_delay_all_is_done_at_once)
{
    begin(0);
    ck_assert(instant_is_never(routes_drive(routes, now)) && !file_leads_to("host="));
    set(3, 1, 0);
    ck_assert(instant_is_never(routes_drive(routes, now)));
    ck_assert(file_leads_to("host=10.0.0.1 ") && routes_now(routes)->term == 3);
    set(4, 2, 0);
    routes_drive(routes, now);
    ck_assert(file_leads_to("host=10.0.0.2 "));
    set(3, 1, 0);
    routes_drive(routes, now);
    ck_assert(file_leads_to("host=10.0.0.2 ") && routes_now(routes)->term == 4);
}
END_TEST

START_TEST(a_new_term_waits_for_the_delay_and_a_switchover_begins_at_once)
{
    begin(10000);
    set(3, 1, 0); /* no herd begins with this host */
    routes_drive(routes, now);
    ck_assert(file_leads_to("host=10.0.0.1 "));
    set(3, 1, 2);
    routes_drive(routes, now);
    ck_assert_uint_eq(routes_now(routes)->successor, 2);
    now = instant_add(now, span_ms(100));
    set(4, 2, 0);
    now = instant_add(now, span_ms(10000));
    set(5, 1, 0); /* a later one does not begin the delay anew */
    routes_drive(routes, now);
    ck_assert(routes_now(routes)->term == 5 && file_leads_to("host=10.0.0.1 "));
}
END_TEST

/* The new primary may be asked to hand over while this host still waits to go to it: its clients are to be held all the same. */
START_TEST(a_switchover_begins_at_once_while_a_new_term_is_awaited)
{
    begin(60000);
    set(3, 1, 0);
    routes_drive(routes, now);
    set(4, 2, 0);
    set(4, 2, 1);
    routes_drive(routes, now);
    ck_assert(routes_now(routes)->term == 4 && routes_now(routes)->successor == 1);
}
END_TEST

START_TEST(clients_do_not_wait_in_a_pooler_until_it_gives_up)
{
    for (int i = 0; i < 10; i++) {
        begin(60000);
        set(3, 1, 0);
        routes_drive(routes, now);
        routes_set(routes, &(struct routing){.term = 3, .primary = 1, .successor = 2, .hold_ms = 1000}, now);
        routes_drive(routes, now);
        set(4, 2, 0);
        routes_drive(routes, instant_add(now, span_ms(500)));
        ck_assert_uint_eq(routes_now(routes)->term, 4);
        routes_close(&routes);
        ck_assert_int_eq(remove(scratch_path("route.term")), 0);
    }
}
END_TEST

/* Of many hosts some act early and some late, none before the news and none after the delay. */
START_TEST(hosts_are_spread_over_the_delay)
{
    enum { HOSTS = 20, DELAY_MS = 1000 };
    int early = 0;
    for (int i = 0; i < HOSTS; i++) {
        begin(DELAY_MS);
        set(3, 1, 0);
        routes_drive(routes, now);
        set(4, 2, 0);
        instant due = routes_drive(routes, now);
        int64_t ms = instant_is_never(due) ? 0 : -span_to_ms(instant_elapsed_most(now, due));
        ck_assert(ms >= 0 && ms < DELAY_MS);
        early += ms < DELAY_MS / 2;
        ck_assert_uint_eq(routes_now(routes)->term, ms > 0 ? 3 : 4);
        routes_close(&routes);
        ck_assert_int_eq(remove(scratch_path("route.term")), 0);
    }
    ck_assert(early > 0 && early < HOSTS);
}
END_TEST

START_TEST(a_database_with_another_address_is_led_to_there)
{
    begin(0);
    set(3, 1, 0);
    routes_drive(routes, now);
    strcpy(folder.cluster.members[0].app.host, "10.0.0.9");
    routes_members(routes);
    now = instant_add(clock_now(), span_ms(1));
    ck_assert(instant_is_never(routes_drive(routes, now)) && file_leads_to("host=10.0.0.9 "));
}
END_TEST

START_TEST(a_primary_that_the_roster_does_not_know_yet_is_awaited)
{
    struct cluster_member *m = &folder.cluster.members[BASE_MEMBERS];
    begin(0);
    set(3, 1, 0);
    routes_drive(routes, now);
    set(4, 9, 0);
    ck_assert(!instant_is_never(routes_drive(routes, now)));
    ck_assert_uint_eq(routes_now(routes)->term, 3);
    *m = folder.cluster.members[0];
    m->member.id = 9;
    strcpy(m->app.host, "10.0.0.9");
    folder.cluster.n++;
    routes_members(routes);
    now = instant_add(now, span_ms(1000));
    routes_drive(routes, now);
    ck_assert(routes_now(routes)->term == 4 && file_leads_to("host=10.0.0.9 "));
}
END_TEST

START_TEST(a_hook_that_runs_is_told_of)
{
    char text[512];
    snprintf(text, sizeof text, "#!/bin/sh\nuntil [ -e %s ]; do sleep 0.01; done\n", scratch_path("go"));
    scratch_write("hook", text, strlen(text), 0755);
    hook = scratch_path("hook");
    begin(0);
    ck_assert(!routes_busy(routes));
    set(3, 1, 0);
    routes_drive(routes, now);
    ck_assert(routes_busy(routes));
    scratch_text("go", "");
    while (routes_busy(routes))
        poll(NULL, 0, 10);
}
END_TEST

/* Opening a named pipe in the place of the temporary file blocks, as a stalled disk does, and the write then fails. */
START_TEST(a_stalled_disk_delays_only_the_files_and_the_hook)
{
    char text[1024];
    size_t n;
    snprintf(text, sizeof text, "#!/bin/sh\ncat %s/primary.conninfo >>%s/seen\n", scratch, scratch);
    scratch_write("hook", text, strlen(text), 0755);
    hook = scratch_path("hook");
    begin(0);
    ck_assert_int_eq(mkfifo(scratch_path("route.term.tmp"), 0600), 0);

    for (member_id primary = 1; primary <= 2; primary++) {
        set(2 + primary, primary, 0);
        routes_drive(routes, now);
        ck_assert_uint_eq(routes_now(routes)->primary, primary);
    }
    poll(NULL, 0, 300);
    ck_assert(routes_busy(routes) && access(scratch_path("seen"), F_OK) != 0);

    int reader = open(scratch_path("route.term.tmp"), O_RDONLY | O_NONBLOCK);
    while (!file_leads_to("host=10.0.0.2 "))
        poll(NULL, 0, 10);
    close(reader);
    ck_assert_str_eq(scratch_read("route.term", &n), "4\n");
    ck_assert_int_eq(access(scratch_path("seen"), F_OK), 0);
}
END_TEST

START_TEST(a_failed_write_holds_up_nothing_and_is_repeated)
{
    begin(0);
    ck_assert_int_eq(mkdir(scratch_path("route.term.tmp"), 0700), 0);
    set(3, 1, 0);
    routes_drive(routes, now);
    ck_assert(!file_leads_to("host="));

    ck_assert_int_eq(rmdir(scratch_path("route.term.tmp")), 0);
    while (!file_leads_to("host=10.0.0.1 "))
        poll(NULL, 0, 10);

    ck_assert_int_eq(mkdir(scratch_path("route.term.tmp"), 0700), 0);
    set(4, 2, 0);
    routes_drive(routes, now);
    routes_close(&routes);
}
END_TEST

START_TEST(a_lower_term_is_not_routed_to_after_a_restart)
{
    begin(0);
    set(7, 1, 0);
    routes_drive(routes, now);
    routes_close(&routes);
    begin(0);
    set(6, 2, 0);
    routes_drive(routes, now);
    ck_assert(file_leads_to("host=10.0.0.1 "));
    set(7, 1, 0);
    routes_drive(routes, now);
    ck_assert_uint_eq(routes_now(routes)->primary, 1);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("host_routes");
    TCase *t = suite_case(s, "host_routes");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, without_a_delay_all_is_done_at_once);
    tcase_add_test(t, a_new_term_waits_for_the_delay_and_a_switchover_begins_at_once);
    tcase_add_test(t, a_switchover_begins_at_once_while_a_new_term_is_awaited);
    tcase_add_test(t, clients_do_not_wait_in_a_pooler_until_it_gives_up);
    tcase_add_test(t, hosts_are_spread_over_the_delay);
    tcase_add_test(t, a_database_with_another_address_is_led_to_there);
    tcase_add_test(t, a_primary_that_the_roster_does_not_know_yet_is_awaited);
    tcase_add_test(t, a_hook_that_runs_is_told_of);
    tcase_add_test(t, a_stalled_disk_delays_only_the_files_and_the_hook);
    tcase_add_test(t, a_failed_write_holds_up_nothing_and_is_repeated);
    tcase_add_test(t, a_lower_term_is_not_routed_to_after_a_restart);
    return suite_run(s);
}
