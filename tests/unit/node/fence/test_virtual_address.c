/* When a host may have a virtual address, and how one is typed. */
// LINK: node/guard/guard_address.c
// LINK: node/guard/guard_anchor.c
// LINK: node/guard/guard_log.c
// LINK: node/fence/fence.c
// LINK: node/fence/fence_page.c
// LINK: node/fence/virtual_address.c
#include "node/guard/guard_address.h"
#include "tests/unit/support/suite.h"

#include <string.h>
#include <sys/socket.h>

static instant at(int64_t ms)
{
    return (instant){ms * 1000000, ms * 1000000};
}

/* All at 5000 ms.  Each row but the first leaves one condition out: without it two hosts could have the address. */
static const struct may_row {
    const char *name;
    bool serves;
    uint64_t armed;
    bool frozen;
    uint64_t lease_term;
    int64_t until_ms;
    bool may;
} may_rows[] = {
    {"the primary, under its lease", true, 3, false, 3, 5001, true},
    {"PostgreSQL does not serve", false, 3, false, 3, 5001, false},
    {"a standby, which is not armed", true, 0, false, 0, 9000, false},
    {"PostgreSQL is frozen", true, 3, true, 3, 5001, false},
    {"the lease has ended", true, 3, false, 3, 5000, false},
    {"the lease is of another term", true, 3, false, 4, 9000, false},
};

START_TEST(may_have_it)
{
    const struct may_row *row = &may_rows[_i];
    struct fence_lease lease = {.term = row->lease_term, .until = at(row->until_ms)};
    EXPECT_INT(guard_address_may(row->serves, row->armed, row->frozen, &lease, at(5000)), row->may, row);
}
END_TEST

/* A neighbour that heard the former holder last is told within twice the time that has passed since. */
START_TEST(is_announced_again_and_again)
{
    int64_t now = 0, times = 0;
    for (; now < 600000; times++) {
        int64_t pause = span_to_ms(guard_address_pause(span_ms(now)));
        ck_assert_int_gt(pause, 0);
        ck_assert_int_le(pause, now < 50 ? 50 : now);
        ck_assert_int_le(pause, 30000);
        now += pause;
    }
    ck_assert_int_lt(times, 40);
}
END_TEST

static const struct typed_row {
    const char *name, *text;
    unsigned n; /* 0: refused */
    const char *first;
} typed_rows[] = {
    {"an address", "10.0.1.100", 1, "10.0.1.100"},
    {"with the bits of its network", "10.0.1.100/24", 1, "10.0.1.100"},
    {"IPv6", "fd00:0::100/64", 1, "fd00::100"},
    {"both", "10.0.1.100/24, fd00::100", 2, "10.0.1.100"},
    {"four", "10.0.1.1,10.0.1.2,10.0.1.3,10.0.1.4", 4, "10.0.1.1"},
    {"five", "10.0.1.1,10.0.1.2,10.0.1.3,10.0.1.4,10.0.1.5", 0, NULL},
    {"a name", "db.example", 0, NULL},
    {"with a port", "10.0.1.100:5432", 0, NULL},
    {"too many bits", "10.0.1.100/33", 0, NULL},
    {"a netmask", "10.0.1.100/255.255.255.0", 0, NULL},
    {"no bits", "10.0.1.100/", 0, NULL},
    {"none", "0.0.0.0", 0, NULL},
    {"everybody", "224.0.0.1", 0, NULL},
    {"everybody, IPv6", "ff02::1", 0, NULL},
    {"a comma too many", "10.0.1.100,", 0, NULL},
    {"nothing", "", 0, NULL},
    {"a long one", "00000000000000000000000000000000000000000000000000000000000000000000000000000000", 0,
     NULL},
};

START_TEST(is_read)
{
    const struct typed_row *row = &typed_rows[_i];
    struct virtual_addresses v;
    char text[VIRTUAL_TEXT_SIZE];
    const char *wrong = virtual_address_read(&v, row->text, "eth0");
    EXPECT(!wrong == (row->n > 0), row);
    if (row->n == 0)
        return;
    EXPECT_INT(v.n, row->n, row);
    EXPECT(strcmp(virtual_address_print(text, &v.of[0]), row->first) == 0, row);
}
END_TEST

/* Only asked about: the tests take nothing from the machine that they run on. */
START_TEST(its_own_is_known)
{
    struct virtual_addresses v;
    ck_assert_ptr_null(virtual_address_read(&v, "127.0.0.1,127.0.0.2", ""));
    ck_assert(virtual_address_is_own(&v.of[0]));
    ck_assert(!virtual_address_is_own(&v.of[1]));
    ck_assert_ptr_nonnull(virtual_address_read(&v, "10.0.1.100", "a-name-that-is-too-long"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("virtual_address");
    TCase *all = suite_case(suite, "all");
    tcase_add_loop_test(all, may_have_it, 0, ROWS(may_rows));
    tcase_add_test(all, is_announced_again_and_again);
    tcase_add_loop_test(all, is_read, 0, ROWS(typed_rows));
    tcase_add_test(all, its_own_is_known);
    return suite_run(suite);
}
