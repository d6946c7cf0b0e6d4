/* join_client.h: a new host's side of join_server.h: one question, one answer. */
#ifndef PGMESH_MESH_CLI_JOIN_JOIN_CLIENT_H
#define PGMESH_MESH_CLI_JOIN_JOIN_CLIENT_H

#include <jansson.h>

#include "mesh/io/util/address.h"
#include "mesh/io/util/problem.h"

/* Tries for so long as nobody listens there.  NULL and a problem: no answer came. */
json_t *join_client_call(const struct address *at, const json_t *request, unsigned timeout_ms,
                         struct problem *err);

#endif
