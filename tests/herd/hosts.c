/* hosts.c: application hosts (herd.h): what their daemon does, and what none of them may ever believe. */
#include "tests/herd/herd.h"

#include <stdlib.h>
#include <string.h>

struct app *apps;
uint32_t n_apps;

/* ---- what must hold ---------------------------------------------------------------------------------------------- */

static bool anybody_lies(void)
{
    for (int i = 0; i < n_stations; i++)
        if (stations[i].temper == LIES)
            return true;
    return false;
}

static void check(const struct app *a, uint64_t term_before, uint64_t routed_before)
{
    const struct follow *f = &a->follow;
    unsigned who = (unsigned)(a - apps);
    if (f->record.term < term_before || f->route.term < routed_before)
        broken("host %u goes back to a lower term", who);
    if (!truth_holds(f->record.term, f->record.primary))
        broken("host %u believes that %d is primary of term %d", who, f->record.primary, (int)f->record.term);
    if (f->route.term != 0 && !truth_holds(f->route.term, f->route.primary))
        broken("host %u sends its applications to a false primary", who);
    if (f->route.term > truth.ready_term && !anybody_lies())
        broken("host %u sends its applications to a primary that is not ready", who);
}

/* ---- sending ------------------------------------------------------------------------------------------------------- */

static void post(struct app *a, int slot, const uint8_t *bytes, size_t n, bool opens)
{
    struct host_link *l = &a->link[slot];
    const struct station *s = &stations[l->relay];
    uint32_t who = (uint32_t)(a - apps);
    ns_t way = a->site == s->site ? US(200) : MS(5);
    a->bytes_out += n;
    send_over(&l->last, a->site, s->site, opens ? 4 * way : 0, TO_RELAY, (uint32_t)l->relay,
              connection_name(who, slot, l->opened), payload_make(bytes, n));
}

static void say_hello(struct app *a, int slot)
{
    static struct hosts_hello h;
    static uint8_t bytes[HOSTS_MESSAGE_MAX];
    h = (struct hosts_hello){.reads = HOSTS_VERSION, .site = {(char)('a' + a->site)}, .n = 1};
    h.known[0] = follow_known(&a->follow, slot);
    post(a, slot, bytes, wire_put_hosts_hello(bytes, &h), h.known[0].counter == 0);
}

static void say_ping(struct app *a, int slot)
{
    static struct hosts_ping p = {.n = 1};
    uint8_t bytes[64];
    p.evidence[0] = host_evidence(CONTACT_CONNECTED, POOLER_NONE);
    post(a, slot, bytes, wire_put_hosts_ping(bytes, &p), false);
}

/* ---- links --------------------------------------------------------------------------------------------------------- */

static void link_follow_choice(struct app *a, int slot)
{
    struct host_link *l = &a->link[slot];
    int want = a->choice.slot[slot].relay;
    uint32_t who = (uint32_t)(a - apps);
    if (l->relay == want)
        return;
    if (l->relay >= 0) {
        at(now + MS(5), CLOSED, (uint32_t)l->relay, connection_name(who, slot, l->opened), NULL);
        l->replaces |= !stations[l->relay].up || stations[l->relay].temper != HONEST;
    }
    l->relay = want;
    l->opened++;
    follow_relay_lost(&a->follow, slot);
    session_start(&l->session, instant_now());
}

static void drive(struct app *a)
{
    instant i = instant_now();
    relay_choice_drive(&a->choice, i);
    instant due = relay_choice_deadline(&a->choice, i);
    for (int slot = 0; slot < CHOICE_SLOTS; slot++) {
        struct host_link *l = &a->link[slot];
        link_follow_choice(a, slot);
        if (l->relay < 0)
            continue;
        if (session_hello_due(&l->session, i))
            say_hello(a, slot);
        if (session_ping_due(&l->session, i))
            say_ping(a, slot);
        due = instant_min(due, session_deadline(&l->session));
    }
    ns_t next = due.boot_ns > now + MS(1) ? due.boot_ns : now + MS(1);
    if (a->wake <= now || next < a->wake) {
        a->wake = next;
        at(next, WAKE_HOST, (uint32_t)(a - apps), 0, NULL);
    }
}

void host_wake(uint32_t who)
{
    if (apps[who].up && apps[who].wake == now)
        drive(&apps[who]);
}

/* ---- receiving ------------------------------------------------------------------------------------------------------ */

/* Was it refused? */
static bool news_take(struct app *a, int slot, const struct payload *p)
{
    static struct hosts_news news;
    uint64_t term = a->follow.record.term, routed = a->follow.route.term;
    if (!wire_get_hosts_news(&news, p->bytes, p->n)) {
        follow_malformed(&a->follow);
        return true;
    }
    struct follow_outcome out = follow_news(&a->follow, slot, &news);
    check(a, term, routed);
    if (out.behind)
        session_greet(&a->link[slot].session);
    for (uint64_t t = routed + 1; t <= a->follow.route.term && t < TERMS + 2; t++)
        a->knew[t] = now;
    return out.refusal != FOLLOW_REFUSAL_NONE;
}

void host_take(uint32_t who, uint64_t connection, struct payload *p)
{
    struct app *a = &apps[who];
    int slot = connection_slot(connection);
    struct host_link *l = &a->link[slot];
    struct hosts_pong pong;
    struct hosts_refused no;
    bool refused = false;
    if (!a->up || l->relay < 0 || connection != connection_name(who, slot, l->opened))
        return;
    enum hosts_kind kind = hosts_kind(p->bytes, p->n);
    if (kind == HOSTS_PONG && wire_get_hosts_pong(&pong, p->bytes, p->n)) {
        struct hosts_known known = follow_known(&a->follow, slot);
        session_pong(&l->session, pong.digest, hosts_digest(&known), instant_now());
    } else if (kind == HOSTS_REFUSED && wire_get_hosts_refused(&no, p->bytes, p->n)) {
        if (no.why == HOSTS_REFUSAL_UNKNOWN) {
            follow_relay_lost(&a->follow, slot);
            session_greet(&l->session);
        }
    } else {
        refused = news_take(a, slot, p);
    }
    relay_choice_heard(&a->choice, l->relay, instant_now());
    if (l->replaces && !refused) {
        l->replaces = false;
        a->relinked = now;
    }
    if (!session_message(&l->session, refused, instant_now()))
        relay_choice_lost(&a->choice, l->relay, instant_now());
    drive(a);
}

/* ---- start and end -------------------------------------------------------------------------------------------------- */

void hosts_start(uint32_t n, int late_percent)
{
    struct choice_relay relays[RELAYS] = {0};
    for (int i = 0; i < n_stations; i++) {
        memcpy(relays[i].key, stations[i].key, KEY_SIZE);
        relays[i].site[0] = (char)('a' + stations[i].site);
    }
    n_apps = n;
    apps = calloc(n, sizeof *apps);
    if (!apps)
        broken("out of memory");
    for (uint32_t i = 0; i < n; i++) {
        struct app *a = &apps[i];
        const char site[2] = {(char)('a' + i % SITES), 0};
        a->site = (int)(i % SITES);
        a->up = true;
        a->late = draw_up_to(99) < (uint64_t)late_percent;
        follow_start(&a->follow, &truth.cluster, &truth.first, &truth.members);
        relay_choice_start(&a->choice, draw(), site, instant_now());
        relay_choice_relays_set(&a->choice, relays, n_stations, instant_now());
        for (int slot = 0; slot < CHOICE_SLOTS; slot++)
            a->link[slot].relay = -1;
        drive(a);
    }
}

void hosts_end(void)
{
    free(apps);
}
