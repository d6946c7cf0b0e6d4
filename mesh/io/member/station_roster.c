/* station_roster.c: who is a member, as told to core and links. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_space.h"
#include "mesh/io/system/status_text.h"
#include "mesh/core/state/members.h"
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/util/text.h"

#include <stdlib.h>
#include <string.h>

enum { PERSONS_MS = 5000 }; /* how late the end of a person's validity may be noticed */
enum { REACHABLE_MS = 2000 }; /* a member that stalls for a moment is still waited for */

/* ---- the roster ---------------------------------------------------------------------------------------------------------- */

void station_peer(struct transport_peer *p, const struct cluster_member *m)
{
    p->id = m->member.id;
    memcpy(p->key, m->member.key, KEY_SIZE);
    p->rotates = member_rotates(&m->member);
    if (p->rotates)
        memcpy(p->former, m->member.former[0].key, KEY_SIZE);
    p->n = m->n_mesh;
    memcpy(p->addresses, m->mesh, sizeof p->addresses);
}

void station_news(const struct station *s, struct roster_news *news, char text[static ROSTER_MAX])
{
    const struct folder *f = s->folder;
    news->n = news->n_operators = 0;
    for (int i = 0; i < f->cluster.n; i++) {
        const struct member *m = &f->cluster.members[i].member;
        if (role_is_person(m->role))
            news->operators[news->n_operators++] = *m;
        else
            news->members[news->n++] = *m;
    }
    news->compacted = snapshot_exists(&f->roster);
    news->attested = f->cluster.attested;
    news->reform = cluster_reform(&f->cluster);
    news->reformed = s->reformed;
    news->renewals = f->cluster.renewals;
    news->two_persons = f->cluster.two_persons;
    news->regions = f->cluster.regions;
    news->digest = f->roster.digest;
    news->len = roster_text(&f->roster, text);
    news->text = (const uint8_t *)text;
    news->secret = NULL;
    news->turning = member_rotates(&f->self->member) || !transport_listens_anew(s->transport);
}

void station_tell_roster(struct station *s)
{
    struct roster_news *news = calloc(1, sizeof *news);
    char *room = malloc(ROSTER_MAX);
    if (news && room) {
        station_news(s, news, room);
        station_take_event(s, &(struct event){.kind = EVENT_ROSTER, .now = clock_now(), .roster = news});
    }
    free(news);
    free(room);
}

void station_tend_persons(struct station *s, instant now)
{
    if (!instant_is_never(s->persons_at) && !instant_due_any(now, s->persons_at))
        return;
    s->persons_at = instant_add(now, span_ms(PERSONS_MS));
    if (cluster_judge_persons(&s->folder->cluster, clock_wall_us() / 1000000))
        station_tell_roster(s);
}

/* What changed, to the links: a key that is revoked is refused from now on. */
static void tell_transport(struct station *s)
{
    struct problem problem;
    for (int i = 0; i < s->core->n_members; i++) /* the core still has the list from before the change */
        if (cluster_member(&s->folder->cluster, s->core->members[i].id) == NULL)
            transport_drop(s->transport, s->core->members[i].id);
    for (int i = 0; i < s->folder->cluster.n; i++) {
        const struct cluster_member *m = &s->folder->cluster.members[i];
        struct transport_peer peer = {0};
        station_peer(&peer, m);
        if (m->member.revoked)
            transport_drop(s->transport, m->member.id);
        else if (!role_is_person(m->member.role) && m != s->folder->self &&
                 !(member_index(s->core, m->member.id) < 0 ? transport_add(s->transport, &peer, &problem)
                                       : transport_renew(s->transport, &peer, &problem)))
            log_problem(LOG_LEVEL_ERROR, "member-unreachable", &problem);
    }
}

static void tell_relay(struct station *s, const struct roster_line *line)
{
    struct relay_line relay;
    char at[ADDRESS_TEXT_SIZE];
    if (!relay_line_read(&relay, line->text))
        return;
    const char *name = cluster_member_name(&s->folder->cluster, relay.member);
    if (relay.listens)
        station_report(s, LOG_LEVEL_INFO, 0, "+relay", "application hosts can connect to %s at %s", name,
                       address_print(at, &relay.at));
    else
        station_report(s, LOG_LEVEL_INFO, 0, "-relay", "%s no longer has a relay for application hosts",
                       name);
}

