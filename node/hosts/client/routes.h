/* routes.h: what an application host does about a route, by the same means as an observer: connection files (node/routing/route_file.h), the hook
 * (node/routing/route_hook.h), PgBouncer (node/routing/route_pgbouncer.h).
 *
 * Thousands of hosts learn of a new primary at the same moment.  Each acts on it after a delay of its own, drawn below hosts_delay; the beginning
 * of a planned switchover, for which poolers hold their clients back, is never delayed. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_ROUTES_H
#define PGMESH_NODE_HOSTS_CLIENT_ROUTES_H

#include "mesh/io/cluster/folder.h"
#include "mesh/wire/pg.h"

struct routes;
/* The folder must outlive it.  `bell`: an eventfd that is written when routes_pooler() has changed. */
struct routes *routes_open(const struct folder *f, int bell, struct problem *err);
/* Ends a pause of PgBouncer, and finishes the files and the hooks that wait. */
void routes_close(struct routes **routes);
/* The folder's cluster has more databases, or they have other addresses. */
void routes_members(struct routes *r);

/* The newest route; at once or later it is acted upon. */
void routes_set(struct routes *r, const struct routing *to, instant now);
/* What remains of this host's share of hosts_delay before the newest route is acted upon. */
uint32_t routes_delay_left_ms(const struct routes *r, instant now);
/* Does what is due; the answer: when to call again, instant_never() if only something new can make a difference. */
instant routes_drive(struct routes *r, instant now);
/* Tells whether routes_close() would wait for a hook or for the disk. */
bool routes_busy(const struct routes *r);
/* As it is acted upon, term 0: there is none yet. */
const struct routing *routes_now(const struct routes *r);
enum pooler_state routes_pooler(const struct routes *r);
/* NULL if none is configured.  routes_members() may replace it. */
struct route_pgbouncer *routes_pgbouncer(const struct routes *r);

#endif
