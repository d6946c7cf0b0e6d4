/* status_witness_log.c: the part of the status reply that describes a witness log. */
#include "mesh/core/state/members.h"
#include "mesh/core/state/log_view.h"
#include "mesh/io/status/status.h"
#include "mesh/io/status/status_members.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"

static json_t *describe_position(struct wal_position position)
{
    char lsn[STATUS_LSN_SIZE];

    return json_pack("{s:s, s:I}", KEY(lsn), status_lsn(lsn, position.lsn), KEY(timeline),
                     (json_int_t)position.timeline);
}

static void add_contents(json_t *out, const struct log_report *report)
{
    const struct wal_log_state *log = &report->state;

    if (log->id == 0 || log->used_bytes > log->size_bytes)
        return;

    FIELD_SET(out, size_bytes, json_integer((json_int_t)log->size_bytes));
    FIELD_SET(out, used_bytes, json_integer((json_int_t)log->used_bytes));
    FIELD_SET(out, damaged, json_boolean(log->is_damaged));
    if (wal_log_is_empty(log))
        return;

    FIELD_SET(out, from, describe_position(log->begin));
    FIELD_SET(out, to, describe_position(log->end));
    if (report->is_full)
        FIELD_SET(out, left_s, json_integer(0));
    else if (report->bytes_per_s > 0)
        FIELD_SET(out, left_s,
                  json_integer((json_int_t)((log->size_bytes - log->used_bytes) / report->bytes_per_s)));
}

static json_t *list_within_reach(const struct status_view *v)
{
    const struct core *c = v->core;
    json_t *names = json_array();

    for (int i = 0; i < c->n_members; i++) {
        const struct pg_report report = member_report(c, i);
        if (record_is_database(decided(c), c->members[i].id) && log_view_is_within_reach(c, &report))
            json_array_append_new(names, name_json(v->cluster, c->members[i].id));
    }
    return names;
}

static json_t *list_spares(const struct status_view *v)
{
    json_t *names = json_array();

    for (const struct member *m = v->core->members; m < v->core->members + v->core->n_members; m++)
        if (m->role == ROLE_WITNESS && log_view_is_spare(v->core, m->id))
            json_array_append_new(names, name_json(v->cluster, m->id));
    return names;
}

static void add_last_base(json_t *out, const struct status_view *v)
{
    member_id base = MEMBER_NONE;
    bool is_last = log_view_find_last_base(v->core, &base);

    FIELD_SET(out, last_base, name_json(v->cluster, is_last ? base : MEMBER_NONE));
    FIELD_SET(out, backup_is_last_base, json_boolean(is_last && base == MEMBER_NONE));
}

void status_add_witness_log(json_t *status, const struct status_view *v)
{
    struct log_status log;
    struct sealed seal;

    if (!log_view_describe(v->core, &log))
        return;

    json_t *out = json_object();
    FIELD_SET(status, witness_log, out);
    FIELD_SET(out, member, name_json(v->cluster, log.witness));
    FIELD_SET(out, listed, json_boolean(log.is_listed));
    FIELD_SET(out, sealable, json_boolean(log_view_predict_seal(v->core, &seal)));
    FIELD_SET(out, stands_in, json_boolean(log.stands_in));
    if (!log.stands_in)
        log.report.bytes_per_s = 0;
    add_contents(out, &log.report);

    const char *error = log.report.error[0] != '\0' ? log.report.error : log.sender_error;
    if (log.obstacle != LOG_USABLE) {
        FIELD_SET(out, obstacle, json_string(log_view_name_obstacle(log.obstacle)));
        FIELD_SET(out, reason, json_string(log_view_explain_obstacle(log.obstacle)));
    }
    if (error[0] != '\0' && log.is_reachable)
        FIELD_SET(out, error, status_text(error));

    FIELD_SET(out, base, name_json(v->cluster, log.base.member));
    FIELD_SET(out, base_is_backup, json_boolean(log_base_is_backup(&log.base)));
    FIELD_SET(out, lacks_commits, json_boolean(log.lacks_commits));
    FIELD_SET(out, wal_expired, json_boolean(log.has_expired));
    FIELD_SET(out, allows_failover, json_boolean(log.allows_failover));
    add_last_base(out, v);
    FIELD_SET(out, within_reach, list_within_reach(v));
    FIELD_SET(out, spares, list_spares(v));
    if (v->core->role == ROLE_DATABASE)
        FIELD_SET(out, has_backup, json_boolean(v->core->sample.backup_reach != 0));
}