static void tell_site_key(struct station *s, const struct roster_line *line)
{
    struct site_key_line site_key;
    if (!site_key_line_read(&site_key, line->text))
        return;

    const char *valid = "the new key and the previous one are both valid";
    if (site_key.n_keys == 0)
        valid = "no key is valid now";
    else if (site_key.n_keys == 1)
        valid = "only the current key is valid";

    const char *who =
        site_key.who == MEMBER_NONE ? "the root key" : cluster_member_name(&s->folder->cluster, site_key.who);
    station_report(s, LOG_LEVEL_INFO, 0, "+door", "%s changed the key for the application hosts of %s: %s",
                   who, site_key.site, valid);
}

/* Who has set what, for the log and the history.  Values are not told: there may be a password in a command. */
static void tell_lines(struct station *s, const struct roster *before)
{
    const struct folder *f = s->folder;
    for (int i = 0; i < f->roster.n; i++) {
        const struct roster_line *l = &f->roster.line[i];
        struct parameter_line p;
        bool known = roster_has_line(before, l->text, strlen(l->text));
        if (!known && l->kind == ROSTER_RELAY)
            tell_relay(s, l);
        if (!known && l->kind == ROSTER_DOOR)
            tell_site_key(s, l);
        if (known || !roster_is_parameter(l->kind) || parameter_line_is_claim(l) || !parameter_line_read(&p, l->text))
            continue;
        const char *who = p.who == MEMBER_NONE ? "the root key" : cluster_member_name(&f->cluster, p.who);
        station_report(s, LOG_LEVEL_INFO, decided(s->core)->term, "+parameter",
                       "%s %s parameter %s for the whole cluster%s%s", who,
                       l->kind == ROSTER_WAITING ? (p.has_value ? "requests to set" : "requests to unset")
                       : p.has_value             ? "sets"
                                                 : "unsets",
                       p.is.name, p.second == MEMBER_NONE ? "" : "; approved by ",
                       p.second == MEMBER_NONE ? "" : cluster_member_name(&f->cluster, p.second));
    }
}

void station_announce_roster(struct station *s, const struct roster *former)
{
    tell_transport(s);
    cluster_judge_persons(&s->folder->cluster, clock_wall_us() / 1000000);
    tell_lines(s, former);
    station_tell_roster(s);
    if (s->running && s->hand.roster)
        s->hand.roster(s->hand.arg);
}

static bool has_replacement(const struct cluster *c)
{
    for (int i = 0; i < c->n; i++)
        if (cluster_find(c, c->members[i].member.name) != &c->members[i])
            return true;
    return false;
}

/* Whoever does not read such lines lacks some already, and one more changes nothing.  So an admin can be revoked while a member is away,
 * though the root key then signs all parameters anew. */
static bool is_told(const struct folder *f, uint8_t format)
{
    const struct roster *r = &f->roster;
    /* Every release that reads a replacement reads a snapshot too. */
    bool told = (format <= ROSTER_READS_SNAPSHOT && snapshot_exists(r)) ||
                (format == ROSTER_READS_SNAPSHOT && has_replacement(&f->cluster));
    for (int i = 0; i < r->n; i++)
        told = told || (format == ROSTER_READS_DATA && r->line[i].kind == ROSTER_DATA) ||
               (format == ROSTER_READS_PARAMETERS && roster_is_parameter(r->line[i].kind)) ||
               (format == ROSTER_READS_HOSTS && (r->line[i].kind == ROSTER_RELAY || r->line[i].kind == ROSTER_DOOR));
    return told;
}

static bool is_revoked_by(const char *lines, member_id id)
{
    char words[32];
    snprintf(words, sizeof words, " revoke %u\n", (unsigned)id);
    return strstr(lines, words) != NULL;
}

