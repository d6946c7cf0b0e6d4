/* control.c: the answers at the control socket.  The fields are a member's (mesh/io/status/status.c), as far as a host knows them. */
#include "node/hosts/client/cluster.h"

#include "mesh/io/system/json.h"

#include <string.h>

static json_t *name_json(const struct followed *f, member_id id)
{
    return id == MEMBER_NONE ? json_null() : json_string(cluster_member_name(&f->folder.cluster, id));
}

/* Who confirms the primary now: "relay", "members", or NULL. */
static const char *find_news_source(const struct followed *f, instant now)
{
    for (int slot = 0; slot < FOLLOW_SOURCES; slot++)
        if (followed_is_confirmed(f, slot, now) && f->follow.service[slot].ready)
            return slot == FOLLOW_MEMBERS ? "members" : "relay";
    return NULL;
}

static json_t *answering_json(const struct followed *f, instant now)
{
    json_t *list = json_array();
    for (int i = 0; f->known && i < f->folder.cluster.n; i++)
        if (members_is_answering(f->members, f->folder.cluster.members[i].member.id, now))
            json_array_append_new(list, json_string(f->folder.cluster.members[i].member.name));
    return list;
}

static bool takes_readers(const struct followed *f, member_id id)
{
    for (int i = 0; i < f->follow.route.n_replicas; i++)
        if (f->follow.route.replicas[i] == id)
            return true;
    return false;
}

static json_t *member_json(const struct followed *f, const struct cluster_member *m, bool serves)
{
    char at[ADDRESS_TEXT_SIZE];
    bool primary = m->member.id == f->follow.record.primary,
         heard = primary ? serves : takes_readers(f, m->member.id);
    const char *state = heard ? "up" : "unknown";
    if (m->member.revoked)
        state = "revoked";

    json_t *out =
        json_pack("{s:i, s:s, s:s, s:s, s:s, s:b, s:b}", "id", (int)m->member.id, "name", m->member.name,
                  "role", cluster_role_name(m->member.role), "site", m->member.site, "state", state, "ready",
                  (int)(primary && serves), "streaming", (int)(!primary && heard));
    json_object_set_new(out, "region", json_string(regions_find(&f->folder.cluster.regions, m->member.site)));
    if (m->n_pg)
        json_object_set_new(out, "pg_address",
                            json_string(address_print(at, m->has_app ? &m->app : &m->pg[0])));
    return out;
}

static json_t *relays_json(const struct followed *f)
{
    static const char *const states[] = {"none", "opening", "up"};
    char at[ADDRESS_TEXT_SIZE];
    json_t *list = json_array();
    for (int i = 0; i < CHOICE_SLOTS; i++) {
        const struct choice_slot *s = &f->choice.slot[i];
        if (s->relay != CHOICE_NONE)
            json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "address",
                                                  address_print(at, &f->relays[s->relay].at), "site",
                                                  f->relays[s->relay].site, "state", states[s->state]));
    }
    return list;
}

static json_t *refused_json(const struct followed *f)
{
    json_t *out = json_object();
    for (int i = 1; i < FOLLOW_REFUSAL_COUNT; i++)
        json_object_set_new(out, follow_refusal_name((enum follow_refusal)i),
                            json_integer((json_int_t)f->follow.refused[i]));
    return out;
}

static json_t *describe_cluster(const struct followed *f, instant now)
{
    static const char *const contacts[] = {"none", "connected", "connecting", "stalled"};
    static const char *const poolers[] = {"none", "open", "held"};
    char id[2 * CLUSTER_ID_SIZE + 1];
    const struct record *r = &f->follow.record;
    const struct routing *route = &f->follow.route;
    const char *source = find_news_source(f, now);
    bool serves = source != NULL;

    json_t *members = json_array(), *replicas = json_array();
    for (int i = 0; f->known && i < f->folder.cluster.n; i++)
        if (!role_is_person(f->folder.cluster.members[i].member.role))
            json_array_append_new(members, member_json(f, &f->folder.cluster.members[i], serves));
    for (int i = 0; i < route->n_replicas; i++)
        json_array_append_new(replicas, name_json(f, route->replicas[i]));

    hex_put(id, f->site_key.cluster.b, CLUSTER_ID_SIZE);
    json_t *out = json_pack("{s:s, s:s, s:s, s:I, s:o, s:b, s:b, s:o}", "cluster", f->site_key.name,
                            "cluster_id", id, "self", f->self.member.name, "term", (json_int_t)r->term,
                            "primary", name_json(f, r->primary), "paused", (int)r->paused, "healthy",
                            (int)serves, "members", members);
    json_object_set_new(out, "route",
                        json_pack("{s:I, s:o, s:o, s:o}", "term", (json_int_t)route->term, "primary",
                                  name_json(f, route->primary), "successor", name_json(f, route->successor),
                                  "replicas", replicas));

    json_t *host = json_pack("{s:s, s:s, s:s, s:b, s:o, s:o}", "site", f->site_key.site, "contact",
                             contacts[f->contact], "pooler", poolers[routes_pooler(f->routes)], "key_refused",
                             (int)f->key_refused, "relays", relays_json(f), "refused", refused_json(f));
    json_object_set_new(host, "region",
                        json_string(regions_find(&f->folder.cluster.regions, f->site_key.site)));
    json_object_set_new(host, "news_from", json_text_or_null(source));
    json_object_set_new(host, "members_answering", answering_json(f, now));
    json_object_set_new(host, "local_port", local_port_status(f->port));
    json_object_set_new(out, "host", host);
    json_object_set_new(out, "near", json_boolean(f->folder.cluster.regions.near));
    return out;
}

json_t *control_answer_host(const struct followed *f, const json_t *request, instant now)
{
    const char *command = json_text(request, "command");
    if (strcmp(command, "status") == 0)
        return describe_cluster(f, now);
    return json_pack("{s:s, s:s}", "error", "this request is not supported on an application host", "hint",
                     "Run this command on a member. Only \"pgmesh where\" and \"pgmesh status\" work here.");
}
