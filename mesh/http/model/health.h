/* health.h: the health checks that load balancers ask, as Patroni names them, answered from the lease itself. Pure.
 *
 * A primary is a member that holds the lease *now* and is ready; not one that was promoted some time ago. */
#ifndef PGMESH_MESH_HTTP_MODEL_HEALTH_H
#define PGMESH_MESH_HTTP_MODEL_HEALTH_H

#include "mesh/io/client/view.h"

enum health_check {
    HEALTH_PRIMARY,        /* holds the lease and is ready */
    HEALTH_REPLICA,        /* a standby that serves reads, behind by no more than the limit */
    HEALTH_READ_ONLY,      /* either */
    HEALTH_STANDBY_LEADER, /* there is none */
    HEALTH_SYNC,           /* a standby whose word commits wait for */
    HEALTH_READ_ONLY_SYNC, /* the primary, or one of these */
    HEALTH_ASYNC,          /* one whose word they do not */
    HEALTH_RUNNING,        /* PostgreSQL runs; on a member without a database: the member does */
    HEALTH_LIVENESS,       /* the member's loop answers */
    HEALTH_READINESS, /* primary, or a standby that streams; without a database: sees a primary that serves */
};

struct health_limits {
    long long lag_bytes, lag_ms; /* -1: none */
    bool received;               /* lag_bytes counts unreceived WAL instead of unreplayed WAL */
    bool whole; /* readiness: the member also does its part, and the cluster could spare any one member */
    enum { REPLICATION_ANY, REPLICATION_STREAMING, REPLICATION_ARCHIVE, REPLICATION_OTHER } replication;
};

/* What is asked of.  `lease_left_ms` as of now (0: not held), not as of the answer. */
bool health_good(enum health_check check, const struct view *v, long long lease_left_ms,
                 const struct health_limits *limits);

/* Returns why the condition `whole` fails, as a clause, or NULL. */
const char *health_explain_whole(const struct view *v);

/* Only the primary is meant, so what is asked of standbys besides (tags) does not count. */
bool health_of_primary(enum health_check check);

/* Does this very member serve as primary now? */
bool health_is_primary(const struct view *v, long long lease_left_ms);

/* The state of the whole, as this member sees it. */
enum health_state {
    STATE_UNKNOWN,
    STATE_HEALTHY,
    STATE_DEGRADED,
    STATE_FAILOVER_IN_PROGRESS,
    STATE_FAILOVER_COMPLETE,
    STATE_RECOVERY_IN_PROGRESS,
    STATE_COUNT
};
const char *health_state_name(enum health_state s);
/* `since_takeover_ms`: since the present term's takeover was decided, -1 unknown. */
enum health_state health_state(const struct view *v, long long since_takeover_ms);

/* A database that does what it should: the serving primary, or a standby that streams. */
bool health_database(const struct view *v, const struct view_member *m);

#endif
