/* roster_agreed.h: finds the settings that a quorum of the voters has stored, and that this member lacks.
 *
 * A member judges an admin's line by the operators that it knows when the line arrives.  If it was cut off, it may have
 * learned of a revocation or of a second admin before the others, and would refuse for ever a change that has succeeded.
 * The judgment of a quorum therefore replaces its own.  Each voter must send the line itself, because a sender could
 * compose lines that add up to the digest in the others' heartbeats. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_AGREED_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_AGREED_H

#include "mesh/io/cluster/roster.h"

struct roster_agreed {
    struct {
        member_id from;
        char *lines; /* the admins' lines in its last roster that we lacked, each between line feeds */
    } of[VOTERS_MAX];
};

/* Notes a roster that the member `from` has sent.  Only voters count. */
void roster_agreed_note(struct roster_agreed *a, const struct roster *own, const struct voters *voters,
                        member_id from, const char *text, size_t len);
/* Returns a roster of the noted lines that a quorum has sent, or NULL if there are none.  The caller frees it. */
char *roster_agreed_collect(const struct roster_agreed *a, const struct voters *voters);
void roster_agreed_clear(struct roster_agreed *a);

#endif
