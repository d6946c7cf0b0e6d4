/* join.h: a new host fetches its folder by the token that it was given (mesh/io/join/invite.h): POST /join.
 *
 * The token itself never comes here, only a claim that is derived from it.  The member judges the claim, and gives the folder, which
 * only the token opens, to one host at most.  Anybody may ask, so each address is limited (gate.h) before the member is asked, and
 * one question at a time is carried to it. */
#ifndef PGMESH_MESH_HTTP_API_JOIN_H
#define PGMESH_MESH_HTTP_API_JOIN_H

#include "mesh/http/api/route.h"

enum { JOIN_TIMEOUT_MS = 5000 };

/* Called once for each question that was begun; owns the reply's json. */
typedef void join_told(void *arg, struct reply *reply);
bool join_open(struct http *h, join_told *told, void *arg);
route_order join_ask;

#endif
