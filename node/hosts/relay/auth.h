/* auth.h: who may connect to this relay: whoever has a site key of any cluster that is served (mesh/io/cluster/roster_site_keys.h).
 *
 * ZeroMQ asks during a connection's handshake (ZAP, RFC 27), and each message brings back what was answered then: the key.  A key that is not
 * valid any more lets no message in either, so that taking it back ends the connections that it made. */
#ifndef PGMESH_NODE_HOSTS_RELAY_AUTH_H
#define PGMESH_NODE_HOSTS_RELAY_AUTH_H

#include "mesh/wire/wire_hosts.h"

#include <czmq.h>

enum { GATE_NAME_SIZE = 2 * KEY_SIZE + 1 };

struct gate_site_key {
    uint8_t key[KEY_SIZE];
    uint16_t cluster; /* the caller's number */
    char site[NAME_SIZE];
    uint8_t proof
        [HOSTS_PROOF_SIZE]; /* that a host has it, whatever key its connection shows (mesh/io/cluster/roster_site_keys.h) */
};

/* It begins as all zeros. */
struct gate {
    zsock_t *socket;
    uint64_t refused; /* connections so far */
    /* The owner sets this once the site keys of all clusters are known.  Until then whoever has another key may be right: it is sent away
     * without a word, and tries again soon. */
    bool complete;
    int n;
    struct gate_site_key *site_keys;
};

/* Before the socket that it is for is bound; one in a process. */
bool relay_auth_open(struct gate *g);
void relay_auth_close(struct gate *g);

/* Takes the place of all site keys of that cluster. */
void relay_auth_set(struct gate *g, uint16_t cluster, const struct gate_site_key *site_keys, int n);
/* Answers those who ask, a bounded number. */
void relay_auth_serve(struct gate *g);

/* The entries of a key, by its name as ZeroMQ gives it back ("User-Id"); *n of them, one for each cluster.  NULL: it is not valid. */
const struct gate_site_key *relay_auth_find(const struct gate *g, const char *name, int *n);

#endif
