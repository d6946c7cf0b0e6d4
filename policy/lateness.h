/* lateness.h: remembers for how much of the recent past something was late.
 *
 * A single wait says little about a disk that answers now and then.  Time is therefore divided into ticks, and each tick
 * that falls into a long wait is marked. */
#ifndef PGMESH_POLICY_LATENESS_H
#define PGMESH_POLICY_LATENESS_H

#include "policy/instant.h"

enum { LATENESS_TICKS = 60 };

/* All zeros mean that nothing has been late. */
struct lateness {
    int64_t tick;   /* the number of the newest tick */
    uint64_t marks; /* The lowest bit stands for that tick. */
};

/* Advances to `now`, and marks the ticks of the last `waited_ms`.  A tick lasts a third of `patience_ms`, and at least
 * a second.  A shorter wait marks nothing. */
void lateness_note(struct lateness *l, instant now, int64_t waited_ms, int64_t patience_ms);
/* Returns how many of the newest `ticks` are marked. */
int lateness_count(const struct lateness *l, int ticks);
/* Tells whether a disk has been late often enough of late to be reported. */
bool lateness_is_notable(const struct lateness *l);

#endif
