/* justification.h: what the votes and seals of a takeover say. */
#ifndef PGMESH_MESH_WIRE_JUSTIFICATION_H
#define PGMESH_MESH_WIRE_JUSTIFICATION_H

#include "mesh/wire/wire.h"

static inline unsigned justification_count_votes(const struct justification *j, enum verdict verdict)
{
    unsigned n = 0;
    for (int i = 0; i < j->n_promises; i++)
        n += j->promises[i].verdict == verdict;
    return n;
}

/* Returns the longest time that a voter had waited since its grant expired. */
static inline int64_t justification_find_wait_ms(const struct justification *j)
{
    int64_t longest = 0;
    for (int i = 0; i < j->n_promises; i++)
        if (j->promises[i].verdict != VERDICT_RELEASED && j->promises[i].silent_ms > longest)
            longest = j->promises[i].silent_ms;
    return longest;
}

/* Returns how much of the new primary's own seal an operator gave up, because it could not be read.  If that is not 0, the
 * seals prove nothing, however many they are. */
static inline uint64_t given_up_bytes(const struct proposal *p)
{
    const struct record *r = &p->record;
    if (!p->why.has_command || !p->why.command.allow_data_loss || r->n_history == 0)
        return 0;
    lsn_t fork = r->history[r->n_history - 1].switch_lsn;
    for (int i = 0; i < p->why.n_seals; i++) {
        const struct sealed_statement *s = &p->why.seals[i];
        if (s->sealed.id == r->primary && s->backlog_bytes != 0 && s->sealed.lsn != fork)
            return s->sealed.lsn > fork ? s->sealed.lsn - fork : s->backlog_bytes;
    }
    return 0;
}

#endif
