/* chart_voters.c: see chart_voters.h. */
#include "mesh/cli/kubernetes/chart_voters.h"

#include <string.h>

#include "mesh/io/util/format.h"

static bool has_first_voters(const struct cluster *c)
{
    for (int i = 0; i < c->first.voters.n; i++) {
        const struct cluster_member *m = cluster_member(c, c->first.voters.v[i].id);
        if (m == NULL || m->member.revoked)
            return false;
    }
    return true;
}

static bool was_listed(const char *former, const struct cluster_member *m)
{
    static const char key[] = " votes: ";
    const char *entry = strstr(former, text("\n  \"%s\":", m->member.name));
    const char *votes = entry != NULL ? strstr(entry, key) : NULL;

    return votes != NULL && votes[sizeof key - 1] == 't';
}

/* An earlier release may have written the values in the middle of a replacement, which leaves an even number. */
static bool has_former_voters(const struct cluster *c, const char *former)
{
    int n = 0;

    for (const struct cluster_member *m = c->members; former != NULL && m < c->members + c->n; m++) {
        if (!was_listed(former, m))
            continue;
        if (m->member.revoked)
            return false;
        n++;
    }
    return n % 2 == 1;
}

bool chart_voters_include(const struct cluster *c, const struct view *view, const char *former,
                          const struct cluster_member *m)
{
    if (view == NULL || has_first_voters(c))
        return record_voter(&c->first, m->member.id) != NULL;
    if (has_former_voters(c, former))
        return was_listed(former, m);

    const struct view_member *seen = view_find(view, m->member.name);
    return !m->member.revoked && seen != NULL && seen->voter;
}
