#include "mesh/io/client/status_fault.h"

#include "mesh/io/client/follow_summary.h"
#include "mesh/io/client/status_summary.h"
#include "mesh/io/system/json_fields.h"

/* A member in maintenance is expected to be away, and so is an observer's host. */
static bool is_needed(const struct view_member *m)
{
    return (m->is_database || m->voter) && !m->maintenance;
}

static const char *describe_unreachable(const struct view *v)
{
    const char *names[2] = {NULL, NULL};
    int n = 0;
    for (int i = 0; i < v->n; i++)
        if (is_needed(&v->members[i]) && !v->members[i].heard) {
            if (n < 2)
                names[n] = v->members[i].name;
            n++;
        }
    if (n > 2)
        return text("%d members are not reachable", n);
    if (n == 2)
        return text("%s and %s are not reachable", names[0], names[1]);
    return n == 1 ? text("%s is not reachable", names[0]) : NULL;
}

static const char *describe_member(const struct view_member *m)
{
    if (m->findings & PREFLIGHT_SICK)
        return text("%s: %s", m->name, finding_first(m->findings & PREFLIGHT_SICK)->text);
    if (m->findings & PREFLIGHT_NO_SESSIONS)
        return text("%s admits no sessions", m->name);

    if (m->is_database && !m->is_primary && !view_follows(m)) {
        if (m->postgres == PG_RECOVERY)
            return text("%s is not streaming", m->name);
        if (m->postgres == PG_BUSY)
            return text("%s is being rebuilt", m->name);
        return text("%s is not running as a standby", m->name);
    }

    if (m->findings & PREFLIGHT_CHECKSUM)
        return text("%s has damaged pages", m->name);
    if (m->findings & PREFLIGHT_UNREACHABLE)
        return text("others cannot connect to %s", m->name);
    if (m->voter && !m->votes)
        return text("%s is not voting", m->name);
    if (*FIELD_TEXT(m->json, unsafe_settings) != '\0')
        return text("%s has unsafe settings", m->name);
    if (m->is_primary && (m->findings & PREFLIGHT_UNHEALTHY))
        return text("%s: %s", m->name, finding_first(m->findings & PREFLIGHT_UNHEALTHY)->text);

    return m->state == MEMBER_LATE ? text("%s is responding slowly", m->name) : NULL;
}

static const char *describe_outage(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (!view_quorum(v))
        return "no quorum";
    if (primary == NULL)
        return "no primary";
    return text(primary->heard ? "%s is not accepting writes" : "%s is not reachable", primary->name);
}

const char *status_fault_describe(const struct view *v)
{
    struct view_estimate e;
    view_estimate(v, &e);
    enum telling_state state = summary_state(v, &e);
    if (state != TELLING_DEGRADED)
        return state == TELLING_HEALTHY ? "" : describe_outage(v);

    if (view_commits_wait(v) != NULL)
        return "commits are waiting for a standby";
    if (view_writes_fail(v) != NULL)
        return text("%s refuses to write", v->primary);

    const char *fault = describe_unreachable(v);
    for (int i = 0; fault == NULL && i < v->n; i++)
        if (is_needed(&v->members[i]))
            fault = describe_member(&v->members[i]);
    if (fault != NULL)
        return fault;

    if (v->paused)
        return "failover is paused";
    return e.who == NULL ? "no standby can take over" : "";
}

/* While the set is being changed, either of the two may be the one in force. */
static long long count_copies(const struct view *v)
{
    const json_t *sync = FIELD(v->json, sync), *joint = FIELD(v->json, joint);
    long long standbys = json_array_size(FIELD(sync, members)) > 0 ? v->sync_k : 0;
    long long next = json_array_size(FIELD(joint, members)) > 0 ? FIELD_NUMBER(joint, k, 0) : 0;
    if (v->durability == DURABILITY_ASYNC)
        return 1;
    return 1 + (v->joint && next < standbys ? next : standbys);
}

const char *status_fault_describe_writes(const struct view *v)
{
    struct view_estimate e;
    view_estimate(v, &e);
    if (summary_state(v, &e) == TELLING_HEALTHY || follow_summary_applies(v))
        return "";
    if (!v->serving)
        return "No server is known to accept writes.";
    if (view_writes_fail(v) != NULL)
        return "Writes fail.";
    bool needs_other_site = view_one_site(v) != NULL && v->durability == DURABILITY_STRICT;
    if (view_commits_wait(v) != NULL || needs_other_site)
        return "Writes are blocked.";
    if (view_find(v, v->primary)->findings & (PREFLIGHT_PORT_CLOSED | PREFLIGHT_NO_VIRTUAL_ADDRESS))
        return text("Applications may be unable to connect to %s.", v->primary);
    if (count_copies(v) == 1)
        return "Writes work, but a commit is acknowledged with only one copy.";
    if (FIELD_FLAG(view_find(v, v->primary)->json, commits_at_risk))
        return "Writes work, but some commits may have only one copy.";
    return text("Writes work, and each commit has at least %lld copies.", count_copies(v));
}
