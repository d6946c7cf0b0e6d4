/* Which sites form a region, and the text in which that is stored. */
#include "policy/regions.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>

START_TEST(without_regions_no_site_is_near_or_remote)
{
    struct regions r = {0};
    ck_assert(!regions_join(&r, "fra", "fra") && !regions_separate(&r, "fra", "nyc"));
    r.near = true;
    ck_assert(regions_join(&r, "fra", "fra") && regions_separate(&r, "fra", "nyc"));
}
END_TEST

START_TEST(a_site_moves_between_regions)
{
    struct regions r = {0};
    char text[64];
    regions_parse(&r, "fra=eu ams=eu nyc=us");
    ck_assert(regions_join(&r, "fra", "ams") && regions_separate(&r, "ams", "nyc"));
    ck_assert_str_eq(regions_find(&r, "lux"), "lux");
    ck_assert(regions_add(&r, "us", "ams") && regions_remove(&r, "eu") && !regions_remove(&r, "eu"));
    ck_assert(regions_print(&r, text, sizeof text));
    ck_assert_str_eq(text, "ams=us nyc=us");
    ck_assert(!regions_print(&r, text, sizeof "ams=us nyc=us" - 1));
}
END_TEST

START_TEST(malformed_words_are_skipped)
{
    struct regions r = {0};
    char text[64];
    regions_parse(
        &r,
        " =eu fra= ams a=b=c x=\"y\" \xff=eu  nyc=us a=0123456789012345678901234567890123456789012345678901234567890123456789");
    ck_assert(regions_print(&r, text, sizeof text));
    ck_assert_str_eq(text, "nyc=us");
}
END_TEST

START_TEST(a_full_table_refuses_another_site)
{
    struct regions r = {0};
    char site[NAME_SIZE];
    for (int i = 0; i <= REGION_SITES_MAX; i++) {
        snprintf(site, sizeof site, "s%d", i);
        ck_assert(regions_add(&r, "eu", site) == (i < REGION_SITES_MAX));
    }
    ck_assert(regions_add(&r, "us", "s0"));
}
END_TEST

int main(void)
{
    Suite *s = suite_create("regions");
    TCase *t = suite_case(s, "regions");
    tcase_add_test(t, without_regions_no_site_is_near_or_remote);
    tcase_add_test(t, a_site_moves_between_regions);
    tcase_add_test(t, malformed_words_are_skipped);
    tcase_add_test(t, a_full_table_refuses_another_site);
    return suite_run(s);
}
