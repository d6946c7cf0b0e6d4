/* roster_space.h: the limits of the roster, and the space that it reserves.
 *
 * A change is admitted only if the roster still fits into ROSTER_FRAME_MAX bytes together with a revocation for
 * every member and the last step (the retirement) of every key rotation in progress.  Older versions of pgmesh can
 * store no more than that.  They reserve no space, so a roster that they wrote may be full already.  Revocations,
 * retirements and snapshots (roster_snapshot.h) may therefore exceed that size, up to ROSTER_MAX, and never fail
 * for lack of space. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_SPACE_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_SPACE_H

#include "mesh/io/cluster/roster.h"

enum roster_limit {
    ROSTER_FITS,
    ROSTER_LIMIT_SIZE,
    ROSTER_LIMIT_PARAMETERS,
    ROSTER_LIMIT_SITES,
    ROSTER_LIMIT_ROOTS,
    ROSTER_LIMIT_RELEASED /* more than a pgmesh version without snapshots can store */
};

/* Checks whether `line` can be stored next to the lines that it does not replace.  The result does not depend on
 * the order in which lines arrive, so every member can store what one member has admitted. */
enum roster_limit roster_space_check(const struct roster *r, const struct roster_line *line,
                                     const bool replaced[static ROSTER_LINES_MAX]);

/* Checks that the roster has room for a whole change.  The member that receives the operator's command calls this.
 * A change that needs no additional space always passes. */
bool roster_space_admit(const struct roster *before, const struct cluster *cluster_before,
                        const struct roster *after, const struct cluster *cluster_after, struct problem *err);

/* Returns the bytes left for new lines, not counting the reserve. */
size_t roster_space_free(const struct roster *r, const struct cluster *c);

/* Tells whether the roster has revoked members, unset parameters, removed sites or outdated lines. */
bool roster_space_can_shrink(const struct roster *r, const struct cluster *c);

/* The name under which the status reports the number of root key rotations.  "pgmesh doctor" looks for this name. */
#define ROSTER_GAUGE_ROTATIONS "root key rotations"

struct roster_gauge {
    const char *name;
    size_t used, limit;
    size_t removed; /* the part of `used` that compaction can free */
};
enum { ROSTER_GAUGES = 6 };
/* Fills `gauges` with the usage and the maximum for each of the roster's limits, except its total size. */
void roster_space_measure(struct roster_gauge gauges[static ROSTER_GAUGES], const struct roster *r,
                          const struct cluster *c);

/* Describes in `err` the limit that was reached, and returns false. */
bool roster_space_explain(enum roster_limit limit, struct problem *err);

#endif
