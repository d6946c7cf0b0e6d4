/* relays.c: see relays.h. */
#include "node/hosts/client/relays.h"

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"
#include "node/hosts/client/host.h"

enum { MESSAGES_PER_TURN = 256 }; /* One busy relay must not hold up the others, or the timers. */

static const char key_refused[] =
    "the relay rejected the key in door.key; run \"pgmesh hosts join\" again with the token from \"pgmesh "
    "hosts key\"";

/* ---- the addresses of a relay's host name (address_book.h) ---- */

static struct address_entry *find_name(const struct host *h, const struct link *l)
{
    return address_book_find(h->of[l->site_key]->folder.addresses, MEMBER_NONE, l->at.host);
}

/* Connects a link as soon as there is an address to try. */
static void connect_by_name(const struct host *h, struct link *l)
{
    const struct address_entry *e = l->ip[0] || l->lost ? NULL : find_name(h, l);
    const char *ip = e ? address_entry_choose(e, "") : NULL;
    if (ip)
        link_connect(l, ip);
}

/* The relay's key has answered, so its address is tried first from now on. */
static void prefer_address(const struct host *h, const struct link *l)
{
    struct address_entry *e = find_name(h, l);
    if (e == NULL)
        return;
    address_book_set(h->of[l->site_key]->folder.addresses, e->reached, l->ip);
    e->turn = 0;
}

/* The link was given up, so the next one tries another address. */
static void leave_address(const struct host *h, const struct link *l, instant now)
{
    struct address_entry *e = find_name(h, l);
    if (e == NULL)
        return;
    e->turn++;
    if (address_entry_refresh(e, LOOKUP_SOON_MS, now))
        h->of[l->site_key]->folder.addresses->changed = true;
}

/* ---- links --------------------------------------------------------------------------------------------------------------- */

static struct link *find_link(const struct host *h, const struct host_relay *r)
{
    for (int i = 0; i < h->n_links; i++)
        if (!h->links[i]->lost && memcmp(h->links[i]->relay, r->key, KEY_SIZE) == 0 &&
            address_equal(&h->links[i]->at, &r->at))
            return h->links[i];
    return NULL;
}

/* The cluster whose key opens the relay for all that use it, now or later: the first one whose key was not refused.  Where all were, all are
 * tried anew. */
static int choose_site_key(const struct host *h, const struct host_relay *r)
{
    int any = 0;
    for (int i = h->n - 1; i >= 0; i--)
        any = followed_has_relay(h->of[i], r) ? i : any;
    for (int i = 0; i < h->n; i++)
        if (followed_has_relay(h->of[i], r) && !h->of[i]->shut_out)
            return i;
    for (int i = 0; i < h->n; i++)
        h->of[i]->shut_out = h->of[i]->shut_out && !followed_has_relay(h->of[i], r);
    return any;
}

static void tell_too_many(struct host *h)
{
    if (!h->told_too_many)
        log_event(LOG_LEVEL_WARNING, "links_full",
                  "this host can connect to at most %d relays; the remaining relays are not used", LINKS_MAX);
    h->told_too_many = true;
}

static struct link *need_link(struct host *h, const struct host_relay *r, instant now)
{
    struct link *l = find_link(h, r);
    if (!l && h->n_links == LINKS_MAX)
        tell_too_many(h);
    if (!l && h->n_links < LINKS_MAX) {
        int site_key = choose_site_key(h, r);
        l = h->links[h->n_links++] = link_open(&r->at, r->key, h->of[site_key]->site_key.secret, now);
        l->site_key = site_key;
        zpoller_add(h->poller, l->socket);
        zpoller_add(h->poller, l->events);
    }
    return l;
}

/* Who uses that link, in the order of its HELLO. */
static int users_of(const struct host *h, const struct link *l, uint16_t users[static HOST_CLUSTERS_MAX])
{
    int n = 0;
    for (int i = 0; i < h->n; i++)
        if (h->of[i]->links[0] == l || h->of[i]->links[1] == l)
            users[n++] = (uint16_t)i;
    return n;
}

static int slot_of(const struct followed *f, const struct link *l)
{
    if (f->links[0] == l)
        return 0;
    return f->links[1] == l ? 1 : CHOICE_NONE;
}

