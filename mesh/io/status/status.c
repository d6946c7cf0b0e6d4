/* status.c: the present: what the core holds.  The members are in status_members.c. */
#include "mesh/io/status/status.h"

#include "mesh/core/state/commit_hold.h"
#include "mesh/core/commands/operate.h"
#include "mesh/core/state/core_state.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/primary/two_sites.h"
#include "mesh/core/state/version.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/status/status_members.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"
#include "policy/scrub.h"

#include <stdio.h>

static json_t *sync_json(const struct cluster *cluster, const struct sync_set *set)
{
    json_t *members = json_array();
    for (int i = 0; i < set->n; i++)
        json_array_append_new(members, name_json(cluster, set->m[i].id));
    return json_pack("{s:i, s:o}", KEY(k), (int)set->k, KEY(members), members);
}

static json_t *counters_json(const struct status_view *v)
{
    json_t *out = json_object(), *rejected = json_object(), *refused = json_object();
    struct transport_counters t = {0};
    for (int i = 1; i < REJECT_COUNT; i++)
        if (v->core->rejected[i])
            json_object_set_new(rejected, reject_name((enum reject)i),
                                json_integer((json_int_t)v->core->rejected[i]));
    FIELD_SET(out, rejected, rejected);
    for (int i = 0; i < NACK_END; i++)
        if (v->core->nacks[i])
            json_object_set_new(refused, nack_name((enum nack_reason)i),
                                json_integer((json_int_t)v->core->nacks[i]));
    FIELD_SET(out, votes_refused, refused);
    FIELD_SET(out, loop_late_us, json_integer((json_int_t)v->loop_late_us));
    FIELD_SET(out, store_us, json_integer((json_int_t)v->store_us));
    if (v->transport == NULL)
        return out;
    transport_count(v->transport, &t);
    const struct {
        const char *name;
        uint64_t value;
    } rows[] = {{KEY(received), t.received},
                {KEY(sent), t.sent},
                {KEY(send_failed), t.send_failed},
                {KEY(links_rebuilt), t.rebuilt},
                {KEY(sent_back), t.sent_back},
                {KEY(refused_key), t.refused_key},
                {KEY(refused_rate), t.refused_rate},
                {KEY(refused_size), t.refused_size},
                {KEY(refused_sender), t.refused_sender}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        json_object_set_new(out, rows[i].name, json_integer((json_int_t)rows[i].value));
    return out;
}

static void add_lease(json_t *out, const struct status_view *v)
{
    const struct core *c = v->core;
    const struct record *r = decided(c);
    int primary = member_index(c, r->primary);
    if (r->primary == c->self) {
        bool held = lease_held(c) && !instant_due_any(v->now, c->hold.until);
        FIELD_SET(
            out, lease_left_ms,
            json_integer(held ? -span_to_ms(instant_elapsed_most(v->now, c->hold.until)) : 0));
        FIELD_SET(out, lease_ms, json_integer(c->hold.ask_ms));
        return;
    }
    bool known = primary >= 0 && c->peers[primary].heard && c->peers[primary].beat.request_ms;
    FIELD_SET(out, lease_left_ms, json_null());
    FIELD_SET(out, lease_ms,
              known ? json_integer(c->peers[primary].beat.request_ms) : json_null());
}

/* What an estimate of a takeover rests on, as this member is configured. */
static void add_settings(json_t *out, const struct status_view *v)
{
    const struct core *c = v->core;
    bool granted = grant_runs(&c->grant, v->now);
    FIELD_SET(out, settings,
              json_pack("{s:i, s:i, s:i, s:i, s:b, s:b}", KEY(lease_ms), (int)c->set.lease_ms,
                        KEY(stagger_ms), (int)c->set.stagger_ms, KEY(seal_wait_ms),
                        (int)c->set.seal_wait_ms, KEY(sync_standbys), (int)c->set.sync_standbys,
                        KEY(observe_only), c->set.observe_only, KEY(candidate), c->set.candidate));
    FIELD_SET(FIELD(out, settings), max_loss_kb,
              c->set.max_loss_kb == MAX_LOSS_ANY ? json_null() : json_integer(c->set.max_loss_kb));
    FIELD_SET(out, grant_left_ms,
              granted ? json_integer(-span_to_ms(instant_elapsed_most(v->now, c->grant.until)))
                      : json_null());
    FIELD_SET(out, uptime_ms,
              json_integer(span_to_ms(instant_elapsed_least(v->now, c->started))));
}

static void add_record(json_t *out, const struct status_view *v)
{
    const struct record *r = decided(v->core);
    json_t *voters = json_array();
    for (int i = 0; i < r->voters.n; i++)
        json_array_append_new(voters, name_json(v->cluster, r->voters.v[i].id));
    FIELD_SET(out, term, json_integer((json_int_t)r->term));
    FIELD_SET(out, version, json_integer((json_int_t)r->version));
    FIELD_SET(out, primary, name_json(v->cluster, r->primary));
    FIELD_SET(out, timeline, json_integer(r->timeline));
    /* JSON has no such numbers */
    FIELD_SET(out, system_id,
              r->system_id ? json_sprintf("%llu", (unsigned long long)r->system_id) : json_null());
    FIELD_SET(out, durability, json_string(durability_words[r->durability]));
    FIELD_SET(out, commits_held, json_boolean(commit_hold_covers(v->core, r)));
    FIELD_SET(out, sync, sync_json(v->cluster, &r->sync[0]));
    FIELD_SET(out, joint, r->joint ? sync_json(v->cluster, &r->sync[1]) : json_null());
    FIELD_SET(out, commit_sites,
              json_pack("{s:i, s:i}", KEY(wanted), r->commit_sites == 2 ? 2 : 1, KEY(now),
                        two_sites_in_force(v->core) ? 2 : 1));
    FIELD_SET(out, near, json_boolean(v->cluster->regions.near));
    FIELD_SET(out, paused, json_boolean(r->paused));
    FIELD_SET(out, paused_why, r->paused ? status_text(r->paused_why) : json_null());
    FIELD_SET(out, paused_permanently, json_boolean(record_is_last_term(r)));
    FIELD_SET(out, pause_enforced,
              json_boolean(record_is_last_term(r) && operate_quorum_keeps_pause(v->core)));
    FIELD_SET(out, voters, voters);
    FIELD_SET(out, rule, json_string(rule_words[r->voters.rule]));
    if (r->switchover_to != MEMBER_NONE)
        FIELD_SET(out, switchover_to, name_json(v->cluster, r->switchover_to));
}

static json_t *names_json(const struct cluster *cluster, const member_id *ids, unsigned n)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < n; i++)
        json_array_append_new(list, name_json(cluster, ids[i]));
    return list;
}

