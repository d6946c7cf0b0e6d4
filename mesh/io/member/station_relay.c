/* station_relay.c: finds and reports the roster's lines about relays and site keys. */
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"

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

void station_tell_hosts(struct station *s, const struct roster_line *line)
{
    if (line->kind == ROSTER_RELAY)
        tell_relay(s, line);
    else if (line->kind == ROSTER_DOOR)
        tell_site_key(s, line);
}

bool station_read_relay(const struct station *s, struct relay_line *out)
{
    const struct folder *f = s->folder;
    for (int i = 0; i < f->roster.n; i++)
        if (f->roster.line[i].kind == ROSTER_RELAY && f->roster.line[i].id == f->self->member.id)
            return relay_line_read(out, f->roster.line[i].text);
    return false;
}
