/* pg_position.h: keeps the WAL position and the timeline that we report for a standby consistent with each other.
 *
 * PostgreSQL returns the two from separate queries.  A new position with an older timeline would look like WAL past
 * the fork, and a standby that is only switching timelines would be rewound or cloned.  So we use a new position only
 * with a timeline that was read at the same time or later. */
#ifndef PGMESH_NODE_PG_PLAN_PG_POSITION_H
#define PGMESH_NODE_PG_PLAN_PG_POSITION_H

#include "mesh/wire/pg.h"

struct pg_place {
    lsn_t received, replayed;
    uint32_t received_on; /* the timeline being received, or 0 if there is no stream */
};

/* Tells whether we must query the standby's timeline before storing position `p` in `s`.  That is so if the position
 * has moved and no WAL receiver shows its timeline. */
bool pg_position_is_open(const struct pg_sample *s, const struct pg_place *p);
/* Stores position `p` in `s`, unless its timeline is still unknown.  `told` means that s->timeline was read after the
 * position. */
void pg_position_put(struct pg_sample *s, const struct pg_place *p, bool told);

#endif