/* After any cluster has chosen: links that nobody needs go; relays are told who uses theirs by now. */
static void settle_links(struct host *h)
{
    uint16_t users[HOST_CLUSTERS_MAX];
    for (int i = 0; i < h->n_links; i++) {
        struct link *l = h->links[i];
        int n = users_of(h, l, users);
        if (n > 0) {
            if (n != l->n || memcmp(users, l->clusters, (size_t)n * sizeof users[0]) != 0)
                session_greet(&l->session);
            continue;
        }
        zpoller_remove(h->poller, l->socket);
        zpoller_remove(h->poller, l->events);
        link_close(&l);
        h->links[i--] = h->links[--h->n_links];
    }
}

void relays_choose(struct host *h, instant now)
{
    bool changed = false;
    for (int i = 0; i < h->n; i++) {
        struct followed *f = h->of[i];
        followed_leave_ignorant(f, now);
        relay_choice_drive(&f->choice, now);
        for (int slot = 0; slot < CHOICE_SLOTS; slot++) {
            int relay = f->choice.slot[slot].relay;
            struct link *l = relay == CHOICE_NONE ? NULL : need_link(h, &f->relays[relay], now);
            if (l == f->links[slot])
                continue;
            f->links[slot] = l;
            changed = true;
            followed_forget_source(f, slot, now);
        }
    }
    if (changed)
        settle_links(h);
}

/* Its clusters choose another relay, each for itself.  One that stays away is told of once, for each reason. */
static void give_up(struct host *h, struct link *l, const char *why, instant now)
{
    char at[ADDRESS_TEXT_SIZE];
    bool again = why == h->why;
    if (l->lost)
        return;

    l->lost = true;
    h->why = why;
    leave_address(h, l, now);

    for (int i = 0; i < h->n; i++) {
        int slot = slot_of(h->of[i], l);
        struct choice *c = &h->of[i]->choice;
        if (slot == CHOICE_NONE || c->slot[slot].relay == CHOICE_NONE) /* a new roster may have ended that */
            continue;
        again = again && c->relay[c->slot[slot].relay].losses > 0;
        if (why == key_refused && h->of[i]->key_refused)
            relay_choice_shut_out(c, c->slot[slot].relay, now);
        else
            relay_choice_lost(c, c->slot[slot].relay, now);
    }

    enum log_level level = why == key_refused ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO;
    log_event(again ? LOG_LEVEL_DEBUG : level, "relay_lost", "disconnected from the relay at %s: %s",
              address_print(at, &l->at), why);
}

/* For all clusters at once: while one tries the relay again another one may still hold on to the connection, and that must not keep a dead one. */
void relays_leave_silent(struct host *h, instant now)
{
    for (int i = 0; i < h->n_links; i++)
        if (session_is_silent(&h->links[i]->session, now))
            give_up(h, h->links[i], "the relay stopped responding", now);
}

/* ---- from relays ----------------------------------------------------------------------------------------------------------- */

static struct followed *find_cluster(const struct host *h, const struct link *l, const struct cluster_id *id,
                                     int *slot)
{
    for (int i = 0; i < h->n; i++) {
        if (memcmp(&h->of[i]->site_key.cluster, id, sizeof *id) != 0)
            continue;
        *slot = slot_of(h->of[i], l);
        if (*slot != CHOICE_NONE)
            return h->of[i];
    }
    return NULL;
}

/* Nobody can tell of which cluster it was to be. */
static bool on_malformed(struct host *h, const struct link *l)
{
    for (int i = 0; i < h->n; i++)
        if (slot_of(h->of[i], l) != CHOICE_NONE)
            follow_malformed(&h->of[i]->follow);
    return true;
}

static uint64_t own_digest(const struct host *h, const struct link *l)
{
    uint64_t digest = 0;
    for (int i = 0; i < l->n; i++) {
        const struct followed *f = h->of[l->clusters[i]];
        int slot = slot_of(f, l);
        const struct hosts_known known = followed_known(f, slot == CHOICE_NONE ? 0 : slot);
        digest += hosts_digest(&known);
    }
    return digest;
}

