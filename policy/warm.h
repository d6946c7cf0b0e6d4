/* warm.h: when a server reads the primary's working set into its kernel's cache, and what it reports about that. */
#ifndef PGMESH_POLICY_WARM_H
#define PGMESH_POLICY_WARM_H

#include "policy/base.h"

/* How long a planned switchover waits for its target's cache, unless the operator chooses another time. */
enum { WARM_WAIT_MS = 60000 };

enum warm_state {
    WARM_OFF,         /* also in a version without warming */
    WARM_UNAVAILABLE, /* This primary could not list its buffers. */
    WARM_IDLE,
    WARM_PAUSED,
    WARM_READING
};

struct warm_report {
    enum warm_state state;
    int percent;   /* the cached share of the list, or -1 if unknown */
    uint16_t list; /* changes with each list that this primary offers; 0: it offers none */
};

/* Samples and heartbeats carry a report as one number. */
uint32_t warm_pack_report(struct warm_report report);
struct warm_report warm_unpack_report(uint32_t packed);

struct warm_facts {
    bool is_settled; /* The server streams or accepts writes, and no election or stop is under way. */
    uint32_t flush_ms;
    uint64_t unreplayed_bytes;
};

/* Tells whether the disk has time to spare. */
bool warm_may_read(const struct warm_facts *facts);
/* Tells whether a planned switchover to this server gains by waiting.  A cold cache never bars or ranks a candidate. */
bool warm_is_worth_waiting(struct warm_report report);
/* Tells whether a standby may report its percentage.  `offered` is the primary's present list, and `outdated_ms` is how long
 * ago that was the one which the standby has measured. */
bool warm_is_current(struct warm_report report, uint16_t offered, int64_t outdated_ms);

#endif
