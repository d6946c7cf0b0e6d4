/* station_hosts.c: the member's part for application hosts: the relay beside it, as the roster says it (roster_site_keys.h). */
#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/status_text.h"

#include <string.h>

/* A relay reports every second, and one of version 0.2 every five. */
enum { SILENT_MS = 4000, OLD_SILENT_MS = 15000 };

/* ---- our own relay ------------------------------------------------------------------------------------------------------- */

bool station_read_relay(const struct station *s, struct relay_line *out)
{
    const struct folder *f = s->folder;
    for (int i = 0; i < f->roster.n; i++)
        if (f->roster.line[i].kind == ROSTER_RELAY && f->roster.line[i].id == f->self->member.id)
            return relay_line_read(out, f->roster.line[i].text);
    return false;
}

/* `named`: the member has a host name itself, so that everybody who reads the roster understands one. */
static bool read_request(const json_t *request, bool named, bool *listens, struct address *at,
                         uint8_t key[static KEY_SIZE], struct problem *err)
{
    const char *listen = json_text(request, "listen"), *hex = json_text(request, "key");
    int bad;
    *listens = !json_is_null(json_object_get(request, "listen"));
    if (!*listens)
        return true;
    if (!address_parse(at, listen, strlen(listen), !named))
        return problem_fact(err, "invalid relay address \"%s\"", listen) ||
               problem_hint(err, "The format is ADDRESS:PORT, with a numeric address.");
    const char *why = address_unusable(at, 1, &bad);
    if (why != NULL)
        return problem_fact(err, "%s %s", listen, why) ||
               problem_hint(err, "Specify the address at which application hosts reach this host.");
    return hex_get(key, KEY_SIZE, hex, strlen(hex)) || problem_fact(err, "the relay's key is invalid");
}

/* Signs the line that the request asks for.  Returns false if the request is refused, or if the roster already says so. */
static bool sign_relay(const struct station *s, const json_t *request,
                       char signed_line[static ROSTER_LINE_SIZE], struct problem *err)
{
    const struct folder *f = s->folder;
    struct relay_line known = {.listens = false};
    struct address at;
    uint8_t key[KEY_SIZE] = {0};
    bool listens;

    if (!relay_is_allowed(f->self)) {
        problem_fact(err, "%s is a database server and cannot run a relay for application hosts",
                     f->self->member.name);
        return problem_hint(
            err, "Run the relay on a witness, an observer, or a database server whose address is a host "
                 "name.");
    }

    if (!read_request(request, address_any_name(f->self->mesh, f->self->n_mesh), &listens, &at, key, err))
        return false;

    station_read_relay(s, &known);
    bool same = known.listens == listens &&
                (!listens || (address_equal(&known.at, &at) && memcmp(known.key, key, KEY_SIZE) == 0));
    if (!same)
        relay_sign(signed_line, &f->cluster, &f->roster, f->self->member.id, listens ? &at : NULL, key,
                   &f->key);
    return !same;
}

static json_t *answer_relay(const struct station *s, const json_t *request, const struct problem *problem)
{
    if (problem->fact[0] != '\0')
        return status_refusal(problem);
    return json_pack("{s:s, s:O?}", "relay", s->folder->self->member.name, "listen",
                     json_object_get(request, "listen"));
}

static bool begin_relay(struct errand *e)
{
    char line[ROSTER_LINE_SIZE];
    return sign_relay(e->owner, e->request, line, &e->problem) &&
           station_begin_change(e, line, "this member's relay entry");
}

static void end_relay(struct errand *e)
{
    station_adopt_change(e);
    e->answer = answer_relay(e->owner, e->request, &e->problem);
}

static const struct errand_kind CHANGE_RELAY = {CONTROL_CLIENTS_MAX, begin_relay, station_store_change,
                                                end_relay};

/* A relay that changes nothing does not wait for the disk. */
json_t *station_relay_answer(struct station *s, control_client client, const json_t *request)
{
    char line[ROSTER_LINE_SIZE];
    struct problem problem = {0};
    if (errands_count(&s->errands, &CHANGE_RELAY) == 0 && !sign_relay(s, request, line, &problem))
        return answer_relay(s, request, &problem);
    errands_add_request(&s->errands, &CHANGE_RELAY, s->control, client, request);
    return NULL;
}

