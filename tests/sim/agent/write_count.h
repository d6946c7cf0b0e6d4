/* write_count.h: counts the writes of vote files that follow one another between a takeover and its promotion.
 *
 * Writes that overlap on different members count once, because clients wait for them only once. */
#ifndef PGMESH_TESTS_SIM_AGENT_WRITE_COUNT_H
#define PGMESH_TESTS_SIM_AGENT_WRITE_COUNT_H

#include "tests/sim/sim.h"

void write_count_reset(void);
void write_count_note_write(const struct world *w, int i, ns_t end);

/* Stops the run unless a server was promoted after at most `limit` writes. */
void write_count_check(struct world *w, int limit);

#endif
