#include "mesh/http/model/health.h"

#include "mesh/io/client/spare.h"
#include "mesh/io/system/json_fields.h"

#include <string.h>

enum {
    PRIMARY_HEARD_MS =
        5000, /* a lag is measured against the primary's last heartbeat: an older one says nothing */
    COMPLETE_MS = 60000 /* for so long a failover is told of as just completed */
};

static const struct view_member *self_of(const struct view *v)
{
    return view_find(v, v->self);
}

bool health_is_primary(const struct view *v, long long lease_left_ms)
{
    const struct view_member *m = self_of(v);
    return m != NULL && m->is_primary && m->ready && lease_left_ms > 0 && m->postgres == PG_PRIMARY;
}

/* Bytes that a standby has not replayed; -1: not known. */
static long long replay_lag(const struct view_member *m, const struct view_member *primary)
{
    long long replayed = view_lsn(FIELD_TEXT(m->json, replay_lsn));
    if (replayed < 0 || primary->lsn < 0)
        return -1;
    return primary->lsn > replayed ? primary->lsn - replayed : 0;
}

/* From the archive: it runs, and its receiver is not connected. */
static bool replicates_as(const struct view_member *m, const struct health_limits *l)
{
    switch (l->replication) {
    case REPLICATION_ANY: return true;
    case REPLICATION_STREAMING: return m->streaming;
    case REPLICATION_ARCHIVE: return !m->streaming;
    case REPLICATION_OTHER: break;
    }
    return false;
}

static bool hears_primary(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);
    return primary != NULL && primary->heard_ms >= 0 && primary->heard_ms <= PRIMARY_HEARD_MS;
}

/* A standby that is cut off does not learn that commits have stopped waiting for it. */
static bool is_synchronous(const struct view *v)
{
    return self_of(v)->in_sync && hears_primary(v);
}

static bool within_limits(const struct view *v, const struct view_member *m, const struct health_limits *l)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (l->lag_bytes < 0 && l->lag_ms < 0)
        return true;
    if (!hears_primary(v))
        return false;
    bool delayed = m->delay_ms > 0; /* it receives all, and readers would see none of it */
    long long behind = !l->received || delayed ? replay_lag(m, primary) : m->lag_bytes;
    if (l->lag_bytes >= 0 && (behind < 0 || behind > l->lag_bytes))
        return false;
    return l->lag_ms < 0 || (m->lag_ms >= 0 && m->lag_ms <= l->lag_ms && m->delay_ms <= l->lag_ms);
}

static bool is_replica(const struct view *v, const struct health_limits *l)
{
    const struct view_member *m = self_of(v);
    return m != NULL && !m->is_primary && m->postgres == PG_RECOVERY && replicates_as(m, l) &&
           within_limits(v, m, l);
}

/* What a load balancer may send readers to.  One that wants fresh data means no delayed standby, however few bytes were written
 * within the delay. */
static bool serves_readers(const struct view *v, const struct health_limits *l)
{
    return is_replica(v, l) && self_of(v)->takes_readers &&
           (self_of(v)->delay_ms == 0 || l->lag_bytes < 0 || l->lag_ms >= 0);
}

static bool runs(const struct view *v)
{
    const struct view_member *m = self_of(v);
    return m != NULL && (!m->is_database || m->postgres == PG_PRIMARY || m->postgres == PG_RECOVERY ||
                         m->postgres == PG_PROMOTING);
}

static bool is_ready(const struct view *v, long long lease_left_ms, const struct health_limits *l)
{
    const struct view_member *m = self_of(v);
    if (m != NULL && !m->is_database)
        return v->serving;
    return health_is_primary(v, lease_left_ms) ||
           (is_replica(v, l) && (m->streaming || (v->serving && view_follows(m))));
}

/* Every member fails this together, rather than only the one that cannot be spared.  Kubernetes evicts a single unready pod
 * freely, and it knows nothing of a witness outside, or of a node that died a moment ago. */
