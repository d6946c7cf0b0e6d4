#include "mesh/io/status/recover.h"

#include "mesh/core/state/core_state.h"
#include "mesh/core/state/members.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"
#include "mesh/core/state/log_view.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

/* Milliseconds since member i was heard; 0 for ourselves, -1 never. */
static int64_t heard_ms(const struct status_view *v, int i)
{
    const struct peer *p = &v->core->peers[i];
    if (i == v->core->self_index)
        return 0;
    return p->heard ? span_to_ms(instant_elapsed_most(v->now, p->at)) : -1;
}

static bool heard(const struct status_view *v, int i)
{
    int64_t ms = i < 0 ? -1 : heard_ms(v, i);
    return ms >= 0 && ms <= RECOVER_HEARD_MS && !v->core->members[i].revoked;
}

/* Its store is whole, as far as it says. */
static bool whole(const struct status_view *v, int i)
{
    return i == v->core->self_index ? !v->core->disk.lost
                                    : v->core->peers[i].heard && !v->core->peers[i].beat.lost;
}

static const char *name_of(const struct status_view *v, member_id id)
{
    return cluster_member_name(v->cluster, id);
}

/* ---- the survey ------------------------------------------------------------------------------------------------------ */

static void add_hex(json_t *out, const char *key, uint64_t value)
{
    json_object_set_new(out, key, json_sprintf("%016llx", (unsigned long long)value));
}

/* Its data directory, by its own word; of ourselves at first hand. */
static void add_data(const struct status_view *v, int i, json_t *out)
{
    const struct core *c = v->core;
    struct pg_report g = member_report(c, i);
    struct sealed end;
    bool known = member_find_wal_end(c, i, &end);
    FIELD_SET(out, lsn_unknown, json_boolean(!known && g.phase != PG_ABSENT));
    FIELD_SET(out, postgres, json_string(pg_phase_name(g.phase)));
    FIELD_SET(out, timeline, json_integer(end.timeline));
    FIELD_SET(out, lsn, json_integer((json_int_t)end.lsn));
    FIELD_SET(out, wal_term, json_integer((json_int_t)end.wal_term));
    FIELD_SET(out, delay_ms, json_integer(i == c->self_index ? c->set.delay_ms : c->peers[i].beat.delay_ms));
    add_hex(out, "dir", g.dir);
    if (renewals_allow(&c->renewals, g.system_id, decided(c)->system_id)) {
        add_hex(out, "old_system_id", g.system_id);
        FIELD_SET(out, timeline_max, json_integer(g.timeline_max));
    }
}

/* A witness's log counts only if a surviving server could replay it. */
static void add_log(const struct status_view *v, json_t *out)
{
    const struct core *c = v->core;
    struct sealed seal;
    if (!log_view_predict_seal(c, &seal))
        return;

    for (int i = 0; i < c->n_members; i++) {
        struct sealed end;
        member_find_wal_end(c, i, &end);
        const struct pg_report g = {.dir = end.dir, .timeline = end.timeline, .wal_term = end.wal_term, .lsn = end.lsn};
        if (heard(v, i) && end.dir != 0 && log_view_is_within_reach(c, &g))
            add_hex(out, "dir", seal.dir);
    }
}

static json_t *member_json(const struct status_view *v, int i)
{
    const struct core *c = v->core;
    const struct record *r = &c->disk.accepted.record;
    const struct heartbeat *h = &c->peers[i].beat;
    bool self = i == c->self_index;
    int64_t ms = heard_ms(v, i);
    json_t *out = json_pack("{s:i,s:s,s:s,s:s,s:b,s:b,s:b,s:o}", KEY(id), (int)c->members[i].id, KEY(name),
                            c->members[i].name, KEY(role), cluster_role_name(c->members[i].role), KEY(site),
                            c->members[i].site, KEY(voter), record_voter(r, c->members[i].id) != NULL, KEY(heard),
                            (int)heard(v, i), KEY(store_lost), (int)!whole(v, i), KEY(heard_ms),
                            ms < 0 ? json_null() : json_integer(ms));
    if (ms < 0)
        return out;
    FIELD_SET(out, promised_round,
              json_integer((json_int_t)(self ? c->disk.promised : h->promised).round));
    FIELD_SET(out, sealed_round,
              json_integer((json_int_t)(self ? c->disk.sealed_for : h->sealed_for).round));
    FIELD_SET(out, vote, json_boolean(self ? may_vote(c) : h->votes));
    /* Somebody who has accepted more than we is the one to be asked. */
    FIELD_SET(out, knows_more,
              json_boolean(!self && ballot_cmp(h->accepted, c->disk.accepted.ballot) > 0));
    if (c->members[i].role == ROLE_DATABASE)
        add_data(v, i, out);
    else if (c->members[i].id == record_find_witness(decided(c)))
        add_log(v, out);
    return out;
}

/* A major upgrade that nobody left knows as decided.  Its data are on the primary's host at most, and have served nobody that is left, while
 * those of before are whole: they are what can go on. */
static bool upgrade_is_open(const struct status_view *v)
{
    const struct core *c = v->core;
    const struct proposal *a = &c->disk.accepted;
    bool open = upgrades(decided(c), &a->record);
    for (int i = 0; i < c->n_members && open; i++)
        open = i == c->self_index || !heard(v, i) || ballot_cmp(c->peers[i].beat.decided, a->ballot) < 0;
    return open;
}

