/* view.c: see view.h. */
#include "mesh/io/client/view.h"

#include <stdio.h>
#include <string.h>
#include <stdarg.h>

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/config/config_table.h"
#include "mesh/io/util/lsn.h"
#include "policy/two_sites.h"

bool view_is_listed(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *one = json_array_get(list, i);
        if (json_is_string(one) && strcmp(json_string_value(one), name) == 0)
            return true;
    }
    return false;
}

json_t *view_find_named(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strcmp(FIELD_TEXT(json_array_get(list, i), name), name) == 0)
            return json_array_get(list, i);
    return NULL;
}

void view_add_sentence(json_t *list, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    json_array_append_new(list, json_vsprintf(format, args));
    va_end(args);
}

json_t *view_list_names(const struct view *v, uint32_t mask)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++)
        if (mask >> i & 1)
            json_array_append_new(list, json_string(v->members[i].name));
    return list;
}

long long view_lsn(const char *text)
{
    lsn_t lsn;
    return lsn_parse(text, &lsn) ? (long long)lsn : -1;
}

/* A server that serves has no trouble: its detail is about a goal.  An older member that is asked knows its own detail only. */
static void trouble_read(const struct view *v, struct view_member *m)
{
    const json_t *from = FIELD(m->json, trouble) != NULL ? m->json : m->is_self ? v->json : NULL;
    bool serves = !m->is_database || m->streaming || m->ready;
    m->trouble = serves || from == NULL ? "" : json_text(from, from == m->json ? KEY(trouble) : KEY(detail));
}

static uint64_t findings_read(const json_t *names)
{
    uint64_t findings = 0;
    for (size_t i = 0; i < json_array_size(names); i++) {
        const json_t *one = json_array_get(names, i);
        if (json_is_string(one))
            findings |= finding_parse(json_string_value(one));
    }
    return findings;
}

/* Members of version 0.2 and earlier do not report the reason, so it is guessed from what they do report. */
static enum promotion_bar guess_bar(const struct view_member *m)
{
    if (m->maintenance)
        return BAR_MAINTENANCE;
    if (m->postgres != PG_RECOVERY)
        return BAR_NOT_STANDBY;
    if (m->delay_ms > 0)
        return BAR_DELAYED;
    if (m->findings & PREFLIGHT_BARS)
        return BAR_FINDING;
    return FIELD_NUMBER(m->json, priority, 1) == 0 ? BAR_NOT_CANDIDATE : BAR_NONE;
}

/* Where a member's own settings are not reported, those of the member that was asked are the best guess. */
static void promotion_read(const struct view *v, struct view_member *m)
{
    const json_t *j = m->json, *settings = FIELD(v->json, settings);
    const char *bar = FIELD_TEXT(j, promotion_bar);
    m->maintenance = FIELD_FLAG(j, maintenance);
    m->bar = *bar != '\0' ? promotion_bar_parse(bar) : guess_bar(m);
    m->sealable = !json_is_false(FIELD(j, sealable));
    m->observe_only = FIELD_FLAG(FIELD(j, observe_only) ? j : settings, observe_only);
    m->max_loss_kb = FIELD_NUMBER(FIELD(j, max_loss_kb) ? j : settings, max_loss_kb, -1);
}

static void words_read(struct view_member *m)
{
    if (!cluster_role_parse(&m->role, m->role_text))
        m->role = 0;
    while (m->state < MEMBER_OTHER && strcmp(member_state_words[m->state], m->state_text) != 0)
        m->state++;
    while (m->postgres < PG_OTHER && strcmp(pg_phase_name(m->postgres), m->postgres_text) != 0)
        m->postgres++;
}

