/* relay.h: what a relay knows: its clusters, its hosts, who lacks which news, and the sums of what hosts see.
 *
 * Memory is given by the caller and of fixed size: HOST_CLUSTERS_MAX clusters, and as many hosts as it was started for.  (Of 2.2 kB for each host
 * 2 kB are touched only where it follows many clusters.)  A host is known by the name of its connection, a number of the caller's: the routing
 * id of a ROUTER is 5 bytes.
 *
 * News are pushed, the newest alone: relay_tell() begins a round over the hosts that follow the cluster, those that want to hear from this relay
 * first before the others, and a later one takes its place.  The caller asks relay_next() for one host at a time, so that it can
 * answer PINGs in between.  What a host lacks besides is answered to its HELLO (relay_lacks()); nothing is kept of that. */
#ifndef PGMESH_MESH_HOSTS_RELAY_H
#define PGMESH_MESH_HOSTS_RELAY_H

#include "mesh/wire/wire_hosts.h"
#include "policy/instant.h"

enum {
    RELAY_SITES_MAX =
        8, /* that are told apart in sums; hosts of further sites are in the last one, "others" */
    RELAY_SILENCE_MS = 5000, /* a host that was not heard for so long is gone */
    RELAY_RETURN_MS = 3000,  /* a lost host has so long to come back before it is reported */
    RELAY_LOST_MS = 900000,  /* and is reported for so long */
    RELAY_OUTAGE_MS = 800,   /* for how long reports of an outage are collected */
    RELAY_MESSAGES_MAX = 50  /* of one host within a second; what is above is refused */
};

/* Of the hosts of one site that follow one cluster, and want to hear from this relay first: each host has two, and is counted once. */
struct relay_sum {
    char site[NAME_SIZE];
    uint32_t up;                   /* hosts that are heard */
    uint32_t contact[CONTACT_END]; /* of these, by contact */
    uint32_t poolers, holding;     /* with a pooler; with one that holds its clients back */
};

struct relay; /* relay.c */
size_t relay_size(uint32_t hosts_max);
/* In relay_size() bytes that are zero, as calloc() gives them. */
void relay_start(struct relay *r, uint32_t hosts_max);

/* ---- clusters: by the index that relay_cluster_add() gives ------------------------------------------------------- */

/* RELAY_NONE: there are HOST_CLUSTERS_MAX already.  One that is there is found again. */
enum { RELAY_NONE = -1 };
int relay_cluster_add(struct relay *r, const struct cluster_id *id);
int relay_cluster_find(const struct relay *r, const struct cluster_id *id);
/* What the member beside us says by now.  `service`: its counter is given here.  Where any of it is new, a round of pushes begins; not for another roster
 * alone: hosts ask for that themselves, at their next PING. */
void relay_tell(struct relay *r, int cluster, struct ballot decided, uint64_t roster,
                const struct hosts_service *service);
/* Something else that NEWS carry has changed: a round of pushes begins. */
void relay_tell_again(struct relay *r, int cluster);
/* The service with its counter, for NEWS. */
const struct hosts_service *relay_service(const struct relay *r, int cluster);

/* ---- hosts --------------------------------------------------------------------------------------------------------- */

/* `site`: of the site key with which it came; NULL: as the HELLO says. */
enum hosts_refusal relay_hello(struct relay *r, uint64_t connection, const char *site,
                               const struct hosts_hello *h, instant now);
enum hosts_refusal relay_ping(struct relay *r, uint64_t connection, const struct hosts_ping *p,
                              struct hosts_pong *answer, instant now);
/* To be asked of each message before it is read: is that host below RELAY_MESSAGES_MAX?  One that is not known yet is. */
bool relay_admits(struct relay *r, uint64_t connection, instant now);
/* The host has said goodbye, which may be read after the end of its connection. */
void relay_host_gone(struct relay *r, uint64_t connection);
/* Its connection has ended.  It counts no more, and is remembered as lost until a host of that name says HELLO. */
void relay_host_lost(struct relay *r, uint64_t connection, instant now);
/* That cluster's site keys have changed: its hosts are lost until they say HELLO again. */
void relay_cluster_close(struct relay *r, int cluster, instant now);
/* Forgets hosts that are silent; a part of them at each call, all within a second if called ten times in it. */
void relay_drive(struct relay *r, instant now);

/* What a host that says this in its HELLO lacks: for each cluster of it, at once. */
struct relay_lack {
    int cluster;  /* RELAY_NONE: not served here */
    bool news;    /* steps above known->ballot, if there are any, and the service */
    bool members; /* cluster file and roster */
};
struct relay_lack relay_lacks(const struct relay *r, const struct hosts_known *known);

/* The next host that is to get the newest of a cluster (the record decided now, and the service); false: none. */
struct relay_push {
    uint64_t connection;
    int cluster;
};
bool relay_next(struct relay *r, struct relay_push *push);

/* ---- for people, and for the member ------------------------------------------------------------------------------ */

/* The sums of a cluster, one for each site that has hosts; how many. */
int relay_sums(const struct relay *r, int cluster, struct relay_sum out[static RELAY_SITES_MAX]);
/* The longest outage that the local ports of those hosts measured before a term; term 0: none is known. */
struct relay_outage {
    uint64_t term;
    uint32_t ms;
};
struct relay_outage relay_outage(const struct relay *r, int cluster);
/* The name of a host of that cluster that is older than HOSTS_VERSION_NAMES; "": there is none. */
const char *relay_find_old_host(const struct relay *r, int cluster);
/* Some hosts of a cluster, among those that are counted here. */
struct relay_names {
    uint32_t n;
    char text[TEXT_SIZE]; /* as many of their names as fit, separated by commas */
};
struct relay_names relay_find_lost(const struct relay *r, int cluster, instant now);
/* Those with a local port or a pooler that does not hold its clients back. */
struct relay_names relay_find_open(const struct relay *r, int cluster);
/* Rises with each change of any sum of that cluster. */
uint64_t relay_sums_version(const struct relay *r, int cluster);
uint32_t relay_hosts(const struct relay *r); /* that are up */

/* Hosts of a cluster by name: `site` "" is any, `contact` CONTACT_END is any.  From position `*at` on (0 at first); the answer is how many
 * were written; *at is where to go on, 0 at the end. */
struct relay_host_seen {
    char name[HOST_NAME_SIZE];
    char site[NAME_SIZE];
    uint8_t evidence;
    uint32_t silent_ms;
};
int relay_list(const struct relay *r, int cluster, const char *site, enum host_contact contact, uint32_t *at,
               struct relay_host_seen *out, int max, instant now);

#endif
