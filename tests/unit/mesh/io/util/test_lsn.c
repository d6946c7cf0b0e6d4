/* WAL positions as PostgreSQL prints them. */
#include "mesh/io/util/lsn.h"
#include "tests/unit/support/suite.h"

START_TEST(positions_are_parsed)
{
    static const char *const invalid[] = {"", "16", "16/", "/1", "-1/1", "1/123456789", "x/1"};
    lsn_t lsn = 0;
    ck_assert(lsn_parse("\t16/b374D848: invalid record", &lsn) && lsn == 0x16B374D848);
    ck_assert(lsn_parse("FFFFFFFF/FFFFFFFF", &lsn) && lsn == UINT64_MAX);
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
        ck_assert_msg(!lsn_parse(invalid[i], &lsn) && lsn == UINT64_MAX, "%s", invalid[i]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("lsn");
    tcase_add_test(suite_case(suite, "parse"), positions_are_parsed);
    return suite_run(suite);
}
