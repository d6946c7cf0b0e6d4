/* status_host.c: see status_host.h. */
#include "mesh/cli/common/status_host.h"

#include <string.h>

#include "mesh/io/config/config_port.h"
#include "mesh/io/system/json_fields.h"

bool status_host_is(const struct view *v)
{
    return json_is_object(FIELD(v->json, host));
}

static void print_primary(struct output *o, const struct view *v)
{
    const struct view_member *m = view_find(v, v->primary);
    if (m == NULL)
        output_tone(o, TONE_WARN, 2, "cluster %s · waiting for a relay to send the member list", v->cluster);
    else
        output_tone(o, v->serving ? TONE_GOOD : TONE_BAD, 2, "cluster %s · term %llu · primary %s (%s) · %s",
                    v->cluster, v->term, m->name, m->site,
                    v->serving ? FIELD_TEXT(m->json, pg_address) : "not confirmed to accept writes");
}

const char *status_host_line(const struct view *v)
{
    return text(
        "Get the current token with \"pgmesh hosts key --site %s\", and join again from this host with "
        "that token.",
        FIELD_TEXT(FIELD(v->json, host), site));
}

static void print_relays(struct output *o, const json_t *relays)
{
    json_t *one;
    size_t i;
    if (json_array_size(relays) == 0)
        output_field(o, "relays", "no relay is connected");
    json_array_foreach((json_t *)relays, i, one)
        output_field(o, i == 0 ? "relays" : "", "%s (%s) · %s", FIELD_TEXT(one, address),
                     FIELD_TEXT(one, site), FIELD_TEXT(one, state));
}

/* An agent of version 0.2 does not ask the members. */
static void print_members(struct output *o, const json_t *answering)
{
    const char *names = "";
    json_t *one;
    size_t i;
    json_array_foreach((json_t *)answering, i, one)
        names = text("%s%s%s", names, i ? ", " : "", json_string_value(one));
    if (answering != NULL)
        output_field(o, "members", "%s",
                     *names
                         ? text("%s can be asked without a relay", names)
                         : "none answers this host, so new sessions depend on a relay; check UDP port 7400");
}

static void print_freshness(struct output *o, const json_t *port)
{
    long long unknown_ms = FIELD_NUMBER(port, freshness_unknown_ms, 0);
    long long limit_ms = FIELD_NUMBER(port, max_staleness_ms, 0);
    if (unknown_ms == 0)
        return;

    if (limit_ms == 0)
        output_field(o, "reads", "freshness unknown for %s; new readers are still accepted",
                     text_duration(unknown_ms));
    else
        output_field(o, "reads", "freshness unknown for %s; new readers are refused after %s",
                     text_duration(unknown_ms), text_duration(limit_ms));
}

static void print_local_port(struct output *o, const json_t *port)
{
    long long primary = FIELD_NUMBER(port, port, 0), replicas = FIELD_NUMBER(port, replicas_port, 0);
    if (!json_is_object(port))
        return;
    if (!FIELD_FLAG(port, listening)) {
        output_field(o, "port", "NOT LISTENING: %s",
                     *FIELD_TEXT(port, error) ? FIELD_TEXT(port, error) : "starting");
        return;
    }
    output_field(o, "port", "%s%s%s · connections: %lld open, %lld waiting, %lld reset",
                 FIELD_TEXT(port, listen), primary ? text(" · %lld to the primary", primary) : "",
                 replicas ? text(" · %lld to standbys", replicas) : "", FIELD_NUMBER(port, connections, 0),
                 FIELD_NUMBER(port, waiting, 0), FIELD_NUMBER(port, resets, 0));
    if (strchr(FIELD_TEXT(port, listen), '/') != NULL)
        output_field(o, "", "%s", CONFIG_PORT_SOCKET_WARNING);
    if (replicas)
        print_freshness(o, port);
    if (FIELD_NUMBER(port, outage_term, 0) > 0)
        output_field(o, "outage", "%s before term %lld", text_duration(FIELD_NUMBER(port, outage_ms, 0)),
                     FIELD_NUMBER(port, outage_term, 0));
}

static const char *describe_contact(const char *contact)
{
    if (strcmp(contact, WORD(contact, connected)) == 0)
        return "are connected to the primary";
    if (strcmp(contact, WORD(contact, connecting)) == 0)
        return "are trying to connect to the primary";
    if (strcmp(contact, WORD(contact, stalled)) == 0)
        return "are waiting: the primary's host does not acknowledge their packets";
    return "have no connection to the primary";
}

void status_host_print(struct output *o, const struct view *v)
{
    const json_t *host = FIELD(v->json, host);
    const char *contact = FIELD_TEXT(host, contact), *pooler = FIELD_TEXT(host, pooler);

    print_primary(o, v);
    output_field(o, "host", "%s, in site %s; not a member", v->self, FIELD_TEXT(host, site));
    output_field(o, "state", "applications here %s", describe_contact(contact));

    if (strcmp(pooler, WORD(pooler, none)) != 0)
        output_field(o, "pooler", "%s",
                     strcmp(pooler, WORD(pooler, held)) == 0 ? "PgBouncer is paused"
                                                             : "PgBouncer is not paused");
    print_local_port(o, FIELD(host, local_port));

    if (FIELD_FLAG(host, key_refused))
        output_field(o, "key", "REFUSED by relays. %s", status_host_line(v));
    print_relays(o, FIELD(host, relays));
    print_members(o, FIELD(host, members_answering));
}
