/* two_sites.c: see two_sites.h. */
#include "policy/two_sites.h"

#include <string.h>

static unsigned take_smaller(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

/* Takes all standbys of other sites.  If there are at least two, it adds one of the primary's site and one
 * acknowledgment: a takeover then needs as many seals as before, but can do without any one standby.  A
 * single remote standby stays alone, because commits would otherwise stall whenever either of the two
 * restarts.  More local standbys are added only if sync_standbys requires them. */
struct spread two_sites_choose(unsigned near, unsigned far, unsigned wanted)
{
    struct spread s = {.far = take_smaller(far, SYNC_MAX)};
    if (s.far == 0)
        s.near = near;
    else if (wanted > s.far)
        s.near = wanted - s.far;
    else if (s.far > 1)
        s.near = 1;
    s.near = take_smaller(take_smaller(s.near, near), SYNC_MAX - s.far);

    /* One acknowledgment more than there are local standbys means that one comes from another site. */
    s.k = take_smaller(wanted, s.near + s.far);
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

bool two_sites_is_possible(const struct spread_place *places, unsigned n, unsigned primary)
{
    return is_confirmed(places, n, primary, false);
}

bool two_sites_would_help(const struct spread_place *places, unsigned n, unsigned primary)
{
    if (!two_sites_is_possible(places, n, primary))
        return false;
    for (unsigned i = 0; i < n; i++)
        if ((places[i].leads || i == primary) && is_confirmed(places, n, i, true) &&
            is_confirmed(places, n, i, false))
            return true;
    return false;
}
