#include "mesh/core/commands/successor.h"

#include "mesh/core/commands/switchover.h"
#include "mesh/core/state/members.h"
#include "policy/candidate.h"

/* Describes a standby for candidate_cmp().  Its WAL position is left out, because a switchover sends the
 * successor all the WAL before it is promoted. */
static struct candidate describe_candidate(const struct core *c, int i)
{
    const struct pg_report *report = &c->peers[i].beat.pg;
    return (struct candidate){.sealed.id = c->members[i].id,
                              .defects = member_count_defects(c, i),
                              .remote = member_is_remote(c, c->members[i].id, c->self),
                              .priority = report->priority,
                              .synchronous = sync_set_find(&decided(c)->sync[0], c->members[i].id) != NULL};
}

member_id successor_choose_among(const struct core *c, uint32_t among)
{
    struct candidate best = {.sealed.id = MEMBER_NONE};
    char detail[TEXT_SIZE * 2];
    for (int i = 0; i < c->n_members; i++) {
        if (!(among >> i & 1) || c->members[i].role != ROLE_DATABASE ||
            switchover_barred(c, c->members[i].id, detail, sizeof detail) != ANSWER_NONE)
            continue;
        struct candidate other = describe_candidate(c, i);
        if (best.sealed.id == MEMBER_NONE || candidate_cmp(&other, &best, NULL) < 0)
            best = other;
    }
    return best.sealed.id;
}

member_id successor_choose(const struct core *c)
{
    return successor_choose_among(c, UINT32_MAX);
}
