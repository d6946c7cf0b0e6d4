/* candidate.c: the steps of the choice, in their order. */
#include "policy/candidate.h"

#include "policy/mutant.h"

/* <0: the one with the larger value is a; >0: it is b. */
static int larger_first(uint64_t a, uint64_t b)
{
    return (a < b) - (a > b);
}

int candidate_cmp(const struct candidate *a, const struct candidate *b, const char **step)
{
    const struct {
        const char *name;
        int order;
        bool is_left_out;
    } steps[] = {
        {"eligible", larger_first(a->eligible, b->eligible), false},
        {"region", larger_first(b->remote, a->remote), !MUTANT(REGION_BEATS_SEAL)},
        {"wal", sealed_cmp(&b->sealed, &a->sealed), MUTANT(NOT_BEST_SEALED)},
        {"named", larger_first(a->named, b->named), MUTANT(NAME_IGNORED)},
        {"defects", larger_first(b->defects, a->defects), MUTANT(DEFECTS_IGNORED)},
        {"region", larger_first(b->remote, a->remote), MUTANT(REGION_IGNORED)},
        {"backlog", larger_first(b->backlog_bytes, a->backlog_bytes), MUTANT(BACKLOG_IGNORED)},
        {"site", larger_first(a->same_site, b->same_site), MUTANT(SITE_IGNORED)},
        {"priority", larger_first(a->priority, b->priority), MUTANT(PRIORITY_IGNORED)},
        {"synchronous", larger_first(a->synchronous, b->synchronous), MUTANT(SYNCHRONOUS_IGNORED)},
        {"id", larger_first(b->sealed.id, a->sealed.id), false}};

    size_t i = 0;
    while (i + 1 < sizeof steps / sizeof *steps && (steps[i].order == 0 || steps[i].is_left_out))
        i++;
    if (step != NULL)
        *step = steps[i].name;
    return steps[i].order;
}
