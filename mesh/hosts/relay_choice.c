/* relay_choice.c: which relays a host keeps links to (relay_choice.h). */
#include "mesh/hosts/relay_choice.h"

#include "mesh/hosts/mutants.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* splitmix64's finalizer (Steele, Lea, Flood 2014). */
static uint64_t mix_bits(uint64_t x)
{
    x += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return x ^ x >> 31;
}

static int64_t draw_ms(struct choice *c, int64_t below)
{
    return (int64_t)(mix_bits(c->seed ^ mix_bits(++c->draws)) % (uint64_t)below);
}

static void slot_empty(struct choice *c, int slot, instant now, int64_t spread_ms)
{
    c->slot[slot] =
        (struct choice_slot){.relay = CHOICE_NONE, .since = instant_add(now, span_ms(draw_ms(c, spread_ms)))};
}

void relay_choice_start(struct choice *c, uint64_t seed, const char *site, instant now)
{
    memset(c, 0, sizeof *c);
    c->seed = seed;
    snprintf(c->site, sizeof c->site, "%s", site);
    for (int i = 0; i < CHOICE_SLOTS; i++)
        slot_empty(c, i, now, CHOICE_SPREAD_MS);
}

int relay_choice_find(const struct choice *c, const uint8_t key[static KEY_SIZE])
{
    for (int i = 0; i < c->n; i++)
        if (memcmp(c->relay[i].key, key, KEY_SIZE) == 0)
            return i;
    return CHOICE_NONE;
}

int relay_choice_slot_of(const struct choice *c, int relay)
{
    for (int i = 0; i < CHOICE_SLOTS; i++)
        if (relay != CHOICE_NONE && c->slot[i].relay == relay)
            return i;
    return CHOICE_NONE;
}

void relay_choice_relays_set(struct choice *c, const struct choice_relay *relays, int n, instant now)
{
    const struct choice was = *c;
    assert(n >= 0 && n <= RELAYS_MAX);

    /* A relay keeps its history of losses, although its index may change. */
    c->n = n;
    for (int i = 0; i < n; i++) {
        struct choice_relay *r = &c->relay[i];
        int before = relay_choice_find(&was, relays[i].key);
        *r = before == CHOICE_NONE ? (struct choice_relay){0} : was.relay[before];
        memcpy(r->key, relays[i].key, KEY_SIZE);
        memcpy(r->site, relays[i].site, NAME_SIZE);
        r->order = c->seed;
        for (int k = 0; k < KEY_SIZE; k++)
            r->order = mix_bits(r->order ^ r->key[k]);
    }

    /* The slots hold indexes into the old list. */
    for (int i = 0; i < CHOICE_SLOTS; i++) {
        if (was.slot[i].relay == CHOICE_NONE)
            continue;
        c->slot[i].relay = relay_choice_find(c, was.relay[was.slot[i].relay].key);
        if (c->slot[i].relay == CHOICE_NONE)
            slot_empty(c, i, now, CHOICE_AGAIN_MS);
    }
}

static bool is_shunned(const struct choice *c, int relay, instant now)
{
    return !instant_due_any(now, c->relay[relay].shunned);
}

bool relay_choice_has_other(const struct choice *c, instant now)
{
    bool has = false;
    for (int i = 0; i < c->n; i++)
        has = has || (relay_choice_slot_of(c, i) == CHOICE_NONE && !is_shunned(c, i, now));
    return has;
}

static bool site_is_suspect(const struct choice *c, const char *site, instant now)
{
    for (int i = 0; i < c->n; i++)
        if (is_shunned(c, i, now) && strcmp(c->relay[i].site, site) == 0)
            return true;
    return false;
}

static bool is_resting(const struct choice *c, int relay, instant now)
{
    return !instant_due_any(now, c->relay[relay].resting);
}

/* Is relay a better than b for that slot, given the relay in the other one? */
static bool is_better(const struct choice *c, int slot, int a, int b, instant now)
{
    const struct choice_relay *x = &c->relay[a], *y = &c->relay[b];
    int other = c->slot[1 - slot].relay;

    /* Recent failures matter most. */
    bool shunned = is_shunned(c, a, now);
    if (shunned != is_shunned(c, b, now))
        return !shunned;
    bool resting = is_resting(c, a, now);
    if (resting != is_resting(c, b, now))
        return !resting;
    bool suspect = site_is_suspect(c, x->site, now);
    if (suspect != site_is_suspect(c, y->site, now))
        return !suspect;

    /* The two links should not be lost with one site. */
    if (other != CHOICE_NONE && !LEFT_OUT(TWO_SITES)) {
        bool together = strcmp(x->site, c->relay[other].site) == 0;
        if (together != (strcmp(y->site, c->relay[other].site) == 0))
            return !together;
    }

    /* The first slot prefers the host's own site, and the second any other. */
    bool near = strcmp(x->site, c->site) == 0;
    if (near != (strcmp(y->site, c->site) == 0))
        return near == (slot == 0 || LEFT_OUT(TWO_SITES));
    return x->order < y->order;
}

