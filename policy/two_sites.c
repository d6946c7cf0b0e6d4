/* two_sites.c: see spread.h. */
#include "policy/two_sites.h"

#include <string.h>

static unsigned least(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

/* All standbys of other sites, any of which may be the one that has a commit.  Where there are two or more, one of the primary's
 * site as well, and one confirmation more: n - k + 1 is the same number, but another standby may then be missing when the
 * primary is lost alone.  Not where there is one elsewhere: commits would wait for both of the two whenever either is restarted.
 * And as many of the primary's site as sync_standbys asks for. */
struct spread spread_choose(unsigned near, unsigned far, unsigned wanted)
{
    struct spread s = {.far = least(far, SYNC_MAX)};
    if (s.far == 0)
        s.near = near;
    else if (wanted > s.far)
        s.near = wanted - s.far;
    else if (s.far > 1)
        s.near = 1;
    s.near = least(least(s.near, near), SYNC_MAX - s.far);
    s.k = least(wanted, s.near + s.far);
    if (s.far > 0 && s.k <= s.near)
        s.k = s.near + 1;
    return s;
}

/* Is there a standby that may confirm, in the primary's site or in another one? */
static bool is_confirmed(const struct spread_place *places, unsigned n, unsigned primary, bool near)
{
    for (unsigned i = 0; i < n; i++)
        if (i != primary && places[i].confirms && (strcmp(places[i].site, places[primary].site) == 0) == near)
            return true;
    return false;
}

bool spread_is_possible(const struct spread_place *places, unsigned n, unsigned primary)
{
    return is_confirmed(places, n, primary, false);
}

bool spread_would_help(const struct spread_place *places, unsigned n, unsigned primary)
{
    if (!spread_is_possible(places, n, primary))
        return false;
    for (unsigned i = 0; i < n; i++)
        if ((places[i].leads || i == primary) && is_confirmed(places, n, i, true) &&
            is_confirmed(places, n, i, false))
            return true;
    return false;
}
