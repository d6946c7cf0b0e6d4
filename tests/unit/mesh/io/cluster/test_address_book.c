/* What is believed about host names, from whom, and what survives a restart.  Only "localhost" is looked up. */
#define _GNU_SOURCE
#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/cluster/own_address.h"
#include "mesh/io/util/clock.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct cluster_base base;
static struct folder folder;
static struct address_book *book;
static struct cluster_member *db1;

static void set_up(void)
{
    scratch_open();
    cluster_base_make(&base);
    folder.cluster = base.cluster;
    folder.self = db1 = &folder.cluster.members[DB1];
    folder.addresses = book = address_book_open(scratch);
}

static void tear_down(void)
{
    address_book_close(&book);
    scratch_close();
}

static void reopen(void)
{
    address_book_close(&book);
    book = address_book_open(scratch);
}

START_TEST(ip_addresses_leave_no_file)
{
    ck_assert_ptr_null(address_book_use(book, 1, "10.0.0.1"));
    ck_assert_ptr_null(address_book_use(book, 1, "fd00::1"));
    address_book_save(book, clock_now());
    reopen();
    ck_assert_int_ne(access(scratch_path("addresses"), F_OK), 0);
}
END_TEST

START_TEST(addresses_survive_a_restart)
{
    struct address_entry *e = address_book_use(book, 2, "db2.test");
    e->found = (struct ip_list){2, {"10.0.0.4", "fd00::4"}};
    address_book_set(book, e->stated, "10.0.0.2");
    address_book_save(book, clock_now());
    address_book_set(book, e->reached, "10.0.0.3"); /* while the first write may still run */
    reopen();
    e = address_book_find(book, 2, "db2.test");
    const char *const order[] = {"10.0.0.2", "10.0.0.3", "10.0.0.4", "fd00::4", "10.0.0.2"};
    for (e->turn = 0; e->turn < 5; e->turn++)
        ck_assert_str_eq(address_entry_choose(e, ""), order[e->turn]);
    e->turn = 0;
    ck_assert_str_eq(address_entry_choose(e, "10.0.0.2"), "10.0.0.3");
}
END_TEST

START_TEST(a_damaged_file_gives_no_address)
{
    scratch_text("addresses",
                 "pgmesh-addresses 1\nx a.test 10.0.0.1 - -\n1 b.test\n2 c.test other.test 10.0.0.300 x,y\n"
                 "3 d.test 10.0.0.4 - -\n4 e.test - - 10.0.0.1");
    reopen();
    ck_assert_int_eq(book->n, 2);
    ck_assert_ptr_null(address_entry_choose(address_book_find(book, 2, "c.test"), ""));
    ck_assert_str_eq(address_book_find(book, 3, "d.test")->stated, "10.0.0.4");
}
END_TEST

START_TEST(a_statement_holds_only_whole_ip_addresses)
{
    char text[OWN_ADDRESSES_SIZE], ip[ADDRESS_IP_SIZE];
    address_book_set(book, address_book_use(book, 1, "a.test")->stated, "fd00::1");
    address_book_set(book, address_book_use(book, 1, "b.test")->stated, "10.0.0.12");
    address_book_set(book, address_book_use(book, 2, "c.test")->stated, "10.0.0.3");
    address_book_state(book, 1, text, sizeof text);
    ck_assert(address_statement_read(text, "b.test", ip));
    ck_assert_str_eq(ip, "10.0.0.12");
    ck_assert(!address_statement_read(text, "c.test", ip));

    address_book_state(book, 1, text, strlen(text));
    ck_assert(address_statement_read(text, "a.test", ip) && !address_statement_read(text, "b.test", ip));
    const char *const bad[] = {"", "other.test", "0.0.0.0/0", "10.0.0.1\nhost", "10.0.0.1'"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        snprintf(strchr(text, '=') + 1, ADDRESS_IP_SIZE, "%s", bad[i]);
        ck_assert_msg(!address_statement_read(text, "a.test", ip), "%s", bad[i]);
    }
}
END_TEST

