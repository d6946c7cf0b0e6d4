/* status_members.c: see status_members.h. */
#include "mesh/io/status/status_members.h"

#include "mesh/core/commands/first_start.h"
#include "mesh/core/consensus/heartbeat.h"
#include "mesh/core/consensus/roster.h"
#include "mesh/core/state/core_state.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/util/clock.h"
#include "mesh/wire/parameter_result.h"
#include "mesh/wire/wire.h"
#include "policy/warm.h"
#include "mesh/core/state/notice.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

enum { LATE_MIN_MS = 250, SEEN_MS = 5000 };

/* ---- small values --------------------------------------------------------------------------------------------------- */

static json_t *describe_findings(uint64_t findings)
{
    json_t *list = json_array();
    for (const struct finding_row *f = finding_rows; f->name != NULL; f++)
        if (findings & f->bit)
            json_array_append_new(list, json_string(f->name));
    return list;
}

/* Its name now stands for its successor. */
static bool is_replaced(const struct cluster *cluster, member_id id)
{
    const struct cluster_member *m = cluster_member(cluster, id);
    return m != NULL && m->member.revoked && cluster_find(cluster, m->member.name) != m;
}

/* Clients tell members apart by name, so one that was replaced is NAME~NUMBER. */
json_t *name_json(const struct cluster *cluster, member_id id)
{
    const char *name = cluster_member_name(cluster, id);
    if (id == MEMBER_NONE)
        return json_null();
    return is_replaced(cluster, id) ? json_sprintf("%s~%u", name, (unsigned)id) : json_string(name);
}

json_t *time_or_null(int64_t at_us)
{
    char when[CLOCK_TEXT_SIZE];
    return at_us > 0 ? json_string(clock_print(when, at_us)) : json_null();
}

static bool is_listed(const struct status_view *v, const struct cluster_member *m)
{
    const struct record *r = decided(v->core);
    return !role_is_person(m->member.role) &&
           (!is_replaced(v->cluster, m->member.id) || record_voter(r, m->member.id) ||
            record_is_database(r, m->member.id));
}

static json_t *addresses_json(const struct cluster_member *m)
{
    char text[ADDRESS_TEXT_SIZE];
    json_t *list = json_array();
    for (int i = 0; i < m->n_mesh; i++)
        json_array_append_new(list, json_string(address_print(text, &m->mesh[i])));
    return list;
}

/* ---- who hears whom ---------------------------------------------------------------------------------- */

static json_t *heard_json(const struct status_view *v, member_id who, int64_t age_us, uint32_t rtt_us)
{
    return json_pack("{s:s, s:o, s:b, s:o}", KEY(name), cluster_member_name(v->cluster, who), KEY(age_ms),
                     age_us < 0 ? json_null() : json_integer(age_us / 1000), KEY(direct), rtt_us != 0,
                     KEY(rtt_us), rtt_us > 1 ? json_integer(rtt_us) : json_null());
}

/* At first hand for this member, and from their heartbeats for others, whose words are as old as the heartbeat. */
static json_t *list_heard(const struct status_view *v, member_id id)
{
    const struct core *c = v->core;
    int index = member_index(c, id);
    json_t *list = json_array();

    for (int i = 0; id == c->self && i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        int64_t age = p->heard ? span_to_us(instant_elapsed_most(v->now, p->at)) : -1;
        if (i != c->self_index && !role_is_person(c->members[i].role) &&
            !is_replaced(v->cluster, c->members[i].id))
            json_array_append_new(list, heard_json(v, c->members[i].id, age, notice_rtt_us(c, i)));
    }
    if (id == c->self || index < 0 || !c->peers[index].heard)
        return list;

    const struct peer *p = &c->peers[index];
    int64_t age = span_to_us(instant_elapsed_most(v->now, p->at));
    for (const struct heard *h = p->beat.heard; h < p->beat.heard + p->beat.n_heard; h++)
        if (member_of(c, h->who) != NULL && !is_replaced(v->cluster, h->who))
            json_array_append_new(list, heard_json(v, h->who, h->seq ? (int64_t)h->dwell_us + age : -1,
                                                   h->seq ? h->rtt_us : 0));
    return list;
}

