/* I17  If nothing has changed for 30 s and the primary is then lost, the forecast comes true.
 *
 * The status puts a member's report to the function of mesh/wire/fitness.h.  Here the primary's own facts are put to it. */
#include "mesh/core/state/member_fitness.h"
#include "tests/sim/sim.h"

enum { WITHIN_S = 10, QUICK_MS = 1000 };

/* Returns a member in the mask that would take over, or -1. */
static int find_successor(const struct fitness_facts *facts, uint32_t among)
{
    for (int i = 0; i < facts->n; i++)
        if (fitness_assess(facts, i, among).can_take_over)
            return i;
    return -1;
}

void inv_i17_forecast(struct world *w)
{
    struct lasting *l = &w->lasting;
    const struct core *c = w->m[world_primary(w)].core;
    struct fitness_facts facts;

    member_fitness_gather(c, &facts);
    uint32_t others = ~(1U << c->self_index), quick = others;
    for (int i = 0; i < facts.n; i++)
        if (facts.members[i].disk_ms > QUICK_MS)
            quick &= ~(1U << i);

    /* Like the status, we prefer the members whose disks are quick, and promise no time if they do not suffice. */
    int successor = find_successor(&facts, quick);
    l->forecast.takes_over = successor >= 0;
    l->forecast.commits = successor >= 0 && fitness_assess(&facts, successor, quick).can_commit;
    if (successor < 0)
        l->forecast.is_certain = find_successor(&facts, others) < 0;
    else
        l->forecast.is_certain = l->forecast.commits == fitness_assess(&facts, successor, others).can_commit;

    l->term = world_record(w)->term;
    l->forecast.loses_nothing = world_record(w)->durability != DURABILITY_ASYNC;
    l->forecast.acked = l->acked;
    TELL(w, "FORECAST takeover %d, commits %d, certain %d", l->forecast.takes_over, l->forecast.commits,
         l->forecast.is_certain);
}

void inv_i17_check(struct world *w)
{
    const struct lasting *l = &w->lasting;
    int primary = world_primary(w);
    bool took_over = world_record(w)->term > l->term && w->m[primary].pg.phase == PG_PRIMARY;
    bool commits = took_over && wal_term(w, l->acked) > l->term;
    bool has_come_true = took_over == l->forecast.takes_over && commits == l->forecast.commits;

    if (took_over && l->forecast.loses_nothing && !wal_holds(w, w->m[primary].pg.at, l->forecast.acked))
        violate(w, "I17", "%s lacks a commit, although none was said to be at risk", world_name(w, primary));

    w->done =
        !l->forecast.is_certain || (commits && has_come_true) || w->now > l->lost_at + SECONDS(WITHIN_S);
    if (w->done && l->forecast.is_certain && !has_come_true)
        violate(w, "I17",
                "the forecast was: takeover %d, commits %d; the outcome is: takeover %d, commits %d",
                l->forecast.takes_over, l->forecast.commits, took_over, commits);
}
