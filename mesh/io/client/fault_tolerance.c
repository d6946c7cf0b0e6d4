/* fault_tolerance.c: see fault_tolerance.h. */
#include "mesh/io/client/fault_tolerance.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/util/format.h"
#include "policy/quorum.h"

static void read_voters(struct voters *voters, const struct view *v, const struct view_member *without)
{
    *voters = (struct voters){.rule = v->rule};
    for (int i = 0; i < v->n && voters->n < VOTERS_MAX; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->voter || m == without)
            continue;
        voters->v[voters->n].id = m->id;
        snprintf(voters->v[voters->n++].site, NAME_SIZE, "%s", m->site);
    }
}

static bool survives(const struct voters *voters, uint32_t lost)
{
    return quorum_reached(voters, ((1u << voters->n) - 1) & ~lost);
}

/* How many voters may be lost, whichever they are. */
static int count_losses(const struct voters *voters)
{
    int fatal = voters->n;
    for (uint32_t lost = 1; lost < 1u << voters->n; lost++)
        if (__builtin_popcount(lost) < fatal && !survives(voters, lost))
            fatal = __builtin_popcount(lost);
    return fatal - 1;
}

static bool survives_site(const struct voters *voters, const char *site)
{
    uint32_t lost = 0;
    for (int i = 0; i < voters->n; i++)
        lost |= strcmp(voters->v[i].site, site) == 0 ? 1u << i : 0;
    return survives(voters, lost);
}

/* Removed members are included, because their sites could have a voter again. */
static int count_sites(const struct view *v)
{
    const char *sites[sizeof v->members / sizeof v->members[0]];
    int n = 0;
    for (int i = 0; i < v->n_all; i++) {
        int k = 0;
        while (k < n && strcmp(sites[k], v->members[i].site) != 0)
            k++;
        if (k == n && v->members[i].role != ROLE_OBSERVER)
            sites[n++] = v->members[i].site;
    }
    return n;
}

const char *fault_tolerance_warning(const struct view *v)
{
    struct voters voters;
    read_voters(&voters, v, NULL);
    for (int i = 0, k = 0; i < v->n && k < voters.n; i++) {
        const struct view_member *m = &v->members[i];
        if (m->voter && !survives(&voters, 1u << k++) && !m->is_primary)
            return text("no fault tolerance: with %d voter%s, writes stop if %s is lost", voters.n,
                        voters.n == 1 ? "" : "s", m->name);
    }
    return NULL;
}

const char *fault_tolerance_note(const struct view *v)
{
    struct voters voters;
    read_voters(&voters, v, NULL);
    int losses = count_losses(&voters);
    if (losses < 1)
        return NULL;
    for (int i = 0; i < voters.n && count_sites(v) >= 3; i++)
        if (!survives_site(&voters, voters.v[i].site))
            return text("quorum would be lost if site %s failed", voters.v[i].site);
    return voters.n % 2 == 0 && voters.rule == RULE_MAJORITY
               ? text("with %d voters, the cluster tolerates the loss of only %d; with one more voter, it "
                      "would tolerate the loss of %d",
                      voters.n, losses, losses + 1)
               : NULL;
}

static bool is_last_standby(const struct view *v, const struct view_member *m)
{
    for (int i = 0; i < v->n; i++) {
        const struct view_member *other = &v->members[i];
        if (other != m && other->is_database && !other->is_primary && other->delay_ms == 0)
            return false;
    }
    return m->is_database && m->delay_ms == 0 && m - v->members < v->n;
}

const char *fault_tolerance_cost(const struct view *v, const struct view_member *m, bool leaves)
{
    struct voters before, after;
    read_voters(&before, v, NULL);
    read_voters(&after, v, m);
    if (m->is_primary || after.n == 0) /* The members refuse these. */
        return NULL;
    int losses = count_losses(&after);
    if (losses < count_losses(&before))
        return losses == 0 ? text("with %d voters left, the loss of one more would stop writes", after.n)
                           : text("with %d voters left, the cluster would tolerate the loss of only %d "
                                  "instead of %d",
                                  after.n, losses, count_losses(&before));
    for (int i = 0; i < after.n; i++)
        if (survives_site(&before, after.v[i].site) && !survives_site(&after, after.v[i].site))
            return text("the loss of site %s would stop writes", after.v[i].site);
    return leaves && is_last_standby(v, m) ? "no standby would be left to take over" : NULL;
}
