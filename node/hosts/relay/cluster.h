/* cluster.h: one cluster that a relay serves, as the member beside it tells (mesh/io/member/station_follow.c).
 *
 * The member is asked to answer once it knows more than it has told; each answer is passed on, and it is asked again.  While it does not
 * answer the hosts keep what they have, and "follow" is tried every half a second; they are told that it is stale, for another source may know more. */
#ifndef PGMESH_NODE_HOSTS_RELAY_CLUSTER_H
#define PGMESH_NODE_HOSTS_RELAY_CLUSTER_H

#include "mesh/hosts/relay.h"
#include "mesh/io/config/config.h"
#include "mesh/io/system/control.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "node/hosts/relay/auth.h"
#include "mesh/io/client/control_client.h"

struct served {
    char name[NAME_SIZE]; /* of the cluster */
    char control[FILE_PATH_SIZE];
    struct cluster_id id;
    struct relay *relay;
    int index; /* in it */

    struct control *asked; /* relay.sock, beside the member's socket: "pgmesh hosts" */
    instant asked_wake;    /* when it wants to be served again */

    struct control_client follow, word; /* questions; what we tell */
    instant again;                      /* not to be asked before */
    bool refused;                       /* it did not take what we told last */
    bool answers;                       /* it has answered the last question */
    instant heard;                      /* its last answer of any kind; never: none yet */
    char digest[20];                    /* of the last answer; "": there is none */

    struct hosts_service service;
    char addresses[HOSTS_ADDRESSES_SIZE];
    bool addresses_changed; /* since the hosts were told */
    int n_steps; /* changes of voters, and the newest decided record as the last one; oldest first */
    struct step *steps;
    struct attestation attested; /* hosts cannot verify the steps before it */
    uint64_t roster;
    char *cluster_file, *roster_text; /* NULL: none yet */
    bool site_keys_changed;           /* since SERVED_SITE_KEYS */
    int n_site_keys;
    struct gate_site_key site_keys[2 * HOST_SITES_MAX];
    bool listens;         /* the member has been told where we are, */
    bool introducing;     /* or is being told; */
    instant introduce_at; /* it has refused: not before */
    uint64_t told;        /* version of the sums that the member has */
    bool told_holding;
    instant told_at;
};

/* Asks what is due. */
void served_drive(struct served *s, int epoll, instant now);
/* Was it heard, and then not for so long that hosts should know?  True when that has changed: `service` says so. */
bool served_judge(struct served *s, instant now);

/* To be called when one of its talks can be read. */
enum served_news {
    SERVED_NOTHING,
    SERVED_NEWS,     /* decision, service or roster */
    SERVED_SITE_KEYS /* and the site keys have changed */
};
enum served_news served_read(struct served *s, instant now);

/* Those of its steps that are above that ballot, at most NEWS_STEPS_MAX, and the service as it is. */
void served_fill(const struct served *s, struct ballot above, struct hosts_news *news);
struct ballot served_ballot(const struct served *s);
/* Opens relay.sock.  Without it the relay serves all the same. */
void served_open_list(struct served *of, int epoll);
void served_close(struct served *s);

/* Sends a report if one is due. */
void report_hosts(struct served *of, int epoll, instant now);

#endif
