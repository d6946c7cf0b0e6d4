#include "mesh/core/state/reachability.h"

/* A member's failed tests count only if it was heard, and an observer's only if it reached the primary, this
 * recently. */
enum { RECENT_MS = 5000 };

void reachability_hear(const struct core *c, struct peer *p, const struct heartbeat *h)
{
    bool was_away = !p->heard || instant_elapsed_most(c->now, p->at).ns > span_ms(2LL * c->set.lease_ms).ns;

    if (h->pg.phase != PG_RECOVERY || was_away)
        p->streaming_since = instant_never();

    if (h->pg.streaming && (was_away || !p->beat.pg.streaming))
        p->streaming_since = c->now;
}

static bool is_current(const struct core *c, const struct connect_failure *failure)
{
    int i = member_index(c, failure->to);

    if (i >= 0 && failure->to == decided(c)->primary)
        return failure->to == c->sample.upstream;
    if (i < 0 || instant_is_never(c->peers[i].streaming_since))
        return false;
    return failure->began_ns >= c->peers[i].streaming_since.boot_ns &&
           failure->began_ns <= c->peers[i].at.boot_ns + span_ms(c->set.lease_ms).ns;
}

void reachability_list_failures(const struct core *c, struct connect_failures *list)
{
    const struct connect_failures *all = &c->sample.connect_failures;

    list->n = 0;
    for (int i = 0; i < all->n; i++)
        if (is_current(c, &all->of[i]))
            list->of[list->n++] = (struct connect_failure){.to = all->of[i].to, .result = all->of[i].result};
}

/* Tells whether a member's failure says something about the standby, rather than about that member.  The
 * primary's last report outlives it, so that the ranking of the standbys does not change during an election. */
static bool is_credible(const struct core *c, int i)
{
    const struct heartbeat *h = &c->peers[i].beat;
    bool is_self = i == c->self_index;

    /* Members do not connect through the virtual address. */
    uint64_t doubts = PREFLIGHT_UNHEALTHY & ~(uint64_t)PREFLIGHT_NO_VIRTUAL_ADDRESS;
    if (c->members[i].id == decided(c)->primary)
        return !((is_self ? c->sample.preflight : h->pg.preflight) & doubts);

    if (!is_self &&
        (!c->peers[i].heard || instant_elapsed_most(c->now, c->peers[i].at).ns > span_ms(RECENT_MS).ns))
        return false;

    if (c->members[i].role == ROLE_OBSERVER)
        return (is_self ? c->sample.sql_age_ms : h->sql_seen_ms) <= RECENT_MS;
    return is_self ? c->sample.upstream != MEMBER_NONE : h->pg.streaming;
}

unsigned reachability_find_failure(const struct core *c, int from, int target)
{
    bool is_own = from == c->self_index;
    const struct connect_failure *failure = connect_test_find(
        is_own ? &c->sample.connect_failures : &c->peers[from].beat.connect_failures, c->members[target].id);

    if (failure == NULL || failure->to == decided(c)->primary || !is_credible(c, from))
        return CONNECT_UNKNOWN;
    return is_own && !is_current(c, failure) ? CONNECT_UNKNOWN : failure->result;
}

static int find_observer(const struct core *c, int target)
{
    int objector = -1;

    for (int i = 0; i < c->n_members; i++) {
        if (c->members[i].role != ROLE_OBSERVER || !is_credible(c, i))
            continue;
        if (reachability_find_failure(c, i, target) == CONNECT_UNKNOWN)
            return -1;
        objector = i;
    }
    return objector;
}

int reachability_find_objector(const struct core *c, int target)
{
    int primary = member_index(c, decided(c)->primary);

    if (primary >= 0 && reachability_find_failure(c, primary, target) != CONNECT_UNKNOWN)
        return primary;
    return find_observer(c, target);
}

/* Tells whether a standby or an observer has connected to this primary. */
static bool is_connected_to(const struct core *c)
{
    for (int k = 0; k < c->sample.n_standbys; k++)
        if (c->sample.standbys[k].streaming)
            return true;

    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;

        if (c->members[i].role == ROLE_OBSERVER && h->decided_term == decided(c)->term &&
            h->sql_seen_ms != EVIDENCE_NEVER)
            return true;
    }
    return false;
}

void reachability_observe(struct core *c)
{
    int primary = member_index(c, decided(c)->primary);

    /* A primary that is the only database server might never be tested again. */
    if (primary == c->self_index)
        c->was_unreachable = c->was_unreachable && !is_connected_to(c) && decided(c)->n_databases > 1;
    else if (c->role == ROLE_DATABASE && primary >= 0 && c->peers[primary].beat.pg.ready &&
             instant_due_all(c->peers[primary].at, c->now))
        c->was_unreachable = reachability_find_objector(c, c->self_index) >= 0;
}

bool reachability_is_own_port_closed(const struct core *c)
{
    bool has_failed = false;

    if (c->was_unreachable)
        return true;

    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;

        if (i == c->self_index || h->pg.upstream != c->self || !is_credible(c, i))
            continue;
        if (connect_test_find(&h->connect_failures, c->self) == NULL)
            return false;
        has_failed = true;
    }
    return has_failed;
}

bool reachability_lacks_virtual_address(const struct core *c)
{
    if (c->sample.virtual_address != VIRTUAL_ADDRESS_NOT_SET)
        return c->sample.virtual_address == VIRTUAL_ADDRESS_UNUSABLE;

    /* A lost primary's last heartbeat still counts, because the applications go on using its address. */
    for (int i = 0; i < c->n_members; i++)
        if (c->peers[i].beat.has_virtual_address && record_is_database(decided(c), c->members[i].id))
            return true;
    return false;
}

bool reachability_is_log_cut_off(const struct core *c)
{
    int witness = member_index(c, c->standing_in.order.witness),
        primary = member_index(c, decided(c)->primary);
    if (witness < 0 || primary < 0 || primary == c->self_index || c->sample.sender.state != SENDER_FAILED)
        return false;

    /* A witness that is away, or whose disk fails, is reported as such. */
    const struct peer *p = &c->peers[witness];
    const struct log_news *log = &p->beat.log.of[0];
    if (p->beat.log.n == 0 || log->dir == 0 || log->report.error[0] != '\0' ||
        instant_elapsed_most(c->now, p->at).ns > span_ms(c->set.lease_ms).ns)
        return false;

    return c->peers[primary].beat.log.of[0].obstacle != LOG_UNWANTED;
}
