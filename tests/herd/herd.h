/* herd.h: thousands of application hosts and their relays in a simulated network, on the same pure parts as the daemons (mesh/hosts,
 * mesh/wire_hosts), deterministic by seed.  What the daemons do with sockets is done here with a list of events.
 *
 *   truth.c      the cluster: its keys, what was decided, what a thief of one key could forge
 *   world.c      time, events, and a network that delays and loses
 *   relays.c     relays: honest ones, and those that withhold, hang, flood and lie
 *   hosts.c      hosts; what no host may ever believe is asserted here
 *   main.c       the situations, and what is measured
 *
 * Three sites.  A message takes 0.2 ms within one and 5 ms to another; of 1000 one is lost and comes 200 ms later, and all behind it on
 * that link wait for it (TCP).  A relay takes 20 us for a push and 900 us for a new connection, on one core. */
#ifndef PGMESH_TESTS_HERD_H
#define PGMESH_TESTS_HERD_H

#include "mesh/hosts/relay_choice.h"
#include "mesh/hosts/follow.h"
#include "mesh/hosts/relay.h"
#include "mesh/hosts/session.h"

#include <stdio.h>

typedef int64_t ns_t;
#define US(n) ((ns_t)(n) * 1000)
#define MS(n) ((ns_t)(n) * 1000000)

enum { SITES = 3, RELAYS = 30, TERMS = 8 };

/* ---- world.c ------------------------------------------------------------------------------------------------------ */

struct payload { /* a message on its way, perhaps to many */
    uint32_t refs;
    uint32_t n;
    uint8_t bytes[];
};
enum event_to { TO_HOST, TO_RELAY, WAKE_HOST, WAKE_RELAY, CLOSED, TELL_RELAY, SCRIPT };
struct happening {
    ns_t at;
    uint64_t seq;
    enum event_to to;
    uint32_t who;
    uint64_t connection;
    struct payload *payload;
};

extern ns_t now;
extern uint64_t events_handled;
void world_start(uint64_t seed);
uint64_t draw(void);
uint64_t draw_up_to(uint64_t most);
void at(ns_t when, enum event_to to, uint32_t who, uint64_t connection, struct payload *payload);
/* Handles everything that happens until then. */
void world_run(ns_t until);
static inline instant instant_now(void)
{
    return (instant){now, now};
}
/* Over a link whose last delivery was at *last. */
void send_over(ns_t *last, int from_site, int to_site, ns_t more, enum event_to to, uint32_t who,
               uint64_t connection, struct payload *payload);
struct payload *payload_make(const uint8_t *bytes, size_t n);
void payload_free(struct payload *p);
/* Prints what was broken and the seed, and ends the program. */
void broken(const char *format, ...) __attribute__((format(printf, 1, 2), noreturn));

/* ---- truth.c ------------------------------------------------------------------------------------------------------ */

struct truth {
    struct cluster_id cluster;
    struct follow_members members;
    struct record first;
    int n; /* terms decided so far */
    struct step step[TERMS];
    uint64_t ready_term; /* the highest term whose primary serves; 0: none */
};
extern struct truth truth;
void truth_start(void);
/* A quorum decides that the database of that site is primary of the next term. */
void truth_decide(int site);
/* What a thief of one voter's key can make: itself as primary of a later term, accepted by that voter alone. */
void truth_forge(struct step *out);
/* Has that ever been decided? */
bool truth_holds(uint64_t term, member_id primary);

/* ---- relays.c ------------------------------------------------------------------------------------------------------ */

enum temper { HONEST, WITHHOLDS, HANGS, FLOODS, LIES };
struct station {
    int site;
    bool up;
    enum temper temper;
    struct relay *relay;
    uint8_t key[KEY_SIZE];
    ns_t busy;            /* its core is, until then */
    bool woken;           /* to push */
    int known;            /* of truth.step: what its member has told it */
    uint64_t ready;       /* term that is ready, as its member says */
    struct payload *news; /* the newest, packed once for all */
    ns_t *last;           /* by host and slot: the last delivery over that link */
    uint64_t bytes_out;
};
extern struct station stations[RELAYS];
extern int n_stations;
void relays_start(int per_site, uint32_t hosts_max);
void relays_end(void);
void relay_take(uint32_t who, uint64_t connection, struct payload *p);
void relay_work(uint32_t who);
void relay_closed(uint32_t who, uint64_t connection);
/* Its member has heard what is true by now. */
void relay_learn(uint32_t who);

/* ---- hosts.c ------------------------------------------------------------------------------------------------------ */

struct host_link {
    int relay;       /* index in stations; -1: none */
    uint16_t opened; /* how often: tells a link from the one before */
    ns_t last;
    bool replaces; /* one that has failed, and it was not heard yet */
    struct session session;
};
struct app {
    int site;
    bool up, late; /* it is slow itself */
    struct follow follow;
    struct choice choice;
    struct host_link link[CHOICE_SLOTS];
    ns_t wake;
    ns_t knew[TERMS + 2]; /* when it first routed to the primary of that term; 0: it never has */
    ns_t relinked;        /* when another relay took the place of one that failed; 0: none has */
    uint64_t bytes_out;
};
extern struct app *apps;
extern uint32_t n_apps;
void hosts_start(uint32_t n, int late_percent);
void hosts_end(void);
void host_wake(uint32_t who);
void host_take(uint32_t who, uint64_t connection, struct payload *p);

/* A connection's name: whose, which of its two, and the how many-th. */
static inline uint64_t connection_name(uint32_t host, int slot, uint16_t opened)
{
    return (uint64_t)host << 20 | (uint64_t)slot << 16 | opened;
}
static inline uint32_t connection_host(uint64_t connection)
{
    return (uint32_t)(connection >> 20);
}
static inline int connection_slot(uint64_t connection)
{
    return (int)(connection >> 16 & 1);
}

/* ---- main.c ------------------------------------------------------------------------------------------------------- */

void script(uint32_t what);

#endif