/* A host or relay that refused the roster would not learn of later members.  Only those that run can be checked. */
static bool hosts_read(const struct core *c, const char *what, struct problem *err)
{
    for (int i = 0; i < c->n_members; i++) {
        bool self = i == c->self_index;
        const char *host = self ? c->hosts.old_host : c->peers[i].beat.old_host;
        if (!self && !peer_fresh(c, i, span_ms(4 * (int64_t)c->set.lease_ms)))
            continue;
        if (self ? c->hosts.old_relay : c->peers[i].beat.old_relay)
            problem_fact(err, "the relay on %s does not support %s", c->members[i].name, what);
        else if (host[0] != '\0')
            problem_fact(err, "application host \"%s\" does not support %s", host, what);
        else
            continue;
        problem_detail(err, "It runs pgmesh 0.1.");
        return problem_hint(err, "Upgrade all relays and application hosts, and run the command again.");
    }
    return true;
}

/* A member that refused the line would never agree with the others on who is a member. */
static bool everybody_reads(const struct station *s, const char *lines, struct problem *err)
{
    const struct core *c = s->core;
    uint8_t reads = roster_reads_of(&s->folder->cluster, lines);
    static const struct {
        const char *what, *why;
    } formats[] = {
        [ROSTER_READS_ADDRESSES] = {"multiple or changed addresses",
                                    "Its pgmesh version supports only one fixed PostgreSQL address."},
        [ROSTER_READS_PARAMETERS] = {"cluster-wide parameters", "It runs an older pgmesh version."},
        [ROSTER_READS_SNAPSHOT] = {"compacted rosters", "It runs a version of pgmesh that cannot read a "
                                                        "compacted roster."},
        [ROSTER_READS_REPLACEMENT] = {"replaced members",
                                      "It runs a version of pgmesh that cannot reuse a member's name."},
        [ROSTER_READS_DATA] = {"major upgrades", "It runs an older pgmesh version."},
        [ROSTER_READS_HOST_NAMES] = {"host names of members",
                                     "It runs a version of pgmesh that accepts only IP addresses."},
        [ROSTER_READS_HOSTS] = {"application hosts", "It runs an older pgmesh version."}};
    for (int i = 0; reads > 0 && !is_told(s->folder, reads) && i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        const struct peer *p = &c->peers[i];
        if (i == c->self_index || role_is_person(m->role) || m->revoked || (p->heard && p->beat.roster_reads >= reads))
            continue;
        if (is_revoked_by(lines, m->id))
            continue;
        bool unset = reads == ROSTER_READS_REPLACEMENT && strstr(lines, " waiting ") != NULL;
        problem_fact(err, p->heard ? "%s must be upgraded before this change" : "%s must be reachable for this change",
                     m->name);
        problem_detail(err, "%s may not support %s. %s", m->name,
                       unset ? "two-person approval for unsetting a parameter" : formats[reads].what,
                       p->heard ? formats[unset ? ROSTER_READS_PARAMETERS : reads].why
                                : "Its pgmesh version is unknown, because it has been unreachable since the "
                                  "local member started.");
        if (!p->heard && reads == ROSTER_READS_ADDRESSES)
            return problem_hint(err, "Start that member, or revoke it, and run the command again. If the members "
                                     "cannot reach each other at their old addresses, stop them and use \"pgmesh "
                                     "member address --offline\" (docs/guides/members.md).");
        return problem_hint(err, "%s, and run the command again.",
                            p->heard ? "Upgrade pgmesh on that member" : "Start that member, or revoke it");
    }
    return reads <= ROSTER_READS_HOSTS || is_told(s->folder, reads) ||
           hosts_read(c, formats[reads].what, err);
}

/* Looked at where an order comes in, and by no other member: what was set while the key was valid stays, also for one that hears
 * of it later. */