void relays_gather_evidence(struct host *h)
{
    struct address primaries[HOST_CLUSTERS_MAX];
    for (int i = 0; i < h->n; i++)
        primaries[i] = followed_primary(h->of[i]);
    reachability_ask(&h->reach, primaries, h->n);
}

static bool on_news(struct host *h, struct link *l, const uint8_t *bytes, size_t n, instant now)
{
    static struct hosts_news news;
    int slot;
    bool behind;

    if (!wire_get_hosts_news(&news, bytes, n))
        return on_malformed(h, l);
    struct followed *f = find_cluster(h, l, &news.cluster, &slot);
    if (!f)
        return true;

    member_id before = f->follow.route.primary;
    log_as(f->site_key.name, f->self.member.name);
    bool refused = followed_news(f, slot, &news, &behind, now);
    if (!instant_is_never(l->session.pinged))
        followed_note_answer(f, slot, l->session.pinged, now);

    if (behind)
        session_greet(&l->session);
    if (f->follow.route.primary != before)
        relays_gather_evidence(h);
    return refused;
}

static bool on_members(struct host *h, struct link *l, const uint8_t *bytes, size_t n, instant now)
{
    struct hosts_members m;
    int slot;
    if (!wire_get_hosts_members(&m, bytes, n))
        return on_malformed(h, l);
    struct followed *f = find_cluster(h, l, &m.cluster, &slot);
    if (!f)
        return true;

    bool knew = f->known;
    log_as(f->site_key.name, f->self.member.name);
    bool good = followed_members(f, &m, now);
    if (good && !knew) /* news that came before could not be judged */
        session_greet(&l->session);
    relays_gather_evidence(h);
    return !good;
}

/* The relay was started anew, or has other clusters in mind than we do: what it said counts no more. */
static bool on_refused(struct host *h, struct link *l, const uint8_t *bytes, size_t n, instant now)
{
    struct hosts_refused r;
    if (!wire_get_hosts_refused(&r, bytes, n))
        return on_malformed(h, l);
    if (r.why != HOSTS_REFUSAL_UNKNOWN) {
        give_up(h, l, hosts_refusal_name((enum hosts_refusal)r.why), now);
        return false;
    }
    for (int i = 0; i < h->n; i++) {
        int slot = slot_of(h->of[i], l);
        if (slot != CHOICE_NONE)
            followed_forget_source(h->of[i], slot, now);
    }
    session_greet(&l->session);
    return false;
}

static bool on_pong(struct host *h, struct link *l, const uint8_t *bytes, size_t n, instant now)
{
    struct hosts_pong pong;
    if (!wire_get_hosts_pong(&pong, bytes, n))
        return on_malformed(h, l);
    session_pong(&l->session, pong.digest, own_digest(h, l), now);
    for (int i = 0; i < h->n && !instant_is_never(l->session.pinged); i++) {
        int slot = slot_of(h->of[i], l);
        if (slot != CHOICE_NONE)
            followed_note_answer(h->of[i], slot, l->session.pinged, now);
    }
    return false;
}

static void on_message(struct host *h, struct link *l, const uint8_t *bytes, size_t n, instant now)
{
    bool refused = true;

    /* Even a message that is rejected below shows that the relay is reachable. */
    prefer_address(h, l);
    for (int i = 0; i < h->n; i++) {
        int slot = slot_of(h->of[i], l);
        if (slot != CHOICE_NONE)
            relay_choice_heard(&h->of[i]->choice, h->of[i]->choice.slot[slot].relay, now);
    }

    switch (hosts_kind(bytes, n)) {
    case HOSTS_NEWS: refused = on_news(h, l, bytes, n, now); break;
    case HOSTS_PONG: refused = on_pong(h, l, bytes, n, now); break;
    case HOSTS_MEMBERS: refused = on_members(h, l, bytes, n, now); break;
    case HOSTS_REFUSED: refused = on_refused(h, l, bytes, n, now); break;
    case HOSTS_HELLO:
    case HOSTS_PING:
    case HOSTS_KIND_END: on_malformed(h, l);
    }
    log_as(NULL, NULL);

    if (!session_message(&l->session, refused, now))
        give_up(h, l, "the relay sent too many messages, or invalid ones", now);
}

