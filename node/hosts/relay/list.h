/* list.h: the hosts of a relay by name, for "pgmesh hosts", over a socket beside the member's.
 *
 *   {"command":"hosts", "site":S, "state":W, "after":N}     "" and 0: any, from the first on
 *   {"hosts":[{"name","site","state","pooler","heard_ms"}...], "next":N}     next 0: that was all */
#ifndef PGMESH_NODE_HOSTS_RELAY_LIST_H
#define PGMESH_NODE_HOSTS_RELAY_LIST_H

#include "mesh/hosts/relay.h"

struct json_t;
/* A new reference. */
struct json_t *list_answer(const struct relay *r, int cluster, const struct json_t *request, instant now);

#endif