static void member_read(struct view_member *m, const json_t *j, const struct view *v)
{
    const json_t *sync = FIELD(v->json, sync);
    *m = (struct view_member){.json = j};
    m->id = (member_id)FIELD_NUMBER(j, id, 0);
    m->name = FIELD_TEXT(j, name);
    m->role_text = FIELD_TEXT(j, role);
    m->site = FIELD_TEXT(j, site);
    m->region = *FIELD_TEXT(j, region) != '\0' ? FIELD_TEXT(j, region) : m->site;
    m->state_text = FIELD_TEXT(j, state);
    m->postgres_text = FIELD_TEXT(j, postgres);
    m->verdict_text = FIELD_TEXT(j, verdict);
    words_read(m);
    m->lsn_text = FIELD_TEXT(j, lsn);
    m->lsn = view_lsn(m->lsn_text);
    m->timeline = FIELD_NUMBER(j, timeline, -1);
    m->lag_bytes = FIELD_NUMBER(j, lag_bytes, -1);
    m->lag_ms = FIELD_NUMBER(j, lag_ms, -1);
    m->heard_ms = FIELD_NUMBER(j, heard_ms, -1);
    m->votes = FIELD_FLAG(j, vote);
    m->quarantine_ms = FIELD_NUMBER(j, quarantine_ms, 0);
    m->rotating = FIELD_FLAG(j, key_rotating);
    m->expires_us = clock_parse(FIELD_TEXT(j, valid_until));
    m->voter = view_is_listed(FIELD(v->json, voters), m->name);
    m->streaming = FIELD_FLAG(j, streaming);
    m->ready = FIELD_FLAG(j, ready);
    m->preflight = FIELD(j, preflight);
    m->findings = findings_read(m->preflight);
    m->addresses = FIELD(j, addresses);
    m->is_primary = *m->name != '\0' && strcmp(m->name, v->primary) == 0;
    m->is_self = strcmp(m->name, v->self) == 0;
    m->is_database = m->role == ROLE_DATABASE;
    m->heard = m->is_self || m->state == MEMBER_UP || m->state == MEMBER_LATE;
    m->in_sync = view_is_listed(FIELD(sync, members), m->name) ||
                 view_is_listed(FIELD(FIELD(v->json, joint), members), m->name);
    m->pg_version = FIELD_NUMBER(j, server_version_num, 0);
    m->collation = FIELD_TEXT(j, collation_version);
    m->confirms = !json_is_false(FIELD(j, confirms));
    m->takes_readers = !json_is_false(FIELD(j, readers));
    m->delay_ms = FIELD_NUMBER(j, delay_ms, 0);
    m->pending_restart = m->findings & PREFLIGHT_RESTART;
    m->restart_for = FIELD_TEXT(j, restart_for);
    if (m->is_self && *m->restart_for == '\0') /* an older member tells it of itself alone */
        m->restart_for = FIELD_TEXT(FIELD(v->json, server), restart_for);
    m->connections = FIELD_NUMBER(j, connections, -1);
    m->connections_max = FIELD_NUMBER(j, connections_max, -1);
    m->archive_wait_s = FIELD_NUMBER(j, archive_wait_s, -1);
    trouble_read(v, m);
    promotion_read(v, m);
}

/* Its certificate is revoked, or it is a database that the record does not name; and nothing rests on it. */
static bool taken_out(const struct view_member *m)
{
    return (m->state == MEMBER_REVOKED || m->state == MEMBER_OUTSIDE) && !m->voter &&
           !m->in_sync && !m->is_primary;
}

static void members_read(struct view *v, const json_t *members, bool out)
{
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)members, i, one)
    {
        struct view_member *m = &v->members[v->n_all];
        if (v->n_all == MEMBERS_MAX)
            return;
        member_read(m, one, v);
        v->n_all += taken_out(m) == out;
    }
}

static void hosts_read(struct view *v, const json_t *hosts)
{
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)hosts, i, one)
    {
        if (v->n_hosts == HOST_SITES_MAX)
            return;
        v->hosts[v->n_hosts++] = (struct view_hosts){.site = FIELD_TEXT(one, site),
                                                     .up = FIELD_NUMBER(one, up, 0),
                                                     .connected = FIELD_NUMBER(one, connected, 0),
                                                     .stalled = FIELD_NUMBER(one, stalled, 0),
                                                     .connecting = FIELD_NUMBER(one, connecting, 0)};
    }
}

