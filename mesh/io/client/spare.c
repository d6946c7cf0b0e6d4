/* spare.c: see spare.h. */
#include "mesh/io/client/spare.h"

#include <string.h>

#include "mesh/io/util/format.h"

static bool must_acknowledge(const struct view *v, const struct view_member *m)
{
    const struct view_member *primary = view_find(v, v->primary);
    bool is_left_out =
        v->near || (v->sites_wanted == 2 && primary != NULL && strcmp(primary->site, m->site) == 0);

    return m->confirms && m->delay_ms <= 0 && !is_left_out && v->durability != DURABILITY_ASYNC &&
           !m->maintenance;
}

const char *spare_explain_member(const struct view *v, const struct view_member *m)
{
    bool is_standby = m->is_database && !m->is_primary;

    if (!m->heard)
        return text("%s is not reachable", m->name);
    if (is_standby && !view_follows(m))
        return text("%s is not streaming", m->name);
    if (m->voter && !m->votes)
        return text("%s is not voting", m->name);
    if (m->voter && m->quarantine_ms > 0)
        return text("%s has only just started", m->name);
    if (is_standby && must_acknowledge(v, m) && !m->in_sync)
        return text("%s is not a synchronous standby yet", m->name);
    return NULL;
}

static struct view_side remove_member(const struct view *v, const struct view_member *m)
{
    struct view_side rest;
    view_side(v, view_up(v) & ~(1U << (m - v->members)), &rest);
    return rest;
}

/* Returns why some loss would leave the cluster without a primary. */
static const char *explain_outage(const struct view *v)
{
    struct view_estimate failover;

    if (!v->serving)
        return "no primary is accepting writes";
    if (v->joint)
        return "the set of synchronous standbys is being changed";

    view_estimate(v, &failover);
    if (failover.who == NULL)
        return text("no standby would take over from %s: %s", v->primary, failover.blocked);
    if (failover.is_unreachable)
        return text("applications may be unable to connect to %s, which would take over", failover.who->name);
    if (view_backlog(failover.who) > 0)
        return text("%s, which would take over, has %s of WAL to replay", failover.who->name,
                    text_bytes(view_backlog(failover.who)));

    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (!remove_member(v, m).quorum)
            return text("there would be no quorum without %s", m->name);
    return NULL;
}

static bool would_commits_wait(const struct view *v, const struct view_member *lost)
{
    const struct view_side rest = remove_member(v, lost);

    if (!lost->is_primary)
        return view_would_wait(v, rest.there, view_find(v, v->primary)) ||
               rest.confirming < (rest.wanted > 1 ? rest.wanted : 1);

    /* Only the database servers know whether a backup could replay the witness log, so the others leave this to them. */
    if (v->log.is_usable && FIELD(v->log.json, has_backup) == NULL)
        return false;
    return view_would_wait(v, rest.there, rest.who);
}

static const char *explain_waiting_commits(const struct view *v)
{
    if (v->durability != DURABILITY_STRICT)
        return NULL;

    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        if (!would_commits_wait(v, m))
            continue;

        bool lacks_backup = m->is_primary && v->log.is_usable && !FIELD_FLAG(v->log.json, has_backup);
        return text("in strict mode, commits would wait while %s is away%s", m->name,
                    lacks_backup ? ", because no backup could replay the witness log" : "");
    }
    return NULL;
}

const char *spare_explain_cluster(const struct view *v)
{
    const char *outage = explain_outage(v);

    return outage != NULL ? outage : explain_waiting_commits(v);
}

static bool are_all_at_work(const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if ((m->is_database || m->voter) && spare_explain_member(v, m) != NULL)
            return false;
    return true;
}

bool spare_is_possible(const struct view *v)
{
    return are_all_at_work(v) && spare_explain_cluster(v) == NULL;
}

bool spare_is_barred_by_strict(const struct view *v)
{
    return are_all_at_work(v) && explain_outage(v) == NULL && explain_waiting_commits(v) != NULL;
}

bool spare_is_needed_for_writes(const struct view *v, const struct view_member *m)
{
    if (m == NULL || !v->serving || view_writes_fail(v) != NULL || view_commits_wait(v) != NULL)
        return false;
    return !remove_member(v, m).quorum;
}
