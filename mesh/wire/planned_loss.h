/* planned_loss.h: the one check of what a planned change of primary would destroy.  The primary makes it before every
 * switchover, whatever its cause, and the command line and the HTTP API make it to warn the operator. */
#ifndef PGMESH_MESH_WIRE_PLANNED_LOSS_H
#define PGMESH_MESH_WIRE_PLANNED_LOSS_H

#include <stdint.h>

enum planned_loss {
    PLANNED_LOSS_UNLOGGED = 1 << 0,
    PLANNED_LOSS_OWN_SLOT = 1 << 1,      /* The primary has a logical slot that no standby can copy. */
    PLANNED_LOSS_UNCOPIED_SLOT = 1 << 2, /* The successor has no copy of a failover slot yet. */
    PLANNED_LOSS_SLOTS = PLANNED_LOSS_OWN_SLOT | PLANNED_LOSS_UNCOPIED_SLOT
};

struct planned_loss_row {
    unsigned loss;
    const char *text, *hint; /* The text follows the name of the server that it concerns. */
};
extern const struct planned_loss_row planned_loss_rows[]; /* The last row has no text. */

/* Returns the losses, given the findings of both servers.  Pass 0 for a successor that is not known yet. */
unsigned planned_loss_find(uint64_t primary, uint64_t successor);

#endif
