/* patroni_config.h: what Patroni calls the dynamic configuration: PostgreSQL's parameters of the whole cluster (mesh/io/cluster/roster_parameters.h), and
 * whether automatic failover is paused.
 *
 * A change is signed here with the operator's key, as "pgmesh set" does, and the members take it if that is an admin's.  What lets
 * PostgreSQL run a program, or may lose commits, is not set over HTTP. */
#ifndef PGMESH_MESH_HTTP_API_PATRONI_CONFIG_H
#define PGMESH_MESH_HTTP_API_PATRONI_CONFIG_H

#include "mesh/http/api/route.h"

route_answer settings_answer;
route_order settings_change;

#endif
