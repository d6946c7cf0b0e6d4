/* members.h: a host's direct questions to the members of one cluster (mesh/io/join/host_query.h).
 *
 * While no relay confirms the primary, or only its own does, the members are asked in turn and are the source of news.
 * Otherwise they are asked rarely, so that the host knows whether that would work, and learns the addresses that they
 * announce. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_MEMBERS_H
#define PGMESH_NODE_HOSTS_CLIENT_MEMBERS_H

#include "mesh/io/cluster/folder.h"
#include "mesh/io/join/host_credentials.h"
#include "mesh/wire/wire_hosts.h"

struct members;

/* Its sockets are added to `epoll` with `mark`.  The folder and the site key must outlive it. */
struct members *members_open(struct folder *folder, const struct host_site_key *site_key, int epoll,
                             void *mark);
void members_close(struct members **members);

/* Sends the questions that are due, and returns when to call again.  `needed`: they are the source of news. */
instant members_ask(struct members *m, const struct hosts_known *known, bool needed, instant now);
/* Asks that member again at the next call, because it knows more than it has told. */
void members_ask_again(struct members *m, member_id id);
/* That member has been elected.  If it has not confirmed its new address yet, it is asked without delay. */
void members_need_address(struct members *m, member_id id);

struct member_answer {
    member_id from;
    instant asked;          /* the answer is no older than this */
    const uint8_t *message; /* NEWS or MEMBERS; valid until the next call */
    size_t size;
};
/* Returns false if nothing is waiting. */
bool members_receive(struct members *m, struct member_answer *answer, instant now);

/* Takes the addresses in a NEWS, which `from` has sent; MEMBER_NONE is a relay.  Only a member's word about itself is
 * believed; anything else tells where to ask that member.  Returns true if the address book has changed. */
bool members_take_addresses(struct members *m, member_id from, const char *addresses);

bool members_has_answered(const struct members *m, member_id id);
/* Did that member answer when it was last asked, or is that question still young? */
bool members_is_answering(const struct members *m, member_id id, instant now);

#endif