static void read_log(struct view *v)
{
    struct view_log *log = &v->log;

    log->json = FIELD(v->json, witness_log);
    log->witness = log->json != NULL ? view_find(v, FIELD_TEXT(log->json, member)) : NULL;
    if (log->witness == NULL || !log->witness->heard)
        return;

    log->stands_in = FIELD_FLAG(log->json, stands_in);
    log->is_usable = FIELD(log->json, obstacle) == NULL && FIELD(log->json, size_bytes) != NULL;
}

void view_read(struct view *v, const json_t *answer)
{
    const json_t *members = FIELD(answer, members);
    memset(v, 0, sizeof *v);
    v->json = answer;
    v->cluster = FIELD_TEXT(answer, cluster);
    v->durability_text = FIELD_TEXT(answer, durability);
    v->durability = DURABILITY_SYNC;
    for (enum durability d = DURABILITY_ASYNC; d <= DURABILITY_STRICT; d++)
        if (FIELD_IS(answer, durability, durability_words[d]))
            v->durability = d;
    v->rule = FIELD_IS(answer, rule, rule_words[RULE_SITES]) ? RULE_SITES : RULE_MAJORITY;
    v->primary = FIELD_TEXT(answer, primary);
    v->self = FIELD_TEXT(answer, self);
    v->verdict_text = FIELD_TEXT(answer, verdict);
    v->verdict = VERDICT_GONE;
    while (v->verdict > VERDICT_UNKNOWN && !FIELD_IS(answer, verdict, verdict_name(v->verdict)))
        v->verdict--;
    v->term = (unsigned long long)FIELD_NUMBER(answer, term, 0);
    v->joint = json_is_object(FIELD(answer, joint));
    v->healthy = FIELD_FLAG(answer, healthy);
    v->paused = FIELD_FLAG(answer, paused);
    v->paused_why = FIELD_TEXT(answer, paused_why);
    v->lease_ms = FIELD_NUMBER(answer, lease_ms, -1);
    v->lease_left_ms = FIELD_NUMBER(answer, lease_left_ms, -1);
    v->sync_k = FIELD_NUMBER(FIELD(answer, sync), k, 0);
    v->sites_wanted = FIELD_NUMBER(FIELD(answer, commit_sites), wanted, -1);
    v->sites_now = FIELD_NUMBER(FIELD(answer, commit_sites), now, -1);
    members_read(v, members, false);
    v->n = v->n_all;
    members_read(v, members, true);
    v->near = v->has_regions = FIELD_FLAG(answer, near);
    for (int i = 0; i < v->n; i++)
        v->has_regions = v->has_regions || strcmp(v->members[i].region, v->members[i].site) != 0;
    hosts_read(v, FIELD(answer, hosts));
    read_log(v);
    const struct view_member *primary = view_find(v, v->primary);
    v->serving = primary != NULL && primary->heard && primary->ready;
}

const struct view_member *view_find(const struct view *v, const char *name)
{
    for (int i = 0; i < v->n_all; i++)
        if (strcmp(v->members[i].name, name) == 0)
            return &v->members[i];
    return NULL;
}

void view_purpose(char out[static VIEW_PURPOSE_SIZE], const struct view_member *m)
{
    char late[24], delayed[40] = "";
    if (m->delay_ms > 0)
        snprintf(delayed, sizeof delayed, "delayed %s", config_print_time(late, m->delay_ms));
    snprintf(out, VIEW_PURPOSE_SIZE, "%s%s%s", m->delay_ms > 0 ? delayed : m->confirms ? "" : "confirms=off",
             !m->takes_readers && (m->delay_ms > 0 || !m->confirms) ? " · " : "", m->takes_readers ? "" : "no readers");
}

bool view_may_stream(const struct view_member *m)
{
    return m->streaming || (m->findings & PREFLIGHT_NO_SESSIONS);
}

bool view_follows(const struct view_member *m)
{
    return m->postgres == PG_RECOVERY && (m->streaming || m->delay_ms > 0);
}

