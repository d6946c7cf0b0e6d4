/* scrub.h: when a server scrubs, that is, reads its data files to find damaged pages. */
#ifndef PGMESH_POLICY_SCRUB_H
#define PGMESH_POLICY_SCRUB_H

#include "policy/base.h"

/* Heartbeats carry these numbers, and 0 from a version without scrubs.  From PAUSED on, a scrub is due. */
enum scrub_state {
    SCRUB_OFF = 1,
    SCRUB_NO_CHECKSUMS,
    SCRUB_IDLE,
    SCRUB_PAUSED,
    SCRUB_WAITING,
    SCRUB_RUNNING
};

struct scrub_facts {
    int64_t every_s, uptime_s,
        age_s; /* scrub_every, and the time since the start and the last complete scrub */
    bool has_checksums, has_turn;
    bool is_wanted; /* A scrub is unfinished, or damage was reported or repaired since the last one. */
    bool is_held;   /* The server is down or being copied, or a suspect page cannot be judged yet. */
};
enum scrub_state scrub_decide(const struct scrub_facts *f);
/* Tells whether a server leaves the turn to another one.  A running scrub keeps it, and the lower ID wins a tie. */
bool scrub_yields(unsigned own_state, member_id own, unsigned other_state, member_id other);

#endif