/* ---- one member ------------------------------------------------------------------------------------------------------ */

/* What is known of a member.  This member is described by the heartbeat that it would send now. */
struct sight {
    int64_t heard_ms; /* -1 never */
    enum member_state presence;
    enum verdict verdict;
    struct heartbeat beat;
    int64_t quarantine_ms; /* -1: not known */
    bool confirms, readers, sealable, kept_up;
    enum promotion_bar bar;
};

/* Its own grant to itself says nothing: a primary without the lease does not know whether it still is one. */
enum verdict own_verdict(const struct core *c)
{
    bool alone = is_primary(c) && !lease_held(c) && c->judged.verdict == VERDICT_ALIVE;
    return alone ? VERDICT_UNKNOWN : c->judged.verdict;
}

static enum member_state judge_presence(const struct core *c, int64_t heard_ms)
{
    int64_t late_ms = c->set.lease_ms / 2 > LATE_MIN_MS ? c->set.lease_ms / 2 : LATE_MIN_MS;
    if (heard_ms > (int64_t)c->set.lease_ms)
        return MEMBER_SILENT;
    return heard_ms > late_ms ? MEMBER_LATE : MEMBER_UP;
}

/* A directory that was cloned, rewound or rolled back has a new id, and proves nothing for a set that names the old one. */
static bool is_sealable(const struct record *r, member_id id, const struct pg_report *g)
{
    for (int k = 0; k <= r->joint; k++) {
        const struct sync_member *m = sync_set_find(&r->sync[k], id);
        if (m != NULL && m->dir != g->dir)
            return false;
    }
    return report_can_seal(g);
}

static struct sight see(const struct core *c, member_id id, instant now)
{
    struct sight s = {.heard_ms = -1,
                      .beat = {.sql_seen_ms = EVIDENCE_NEVER, .outage_ms = EVIDENCE_NEVER},
                      .quarantine_ms = -1,
                      .confirms = true,
                      .readers = true,
                      .bar = BAR_NOT_DATABASE};
    int index = member_index(c, id);
    if (index < 0)
        return s;

    s.confirms = database_confirms(c, index);
    s.readers = database_takes_readers(c, index);
    s.bar = database_bar(c, index);
    s.kept_up = member_fitness_has_kept_up(c, index);

    if (id == c->self) {
        heartbeat_describe_self(c, &s.beat);
        s.heard_ms = 0;
    } else if (c->peers[index].heard) {
        s.beat = c->peers[index].beat;
        s.heard_ms = span_to_ms(instant_elapsed_most(now, c->peers[index].at));
    } else {
        return s;
    }

    s.presence = judge_presence(c, s.heard_ms);
    s.verdict = id == c->self ? own_verdict(c) : s.beat.verdict;
    s.quarantine_ms = s.beat.quarantine_ms > s.heard_ms ? s.beat.quarantine_ms - s.heard_ms : 0;
    s.sealable = is_sealable(decided(c), id, &s.beat.pg);
    if (s.beat.decided_term != decided(c)->term)
        s.beat.outage_ms = EVIDENCE_NEVER;
    return s;
}

static void add_observer(json_t *out, const struct sight *s)
{
    FIELD_SET(out, postgres, json_string(s->beat.sql_seen_ms <= SEEN_MS ? "reaches primary" : "no contact"));
    FIELD_SET(out, sql_seen_ms,
              s->beat.sql_seen_ms == EVIDENCE_NEVER ? json_null() : json_integer(s->beat.sql_seen_ms));
}

/* Major versions of PostgreSQL that the host has; null: not known. */
static json_t *installed_json(uint32_t all)
{
    json_t *list = all ? json_array() : json_null();
    for (int i = 0; all && i <= INSTALLED_NEWEST - INSTALLED_OLDEST; i++)
        if (all >> i & 1)
            json_array_append_new(list, json_integer(INSTALLED_OLDEST + i));
    return list;
}

