/* roster_parts.h: puts a roster together that another member sends in several frames (mesh/core/consensus/roster.c).
 *
 * A snapshot or a new root key voids lines whose successors may be in a later part.  Taken alone, the first part would switch off
 * parameters, pg_hba rules and site keys until the next one arrives.  So it is held until the lines add up to the sender's digest. */
#ifndef PGMESH_MESH_IO_TRANSPORT_ROSTER_PARTS_H
#define PGMESH_MESH_IO_TRANSPORT_ROSTER_PARTS_H

#include "policy/base.h"

#include <stddef.h>

struct roster;
struct roster_part {
    member_id from;
    uint64_t digest; /* of the sender's whole roster */
    const char *text;
    size_t len;
};
struct roster_parts {
    struct roster_held {
        member_id from;
        uint64_t digest;
        char *text; /* NULL: free */
        size_t len;
    } of[MEMBERS_MAX];
    unsigned turn; /* the place that is given up when none is free */
};

/* Returns the text that may be merged into `own` now, to be freed, and its length in *len.  NULL: more parts are needed. */
char *roster_parts_add(struct roster_parts *all, const struct roster *own, const struct roster_part *part,
                       size_t *len);
void roster_parts_clear(struct roster_parts *all);

#endif
