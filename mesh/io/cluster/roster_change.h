/* roster_change.h: changes a member's roster, first on disk and then in memory, so that a refused change alters
 * neither copy. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_CHANGE_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_CHANGE_H

#include "mesh/io/cluster/roster.h"

struct roster_change {
    const char *text; /* a roster, with its heading */
    size_t len;
    const char *source;    /* where the text came from, for messages */
    const char *state_dir; /* NULL: only check the change, and alter nothing */
    /* True for an operator's command, which is applied completely or not at all, and must not use the roster's
     * reserved space (roster_space.h).  False for another member's roster, from which every valid line is
     * taken. */
    bool command;
    const char *agreed; /* a roster of lines that a quorum has judged already (roster_agreed.h), or NULL */
};

/* Copies a roster.  Only the lines in use are copied, so that the memory pages of the others are never touched. */
void roster_copy(struct roster *to, const struct roster *from);

/* Merges the change into `r` and `c`.  Returns false if any part was refused or could not be saved.  Sets *news to
 * the number of lines that were stored. */
bool roster_change_apply(struct roster *r, struct cluster *c, const struct roster_change *change, int *news,
                         struct problem *err);

#endif
