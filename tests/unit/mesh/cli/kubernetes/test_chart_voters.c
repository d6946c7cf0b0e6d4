/* The voters in the Helm values, while a witness is replaced for the second time. */
// LINK: mesh/cli/kubernetes/chart_voters.c
#include "mesh/cli/kubernetes/chart_voters.h"
#include "mesh/io/util/text.h"
#include "tests/unit/support/suite.h"

#include <stdio.h>
#include <string.h>

/* Each member's name is a letter.  The first voters are a, b and c. */
static const char names[] = "abcde";

static const struct row {
    const char *name, *revoked, *voting, *listed, *expected;
} rows[] = {
    {"the first voters stay", "", "ab", "abc", "abc"},
    {"until one is removed", "c", "abd", "abc", "abd"},
    {"a dead successor stays without its vote", "c", "ab", "abd", "abd"},
    {"also when its own successor votes", "c", "abe", "abd", "abd"},
    {"until it is removed", "cd", "abe", "abd", "abe"},
    {"a removal without a successor leaves two", "cd", "ab", "abd", "ab"},
    {"values from the middle of a replacement are not kept", "c", "abe", "ab", "abe"},
    {"nor are any that are missing", "c", "abd", NULL, "abd"},
};

START_TEST(voters_stay_while_they_are_members)
{
    static struct cluster c;
    static struct view v;
    const struct row *row = &rows[_i];
    char former[512], found[sizeof names] = "";
    struct text t = {former, sizeof former, 0};

    c.n = v.n = v.n_all = sizeof names - 1;
    c.first.voters.n = 3;
    text_put(&t, "members:\n");
    for (int i = 0; i < c.n; i++) {
        struct member *m = &c.members[i].member;
        *m = (struct member){.id = (member_id)(i + 1), .name = {names[i]}};
        m->revoked = strchr(row->revoked, names[i]) != NULL;
        c.first.voters.v[i].id = m->id;
        v.members[i] = (struct view_member){.name = m->name, .voter = strchr(row->voting, names[i]) != NULL};
        text_put(&t, "  \"%s\":\n    role: \"witness\"\n    votes: %s\n", m->name,
                 row->listed != NULL && strchr(row->listed, names[i]) != NULL ? "true" : "false");
    }

    for (int i = 0, n = 0; i < c.n; i++)
        if (chart_voters_include(&c, &v, row->listed != NULL ? former : NULL, &c.members[i]))
            found[n++] = names[i];
    EXPECT(strcmp(found, row->expected) == 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chart_voters");
    tcase_add_loop_test(suite_case(suite, "voters"), voters_stay_while_they_are_members, 0, ROWS(rows));
    return suite_run(suite);
}