/* The last that this member has accepted, whether decided or not. */
static const struct proposal *last_record(const struct status_view *v)
{
    return upgrade_is_open(v) ? &v->core->disk.decided.proposal : &v->core->disk.accepted;
}

static json_t *record_json(const struct proposal *last)
{
    struct certificate *cert = calloc(1, sizeof *cert);
    if (cert)
        cert->proposal = *last;
    json_t *out = cert ? status_certificate(cert) : json_null();
    free(cert);
    return out;
}

json_t *recover_survey(const struct status_view *v)
{
    const struct core *c = v->core;
    char id[2 * CLUSTER_ID_SIZE + 1];
    json_t *members = json_array();
    const struct proposal *last = last_record(v);
    hex_put(id, v->cluster->id.b, sizeof v->cluster->id.b);
    for (int i = 0; i < c->n_members; i++)
        if (!role_is_person(c->members[i].role) && !c->members[i].revoked)
            json_array_append_new(members, member_json(v, i));
    return json_pack("{s:s,s:s,s:s,s:o,s:b,s:I,s:o}", KEY(cluster), v->cluster->name, KEY(cluster_id), id, KEY(self),
                     name_of(v, c->self), KEY(record), record_json(last), KEY(undecided),
                     (int)(ballot_cmp(last->ballot, decided_ballot(c)) > 0), KEY(epoch),
                     (json_int_t)(c->reform.epoch > ballot_epoch(decided_ballot(c))
                                      ? c->reform.epoch
                                      : ballot_epoch(decided_ballot(c))),
                     KEY(members), members);
}

struct certificate *recover_read(const json_t *request, struct problem *why)
{
    struct certificate *cert = calloc(1, sizeof *cert);
    if (cert && status_read_certificate(cert, request))
        return cert;
    free(cert);
    problem_fact(why, "the recovery request does not include the cluster state");
    return NULL;
}

/* ---- refusing ---------------------------------------------------------------------------------------------------------- */

/* The voters cannot decide this by themselves, so a majority is no obstacle.  Anybody who could serve the present data is. */
static bool return_is_barred(const struct status_view *v, const struct record *r, struct problem *why)
{
    const struct core *c = v->core;
    if (!renewals_allow(&c->renewals, r->system_id, decided(c)->system_id))
        return !problem_fact(why, "the chosen data directory is not this cluster's data from before a "
                                  "major upgrade");
    for (int i = 0; i < c->n_members; i++) {
        uint64_t found = i == c->self_index ? c->sample.system_id : c->peers[i].beat.pg.system_id;
        bool leads = i == c->self_index ? lease_held(c) : c->peers[i].beat.request_term == decided(c)->term;
        if (!heard(v, i) || (found != decided(c)->system_id && !leads))
            continue;
        problem_fact(why, "%s still has the cluster's current data", c->members[i].name);
        problem_detail(why, "%s has been in contact with that member within the last %d s.", name_of(v, c->self),
                       RECOVER_HEARD_MS / 1000);
        problem_hint(why, "The data from before the upgrade cannot be restored while that member is "
            "running. If \"pgmesh status\" shows no primary that accepts writes, use \"pgmesh failover\".");
        return true;
    }
    return false;
}

bool recover_barred(const struct status_view *v, const struct record *r, struct problem *why)
{
    const struct voters *now = &decided(v->core)->voters;
    uint32_t have = 0;
    for (int k = 0; k < now->n; k++) {
        int i = member_index(v->core, now->v[k].id);
        if (heard(v, i) && whole(v, i))
            have |= 1u << k;
    }
    bool returns = r->system_id != last_record(v)->record.system_id;
    if (returns && return_is_barred(v, r, why))
        return true;
    if (returns && voters_equal(now, &r->voters) && quorum_reached(now, have))
        return false;
    if (!returns && quorum_reached(now, have)) {
        problem_fact(why, "a majority of the voters is reachable");
        problem_detail(why, "%s has been in contact with a quorum of voters within the "
                            "last %d s.", name_of(v, v->core->self),
                       RECOVER_HEARD_MS / 1000);
        problem_hint(
            why, "No recovery is needed. \"pgmesh status\" and \"pgmesh why-not\" show what the cluster is "
                 "waiting for.");
        return true;
    }
    for (int k = 0; k < now->n; k++) {
        if (!(have >> k & 1) || record_voter(r, now->v[k].id))
            continue;
        problem_fact(why, "%s is still reachable", name_of(v, now->v[k].id));
        problem_detail(why, "%s has been in contact with that member within the last %d s.", name_of(v, v->core->self),
                       RECOVER_HEARD_MS / 1000);
        problem_hint(why, "Add that member to --voters, or stop it, and run the command again.");
        return true;
    }
    for (int k = 0; k < r->voters.n; k++) {
        int i = member_index(v->core, r->voters.v[k].id);
        if (heard(v, i) && whole(v, i))
            continue;
        problem_fact(why, "%s cannot vote", name_of(v, r->voters.v[k].id));
        problem_detail(why, "%s", heard(v, i) ? "The member has lost its vote file." : "The member is not reachable.");
        problem_hint(why, "Remove %s from --voters and run the command again. After the recovery, \"pgmesh "
            "member vote\" can make it a voter.", name_of(v, r->voters.v[k].id));
        return true;
    }
    return false;
}
