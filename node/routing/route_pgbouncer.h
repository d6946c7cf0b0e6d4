/* route_pgbouncer.h: keeps a PgBouncer on this host pointed at the primary, and its clients unharmed while the primary
 * moves as planned.  A thread of its own; the loop and the observer never wait for it.
 *
 *   a planned switchover begins     PAUSE: transactions end, later ones wait inside PgBouncer, no server connection is left
 *   a higher term's primary ready   rewrite the [databases] file, RELOAD, RESUME; clients that still hang on a server that
 *                                   is not the primary after GRACE_MS: KILL, RESUME
 *   the switchover was undone,      RESUME: the old primary still is the primary
 *   or takes longer than it may
 *   the replicas changed            rewrite, RELOAD; at most once in SETTLE_MS
 *
 * With an empty route_pgbouncer_file, PgBouncer connects to the local port.  It then gets only PAUSE and RESUME.
 *
 * It never goes back to a lower term: the term stands in the file's first line.  Before PAUSE the file
 * STATE/pgbouncer.paused is made, and removed after RESUME, so that an agent that finds it after a crash knows that the
 * pause is its own and ends it, and leaves alone what an operator has paused. */
#ifndef PGMESH_NODE_ROUTING_ROUTE_PGBOUNCER_H
#define PGMESH_NODE_ROUTING_ROUTE_PGBOUNCER_H

#include "mesh/io/config/config.h"
#include "node/connect/databases.h"

/* Are the options complete and well formed?  true as well when no pooler is configured. */
bool route_pgbouncer_check(const struct config *c, struct problem *err);

struct route_pgbouncer;
struct route_pgbouncer_setup {
    const struct config *config;                  /* must outlive it */
    const uint8_t *n_members;                     /* the observer's: it grows when a member is added */
    const struct hand_member *members;            /* databases; as long */
    void (*told)(void *arg, enum pooler_state s); /* on its thread, whenever the state changes */
    void *arg;
};
/* Opens it only if the configuration names a PgBouncer; otherwise *pooler is NULL, which the functions below accept. */
bool route_pgbouncer_open(struct route_pgbouncer **pooler, const struct route_pgbouncer_setup *setup,
                          struct problem *err);
/* From the loop; does not block. */
void route_pgbouncer_route(struct route_pgbouncer *p, const struct routing *r);
/* Hides a switchover from the local port until the PgBouncer in front of it has been told to pause.  A draining port would
 * hold a connection test for which PAUSE waits, or a login that PAUSE counts as failed.  `told` runs when that changes. */
void route_pgbouncer_delay_drain(const struct route_pgbouncer *p, struct routing *for_port);
/* Returns the milliseconds for which a PgBouncer in front of the local port was paused before that term, or 0. */
uint64_t route_pgbouncer_find_pause(struct route_pgbouncer *p, uint64_t term);
/* Ends a pause of its own first. */
void route_pgbouncer_close(struct route_pgbouncer **p);

#endif
