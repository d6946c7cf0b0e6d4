/* cluster.h: one cluster that this host follows: its folder, what is believed of it (mesh/hosts/follow.h), and what is done about that.
 *
 *   host.conf      options, as node.conf has them
 *   door.key       what the host was given to join with (mesh/io/join/host_credentials.h)
 *   state/cluster, state/roster     who is a member, as relays told it and the root key proves it
 *   state/followed the newest record that is believed; state/route.term the highest term that was ever routed to */
#ifndef PGMESH_NODE_HOSTS_CLIENT_CLUSTER_H
#define PGMESH_NODE_HOSTS_CLIENT_CLUSTER_H

#include "mesh/hosts/relay_choice.h"
#include "mesh/hosts/follow.h"
#include "mesh/io/system/control.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/join/host_credentials.h"
#include "node/hosts/client/members.h"
#include "node/hosts/client/routes.h"
#include "node/hosts/client/state_files.h"
#include "node/routing/local_port.h"

struct link;
struct followed {
    int lock;             /* on its state folder: one process at a time writes there, and has the socket */
    struct folder folder; /* without a key; self: the host, which is in no list of members */
    struct cluster_member self;
    struct host_site_key site_key;
    bool known;          /* the cluster's members are: without them nothing can be believed */
    bool damaged;        /* the files that tell of them could not be read */
    bool roster_renewed; /* a source has shown since the start that it has the same roster */
    struct state_files state_files;
    struct follow follow;
    struct choice choice;
    int n_relays;
    struct host_relay relays[RELAYS_MAX]; /* as in choice.relay */
    member_id relay_members[RELAYS_MAX];  /* beside which each runs; MEMBER_NONE: only the token names it */
    struct link *links[CHOICE_SLOTS];     /* to the relays of choice.slot; NULL: none */
    struct members *members;
    /* How long the word of each source that it is the primary lets writers reach the believed record's primary. */
    instant valid_until[FOLLOW_SOURCES];
    instant relay_confirmed, confirmed; /* the last time that a relay's word, or anybody's, was valid */
    bool told_no_news;
    struct routes *routes;
    struct local_port *port; /* NULL: none is configured */
    int bell;                /* an eventfd, written when the port has news for the relays */
    struct control *control;
    instant wake;        /* when routes, or the control socket, want to be called again */
    uint8_t contact;     /* enum host_contact, as found last */
    member_id contacted; /* the primary at that time */
    instant
        ignorant[CHOICE_SLOTS]; /* since then that relay has told nothing of this cluster; never: it has */
    bool shut_out;              /* a relay did not take the key in door.key */
    bool key_refused;           /* the same, until a relay tells news again: for people */
    bool first_is_0;            /* the relay in slot 0 is heard first, and counts this host */
    uint64_t refused_told;
};

/* Reads the folder; on the heap. */
struct followed *followed_read(const char *config_path, struct problem *err);
/* Begins to act: routes, and the socket where "pgmesh where" asks. */
bool followed_start(struct followed *f, uint64_t seed, int bell, int epoll, instant now, struct problem *err);
void followed_close(struct followed **f);

/* What a relay tells over the link in that slot.  The answer: was it refused as false?  *behind: something is missing, greet that relay. */
bool followed_news(struct followed *f, int slot, const struct hosts_news *news, bool *behind, instant now);
bool followed_members(struct followed *f, const struct hosts_members *m, instant now);
/* The source in that slot has answered a question that was sent at `asked`. */
void followed_note_answer(struct followed *f, int slot, instant asked, instant now);
/* What the source in that slot has said counts no more. */
void followed_forget_source(struct followed *f, int slot, instant now);
/* How much longer the source in that slot confirms the primary; not above 0 if it does not. */
static inline int64_t followed_confirmed_ms(const struct followed *f, int slot, instant now)
{
    if (!f->known || instant_is_never(f->valid_until[slot]) || !follow_confirms(&f->follow, slot))
        return 0;
    return -span_to_ms(instant_elapsed_most(now, f->valid_until[slot]));
}
static inline bool followed_is_confirmed(const struct followed *f, int slot, instant now)
{
    return followed_confirmed_ms(f, slot, now) > 0;
}
struct hosts_known followed_known(const struct followed *f, int slot);
/* Gives up relays that answer, and have told nothing of this cluster for five seconds, or only old news while another relay is there. */
void followed_leave_ignorant(struct followed *f, instant now);

/* Does that relay serve this cluster? */
bool followed_has_relay(const struct followed *f, const struct host_relay *r);
/* Where applications connect to the primary; host "": not known. */
struct address followed_primary(const struct followed *f);
uint8_t followed_evidence(const struct followed *f);
/* Puts the outage before the current term into the PING, if the local port measured it or PgBouncer was paused. */
void followed_add_outage(const struct followed *f, uint16_t position, struct hosts_ping *ping);
/* Answers "pgmesh where" and "pgmesh status" as an observer would (control.c).  Returns a new reference. */
struct json_t *control_answer_host(const struct followed *f, const struct json_t *request, instant now);
/* Routes that are due; questions at the control socket. */
void followed_drive(struct followed *f, instant now);
/* Lets the local port begin to drain, if it was waiting for PgBouncer's pause. */
void followed_note_pooler(const struct followed *f, instant now);

#endif