/* What operators have ordered for later, or for one member after the other. */
static void add_care(json_t *out, const struct status_view *v)
{
    static const char *const states[] = {[WORK_WAITS] = WORD(planned, waits), [WORK_GOES] = WORD(planned, goes), [WORK_STOPPED] = WORD(planned, stopped)};
    const struct care *care = &decided(v->core)->care;
    const struct work *k = &care->work;
    char at[CLOCK_TEXT_SIZE];
    FIELD_SET(out, maintenance, names_json(v->cluster, care->resting, care->n_resting));
    if (!care->planned) {
        FIELD_SET(out, planned, json_null());
        return;
    }
    FIELD_SET(
        out, planned,
        json_pack("{s:I, s:s, s:b, s:s, s:s, s:o, s:o, s:o, s:o, s:o}", KEY(id), (json_int_t)k->id, KEY(what),
                  k->kind == WORK_SWITCHOVER ? WORD(work, switchover) : WORD(work, restart), KEY(pending), k->kind == WORK_RESTART_PENDING, KEY(state),
                  states[k->state], KEY(at), clock_print(at, (int64_t)k->at * 1000000), KEY(by), name_json(v->cluster, k->by), KEY(target),
                  name_json(v->cluster, k->target), KEY(turn), name_json(v->cluster, k->turn), KEY(left),
                  names_json(v->cluster, k->left, k->n_left), KEY(why), k->why[0] ? status_text(k->why) : json_null()));
}

static void add_route(json_t *out, const struct status_view *v)
{
    const struct routing *r = &v->core->route;
    json_t *replicas = names_json(v->cluster, r->replicas, r->n_replicas);
    FIELD_SET(out, route,
              json_pack("{s:I, s:o, s:o, s:o}", KEY(term), (json_int_t)r->term, KEY(primary),
                        name_json(v->cluster, r->primary), KEY(successor),
                        name_json(v->cluster, r->successor), KEY(replicas), replicas));
}

/* Voters whose grants run, of those that the decided record names. */
static int grants_running(const struct core *c, instant now)
{
    int n = 0;
    for (int i = 0; i < decided(c)->voters.n; i++)
        n += !instant_is_never(c->hold.granted[i]) && !instant_due_any(now, c->hold.granted[i]);
    return n;
}

/* Which server that is, and since when. */
static void add_identity(json_t *out, const struct pg_sample *p, bool runs)
{
    FIELD_SET(out, version, runs && p->version ? json_integer(p->version) : json_null());
    FIELD_SET(out, pending_restart, json_boolean(p->restart_for[0] && pg_applies_settings(p->phase, p->following.state)));
    FIELD_SET(out, started_at, time_or_null(runs ? p->started_us : 0));
    FIELD_SET(out, replayed_at, time_or_null(runs ? p->replayed_us : 0));
    FIELD_SET(out, certificate_until, time_or_null(runs ? p->certificate_until * 1000000 : 0));
    FIELD_SET(out, certificate_lacks_app, json_boolean(runs && p->certificate_lacks_app));
    FIELD_SET(out, system_identifier,
              p->system_id ? json_sprintf("%llu", (unsigned long long)p->system_id) : json_null());
}

static json_t *archive_json(const struct pg_sample *p)
{
    const char *first = p->archive_lacks[0], *last = p->archive_lacks[1];
    return json_pack("{s:I, s:I, s:I, s:o, s:o}", KEY(files), (json_int_t)p->archive_files, KEY(wait_s),
                     (json_int_t)p->archive_wait_s, KEY(bytes), (json_int_t)p->archive_bytes, KEY(kept_bytes),
                     p->archive_kept_bytes ? json_integer((json_int_t)p->archive_kept_bytes) : json_null(),
                     KEY(missing), *first ? json_pack("[s, s]", first, last) : json_null());
}

