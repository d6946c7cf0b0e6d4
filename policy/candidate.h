/* candidate.h: which database takes over: numbered steps, the first difference wins (docs/protocol.md,
 * "Takeover and seals", step 5). */
#ifndef PGMESH_POLICY_CANDIDATE_H
#define PGMESH_POLICY_CANDIDATE_H

#include "policy/durability.h"

struct candidate {
    struct sealed sealed;   /* or, before sealing, what its heartbeat says */
    bool named;             /* an operator or a RELEASE named it */
    bool eligible;          /* pre-flight found nothing that breaks a promotion */
    unsigned defects;       /* known findings that would harm it as a primary */
    uint64_t backlog_bytes; /* WAL received but not replayed */
    bool remote;            /* in another region than the former primary */
    bool same_site;         /* as the former primary */
    uint16_t priority;      /* configured; higher first */
    bool synchronous;       /* set only for a planned change */
};
/* Which is better: <0 a, >0 b, never 0 for different ids.  `step` (may be NULL) gets the name of the deciding step:
 * "eligible", "wal", "named", "defects", "region", "backlog", "site", "priority", "synchronous", "id". */
int candidate_cmp(const struct candidate *a, const struct candidate *b, const char **step);

#endif