static bool persons_valid(const struct station *s, const char *lines, struct problem *err)
{
    char line[ROSTER_LINE_SIZE];
    struct parameter_line p;
    struct site_key_line door;
    while (text_take_line(line, sizeof line, &lines)) {
        char kind[16] = "";
        sscanf(line, "%*s %*s %15s", kind);
        bool takes_effect = strcmp(kind, "parameter") == 0;
        if (site_key_line_read(&door, line))
            p = (struct parameter_line){.who = door.who};
        else if ((!takes_effect && strcmp(kind, "waiting") != 0) || !parameter_line_read(&p, line))
            continue;
        if (takes_effect && !p.has_value && parameter_lacks_approval(&s->folder->cluster, &p)) {
            problem_fact(err, "unsetting %s requires approval by a second admin", p.is.name);
            return problem_hint(err, "This pgmesh command did not request that approval. Repeat the "
                "command with the pgmesh version that the member runs.");
        }
        /* HTTP and older commands know nothing of the list, in which the parameter would stay. */
        if (takes_effect && !p.has_value && p.who != MEMBER_NONE && parameter_is_listable(p.is.name) &&
            parameter_line_find(&s->folder->roster, PARAMETER_LIST) && !parameter_line_find(&s->folder->roster, p.is.name)) {
            problem_fact(err, "cannot unset %s in this way, because the cluster has so many parameters", p.is.name);
            return problem_hint(err, "Run \"pgmesh unset\" with the pgmesh version that the member runs.");
        }
        const struct cluster_member *who = cluster_member(&s->folder->cluster, p.who),
                                    *second = cluster_member(&s->folder->cluster, p.second);
        const struct cluster_member *expired = who && who->member.expired         ? who
                                               : second && second->member.expired ? second
                                                                                  : NULL;
        if (expired)
            return problem_fact(err, "the change was rejected, because the key of %s has expired or is not "
                "valid yet", expired->member.name);
    }
    return true;
}

bool station_admit_lines(const struct station *s, const char *lines, struct problem *err)
{
    return everybody_reads(s, lines, err) && persons_valid(s, lines, err) &&
           station_settings_check_quorum(s->core, lines, err);
}

/* ---- requests ---------------------------------------------------------------------------------------------------------- */

/* The members whose last heartbeat showed another roster.  A member shows a roster only after it has stored it. */
static json_t *members_behind(const struct core *c)
{
    json_t *behind = json_array();
    for (int i = 0; i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        if (i == c->self_index || role_is_person(m->role) || m->revoked ||
            (c->peers[i].heard && c->peers[i].beat.roster == c->roster.digest))
            continue;
        bool reachable = peer_fresh(c, i, span_ms(REACHABLE_MS + 2 * (int64_t)c->set.lease_ms));
        json_array_append_new(behind, json_pack("{s:s, s:b}", "name", m->name, "reachable", (int)reachable));
    }
    return behind;
}

static void add_space(json_t *out, const struct station *s)
{
    struct roster_gauge gauges[ROSTER_GAUGES];
    struct problem problem = {0};
    json_t *limits = json_array();
    roster_space_measure(gauges, &s->folder->roster, &s->folder->cluster);
    for (int i = 0; i < ROSTER_GAUGES; i++)
        json_array_append_new(limits, json_pack("{s:s, s:I, s:I, s:I}", "name", gauges[i].name, "used",
                                                (json_int_t)gauges[i].used, "limit", (json_int_t)gauges[i].limit,
                                                "removed", (json_int_t)gauges[i].removed));
    json_object_set_new(out, "limits", limits);
    json_object_set_new(out, "compacted", json_boolean(snapshot_exists(&s->folder->roster)));
    json_object_set_new(out, "compaction_barred",
                        everybody_reads(s, "0 0 snapshot ", &problem) ? json_null() : status_refusal(&problem));
}

/* The roster as it is; and, where asked for, the decided record with its proof, from which a new member begins. */
json_t *station_roster_answer(struct station *s, const json_t *request)
{
    struct problem problem = {0};
    char *text = malloc(ROSTER_MAX);
    json_t *out = NULL;
    if (text == NULL)
        problem_fact(&problem, "out of memory");
    else
        out = json_pack("{s:o, s:I, s:I, s:o}", "roster", json_stringn(text, roster_text(&s->folder->roster, text)),
                        "version", (json_int_t)s->folder->roster.version, "free_bytes",
                        (json_int_t)roster_space_free(&s->folder->roster, &s->folder->cluster), "behind",
                        members_behind(s->core));
    if (out != NULL) {
        add_space(out, s);
        json_object_set_new(out, "settings", station_settings_describe(s->core, s->folder, request));
    }
    if (out != NULL && json_flag(request, "record"))
        json_object_set_new(out, "record", status_certificate(&s->core->disk.decided));
    free(text);
    return out != NULL ? out : status_refusal(&problem);
}
