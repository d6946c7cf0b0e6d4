/* pg_in_force.h: asks the running server which cluster-wide parameters are in force, and reports that in the sample.
 *
 * Parameters change only when the server loads its configuration, so it is asked once after each load. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_IN_FORCE_H
#define PGMESH_NODE_PG_SETTINGS_PG_IN_FORCE_H

#include "policy/instant.h"

struct hand;

/* This belongs to the thread of pg_config_watch.c, and starts zeroed. */
struct pg_in_force {
    bool is_unsure; /* The last answer was missing or incomplete. */
    instant asked_at;
};

/* Asks the server if it has loaded its configuration since the last call, or did not answer then. */
void pg_in_force_watch(struct hand *h, struct pg_in_force *watch);

#endif
