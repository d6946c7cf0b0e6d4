/* gate.h: how often one address may ask what troubles the member: GATE_BURST times at once, then once each GATE_PAUSE_MS.
 *
 * An address is counted in one of GATE_PLACES places, chosen by a hash; so all addresses together are limited as well.  A random number
 * goes into the hash, or somebody could choose an address that shares its place with another one, and lock that one out. */
#ifndef PGMESH_MESH_HTTP_API_GATE_H
#define PGMESH_MESH_HTTP_API_GATE_H

#include "policy/instant.h"

#include <stdbool.h>
#include <stdint.h>

enum { GATE_PLACES = 64, GATE_BURST = 8, GATE_PAUSE_MS = 500 };

/* When the next question would come if they came evenly (generic cell rate algorithm); all zero at the beginning. */
struct gate {
    uint64_t salt; /* 0: not drawn yet */
    int64_t due_ms[GATE_PLACES];
};
/* May that address ask now?  If so, it counts. */
bool gate_admit(struct gate *g, const char *address, instant now);

#endif
