/* roster_snapshot.h: snapshot lines, which the root key signs to free space in the roster.
 *
 *   VERSION HEX64SIGNATURE snapshot PARAMETERS SITES ROUND NONCE MEMBER RECOVERY HASH RULE VOTERS FORGOTTEN
 *
 *   PARAMETERS, SITES   the floors: lines about parameters, and about site keys, below these versions are void
 *   ROUND ... VOTERS    the cluster state that the root key vouches for (mesh/core/state/attestation.h); RULE is
 *                       0 for majority and 1 for sites
 *   FORGOTTEN           revoked member ids that are never used again, as ascending ranges ("4-4,7-12"), or "-"
 *
 * A snapshot can only void lines.  It replaces another snapshot only if it voids everything that the other does,
 * so neither an old snapshot nor a concurrent one can make a line valid again, in whatever order they arrive. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_SNAPSHOT_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_SNAPSHOT_H

#include "mesh/io/cluster/roster.h"

/* The most ranges of forgotten member ids.  Between any two ranges lies an id that is in use, hence this bound. */
enum { SNAPSHOT_RANGES_MAX = CLUSTER_ENTRIES_MAX + 2 };

struct snapshot {
    uint64_t parameters_floor, sites_floor;
    struct attestation attested;
    int n_ranges;
    struct snapshot_range {
        member_id first, last;
    } forgotten[SNAPSHOT_RANGES_MAX];
};

/* Parses a whole snapshot line.  Returns false if it is malformed. */
bool snapshot_read(struct snapshot *s, const char *text);
/* Formats the part of a snapshot line that the root key signs.  Returns false if it is too long for a line. */
bool snapshot_put_words(char words[static ROSTER_LINE_SIZE], const struct snapshot *s);

bool snapshot_has_forgotten(const struct snapshot *s, member_id id);
/* Adds a range of forgotten member ids.  Returns false, and changes nothing, if there are too many ranges. */
bool snapshot_forget(struct snapshot *s, member_id first, member_id last);

/* Tells whether the snapshot line `a` makes the snapshot line `b` unnecessary. */
bool snapshot_supersedes(const struct roster_line *a, const struct roster_line *b);

/* Merges all snapshots of the roster into *s, which voids nothing if there are none.  Returns false if some ranges
 * of forgotten ids did not fit. */
bool snapshot_of_roster(struct snapshot *s, const struct roster *r);
bool snapshot_exists(const struct roster *r);

/* Tells whether the roster's snapshots void this line, so that it is neither kept nor accepted again. */
bool snapshot_voids(const struct roster *r, const struct roster_line *line);
/* Tells whether the line is a parameter or site key that the root key signed again to keep it valid under the current
 * snapshot. */
bool snapshot_has_copied(const struct roster *r, const struct roster_line *line);
/* Applies the roster's snapshots: removes the members that they drop from `c`, sets c->attested, and stores in `r` the
 * versions below which parameter and site key lines are void. */
void snapshot_apply(struct roster *r, struct cluster *c);

/* The input and result of roster_compact(), which drops the roster entries that are no longer in use. */
struct compaction {
    /* Input: the current cluster state.  The caller must have verified it, because the root key will vouch for
     * it. */
    struct ballot ballot;
    const struct record *record;
    member_id replaced; /* an operator to forget although the key is not revoked yet, or MEMBER_NONE */

    /* Result: the numbers of entries freed, and of parameter changes awaiting approval that are dropped. */
    int members, operators, parameters, sites, waiting;
    char lines[ROSTER_MAX]; /* one change, of version roster.version + 1, without a final line feed */
};

/* Signs a new snapshot, and puts the resulting lines into k->lines.  The snapshot forgets every revoked member
 * that k->record no longer names.  Returns false if the lines do not fit. */
bool roster_compact(struct compaction *k, const struct roster *r, const struct cluster *c,
                    const struct key *root);

#endif
