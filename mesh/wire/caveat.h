/* caveat.h: what is known about a failover that its certificate cannot show.
 *
 * The seals prove that no commit is missing which PostgreSQL acknowledged as it was told to.  A caveat says that
 * it may not have done so.  Caveats travel in heartbeats and decide nothing. */
#ifndef PGMESH_MESH_WIRE_CAVEAT_H
#define PGMESH_MESH_WIRE_CAVEAT_H

#include "mesh/wire/pg.h"

/* The kinds of drift under which an acknowledged commit may be on no standby's disk. */
#define DRIFT_RISKS_COMMITS (DRIFT_SYNC_NAMES | DRIFT_FSYNC | DRIFT_SYNC_COMMIT)
/* Those, and the lack of evidence that there was no such commit. */
#define DRIFT_BARS_PROOF    (DRIFT_RISKS_COMMITS | DRIFT_UNCOUNTED)

struct caveat {
    uint64_t term;      /* the term that the failover began */
    uint32_t drift;     /* enum drift: under which the last commits were made */
    uint32_t cancelled; /* cancelled waits whose commits no standby was known to have */
    bool measured;      /* the former primary has compared its WAL with the new history, and found: */
    uint64_t lost_bytes;
    uint32_t lost_commits;
};

enum { CAVEATS_MAX = 2 };
struct caveats {
    uint8_t n;
    struct caveat of[CAVEATS_MAX];
};

/* What a member knows about the latest failovers. */
enum { CAVEATS_KEPT = 8 };
struct past_caveats {
    uint8_t n;
    struct caveat known[CAVEATS_KEPT];
    struct caveat own; /* of the failover that ended our term, until we follow again; term 0: none */
    dir_id own_dir;    /* from which we served */
};

/* What a member keeps across restarts (mesh/core/primary/risks.h). */
struct stored_risks {
    uint64_t term; /* The next three fields are about this term; 0: about the current one. */
    member_id primary;
    uint32_t drift, cancelled;
    struct past_caveats past;
};

struct proposal;
/* Whether the seals of a failover prove that no acknowledged commit is missing, provided that it has no caveat.
 * Signatures are not checked here. */
bool seals_prove_no_loss(const struct proposal *p);

enum { DRIFT_NAMES_SIZE = 112 };
/* Writes the settings that the bits stand for, separated by ", ", and returns `out`. */
const char *drift_format(char out[static DRIFT_NAMES_SIZE], uint32_t drift);

#endif