START_TEST(postgresql_is_where_the_member_says)
{
    const char *ips[2];
    struct address_entry *e = address_book_use(book, 1, "db.example");
    e->found = (struct ip_list){3, {"10.6.6.6", "10.6.6.7", "fd00::6"}};
    address_book_trust(book, db1, e->name, ips); /* it may be of an earlier version */
    ck_assert_str_eq(ips[0], "10.6.6.6");
    ck_assert_str_eq(ips[1], "fd00::6");

    strcpy(db1->mesh[0].host, "db.example");
    address_book_set(book, e->reached, "10.6.6.6"); /* a proxy can pass the handshake on */
    address_book_trust(book, db1, e->name, ips);
    ck_assert_ptr_null(ips[0]);
    address_book_set(book, e->stated, "10.0.0.1");
    address_book_trust(book, db1, e->name, ips);
    ck_assert_str_eq(ips[0], "10.0.0.1");
    ck_assert_ptr_null(ips[1]);
}
END_TEST

START_TEST(a_member_states_no_foreign_address)
{
    struct address_entry *e = address_book_use(book, 1, "db.example");
    e->answered = true;
    e->found = (struct ip_list){2, {"127.0.1.1", "192.0.2.66"}};
    ck_assert(!own_address_choose(&folder, e));
    ck_assert(!e->settled && e->stated[0] == '\0');

    /* All others are on this host, so loopback is where they find it. */
    strcpy(db1->mesh[0].host, "db.example");
    strcpy(folder.cluster.members[DB2].mesh[0].host, "127.0.0.1");
    strcpy(folder.cluster.members[WIT1].mesh[0].host, "wit1.test");
    struct address_entry *witness = address_book_use(book, 3, "wit1.test");
    ck_assert(!own_address_choose(&folder, e));
    address_book_set(book, witness->reached, "127.0.0.1");
    ck_assert(own_address_choose(&folder, e));
    ck_assert_str_eq(e->stated, "127.0.0.1");
}
END_TEST

START_TEST(a_name_listens_everywhere)
{
    struct address at[ADDRESSES_MAX];
    db1->n_mesh =
        (uint8_t)address_parse_list(db1->mesh, ADDRESSES_MAX, "10.0.0.1:1,a:1,b:1,10.0.0.1:2", 29, false);
    ck_assert_int_eq(listen_check_list(&folder, at), 2);
    ck_assert(address_is_any(&at[0]) && at[0].port == 1 && address_equal(&at[1], &db1->mesh[3]));
}
END_TEST

START_TEST(the_first_name_needs_members_that_read_it)
{
    char line[ROSTER_LINE_SIZE];
    struct cluster_member m = *db1;
    strcpy(m.mesh[0].host, "db1.test");
    roster_sign_member(line, &folder.cluster, &m, 1, &base.root);
    ck_assert_int_eq(roster_reads_of(&folder.cluster, line), ROSTER_READS_HOST_NAMES);
    *db1 = m;
    ck_assert_int_eq(roster_reads_of(&folder.cluster, line), 0);
}
END_TEST

START_TEST(a_lookup_finds_localhost)
{
    struct ip_list found;
    ck_assert_ptr_null(lookup_wait("localhost", 3000, &found));
    ck_assert_str_eq(found.of[0], "127.0.0.1");
    ck_assert(lookup_is_local("127.0.0.1") && !lookup_is_local("192.0.2.66") && !lookup_is_local(""));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("address_book");
    TCase *tcase = suite_case(suite, "address_book");
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, ip_addresses_leave_no_file);
    tcase_add_test(tcase, addresses_survive_a_restart);
    tcase_add_test(tcase, a_damaged_file_gives_no_address);
    tcase_add_test(tcase, a_statement_holds_only_whole_ip_addresses);
    tcase_add_test(tcase, postgresql_is_where_the_member_says);
    tcase_add_test(tcase, a_member_states_no_foreign_address);
    tcase_add_test(tcase, a_name_listens_everywhere);
    tcase_add_test(tcase, the_first_name_needs_members_that_read_it);
    tcase_add_test(tcase, a_lookup_finds_localhost);
    return suite_run(suite);
}