/* What only the member itself knows of its PostgreSQL. */
static json_t *server_json(const struct core *c)
{
    const struct pg_sample *p = &c->sample;
    bool counted = p->connections_max > 0 && (p->phase == PG_PRIMARY || p->phase == PG_RECOVERY);
    json_t *archive = p->phase == PG_PRIMARY && p->archive_wait_s != EVIDENCE_NEVER
                          ? archive_json(p)
                          : json_null();
    json_t *slot = counted && p->slot[0]
                       ? json_pack("{s:s, s:I}", KEY(name), p->slot, KEY(wal_bytes), (json_int_t)p->slot_bytes)
                       : json_null();
    json_t *out =
        json_pack("{s:b, s:I, s:I, s:o, s:o, s:o, s:o, s:o}", KEY(answering), (int)p->answering, KEY(flush_us),
                  (json_int_t)p->flush_us, KEY(goal_failures), (json_int_t)p->goal_failures, KEY(connections),
                  counted ? json_integer(p->connections) : json_null(), KEY(connections_max),
                  counted ? json_integer(p->connections_max) : json_null(), KEY(archive), archive, KEY(slot), slot,
                  KEY(restart_for), json_text_or_null(counted ? p->restart_for : ""));
    static const char *const scrubs[] = {"", "off", "no_checksums", "idle", "paused", "waiting", "running"};
    FIELD_SET(out, scrub, json_text_or_null(scrubs[p->scrub]));
    FIELD_SET(out, scrubbed_at, time_or_null(p->scrubbed_s * 1000000));
    FIELD_SET(out, scrub_overdue, p->scrub < SCRUB_IDLE ? json_null() : json_boolean(p->scrub_overdue));
    FIELD_SET(out, frozen, json_boolean(p->frozen));
    FIELD_SET(out, busy, json_boolean(p->busy));
    FIELD_SET(out, guard_late_ms, json_integer(p->guard_late_ms));
    add_identity(out, p, counted);
    return out;
}

json_t *status_json(const struct status_view *v)
{
    const struct core *c = v->core;
    char epoch[2 * 8 + 1];
    json_t *out = json_object();
    struct ballot b = decided_ballot(c);
    const struct cluster_member *self = cluster_member(v->cluster, c->self);

    FIELD_SET(out, cluster, json_string(v->cluster->name));
    FIELD_SET(out, cluster_id, json_hex_string(v->cluster->id.b, CLUSTER_ID_SIZE));
    FIELD_SET(out, self, name_json(v->cluster, c->self));
    add_record(out, v);
    snprintf(epoch, sizeof epoch, "%016llx", (unsigned long long)b.nonce);
    FIELD_SET(
        out, ballot,
        json_pack("{s:I, s:s, s:i}", KEY(round), (json_int_t)b.round, KEY(nonce), epoch, KEY(member), (int)b.member));
    add_lease(out, v);
    add_settings(out, v);
    FIELD_SET(out, protocol, json_integer(version_spoken(c)));
    FIELD_SET(out, grants,
              decided(c)->primary == c->self ? json_integer(grants_running(c, v->now))
                                             : json_null());
    if (self != NULL && self->member.role == ROLE_DATABASE)
        FIELD_SET(out, server, server_json(c));
    bool alone = own_verdict(c) != c->judged.verdict;
    FIELD_SET(out, verdict, json_string(verdict_name(own_verdict(c))));
    FIELD_SET(out, verdict_rule,
              alone     ? json_string("lease-not-held")
              : c->judged.rule ? json_string(c->judged.rule)
                        : json_null());
    FIELD_SET(out, goal, json_string(pg_goal_name(c->goal.kind)));
    FIELD_SET(out, detail, status_text(c->sample.detail));
    FIELD_SET(out, members, status_members(v));
    FIELD_SET(out, hosts, status_hosts(v));
    FIELD_SET(out, relays, status_relays(v));
    status_add_witness_log(out, v);
    add_care(out, v);
    add_route(out, v);
    FIELD_SET(out, counters, counters_json(v));
    FIELD_SET(out, healthy, json_boolean(healthy(v)));
    return out;
}

static json_t *field_value(const struct emitted_event *e, const struct event_field *f)
{
    switch (f->type) {
    case EVENT_TYPE_NUMBER: return json_integer((json_int_t)f->value);
    case EVENT_TYPE_ID: return json_sprintf("%llu", (unsigned long long)f->value);
    case EVENT_TYPE_TEXT: return status_text(event_field_text(e, f));
    case EVENT_TYPE_ANSWER: return json_string(answer_code_name((enum answer_code)f->value));
    }
    return NULL;
}

json_t *event_json_fields(const struct emitted_event *e)
{
    json_t *fields = json_object();
    for (unsigned i = 0; i < e->n; i++)
        json_object_set_new(fields, e->fields[i].name, field_value(e, &e->fields[i]));
    return fields;
}
