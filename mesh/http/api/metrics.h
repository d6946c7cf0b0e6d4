/* metrics.h: the text that Prometheus reads (text exposition format 0.0.4). */
#ifndef PGMESH_MESH_HTTP_API_METRICS_H
#define PGMESH_MESH_HTTP_API_METRICS_H

#include "mesh/http/api/route.h"

route_answer metrics_answer;

#endif
