/* order_losses.h: tells a client of the HTTP API what its command would destroy by changing the primary. */
#ifndef PGMESH_MESH_HTTP_API_ORDER_LOSSES_H
#define PGMESH_MESH_HTTP_API_ORDER_LOSSES_H

#include "mesh/io/client/view.h"
#include "mesh/wire/wire.h"

/* Returns the losses (enum planned_loss).  `target` is the name of the command's target. */
unsigned order_losses_find(const struct view *v, const struct command *c, const char *target);
/* Appends a sentence for each loss. */
void order_losses_add(json_t *list, unsigned losses);

#endif
