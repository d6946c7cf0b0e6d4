/* route.c: where applications should go (docs/routing.md): the route that routing.c makes, and which standbys may serve readers.
 *
 * Those with hysteresis: in below half of the limit, out above it; while no primary is ready nobody can stream, so those that
 * were in stay as long as they are heard. */
#include "mesh/core/state/route.h"

#include "mesh/core/state/members.h"

#include <string.h>

bool route_ready(const struct core *c)
{
    const struct record *r = decided(c);
    int i = member_index(c, r->primary);
    if (is_primary(c))
        return c->hold.ready;
    return i >= 0 && peer_fresh(c, i, span_ms(4 * (int64_t)c->set.lease_ms)) && c->peers[i].beat.pg.ready &&
           c->peers[i].beat.decided_term == r->term;
}

static bool was_replica(const struct routing *r, member_id id)
{
    for (int i = 0; i < r->n_replicas; i++)
        if (r->replicas[i] == id)
            return true;
    return false;
}

/* Each standby has its own limit.  An observer or a witness can set one for the clients that it routes, and if both
 * have changed the default, both limits hold.  A standby of version 0.5 does not report its limit. */
static uint32_t find_lag_limit_kb(const struct core *c, int i)
{
    uint32_t ours = c->set.replica_lag_kb;
    uint32_t theirs = i == c->self_index ? ours : c->peers[i].beat.replica_lag_kb;

    if (theirs == 0)
        return ours;
    if (c->role == ROLE_DATABASE || ours == REPLICA_LAG_KB_DEFAULT)
        return theirs;
    if (theirs == REPLICA_LAG_KB_DEFAULT)
        return ours;
    return theirs < ours ? theirs : ours;
}

static void replicas(const struct core *c, struct routing *to, bool ready)
{
    const struct record *r = decided(c);
    int at = member_index(c, r->primary);
    struct pg_report primary = at >= 0 ? member_report(c, at) : (struct pg_report){0};
    to->n_replicas = 0;
    memset(to->replicas, 0, sizeof to->replicas);
    if (at >= 0 && !member_is_present(c, at))
        ready = false; /* it was, when it was heard last */
    for (int i = 0; i < c->n_members; i++) {
        member_id id = c->members[i].id;
        bool was = was_replica(&c->route, id);
        if (id == r->primary || !record_is_database(r, id) || !member_is_present(c, i))
            continue;
        struct pg_report g = member_report(c, i);
        if (g.phase != PG_RECOVERY)
            continue;
        if (!database_takes_readers(c, i) || database_delay_ms(c, i)) /* old data, however little was written since */
            continue;
        lsn_t limit = (lsn_t)find_lag_limit_kb(c, i) * 1024 / (was ? 1 : 2);
        bool near = g.streaming && g.system_id == r->system_id && g.replay_lsn + limit >= primary.lsn;
        if (ready ? near : was)
            to->replicas[to->n_replicas++] = id;
    }
}

/* Once a cluster has data, its primary is busy only while it builds other data.  The flag then stays set through the restart, unless
 * that member falls silent or another takes over. */
static bool is_upgrading(const struct core *c, bool ready)
{
    const struct record *r = decided(c);
    int at = member_index(c, r->primary);
    if (ready || r->system_id == 0 || at < 0 || r->primary != c->route.primary)
        return false;
    bool heard = at == c->self_index || peer_fresh(c, at, span_ms(4 * (int64_t)c->set.lease_ms));
    return heard && (member_report(c, at).phase == PG_BUSY || c->route.upgrading);
}

void route_drive(struct core *c)
{
    const struct record *r = decided(c);
    struct routing now = c->route;
    bool ready = route_ready(c);
    routing_follow(&now, r, ready);
    now.upgrading = is_upgrading(c, ready);
    if (now.term)
        replicas(c, &now, ready);
    if (routing_equal(&now, &c->route))
        return;
    c->route = now;
    effect_add(c, EFFECT_ROUTE)->route = now;
}
