/* pg_position.h: how far a standby has come, and on which timeline that is.
 *
 * PostgreSQL tells the two in two answers.  A position beside the timeline of a moment before looks like WAL past the fork, as if the
 * data had diverged: a standby that only replays its way from one timeline to the next would be rewound, or copied.  So a new position
 * counts only with a timeline that was told with it or after it. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_POSITION_H
#define PGMESH_NODE_PG_HEALTH_PG_POSITION_H

#include "mesh/wire/pg.h"

struct pg_place {
    lsn_t received, replayed;
    uint32_t received_on; /* the timeline of what is being received; 0: nothing is */
};

/* Must the server's timeline be asked for before this place counts? */
bool pg_position_is_open(const struct pg_sample *s, const struct pg_place *p);
/* `told`: the sample's timeline is what the server said after the place.  A place that is still open changes nothing. */
void pg_position_put(struct pg_sample *s, const struct pg_place *p, bool told);

#endif
