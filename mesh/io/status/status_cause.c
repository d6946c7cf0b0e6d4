#include "mesh/io/status/status_members.h"

#include <stdio.h>

#include "mesh/core/state/members.h"
#include "mesh/core/state/reachability.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"

static bool has_foreign_data(const struct core *c, const struct heartbeat *h)
{
    uint64_t ours = decided(c)->system_id, found = h->pg.system_id;

    return ours != 0 && found != 0 && found != ours && !renewals_know(&c->renewals, found) &&
           h->pg.phase != PG_BUSY;
}

static bool has_primary(const struct core *c)
{
    int i = member_index(c, decided(c)->primary);

    return i >= 0 && (i == c->self_index || peer_fresh(c, i, span_ms(c->set.lease_ms))) &&
           member_report(c, i).phase == PG_PRIMARY;
}

static const char *explain_standby(const struct core *c, const struct heartbeat *h)
{
    const struct finding_row *finding = finding_first(
        h->pg.preflight &
        (PREFLIGHT_PARAMETERS | PREFLIGHT_RECOVERY_TARGET | PREFLIGHT_CONFLICT | PREFLIGHT_WAL_DISTRUSTED |
         PREFLIGHT_WAL_DIVERGED | PREFLIGHT_RELOAD | PREFLIGHT_REPLAY_PAUSED | PREFLIGHT_NO_SESSIONS |
         PREFLIGHT_LOGINS_REFUSED | PREFLIGHT_DELAYED));

    if (!has_primary(c))
        return "it is waiting for a primary";
    if (finding != NULL)
        return finding->text;
    if (h->decided_term != decided(c)->term)
        return "it has not learned of the new primary yet";
    if (ballot_cmp(h->sealed_for, h->decided) > 0)
        return "it has stopped receiving WAL for an election";
    return "it is replaying its own WAL, or connecting to the primary; no error has been found yet";
}

/* Says what a server whose agent reports no error is doing, or waiting for. */
static const char *explain_phase(const struct core *c, member_id id, const struct heartbeat *h)
{
    bool is_elected = id == decided(c)->primary;

    switch (h->pg.phase) {
    case PG_NONE: return "its agent has not examined PostgreSQL yet";
    case PG_STARTING: return "PostgreSQL is starting, or recovering from a crash";
    case PG_STOPPING: return "PostgreSQL is shutting down";
    case PG_PROMOTING: return "PostgreSQL is being promoted";
    case PG_BUSY: return "its data directory is being built";
    case PG_BROKEN: return "its data directory cannot be used; see its log";
    case PG_PRIMARY:
        if (!is_elected)
            return "it is a former primary, and is being stopped";
        return h->ailing ? "PostgreSQL does not answer" : "it is waiting for its lease, or for standbys";
    case PG_RECOVERY: return is_elected ? "it is waiting to be promoted or replaced" : explain_standby(c, h);
    case PG_ABSENT:
        return is_elected ? "it has no data directory" : "it has no data, and is waiting to be cloned";
    case PG_DOWN: break;
    }

    if (record_in_turn(decided(c), id))
        return "PostgreSQL is being restarted";
    if (!has_primary(c))
        return "PostgreSQL is stopped, and the cluster has no running primary";
    return "PostgreSQL is stopped, and its agent has not started it yet";
}

static json_t *explain_server(const struct core *c, member_id id, const struct heartbeat *h)
{
    char cause[2 * PG_DETAIL_SIZE];

    if (has_foreign_data(c, h))
        return json_sprintf(
            "its data directory belongs to another cluster: correct data_dir, or stop any server "
            "that uses it and run \"pgmesh reinit %s\"",
            member_name(c, id));

    if (!(h->pg.preflight & PREFLIGHT_DISK_FULL))
        return status_text(h->trouble[0] != '\0' ? h->trouble : explain_phase(c, id, h));

    snprintf(cause, sizeof cause, "%s%s%s", h->trouble, h->trouble[0] != '\0' ? "; " : "",
             finding_first(PREFLIGHT_DISK_FULL)->text);
    return status_text(cause);
}

static json_t *list_connect_failures(const struct core *c, int target)
{
    json_t *list = json_array();

    for (int i = 0; i < c->n_members; i++) {
        unsigned result = reachability_find_failure(c, i, target);

        if (result != CONNECT_UNKNOWN)
            json_array_append_new(list, json_pack("{s:s,s:s}", KEY(from), c->members[i].name, KEY(reason),
                                                  connect_test_describe(result)));
    }
    return list;
}

void status_cause_add(json_t *member, const struct core *c, member_id id, const struct heartbeat *h)
{
    bool is_delayed = h->delay_ms != 0 && h->pg.phase == PG_RECOVERY && h->trouble[0] == '\0';

    if (!h->pg.ready && !h->pg.streaming && !is_delayed && h->follow_state == FOLLOW_NONE)
        FIELD_SET(member, not_serving, explain_server(c, id, h));

    /* WAL positions of two clusters cannot be compared. */
    if (has_foreign_data(c, h))
        FIELD_SET(member, lag_bytes, json_null());

    /* A standby that is never promoted may be closed on purpose. */
    if (h->pg.streaming && h->pg.priority > 0 && h->delay_ms == 0)
        FIELD_SET(member, connect_failures, list_connect_failures(c, member_index(c, id)));

    if (h->trial_answered != 0)
        FIELD_SET(member, version_trial,
                  json_pack("{s:I,s:b,s:o}", KEY(id), (json_int_t)h->trial_answered, KEY(keeps_old_data),
                            !h->trial_cannot_keep, KEY(error),
                            h->trial_error[0] != '\0' ? status_text(h->trial_error) : json_null()));
}
