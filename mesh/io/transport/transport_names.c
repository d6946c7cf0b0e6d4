/* transport_names.c: links to peers whose address is a host name.
 *
 * ZeroMQ never sees the name.  A new IP address is tried by a link of its own, beside the one that there is, and
 * replaces that only when the peer's key has answered.  A wrong address therefore costs the working one nothing. */
#include "mesh/io/transport/transport_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The state of that address of the peer, if its host is `name`. */
static struct named_link *find_named(struct transport *t, struct peer *p, int address, const char *name)
{
    if (strcmp(p->known.addresses[address].host, name) != 0)
        return NULL;
    if (p->named[address] == NULL) {
        p->named[address] = calloc(1, sizeof *p->named[address]);
        if (p->named[address] == NULL)
            return NULL;
        p->named[address]->at = p->known.addresses[address];
        t->has_names = true;
    }
    return p->named[address];
}

static void end_trial(struct transport *t, struct named_link *n)
{
    link_close(&n->trial, &t->identity);
    n->trial = (struct link){0};
    n->trial_at.host[0] = '\0';
}

void transport_name_preset(struct transport *t, member_id id, const char *name, const char *ip)
{
    struct peer *p = transport_peer_of(t, id);
    for (int i = 0; p && i < p->known.n; i++) {
        struct named_link *n = find_named(t, p, i, name);
        if (n && address_is_name(n->at.host))
            snprintf(n->at.host, sizeof n->at.host, "%s", ip);
    }
}

void transport_name_try(struct transport *t, member_id id, const char *name, const char *ip)
{
    struct peer *p = transport_peer_of(t, id);
    for (int i = 0; p && i < p->known.n; i++) {
        struct named_link *n = find_named(t, p, i, name);
        if (n == NULL || strcmp(n->trial_at.host, ip ? ip : "") == 0)
            continue;
        end_trial(t, n);
        if (ip == NULL || strcmp(n->at.host, ip) == 0)
            continue;
        n->trial_at.port = n->at.port;
        snprintf(n->trial_at.host, sizeof n->trial_at.host, "%s", ip);
    }
}

enum name_link transport_name_link(struct transport *t, member_id id, const char *name,
                                   char ip[static ADDRESS_IP_SIZE])
{
    enum name_link state = NAME_LINK_NONE;
    struct peer *p = transport_peer_of(t, id);
    ip[0] = '\0';
    for (int i = 0; p && i < p->known.n && state != NAME_LINK_UP; i++) {
        const struct named_link *n = find_named(t, p, i, name);
        if (n == NULL || instant_is_never(p->links[i].opened))
            continue;
        state = p->links[i].up ? NAME_LINK_UP : NAME_LINK_DOWN;
        snprintf(ip, ADDRESS_IP_SIZE, "%s", address_is_name(n->at.host) ? "" : n->at.host);
    }
    return state;
}

struct link *transport_trial_open(struct transport *t, struct peer *p, int address, instant now)
{
    struct named_link *n = p->named[address];
    if (n == NULL || n->trial_at.host[0] == '\0')
        return NULL;
    struct link *l = &n->trial;
    if (instant_is_never(l->opened) || l->old || link_is_stale(l, &t->identity, now))
        link_open(l, t->hub->context, &t->identity, p->curve[p->turn++ % p->n_curve], &n->trial_at, now);
    return l;
}

static void hear_trial(struct transport *t, struct peer *p, int address, instant now)
{
    struct named_link *n = p->named[address];
    if (n == NULL || n->trial.socket == NULL)
        return;
    transport_hear(t, &n->trial, now);
    if (n->trial.old || !link_is_up(&n->trial, &t->identity, now))
        return;
    link_close(&p->links[address], &t->identity);
    p->links[address] = n->trial;
    *n = (struct named_link){.at = n->trial_at};
    t->counters.rebuilt++;
}

void transport_trials_hear(struct transport *t, instant now)
{
    for (int i = 0; t->has_names && i < t->n_peers; i++)
        for (int j = 0; j < t->peers[i].known.n; j++)
            hear_trial(t, &t->peers[i], j, now);
}

void transport_names_forget(struct transport *t, struct peer *p)
{
    for (int i = 0; i < ADDRESSES_MAX; i++) {
        if (p->named[i])
            end_trial(t, p->named[i]);
        free(p->named[i]);
        p->named[i] = NULL;
    }
}