static json_t *list_refused_parameters(const struct heartbeat *h)
{
    struct parameter_results results;
    json_t *names = json_array();
    parameter_results_decode(&results, h->parameters_apart);
    for (unsigned i = 0; i < results.n; i++)
        if (results.of[i].state == PARAMETER_REFUSED)
            json_array_append_new(names, status_text(results.of[i].name));
    return names;
}

static void add_commit_library(json_t *out, const struct heartbeat *h)
{
    static const char *const states[] = {[COMMIT_LIBRARY_OFF] = WORD(library, off),
                                         [COMMIT_LIBRARY_MISSING] = WORD(library, missing),
                                         [COMMIT_LIBRARY_LOADED] = WORD(library, loaded)};
    if (h->library_state == COMMIT_LIBRARY_UNKNOWN || h->library_state > COMMIT_LIBRARY_LOADED)
        return;
    FIELD_SET(out, commit_library, json_string(states[h->library_state]));
    FIELD_SET(out, commit_library_installed, installed_json(h->library_installed));
    FIELD_SET(out, held_commits, json_integer(h->held_commits));
}

static void put_warmth(json_t *out, struct warm_report report)
{
    const char *const states[] = {[WARM_UNAVAILABLE] = WORD(warm, unavailable),
                                  [WARM_IDLE] = WORD(warm, idle),
                                  [WARM_PAUSED] = WORD(warm, paused),
                                  [WARM_READING] = WORD(warm, reading)};
    if (report.state != WARM_OFF)
        FIELD_SET(out, warm, json_string(states[report.state]));
    if (report.percent >= 0)
        FIELD_SET(out, warm_percent, json_integer(report.percent));
}

