/* pg_upstream.h: why our standby does not stream.  PostgreSQL writes it into its own log only, so the agent knocks where the
 * walreceiver does, and repeats what it hears. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_UPSTREAM_H
#define PGMESH_NODE_PG_REPLICATION_PG_UPSTREAM_H

struct hand;
struct hand_member;

/* Asks the upstream of the goal, and puts its refusal into the sample, for status, members and ready.  The worker's. */
void pg_upstream_ask(struct hand *h);
/* It streams: there is nothing to tell any more. */
void pg_upstream_streams(struct hand *h);

/* Which address of that upstream is to be tried first: the one that our standby streams from, unless the other alone answers. */
unsigned pg_upstream_way(struct hand *h, const struct hand_member *up);
/* Leads replication over the upstream's other address when nothing is heard over this one.  The worker's, again and again. */
void pg_upstream_watch(struct hand *h);

#endif
