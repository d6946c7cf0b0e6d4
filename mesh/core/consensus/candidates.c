/* candidates.c: see candidates.h. */
#include "mesh/core/consensus/candidates.h"

#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/trouble/trouble_news.h"

#include <string.h>

static struct candidate describe_member(const struct core *c, const struct record *base, int i)
{
    const struct pg_report g = member_report(c, i);
    member_id id = c->members[i].id;
    int primary = member_index(c, base->primary);
    bool is_self = i == c->self_index;

    struct candidate k = {
        .sealed = {.id = id, .dir = g.dir, .timeline = g.timeline, .lsn = g.lsn, .wal_term = g.wal_term},
        .named = trouble_news_find_heir(c, base->term) == id,
        .eligible = is_self ? g.phase == PG_RECOVERY : database_eligible(c, i),
        .defects = member_count_defects(c, i),
        .backlog_bytes = g.lsn > g.replay_lsn ? g.lsn - g.replay_lsn : 0,
        .remote = member_is_remote(c, id, base->primary),
        .same_site = primary >= 0 && strcmp(c->members[i].site, c->members[primary].site) == 0,
        .priority = g.priority,
        .synchronous = sync_set_find(&base->sync[0], id) != NULL,
        .confirms = is_self ? c->set.confirms : database_confirms(c, i),
        .is_unreachable = g.preflight & FITNESS_UNREACHABLE,
        .is_fit = member_fitness_is_fit(c, i),
        .is_streaming = g.streaming};
    k.is_awaited = succession_awaits(base, c->roster.regions.near, &k);
    return k;
}

void candidates_describe(const struct core *c, enum occasion occasion, const struct record *base,
                         struct succession *s)
{
    *s = (struct succession){.occasion = occasion,
                             .record = base,
                             .is_recovery = reform_in_force(c),
                             .is_mode_changing = base->durability != decided(c)->durability,
                             .seal_wait_ms = c->set.seal_wait_ms,
                             .n = c->n_members};
    for (int i = 0; i < c->n_members; i++)
        s->of[i] = describe_member(c, base, i);
}