static void add_database(json_t *out, const struct core *c, const struct sight *s, lsn_t primary_lsn)
{
    const struct heartbeat *h = &s->beat;
    char lsn[STATUS_LSN_SIZE];
    bool primary = h->pg.phase == PG_PRIMARY;
    int64_t lag = -1;
    if (!primary && primary_lsn && h->pg.lsn)
        lag = primary_lsn > h->pg.lsn ? (int64_t)(primary_lsn - h->pg.lsn) : 0;

    FIELD_SET(out, postgres, json_string(pg_phase_name(h->pg.phase)));
    FIELD_SET(out, timeline, json_integer(h->pg.timeline));
    FIELD_SET(out, lsn, h->pg.lsn ? json_string(status_lsn(lsn, h->pg.lsn)) : json_null());
    FIELD_SET(out, replay_lsn,
              h->pg.replay_lsn ? json_string(status_lsn(lsn, h->pg.replay_lsn)) : json_null());
    FIELD_SET(out, lag_bytes, json_number_or_null(lag));

    /* A standby also reports 0 until it has measured its lag. */
    bool is_held_back = (h->pg.preflight & PREFLIGHT_REPLAY_PAUSED) && h->pg.replay_lsn < primary_lsn;
    bool is_unmeasured = h->pg.lag_ms == 0 && (is_held_back || h->pg.replay_lsn == 0);
    bool lag_is_known = h->pg.phase == PG_RECOVERY && s->presence != MEMBER_SILENT && !is_unmeasured;
    FIELD_SET(out, lag_ms, lag_is_known ? json_integer(h->pg.lag_ms) : json_null());

    FIELD_SET(out, streaming, json_boolean(h->pg.streaming));
    FIELD_SET(out, upstream,
              h->pg.upstream == MEMBER_NONE ? json_null() : json_string(member_name(c, h->pg.upstream)));
    FIELD_SET(out, ready, json_boolean(h->pg.ready));
    FIELD_SET(out, priority, json_integer(h->pg.priority));
    FIELD_SET(out, promotion_bar, json_string(promotion_bar_rows[s->bar].name));
    FIELD_SET(out, sealable, json_boolean(s->sealable));
    if (decided(c)->durability == DURABILITY_ASYNC && !primary)
        FIELD_SET(out, kept_up, json_boolean(s->kept_up));
    FIELD_SET(out, observe_only, json_boolean(h->observe_only));
    if (h->max_loss != 0)
        FIELD_SET(out, max_loss_kb,
                  h->max_loss > (uint64_t)MAX_LOSS_ANY ? json_null()
                                                       : json_integer((json_int_t)h->max_loss - 1));
    FIELD_SET(out, confirms, json_boolean(s->confirms));
    FIELD_SET(out, readers, json_boolean(s->readers));
    FIELD_SET(out, delay_ms, json_integer(h->delay_ms));

    char settings[DRIFT_NAMES_SIZE];
    FIELD_SET(out, unsafe_settings,
              json_text_or_null(drift_format(settings, h->drift & ~(uint32_t)DRIFT_UNCOUNTED)));
    FIELD_SET(out, cancelled_waits, json_integer(h->cancelled));
    FIELD_SET(out, commits_at_risk, json_boolean((h->drift & DRIFT_RISKS_COMMITS) || h->cancelled));
    FIELD_SET(out, trouble, h->trouble[0] ? status_text(h->trouble) : json_null());

    FIELD_SET(out, server_version_num, h->pg_version ? json_integer(h->pg_version) : json_null());
    FIELD_SET(out, pg_installed, installed_json(h->pg_installed));
    add_commit_library(out, h);
    FIELD_SET(out, collation_version, h->collation[0] ? status_text(h->collation) : json_null());
    FIELD_SET(out, pending_restart, json_boolean(h->pg.preflight & PREFLIGHT_RESTART));
    FIELD_SET(out, restart_for, h->restart_for[0] ? status_text(h->restart_for) : json_null());
    FIELD_SET(out, refused_parameters, list_refused_parameters(h));
    if (h->pg_ssl == PG_SSL_OFF)
        FIELD_SET(out, tls, json_string(WORD(tls, off)));
    else if (h->pg_ssl == PG_SSL_ON)
        FIELD_SET(out, tls, json_string(WORD(tls, on)));
    else if (h->pg_ssl == PG_SSL_UNUSED)
        FIELD_SET(out, tls, json_string(WORD(tls, unused)));

    if (h->ailing && h->decided_term == decided(c)->term)
        FIELD_SET(out, ailing, json_true());
    if (h->failing[0] && h->decided_term == decided(c)->term)
        FIELD_SET(out, failing, status_text(h->failing));
    if (h->write_error[0])
        FIELD_SET(out, write_error, status_text(h->write_error));
    put_warmth(out, warm_unpack_report(h->warm));
    if (h->xid_age > 0)
        FIELD_SET(out, xid_age, json_integer(h->xid_age));
    if (h->long_transactions[0])
        FIELD_SET(out, long_transactions, status_text(h->long_transactions));

    bool counted =
        h->connections_max > 0 && s->presence != MEMBER_SILENT && (primary || h->pg.phase == PG_RECOVERY);
    FIELD_SET(out, connections, counted ? json_integer(h->connections) : json_null());
    FIELD_SET(out, connections_max, counted ? json_integer(h->connections_max) : json_null());

    FIELD_SET(out, archive_wait_s, h->archive_late ? json_integer(h->archive_late - 1) : json_null());
    if (h->idle_slot[0])
        FIELD_SET(out, idle_slot, status_text(h->idle_slot));
    static const char *const gap_causes[] = {"", WORD(gap, not_found), WORD(gap, unasked),
                                             WORD(gap, no_room)};
    bool is_archived = h->archived_s != 0 && h->archived_s <= UINT32_MAX;
    FIELD_SET(out, archived_until, time_or_null(is_archived ? (int64_t)h->archived_s * 1000000 : 0));
    FIELD_SET(out, archive_age_s, is_archived ? json_integer(h->archive_age_s) : json_null());
    FIELD_SET(out, archive_gap_cause,
              json_text_or_null(h->gap_cause <= GAP_NO_ROOM ? gap_causes[h->gap_cause] : ""));
}

/* "outside": a database that was taken out of the record, or has no place in it yet. */
static enum member_state judge_state(const struct core *c, const struct cluster_member *m,
                                     const struct sight *s)
{
    if (m->member.revoked)
        return MEMBER_REVOKED;
    if (m->member.role == ROLE_DATABASE && !record_is_database(decided(c), m->member.id))
        return MEMBER_OUTSIDE;
    return s->presence;
}

