/* station_names.c: keeps the IP addresses behind the members' host names current.
 *
 * A name only says where to try.  A link moves when the peer's key answers at the new address, and PostgreSQL is
 * given the address that the member states in its signed heartbeat.  While all links work, no peer's name is looked
 * up. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/own_address.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/log.h"

#include <string.h>

enum {
    TEND_MS = 100,
    OWN_MS = 500,          /* between two checks that the host still has the stated address */
    LOOKUP_SOON_MS = 2000, /* while something waits for the answer */
    LOOKUP_SELDOM_MS = 10000,
    TURN_MS = 3000,     /* an address is tried for so long before the next one */
    TURNS_WHILE_UP = 10 /* beside a working link, the stated address is tried in one of so many turns */
};

static void restart_turns(struct address_entry *e, instant now)
{
    e->turn = 0;
    e->turn_began = now;
}

static void log_statement(const struct cluster_member *m, const struct address_entry *e)
{
    log_event(LOG_LEVEL_INFO, "address_stated", "%s reports that its host name \"%s\" has the address %s",
              m->member.name, e->name, e->stated);
}

static void state_addresses(struct station *s, instant now)
{
    char text[OWN_ADDRESSES_SIZE];
    address_book_state(s->folder->addresses, s->folder->self->member.id, text, sizeof text);
    if (strcmp(text, s->core->addresses) != 0)
        station_take_event(s, &(struct event){.kind = EVENT_ADDRESSES, .now = now, .addresses = text});
}

static void warn_unstated(const struct cluster_member *self, struct address_entry *e)
{
    struct problem p = {0};
    bool in_mesh = false;
    for (int i = 0; i < self->n_mesh; i++)
        in_mesh = in_mesh || strcmp(self->mesh[i].host, e->name) == 0;
    if (e->warned || e->stated[0] || !e->answered || in_mesh || !address_any_name(self->mesh, self->n_mesh))
        return;
    e->warned = true;
    problem_fact(&p, "host name \"%s\" resolves to %s, which is not a network address of this host", e->name,
                 e->found.of[0]);
    problem_detail(&p, "Other members cannot replicate from %s until the name resolves to this host.",
                   self->member.name);
    problem_hint(&p, "Correct the DNS or /etc/hosts entry, or set an IP address for pg= with \"pgmesh "
                     "member address\".");
    log_problem(LOG_LEVEL_WARNING, "address_foreign", &p);
}

/* True if the name server's answer is new and has to stand in for a statement. */
static bool refresh_entry(struct station *s, const struct cluster_member *m, struct address_entry *e,
                          int every_ms, instant now)
{
    bool news = address_entry_refresh(e, every_ms, now);
    if (!news || e->stated[0] || address_any_name(m->mesh, m->n_mesh))
        return false;
    return s->folder->addresses->changed = true;
}

/* These two return true if PostgreSQL's addresses may have changed. */
static bool tend_own(struct station *s, struct address_entry *e, instant now)
{
    const struct folder *f = s->folder;
    int every_ms = 0;
    if (!e->settled)
        every_ms = e->stated[0] || e->found.n ? LOOKUP_SELDOM_MS : LOOKUP_SOON_MS;

    bool waited = e->lookup != NULL, news = refresh_entry(s, f->self, e, every_ms, now);
    if (!station_is_due(&e->turn_began, OWN_MS, now) && !(waited && e->lookup == NULL))
        return news;

    if (own_address_choose(f, e)) {
        log_statement(f->self, e);
        return true;
    }
    warn_unstated(f->self, e);
    return news;
}

static bool hear_statement(struct station *s, const struct cluster_member *m, struct address_entry *e,
                           instant now)
{
    char ip[ADDRESS_IP_SIZE];
    int i = member_index(s->core, e->member);
    if (i < 0 || !s->core->peers[i].heard ||
        !address_statement_read(s->core->peers[i].beat.addresses, e->name, ip) ||
        !address_book_set(s->folder->addresses, e->stated, ip))
        return false;
    log_statement(m, e);
    restart_turns(e, now);
    return true;
}

static bool tend_peer(struct station *s, const struct cluster_member *m, struct address_entry *e, instant now)
{
    char ip[ADDRESS_IP_SIZE];
    bool news = hear_statement(s, m, e, now);
    enum name_link link = transport_name_link(s->transport, e->member, e->name, ip);
    if (link == NAME_LINK_UP && address_book_set(s->folder->addresses, e->reached, ip)) {
        log_event(LOG_LEVEL_INFO, "address_reached", "connected to member %s at address %s", m->member.name,
                  ip);
        restart_turns(e, now);
    }
    e->turn += station_is_due(&e->turn_began, TURN_MS, now);
    /* An address from the name server may be a proxy that passes the handshake on and later cuts the link.  The
     * stated one is therefore preferred even to a link that works. */
    const char *trial = NULL;
    if (link == NAME_LINK_DOWN)
        trial = address_entry_choose(e, ip);
    else if (link == NAME_LINK_UP && e->stated[0] && e->turn % TURNS_WHILE_UP == 0)
        trial = e->stated;
    transport_name_try(s->transport, e->member, e->name, trial);

    bool stands_in = !e->stated[0] && !address_any_name(m->mesh, m->n_mesh) &&
                     s->folder->self->member.role != ROLE_WITNESS;
    int every_ms = 0;
    if (link == NAME_LINK_DOWN || (stands_in && e->found.n == 0))
        every_ms = LOOKUP_SOON_MS;
    else if (stands_in)
        every_ms = LOOKUP_SELDOM_MS;
    return refresh_entry(s, m, e, every_ms, now) || news;
}

void station_names_start(struct station *s)
{
    const struct folder *f = s->folder;
    s->names_at = instant_never();
    s->names_roster = f->roster.digest;
    for (const struct address_entry *e = f->addresses ? f->addresses->first : NULL; e; e = e->next)
        if (e->reached[0])
            transport_name_preset(s->transport, e->member, e->name, e->reached);
}

void station_tend_names(struct station *s, instant now)
{
    const struct folder *f = s->folder;
    bool news = false;
    if (s->names_roster != f->roster.digest)
        address_book_use_all(f->addresses, &f->cluster);
    s->names_roster = f->roster.digest;
    if (f->addresses == NULL || f->addresses->n == 0 || !station_is_due(&s->names_at, TEND_MS, now))
        return;

    for (struct address_entry *e = f->addresses->first; e; e = e->next) {
        const struct cluster_member *m = cluster_member(&f->cluster, e->member);
        if (e->used && m && !m->member.revoked)
            news = (m == f->self ? tend_own(s, e, now) : tend_peer(s, m, e, now)) || news;
    }

    address_book_save(f->addresses, now);
    if (news && s->hand.roster)
        s->hand.roster(s->hand.arg);
    state_addresses(s, now);
}
