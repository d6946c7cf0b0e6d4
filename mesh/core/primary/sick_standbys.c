/* sick_standbys.c: see sick_standbys.h. */
#include "mesh/core/primary/sick_standbys.h"

#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"

#include <string.h>

/* The set is formed in every step, and most standbys have no finding, so they are spared the assessment. */
static bool is_hindered(const struct core *c, int i)
{
    return i >= 0 && (c->peers[i].beat.pg.preflight & PREFLIGHT_HINDERS) && !MUTANT(SICK_STANDBY_KEPT);
}

/* A listed standby may be the only one with the last commit, and must then be promoted even if nobody can reach it. */
static bool is_unwanted(const struct core *c, int i)
{
    return is_hindered(c, i) || (i >= 0 && (c->peers[i].beat.pg.preflight & FITNESS_UNREACHABLE));
}

bool sick_standbys_is_unsealable(const struct core *c, member_id id)
{
    int i = member_index(c, id);

    return is_hindered(c, i) && (!member_fitness_assess(c, i, 0).can_acknowledge || MUTANT(FINDING_DROPS));
}

/* Commits must not come to depend on a standby that may not be promoted, or on a distant one under "durability near". */
static bool could_replace(const struct core *c, int other, int standby)
{
    bool is_further = member_is_remote(c, c->members[other].id, c->self) &&
                      !member_is_remote(c, c->members[standby].id, c->self);

    if (is_further && c->roster.regions.near)
        return false;
    return database_bar(c, other) == BAR_NONE || database_bar(c, standby) != BAR_NONE;
}

/* Tells whether commits would reach as many copies and sites with only the sound ones among the standby's rivals. */
static bool is_dispensable(const struct core *c, const struct sync_member *could, unsigned n, int standby)
{
    uint32_t rivals = 0, sound = 0;

    for (unsigned k = 0; k < n; k++) {
        int i = member_index(c, could[k].id);
        if (i < 0 || !could_replace(c, i, standby))
            continue;

        rivals |= 1U << i;
        if (is_hindered(c, standby) ? !is_hindered(c, i) : !is_unwanted(c, i))
            sound |= 1U << i;
    }

    struct fitness with = member_fitness_assess(c, c->self_index, rivals);
    struct fitness without = member_fitness_assess(c, c->self_index, sound);
    return without.has_standbys && without.copies >= with.copies && without.sites >= with.sites;
}

unsigned sick_standbys_leave_out(const struct core *c, struct sync_member could[static DATABASES_MAX],
                                 unsigned n)
{
    struct sync_member kept[DATABASES_MAX];
    unsigned n_kept = 0;

    for (unsigned k = 0; k < n; k++) {
        int i = member_index(c, could[k].id);
        if (!is_unwanted(c, i) || !is_dispensable(c, could, n, i))
            kept[n_kept++] = could[k];
    }

    memcpy(could, kept, n_kept * sizeof *kept);
    return n_kept;
}
