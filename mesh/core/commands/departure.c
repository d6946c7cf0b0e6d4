/* departure.c: see departure.h. */
#include "mesh/core/commands/departure.h"

#include "mesh/core/commands/switchover.h"
#include "mesh/core/state/members.h"

/* A change of the record or another command is in the way only for a moment. */
enum { SUCCESSOR_MS = 2000 };
enum { SAME_REGION = 1 << 20 }; /* more than any priority */

void departure_begin(struct core *c)
{
    if (c->departure.phase == DEPARTURE_NONE)
        c->departure = (struct departure){.phase = DEPARTURE_WANTED, .since = c->now};
}

/* Of the standbys that qualify, one in this region; then the one with the highest priority, and then a synchronous one. */
static member_id choose_successor(const struct core *c)
{
    member_id best = MEMBER_NONE;
    unsigned best_rank = 0;
    char detail[TEXT_SIZE * 2];
    for (int i = 0; i < c->n_members; i++) {
        member_id id = c->members[i].id;
        if (c->members[i].role != ROLE_DATABASE ||
            switchover_barred(c, id, detail, sizeof detail) != ANSWER_NONE)
            continue;
        unsigned rank =
            1 + 2u * c->peers[i].beat.pg.priority + (sync_set_find(&decided(c)->sync[0], id) != NULL);
        if (!member_is_remote(c, id, c->self))
            rank += SAME_REGION;
        if (rank > best_rank) {
            best = id;
            best_rank = rank;
        }
    }
    return best;
}

static void try_switchover(struct core *c)
{
    const struct record *r = decided(c);
    bool idle = c->operation.phase == OPERATION_NONE && r->switchover_to == MEMBER_NONE;
    member_id to = idle && lease_held(c) ? choose_successor(c) : MEMBER_NONE;
    if (to != MEMBER_NONE) {
        struct command m = {.who = c->self,
                            .id = c->entropy,
                            .base = decided_ballot(c),
                            .term = r->term,
                            .kind = COMMAND_SWITCHOVER,
                            .target = to};
        switchover_begin(c, &m, c->self);
        c->departure.phase = DEPARTURE_SWITCHING;
    } else if (instant_elapsed_least(c->now, c->departure.since).ns > span_ms(SUCCESSOR_MS).ns) {
        c->departure.phase = DEPARTURE_READY;
    }
}

void departure_drive(struct core *c)
{
    switch (c->departure.phase) {
    case DEPARTURE_NONE:
    case DEPARTURE_READY: break;
    case DEPARTURE_WANTED:
        if (!is_primary(c) || decided(c)->paused || c->set.observe_only)
            c->departure.phase = DEPARTURE_READY;
        else
            try_switchover(c);
        break;
    case DEPARTURE_SWITCHING:
        if (c->operation.phase == OPERATION_NONE)
            c->departure.phase = DEPARTURE_READY;
        break;
    }
}
