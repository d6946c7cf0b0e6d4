/* relay_choice.h: which relays a host keeps links to, for one cluster.
 *
 * Two, in two sites where there are relays in two.  The first is in the host's own site, if there is one: it is near.  The other
 * one corrects a relay that withholds news, and is there at once when the first falls silent.  Among the relays of a site each host has an
 * order of its own, drawn from its seed and the relay's key, so that hosts spread over them, and those of a lost relay over the
 * others (highest random weight: Thaler and Ravishankar 1998).  Where one has just been lost, its whole site may be, so relays elsewhere are
 * tried first.
 *
 * Several clusters on one host: one struct choice each, all with the same seed.  Where the same relays serve them they choose
 * the same, and the caller needs one connection for each relay that any of them wants.  The caller tells each choice what became of a
 * relay (choice_heard, choice_lost).
 *
 *   slot   EMPTY --its time has come--> OPENING --heard--> UP
 *            ^---- silent for 1.5 s ----|                  |
 *            ^------------ silent for 2.5 s, or lost ------|
 *
 * A relay that was given up is shunned for about 4 s, twice as long each time, up to 5 minutes; then hosts that prefer it come back to it.  Without
 * any link a host tries the shunned ones, too: at first after a quarter of a second, later after one to two, or thousands of hosts would knock at a
 * dead relay's address all the time. */
#ifndef PGMESH_MESH_HOSTS_RELAY_CHOICE_H
#define PGMESH_MESH_HOSTS_RELAY_CHOICE_H

#include "policy/base.h"
#include "policy/instant.h"

enum {
    RELAYS_MAX = 32, /* of one cluster */
    CHOICE_SLOTS = 2,
    CHOICE_NONE = -1,
    CHOICE_SILENCE_MS = 2500, /* gives a relay up */
    CHOICE_OPENING_MS = 1500, /* the same before it was heard at all */
    CHOICE_SPREAD_MS = 1000,  /* first connections are made within so long */
    CHOICE_AGAIN_MS = 250,    /* later ones */
    CHOICE_SHUN_MS = 4000,
    CHOICE_SHUN_MAX_MS = 300000,
    CHOICE_KNOCK_MAX_MS = 2000, /* between two tries of a shunned relay, for want of any other */
    CHOICE_KEY_KNOCK_MAX_MS =
        32000, /* the same for one that does not take the host's key: another key comes with a new start */
    CHOICE_REVIEW_MS = 1000, /* how often a link that is up is held against the other relays */
    CHOICE_PROVEN_MS = 10000 /* a relay that was there for so long has no losses any more */
};

struct choice_relay {
    uint8_t key[KEY_SIZE]; /* which one it is, whatever its address */
    char site[NAME_SIZE];
    /* kept by relay_choice.c */
    uint64_t order;  /* this host's: the lowest first */
    uint8_t losses;  /* in a row */
    instant shunned; /* until then */
    instant resting; /* until then nobody tries it even for want of another one */
};
enum choice_state { CHOICE_EMPTY, CHOICE_OPENING, CHOICE_UP };
struct choice_slot {
    enum choice_state state;
    int relay;     /* index; CHOICE_NONE: EMPTY */
    instant since; /* EMPTY: not before; else when it was chosen */
    instant heard; /* last; OPENING: when it was chosen */
};
struct choice {
    uint64_t seed;  /* random, the host's own */
    uint64_t draws; /* so far */
    char site[NAME_SIZE];
    int n;
    struct choice_relay relay[RELAYS_MAX];
    struct choice_slot slot[CHOICE_SLOTS];
    instant reviewed;
};

void relay_choice_start(struct choice *c, uint64_t seed, const char *site, instant now);
/* The relays by the roster, key and site filled in; RELAYS_MAX at most.  Links to those that are still among them stay. */
void relay_choice_relays_set(struct choice *c, const struct choice_relay *relays, int n, instant now);

/* Gives up who is silent, chooses for empty slots.  Then slot[].relay says whom this cluster wants a link to.  The answer: has that
 * changed? */
bool relay_choice_drive(struct choice *c, instant now);
/* When to drive next if nothing is heard: a second from now at the latest. */
instant relay_choice_deadline(const struct choice *c, instant now);

/* Any message came from that relay (index). */
void relay_choice_heard(struct choice *c, int relay, instant now);
/* Its connection was refused or reset, or it misbehaves (session.h): another one is chosen at the next drive. */
void relay_choice_lost(struct choice *c, int relay, instant now);
/* It does not take the host's key.  Where a site's key was ended at once, all its hosts are in that state, and each attempt costs the relay a
 * handshake: they soon come rarely. */
void relay_choice_shut_out(struct choice *c, int relay, instant now);
/* Is there one that could take the place of a relay in use: not in use itself, and not shunned? */
bool relay_choice_has_other(const struct choice *c, instant now);
/* Index of the relay with that key; CHOICE_NONE. */
int relay_choice_find(const struct choice *c, const uint8_t key[static KEY_SIZE]);
/* The slot with that relay; CHOICE_NONE. */
int relay_choice_slot_of(const struct choice *c, int relay);

#endif