const char *view_barred(const struct view_member *m)
{
    uint64_t excused = m->bar == BAR_FINDING ? 0 : PREFLIGHT_CHECKSUM; /* No other server can take over. */
    const struct finding_row *bar = finding_first(m->findings & PREFLIGHT_BARS & ~excused);
    return bar == NULL ? "" : bar->name;
}

uint32_t view_up(const struct view *v)
{
    uint32_t bits = 0;
    for (int i = 0; i < v->n; i++)
        bits |= v->members[i].heard ? 1u << i : 0;
    return bits;
}

const char *view_older(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (FIELD(v->json, planned) == NULL)
        return "The queried member";
    return primary != NULL &&
                   FIELD_NUMBER(primary->json, protocol, FRAME_VERSION_SITES) < FRAME_VERSION_SITES
               ? primary->name
               : NULL;
}

static bool set_waits(const struct view *v, const char *key)
{
    const json_t *set = json_object_get(v->json, key);
    int streaming = v->log.stands_in && view_is_listed(FIELD(set, members), v->log.witness->name);
    for (int i = 0; i < v->n; i++)
        streaming += v->members[i].heard && view_may_stream(&v->members[i]) &&
                     view_is_listed(FIELD(set, members), v->members[i].name);
    return streaming < FIELD_NUMBER(set, k, 0);
}

const char *view_commits_wait(const struct view *v)
{
    bool wait =
        v->serving && v->durability != DURABILITY_ASYNC && (set_waits(v, KEY(sync)) || set_waits(v, KEY(joint)));
    if (wait)
        return "commits are blocked: too few synchronous standbys are streaming";
    if (v->serving && (view_find(v, v->primary)->findings & PREFLIGHT_COMMITS_WAIT))
        return finding_first(PREFLIGHT_COMMITS_WAIT)->text;
    return NULL;
}

const struct finding_row *view_writes_fail(const struct view *v)
{
    uint64_t refusing = PREFLIGHT_STOPS_WRITES & ~(uint64_t)PREFLIGHT_COMMITS_WAIT;
    return v->serving ? finding_first(view_find(v, v->primary)->findings & refusing) : NULL;
}

unsigned view_find_losses(const struct view *v, const struct view_member *successor)
{
    const struct view_member *primary = view_find(v, v->primary);
    return primary == NULL ? 0 : planned_loss_find(primary->findings, successor ? successor->findings : 0);
}

/* ---- sites ------------------------------------------------------------------------------------------------------- */

const char *view_one_site(const struct view *v)
{
    if (!v->serving || v->sites_wanted != 2 || v->sites_now != 1 || v->durability == DURABILITY_ASYNC)
        return NULL;
    return v->durability == DURABILITY_STRICT
               ? "commits are blocked: no standby in another site acknowledges them"
               : "commits are stored in the primary's site only: no standby in another site acknowledges "
                 "them";
}

/* In strict mode, a standby that is synchronous remains so, whatever its options, until another can replace it. */
bool view_may_acknowledge(const struct view *v, const struct view_member *m)
{
    return m->is_database &&
           ((m->confirms && m->delay_ms == 0) || (m->in_sync && v->durability == DURABILITY_STRICT));
}

bool view_elsewhere(const struct view *v, uint32_t there, const struct view_member *than)
{
    for (int i = 0; i < v->n; i++)
        if (there >> i & 1 && view_may_acknowledge(v, &v->members[i]) &&
            strcmp(v->members[i].site, than->site) != 0)
            return true;
    return false;
}

bool view_could_spread(const struct view *v)
{
    struct spread_place places[MEMBERS_MAX];
    unsigned n = 0, primary = 0;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->is_database)
            continue;
        if (strcmp(m->name, v->primary) == 0)
            primary = n;
        places[n++] = (struct spread_place){.site = m->site,
                                            .confirms = m->confirms && m->delay_ms == 0,
                                            .leads = m->delay_ms == 0 && FIELD_NUMBER(m->json, priority, 1) > 0};
    }
    return n > 0 && two_sites_would_help(places, n, primary);
}