/* Adds the field "following" if the database server follows a foreign primary. */
static void add_following(json_t *member, const struct heartbeat *h)
{
    char system_id[24];
    unsigned state = h->follow_state, flags = h->follow_flags;
    const char *source = h->follow_source;
    uint64_t lag = h->follow_lag;
    if (state == FOLLOW_NONE)
        return;
    bool measured = (state == FOLLOW_STREAMING || state == FOLLOW_COMPLETE) && lag <= INT64_MAX;
    snprintf(system_id, sizeof system_id, "%" PRIu64, h->pg.system_id);
    FIELD_SET(member, following,
              json_pack("{s:s,s:o,s:o,s:s?,s:b,s:b}", KEY(state), follow_state_name(state), KEY(source),
                        *source ? status_text(source) : json_null(), KEY(lag_bytes),
                        measured ? json_integer((json_int_t)lag) : json_null(), KEY(system_id),
                        *system_id == '0' ? NULL : system_id, KEY(patroni), (flags & FOLLOW_PATRONI) != 0,
                        KEY(blocked), (flags & FOLLOW_BARRED) != 0));
}

static void add_start_id(json_t *out, const struct core *c, member_id id)
{
    int index = member_index(c, id);
    uint64_t nonce = 0;
    if (index >= 0 && first_start_is_awaited(c, index, &nonce))
        FIELD_SET(out, start_id, json_sprintf("%016llx", (unsigned long long)nonce));
}

static json_t *member_json(const struct status_view *v, const struct cluster_member *m, lsn_t primary_lsn)
{
    const struct core *c = v->core;
    struct sight s = see(c, m->member.id, v->now);
    char pg[ADDRESS_TEXT_SIZE], until[CLOCK_TEXT_SIZE];
    json_t *out =
        json_pack("{s:i, s:o, s:s, s:s, s:s, s:b, s:o, s:s, s:o}", KEY(id), (int)m->member.id, KEY(name),
                  name_json(v->cluster, m->member.id), KEY(role), cluster_role_name(m->member.role),
                  KEY(site), m->member.site, KEY(state), member_state_words[judge_state(c, m, &s)], KEY(vote),
                  s.beat.votes && record_voter(decided(c), m->member.id) != NULL, KEY(heard_ms),
                  json_number_or_null(s.heard_ms), KEY(verdict), verdict_name(s.verdict), KEY(addresses),
                  addresses_json(m));

    FIELD_SET(out, region, json_string(regions_find(&v->cluster->regions, m->member.site)));
    FIELD_SET(out, hears, list_heard(v, m->member.id));
    const struct voter *voter = record_voter(decided(c), m->member.id);
    FIELD_SET(out, was_admitted, json_boolean(voter != NULL && voter->epoch > 0));
    FIELD_SET(out, flush_us, json_integer(s.beat.flush_us));
    FIELD_SET(out, disk_ms, json_integer(s.beat.disk_ms));
    FIELD_SET(out, maintenance, json_boolean(record_rests(decided(c), m->member.id)));
    if (m->member.role != ROLE_OBSERVER)
        FIELD_SET(out, quarantine_ms, json_number_or_null(s.quarantine_ms));
    FIELD_SET(out, valid_until, m->until ? json_string(clock_print(until, m->until * 1000000)) : json_null());
    add_start_id(out, c, m->member.id);
    FIELD_SET(out, key_rotating, json_boolean(member_rotates(&m->member)));
    FIELD_SET(out, roster_differs, json_boolean(roster_is_split(c, m->member.id)));

    FIELD_SET(out, protocol, s.beat.reads ? json_integer(s.beat.reads) : json_null());
    FIELD_SET(out, supports_restore,
              json_boolean(m->member.id == c->self || s.beat.roster_reads >= ROSTER_READS_RESTORE));
    FIELD_SET(out, supports_parameter_list, json_boolean(s.beat.roster_reads >= ROSTER_READS_LIST));
    FIELD_SET(out, has_virtual_address, json_boolean(s.beat.has_virtual_address));

    if (m->n_pg) {
        json_t *replication = json_array();
        for (int i = 0; i < m->n_pg; i++)
            json_array_append_new(replication, json_string(address_print(pg, &m->pg[i])));
        FIELD_SET(out, pg_address, json_string(address_print(pg, &m->app)));
        FIELD_SET(out, replication_addresses, replication);
    }
    if (v->transport && m->member.id != c->self)
        FIELD_SET(out, link, json_boolean(transport_link_up(v->transport, m->member.id) >= 0));

    FIELD_SET(out, preflight, describe_findings(s.beat.pg.preflight));
    add_following(out, &s.beat);
    if (m->member.role == ROLE_DATABASE)
        add_database(out, c, &s, record_is_database(decided(c), m->member.id) ? primary_lsn : 0);
    else if (m->member.role == ROLE_OBSERVER)
        add_observer(out, &s);
    else
        FIELD_SET(out, postgres, json_string("none"));
    if (record_is_database(decided(c), m->member.id) && s.presence >= MEMBER_LATE)
        status_cause_add(out, c, m->member.id, &s.beat);
    if (m->member.role != ROLE_DATABASE)
        FIELD_SET(out, outage_ms,
                  json_number_or_null(s.beat.outage_ms == EVIDENCE_NEVER ? -1LL : s.beat.outage_ms));
    return out;
}

