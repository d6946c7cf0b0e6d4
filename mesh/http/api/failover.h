/* failover.h: the documents that an application's failover manager reads: state, databases, counts, history. */
#ifndef PGMESH_MESH_HTTP_API_FAILOVER_H
#define PGMESH_MESH_HTTP_API_FAILOVER_H

#include "mesh/http/api/route.h"

route_answer failover_status, failover_metrics, failover_health, failover_history, failover_events, failover_member;

enum health_state failover_state(const struct http *h, int64_t wall_us);

#endif
