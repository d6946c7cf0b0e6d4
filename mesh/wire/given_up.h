/* given_up.h: WAL that a takeover sealed and then left behind, because it could not be read. */
#ifndef PGMESH_MESH_WIRE_GIVEN_UP_H
#define PGMESH_MESH_WIRE_GIVEN_UP_H

#include "mesh/wire/wire.h"

/* Returns how much of the new primary's own seal an operator gave up.  If that is not 0, the seals prove
 * nothing, however many they are. */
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
