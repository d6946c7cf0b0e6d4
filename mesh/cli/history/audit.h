/* audit.h: pgmesh history --orders: what people ordered, as a member's journal has it; and the proof of it, offline. */
#ifndef PGMESH_MESH_CLI_HISTORY_AUDIT_H
#define PGMESH_MESH_CLI_HISTORY_AUDIT_H

#include "mesh/cli/common/client.h"

/* `since`: as typed, or NULL. */
int audit_show(struct inspect *x, struct client *client, const char *since, int64_t from_us);

/* Files; all but `orders` may be NULL. */
struct orders_files {
    const char *orders;  /* what --output json printed, once or several times, one after the other */
    const char *cluster; /* whose keys count; NULL: the one that the configuration names */
    const char *roster;  /* instead of the one in the document */
};
int audit_verify(struct inspect *x, const struct orders_files *files);

#endif