/* ---- all members ---------------------------------------------------------------------------------------- */

json_t *status_members(const struct status_view *v)
{
    json_t *members = json_array();
    struct sight primary = see(v->core, decided(v->core)->primary, v->now);
    for (int i = 0; i < v->cluster->n; i++)
        if (is_listed(v, &v->cluster->members[i]))
            json_array_append_new(members, member_json(v, &v->cluster->members[i], primary.beat.pg.lsn));
    return members;
}

/* A primary without the option virtual_address only draws a warning if an operator has chosen it.  After a failover, the
 * applications are probably still using the address. */
static uint64_t find_unhealthy_findings(const struct core *c, const struct heartbeat *primary)
{
    uint64_t findings = primary->pg.preflight & PREFLIGHT_UNHEALTHY;

    if (!primary->has_virtual_address && (decided(c)->term == 1 || c->saw_switchover))
        findings &= ~(uint64_t)PREFLIGHT_NO_VIRTUAL_ADDRESS;
    return findings;
}

/* The primary serves, every voter votes, every other database streams; a delayed one does again once it has applied what it has. */
bool healthy(const struct status_view *v)
{
    const struct core *c = v->core;
    const struct record *r = decided(c);
    struct sight p = see(c, r->primary, v->now);
    bool good = r->primary != MEMBER_NONE && p.presence == MEMBER_UP && p.beat.pg.ready &&
                !c->vouching.twin && find_unhealthy_findings(c, &p.beat) == 0 &&
                !(p.beat.drift & (DRIFT_SYNC_NAMES | DRIFT_FSYNC));

    for (int i = 0; i < r->voters.n; i++) {
        struct sight s = see(c, r->voters.v[i].id, v->now);
        good = good && (record_rests(r, r->voters.v[i].id) || (s.presence == MEMBER_UP && s.beat.votes));
    }

    for (int i = 0; i < r->n_databases; i++) {
        struct sight s = see(c, r->databases[i], v->now);
        good = good && !(s.beat.pg.preflight & (PREFLIGHT_CHECKSUM | PREFLIGHT_UNREACHABLE)) &&
               (r->databases[i] == r->primary || record_rests(r, r->databases[i]) ||
                (s.beat.pg.phase == PG_RECOVERY && (s.beat.pg.streaming || s.beat.delay_ms)));
    }

    for (int i = 0; i < c->n_members; i++) {
        member_id id = c->members[i].id;
        if ((record_voter(r, id) || record_is_database(r, id)) && !record_rests(r, id))
            good = good && !(see(c, id, v->now).beat.pg.preflight & PREFLIGHT_SICK);
    }
    return good;
}