bool relays_take_messages(struct host *h)
{
    bool more = false;
    for (int i = 0; i < h->n_links; i++) {
        struct link *l = h->links[i];
        zmq_msg_t message;
        int taken = 0;
        for (; taken < MESSAGES_PER_TURN && link_receive(l, &message); taken++) {
            on_message(h, l, zmq_msg_data(&message), zmq_msg_size(&message), clock_now());
            zmq_msg_close(&message);
        }
        more = more || taken == MESSAGES_PER_TURN;

        enum link_fate fate = link_fate(l);
        if (fate == LINK_SHUT_OUT)
            h->of[l->site_key]->shut_out = h->of[l->site_key]->key_refused = true;
        if (fate != LINK_HOLDS)
            give_up(h, l, fate == LINK_SHUT_OUT ? key_refused : "the connection was refused or reset",
                    clock_now());
    }
    return more;
}

/* ---- to relays ------------------------------------------------------------------------------------------------------------- */

/* The relay of slot 0, unless the other one alone is there. */
static bool is_first(const struct followed *f, int slot)
{
    bool up = f->choice.slot[slot].state == CHOICE_UP, other = f->choice.slot[1 - slot].state == CHOICE_UP;
    return up == other ? slot == 0 : up;
}

/* Who is asked first changes with what links there are: both relays are told. */
static void settle_first(struct host *h)
{
    for (int i = 0; i < h->n; i++) {
        struct followed *f = h->of[i];
        bool first = is_first(f, 0);
        if (first == f->first_is_0)
            continue;
        f->first_is_0 = first;
        for (int slot = 0; slot < CHOICE_SLOTS; slot++)
            if (f->links[slot])
                session_greet(&f->links[slot]->session);
    }
}

static void say_hello(struct host *h, struct link *l)
{
    static struct hosts_hello hello;
    const struct followed *first;
    l->n = users_of(h, l, l->clusters);
    if (l->n == 0)
        return;

    first = h->of[l->clusters[0]];
    hello.reads = HOSTS_VERSION;
    snprintf(hello.name, sizeof hello.name, "%s", first->self.member.name);
    snprintf(hello.site, sizeof hello.site, "%s", first->site_key.site);
    hello.n = (uint16_t)l->n;

    for (int i = 0; i < l->n; i++) {
        const struct followed *f = h->of[l->clusters[i]];
        hello.known[i] = followed_known(f, slot_of(f, l));
        hello.known[i].first = is_first(f, slot_of(f, l));
        site_key_proof(hello.known[i].proof, &f->site_key.cluster, f->site_key.secret, l->relay);
    }
    link_send(l, h->out, wire_put_hosts_hello(h->out, &hello));
}

static void send_ping(struct host *h, struct link *l)
{
    static struct hosts_ping p;
    p.n = (uint16_t)l->n;
    for (int i = 0; i < l->n; i++)
        p.evidence[i] = followed_evidence(h->of[l->clusters[i]]);

    /* A PING has room for one outage, so the clusters take turns. */
    p.outage_cluster = 0;
    p.outage_term = p.outage_ms = 0;
    for (int i = 0; i < l->n && p.outage_term == 0; i++) {
        l->outage_turn = (uint16_t)((l->outage_turn + 1) % l->n);
        followed_add_outage(h->of[l->clusters[l->outage_turn]], l->outage_turn, &p);
    }

    link_send(l, h->out, wire_put_hosts_ping(h->out, &p));
}

void relays_drive_sessions(struct host *h, instant now)
{
    for (int i = 0; i < h->n_links; i++)
        connect_by_name(h, h->links[i]);
    settle_first(h);

    for (int i = 0; i < h->n_links; i++) {
        struct link *l = h->links[i];
        if (session_hello_due(&l->session, now))
            say_hello(h, l);
        if (session_ping_due(&l->session, now))
            send_ping(h, l);
    }
}

void relays_report_evidence(struct host *h)
{
    for (int i = 0; i < h->n_links; i++)
        session_evidence_changed(&h->links[i]->session);
}
