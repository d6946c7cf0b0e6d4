/* host_credentials.h: what an application host has been given to follow a cluster of which it is no member; `pgmesh hosts join` writes it, and
 * pgmesh-hosts reads it.
 *
 *   pgmesh-door 1
 *   cluster HEX16ID NAME
 *   root HEX32KEY             the root key that the cluster file names: all else proves itself against ID and KEY
 *   site SITE                 the host's own
 *   secret HEX32              the CURVE key that lets the hosts of that site in (roster_site_keys.h)
 *   relay SITE HOST:PORT HEX32KEY     one line or more: whom to ask first.  Later ones are in the roster
 *
 * A secret: mode 0600. */
#ifndef PGMESH_MESH_IO_JOIN_HOST_CREDENTIALS_H
#define PGMESH_MESH_IO_JOIN_HOST_CREDENTIALS_H

#include "mesh/io/util/address.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/cluster/roster.h"

enum { HOST_RELAYS_MAX = 8 };

struct host_relay {
    char site[NAME_SIZE]; /* of the member beside it */
    struct address at;
    uint8_t key[KEY_SIZE];
};
struct host_site_key {
    struct cluster_id cluster;
    char name[NAME_SIZE];
    uint8_t root[KEY_SIZE];
    char site[NAME_SIZE];
    uint8_t secret[KEY_SIZE];
    int n_relays;
    struct host_relay relays[HOST_RELAYS_MAX];
};

bool host_credentials_read(const char *path, struct host_site_key *d, struct problem *err);
/* Are cluster and roster, as a relay has told them, those of this site key?  The id fixes the first voters and their keys.  The root key must be the one
 * that the cluster file names, with which the chain of root keys begins: anybody can make a key that hands over to the present one, and
 * sign new keys for the voters before it does. */
bool host_credentials_opens(const struct host_site_key *d, const struct cluster *c, const struct roster *r);
/* Takes the place of what is there, with mode 0600. */
bool host_credentials_write(const char *path, const struct host_site_key *d, struct problem *err);

#endif