const char *health_explain_whole(const struct view *v)
{
    const char *own = self_of(v) != NULL ? spare_explain_member(v, self_of(v)) : NULL;
    return own != NULL ? own : spare_explain_cluster(v);
}

bool health_good(enum health_check check, const struct view *v, long long lease_left_ms,
                 const struct health_limits *l)
{
    switch (check) {
    case HEALTH_PRIMARY: return health_is_primary(v, lease_left_ms);
    case HEALTH_REPLICA: return serves_readers(v, l);
    case HEALTH_READ_ONLY: return serves_readers(v, l) || health_is_primary(v, lease_left_ms);
    case HEALTH_STANDBY_LEADER: return false;
    case HEALTH_SYNC: return serves_readers(v, l) && is_synchronous(v);
    case HEALTH_READ_ONLY_SYNC:
        return (serves_readers(v, l) && is_synchronous(v)) || health_is_primary(v, lease_left_ms);
    case HEALTH_ASYNC: return serves_readers(v, l) && !self_of(v)->in_sync;
    case HEALTH_RUNNING: return runs(v);
    case HEALTH_LIVENESS: return true;
    case HEALTH_READINESS:
        return is_ready(v, lease_left_ms, l) && (!l->whole || health_explain_whole(v) == NULL);
    }
    return false;
}

bool health_of_primary(enum health_check check)
{
    return check == HEALTH_PRIMARY || check == HEALTH_STANDBY_LEADER;
}

/* ---- the whole -------------------------------------------------------------------------------------------------------- */

const char *health_state_name(enum health_state s)
{
    switch (s) {
    case STATE_UNKNOWN: return "unknown";
    case STATE_HEALTHY: return "healthy";
    case STATE_DEGRADED: return "degraded";
    case STATE_FAILOVER_IN_PROGRESS: return "failover_in_progress";
    case STATE_FAILOVER_COMPLETE: return "failover_complete";
    case STATE_RECOVERY_IN_PROGRESS: return "recovery_in_progress";
    case STATE_COUNT: break;
    }
    return "unknown";
}

bool health_database(const struct view *v, const struct view_member *m)
{
    return m->heard && (m->is_primary ? v->serving : view_follows(m));
}

/* On its way back: heard, and not yet what it should be, but neither given up nor simply off. */
static bool recovers(const struct view *v, const struct view_member *m)
{
    if (!m->is_database || health_database(v, m) || !(m->is_self || m->state == MEMBER_UP))
        return false;
    return m->postgres == PG_STARTING || m->postgres == PG_BUSY || m->postgres == PG_RECOVERY ||
           m->postgres == PG_STOPPING || m->postgres == PG_PROMOTING;
}

enum health_state health_state(const struct view *v, long long since_takeover_ms)
{
    const struct view_member *primary = view_find(v, v->primary);
    bool lost = v->verdict == VERDICT_GONE || v->verdict == VERDICT_RELEASED || v->verdict == VERDICT_UNFENCED;
    bool coming = primary != NULL && (primary->is_self || primary->state == MEMBER_UP) &&
                  (primary->postgres == PG_PROMOTING || primary->postgres == PG_STARTING ||
                   primary->postgres == PG_RECOVERY || primary->postgres == PG_PRIMARY);
    if (!v->serving && !view_quorum(v))
        return STATE_UNKNOWN; /* nobody can be about it */
    if (!v->serving)
        return lost || (coming && v->term > 1) ? STATE_FAILOVER_IN_PROGRESS : STATE_UNKNOWN;
    for (int i = 0; i < v->n; i++)
        if (recovers(v, &v->members[i]))
            return STATE_RECOVERY_IN_PROGRESS;
    if (since_takeover_ms >= 0 && since_takeover_ms < COMPLETE_MS)
        return STATE_FAILOVER_COMPLETE;
    return v->healthy ? STATE_HEALTHY : STATE_DEGRADED;
}
