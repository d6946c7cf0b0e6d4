/* Commits on two sites: which standbys are in the set, and how many of them confirm. */
#include "policy/two_sites.h"
#include "tests/unit/support/suite.h"

static const struct {
    const char *name;
    unsigned near, far, wanted; /* standbys in the primary's site, and elsewhere; sync_standbys */
    struct spread is;
} rows[] = {
    {"nobody", 0, 0, 1, {0, 0, 0}},
    {"one site alone", 2, 0, 1, {2, 0, 1}},
    {"one site alone, two wanted", 3, 0, 2, {3, 0, 2}},
    {"2+1: the other site's standby confirms", 1, 1, 1, {0, 1, 1}},
    {"2+2: one may be missing", 1, 2, 1, {1, 2, 2}},
    {"3+2", 2, 2, 1, {1, 2, 2}},
    {"2+3", 1, 3, 1, {1, 3, 2}},
    {"each in a site of its own", 0, 2, 1, {0, 2, 1}},
    {"2+1, two wanted: both", 1, 1, 2, {1, 1, 2}},
    {"3+1, two wanted: one of the site is enough", 2, 1, 2, {1, 1, 2}},
    {"2+2, three wanted", 1, 2, 3, {1, 2, 3}},
    {"fewer than wanted", 1, 1, 3, {1, 1, 2}},
    {"more than a set holds", 3, 8, 1, {0, 8, 1}},
};

START_TEST(choice)
{
    const struct spread s = two_sites_choose(rows[_i].near, rows[_i].far, rows[_i].wanted);
    ck_assert_msg(s.near == rows[_i].is.near && s.far == rows[_i].is.far && s.k == rows[_i].is.k,
                  "%s: %u near, %u far, %u confirm", rows[_i].name, s.near, s.far, s.k);
}
END_TEST

/* Whatever is there: a commit leaves the site, the standbys elsewhere suffice without it, and it is no fewer than was asked for
 * where so many are there. */
START_TEST(any_site_may_be_lost)
{
    for (unsigned near = 0; near < DATABASES_MAX; near++)
        for (unsigned far = 1; near + far < DATABASES_MAX; far++)
            for (unsigned wanted = 1; wanted <= SYNC_MAX; wanted++) {
                const struct spread s = two_sites_choose(near, far, wanted);
                const struct sync_set set = {.k = (uint8_t)s.k, .n = (uint8_t)(s.near + s.far)};
                ck_assert_uint_le(set.n, SYNC_MAX);
                ck_assert_uint_le(set.k, set.n);
                ck_assert(two_sites_holds(&set, s.near));
                ck_assert_uint_le(set.n - set.k + 1u, s.far);
                ck_assert(set.k >= wanted || set.k == set.n);
            }
}
END_TEST

/* db1 is the primary; of each database its site, and - where it confirms nothing, d where it is delayed. */
static const struct {
    const char *name, *databases;
    bool possible, helps;
} offers[] = {
    {"one site", "a a", false, false},
    {"each in a site of its own", "a b", true, false},
    {"two of three in one site", "a a b", true, true},
    {"two where the primary is not", "a b b", true, true},
    {"the one elsewhere confirms nothing", "a a b-", false, false},
    {"the one elsewhere is delayed", "a a bd", false, false},
    {"the one beside the primary is delayed", "a ad b", true, false},
    {"the one beside it confirms nothing, and may be the primary", "a a- b", true, true},
    {"one of two elsewhere confirms", "a a b- b", true, true},
};

START_TEST(offer)
{
    struct spread_place places[DATABASES_MAX];
    char sites[DATABASES_MAX][2] = {{0}};
    unsigned n = 0;
    for (const char *at = offers[_i].databases; *at != '\0'; at++) {
        if (*at == ' ')
            continue;
        sites[n][0] = *at;
        bool off = at[1] == '-', delayed = at[1] == 'd';
        places[n] = (struct spread_place){.site = sites[n], .confirms = !off && !delayed, .leads = !delayed};
        at += off || delayed;
        n++;
    }
    ck_assert_msg(two_sites_is_possible(places, n, 0) == offers[_i].possible, "%s: possible",
                  offers[_i].name);
    ck_assert_msg(two_sites_would_help(places, n, 0) == offers[_i].helps, "%s: helps", offers[_i].name);
}
END_TEST

static Suite *suite(void)
{
    Suite *s = suite_create("spread");
    TCase *tcase = suite_case(s, "spread");
    tcase_add_loop_test(tcase, choice, 0, sizeof rows / sizeof *rows);
    tcase_add_test(tcase, any_site_may_be_lost);
    tcase_add_loop_test(tcase, offer, 0, sizeof offers / sizeof *offers);
    return s;
}

int main(void)
{
    return suite_run(suite());
}