/* ---- its hosts, summed by site ------------------------------------------------------------------------------------------- */

static void tell_core(struct station *s, const struct host_sites *hosts, instant now)
{
    station_take_event(s, &(struct event){.kind = EVENT_HOSTS, .now = now, .hosts = hosts});
}

static bool has_relay(const struct station *s)
{
    struct relay_line relay;
    return station_read_relay(s, &relay) && relay.listens;
}

/* The relay is judged again and again, because the roster may list it or withdraw it while it is silent. */
void station_tend_hosts(struct station *s, instant now)
{
    bool first = instant_is_never(s->hosts_until);
    if (!first && !instant_due_any(now, s->hosts_until))
        return;
    s->hosts_until = instant_add(now, span_ms(SILENT_MS));
    if (first)
        return;
    const struct host_sites *told = &s->core->hosts;
    const struct host_sites none = {.relay = {.n = has_relay(s), .of = {{.silent = true}}}};
    if (none.relay.n > 0 && !(told->relay.n > 0 && told->relay.of[0].silent))
        log_event(LOG_LEVEL_WARNING, "relay_silent", "the relay of this member does not report");
    if (none.relay.n > 0 || told->relay.n > 0)
        tell_core(s, &none, now);
}

static bool read_count(const json_t *one, const char *name, uint32_t *count)
{
    long long n = json_number(one, name, 0);
    *count = (uint32_t)n;
    return n >= 0 && n <= UINT32_MAX;
}

static bool read_site(struct host_site *out, const json_t *one)
{
    const char *site = json_text(one, "site");
    snprintf(out->site, sizeof out->site, "%.31s", site);
    return cluster_name_valid(site) && read_count(one, "up", &out->up) &&
           read_count(one, "connected", &out->connected) && read_count(one, "stalled", &out->stalled) &&
           read_count(one, "connecting", &out->connecting) && read_count(one, "poolers", &out->poolers) &&
           read_count(one, "holding", &out->holding);
}

/* Names go into heartbeats, which the others refuse if one has a control character or half of a character. */
static void read_names(char out[static TEXT_SIZE], const char *name)
{
    snprintf(out, TEXT_SIZE, "%s", name);
    for (; *out != '\0'; out++)
        if (*out < ' ' || *out > '~')
            *out = '?';
}

json_t *station_hosts_answer(struct station *s, const json_t *request, instant now)
{
    struct host_sites hosts = {.n = 0};
    const json_t *sites = json_object_get(request, "sites");
    size_t i;
    json_t *one;

    if (!json_is_array(sites) || json_array_size(sites) > HOST_SITES_MAX)
        return json_pack("{s:s}", "error", "\"sites\" must be a list of at most 8 sites");
    json_array_foreach((json_t *)sites, i, one) {
        if (!read_site(&hosts.of[hosts.n++], one))
            return json_pack("{s:s}", "error",
                             "each entry in \"sites\" must have a site name and host counts");
    }

    if (read_count(request, "outage_ms", &hosts.outage_ms) && hosts.outage_ms != EVIDENCE_NEVER)
        hosts.outage_term = (uint64_t)json_number(request, "outage_term", 0);

    /* A relay of an older release shows by the fields that it omits. */
    hosts.old_relay = json_object_get(request, "old_host") == NULL;
    read_names(hosts.old_host, json_text(request, "old_host"));

    struct relay_report *relay = &hosts.relay.of[hosts.relay.n++];
    if (!read_count(request, "lost", &relay->lost))
        relay->lost = 0;
    read_names(relay->lost_names, json_text(request, "lost_names"));
    read_names(relay->open_names, json_text(request, "open_names"));

    s->hosts_until = instant_add(now, span_ms(json_object_get(request, "lost") ? SILENT_MS : OLD_SILENT_MS));
    tell_core(s, &hosts, now);
    return json_pack("{s:i}", "sites", (int)hosts.n);
}