static int best_for(const struct choice *c, int slot, instant now)
{
    int best = CHOICE_NONE;
    for (int i = 0; i < c->n; i++)
        if (i != c->slot[1 - slot].relay && (best == CHOICE_NONE || is_better(c, slot, i, best, now)))
            best = i;
    return best;
}

static void choose_relay(struct choice *c, int slot, int relay, instant now)
{
    c->slot[slot] = (struct choice_slot){.state = CHOICE_OPENING, .relay = relay, .since = now, .heard = now};
}

/* An empty slot takes the best relay.  Without any link that may be one that is shunned. */
static bool slot_fill(struct choice *c, int slot, instant now)
{
    if (c->slot[slot].relay != CHOICE_NONE || !instant_due_any(now, c->slot[slot].since))
        return false;
    int best = best_for(c, slot, now);
    if (best == CHOICE_NONE || is_resting(c, best, now) ||
        (is_shunned(c, best, now) && c->slot[1 - slot].state == CHOICE_UP))
        return false;
    choose_relay(c, slot, best, now);
    return true;
}

/* One with a relay that is not the best goes over to that, if the other link holds meanwhile. */
static bool slot_improve(struct choice *c, int slot, instant now)
{
    const struct choice_slot *s = &c->slot[slot];
    if (s->state != CHOICE_UP || c->slot[1 - slot].state != CHOICE_UP ||
        instant_elapsed_least(now, s->since).ns < span_ms(CHOICE_PROVEN_MS).ns)
        return false;
    int best = best_for(c, slot, now);
    if (best == CHOICE_NONE || best == s->relay || is_shunned(c, best, now))
        return false;
    choose_relay(c, slot, best, now);
    return true;
}

/* When its relay is given up if nothing is heard. */
static instant slot_due(const struct choice_slot *s)
{
    return instant_add(s->heard, span_ms(s->state == CHOICE_UP ? CHOICE_SILENCE_MS : CHOICE_OPENING_MS));
}

bool relay_choice_drive(struct choice *c, instant now)
{
    bool changed = false;
    for (int i = 0; i < CHOICE_SLOTS; i++)
        if (c->slot[i].relay != CHOICE_NONE && instant_due_any(now, slot_due(&c->slot[i])) &&
            !LEFT_OUT(SILENCE)) {
            relay_choice_lost(c, c->slot[i].relay, now);
            changed = true;
        }

    for (int i = 0; i < CHOICE_SLOTS; i++)
        changed |= slot_fill(c, i, now);

    if (instant_elapsed_most(now, c->reviewed).ns < span_ms(CHOICE_REVIEW_MS).ns)
        return changed;
    c->reviewed = now;
    for (int i = 0; i < CHOICE_SLOTS; i++)
        changed |= slot_improve(c, i, now);
    return changed;
}

instant relay_choice_deadline(const struct choice *c, instant now)
{
    instant at = instant_add(now, span_ms(1000));
    for (int i = 0; i < CHOICE_SLOTS; i++) {
        const struct choice_slot *s = &c->slot[i];
        instant due = s->relay == CHOICE_NONE ? s->since : slot_due(s);
        if (!instant_due_any(now, due))
            at = instant_min(at, due);
    }
    for (int i = 0; i < c->n; i++)
        if (is_resting(c, i, now))
            at = instant_min(at, c->relay[i].resting);
    return at;
}

void relay_choice_heard(struct choice *c, int relay, instant now)
{
    int slot = relay_choice_slot_of(c, relay);
    if (slot == CHOICE_NONE)
        return;
    c->slot[slot].state = CHOICE_UP;
    c->slot[slot].heard = now;
    if (instant_elapsed_least(now, c->slot[slot].since).ns >= span_ms(CHOICE_PROVEN_MS).ns)
        c->relay[relay].losses = 0;
}

static void lose_relay(struct choice *c, int relay, int64_t knock_max_ms, instant now)
{
    int slot = relay_choice_slot_of(c, relay);
    if (slot == CHOICE_NONE)
        return;

    struct choice_relay *r = &c->relay[relay];
    int64_t ms = CHOICE_SHUN_MS, knock_ms = CHOICE_AGAIN_MS;
    for (int i = 0; i < r->losses && ms < CHOICE_SHUN_MAX_MS; i++) {
        ms *= 2;
        knock_ms = 2 * knock_ms < knock_max_ms ? 2 * knock_ms : knock_max_ms;
    }
    r->losses += r->losses < UINT8_MAX;
    ms = ms < CHOICE_SHUN_MAX_MS ? ms : CHOICE_SHUN_MAX_MS;

    /* The times are random, so that the hosts of a lost relay do not all return at once. */
    r->shunned = instant_add(now, span_ms(ms / 2 + draw_ms(c, ms)));
    r->resting = instant_add(now, span_ms(knock_ms / 2 + draw_ms(c, knock_ms / 2)));
    slot_empty(c, slot, now, CHOICE_AGAIN_MS);
}

void relay_choice_lost(struct choice *c, int relay, instant now)
{
    lose_relay(c, relay, CHOICE_KNOCK_MAX_MS, now);
}

void relay_choice_shut_out(struct choice *c, int relay, instant now)
{
    lose_relay(c, relay, CHOICE_KEY_KNOCK_MAX_MS, now);
}
