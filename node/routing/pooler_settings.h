/* pooler_settings.h: judges whether a setting of PgBouncer makes a change of primary fail more requests than it must. */
#ifndef PGMESH_NODE_ROUTING_POOLER_SETTINGS_H
#define PGMESH_NODE_ROUTING_POOLER_SETTINGS_H

#include "mesh/io/util/problem.h"

struct pooler_setting {
    const char *name, *value; /* as the admin console shows them */
    const char *database;     /* NULL if it applies to all */
};

/* `port_wait_ms` is local_port_wait, or 0 if PgBouncer has a file of routes instead of a local port. */
bool pooler_settings_check(const struct pooler_setting *s, uint32_t port_wait_ms, struct problem *err);

#endif
