/* roster_site_keys.h: the roster lines for application hosts, which follow the cluster without being members.  A
 * "relay" line gives the address of a relay that they connect to, and a "door" line the key that admits the hosts
 * of one site.
 *
 *   VERSION HEX64SIGNATURE relay ID HOST:PORT HEX32KEY      signed by that member's own key
 *   VERSION HEX64SIGNATURE relay ID -                       the member no longer has a relay
 *   VERSION HEX64SIGNATURE door WHO NUMBER SITE [HEX32KEY [HEX32FORMER]]
 *
 * The keys are CURVE public keys.  VERSION is compared only among the lines for one member's relay or for one
 * site, so neither a member nor an admin can use up the root key's version numbers.
 *
 * All hosts of a site share one secret key.  It is derived from the key of the admin WHO, the site and NUMBER, so
 * that admin can show it again without storing it.  HEX32FORMER is the previous key, which admits hosts until a
 * newer line omits it.  A line without any key admits no host of that site.  WHO is 0 if the root key has signed
 * the line again (roster_parameters.h). */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_SITE_KEYS_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_SITE_KEYS_H

#include "mesh/io/cluster/roster.h"
#include "mesh/wire/wire_hosts.h"

/* ---- relays ---- */

struct relay_line {
    member_id member;
    bool listens; /* false if the member no longer has a relay */
    struct address at;
    uint8_t key[KEY_SIZE];
};
/* Tells whether the member may have a relay: witnesses, observers, and database servers with a host name.
 * Version 0.1 refuses the relay of a database server, but cannot be in a cluster that uses host names. */
bool relay_is_allowed(const struct cluster_member *m);
/* Parses a relay line.  Returns false if it is malformed. */
bool relay_line_read(struct relay_line *out, const char *text);
/* The result of checking a relay line's signature. */
enum relay_signed {
    RELAY_SIGNED_BY_NOBODY,
    RELAY_SIGNED_BEFORE, /* signed, but the key was replaced or the member may no longer have a relay */
    RELAY_SIGNED
};
enum relay_signed relay_line_signed(const struct cluster *c, const struct roster_line *line);
/* Writes the member's next relay line.  A NULL `at` says that the member no longer has a relay. */
void relay_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct roster *r,
                member_id id, const struct address *at, const uint8_t relay[static KEY_SIZE],
                const struct key *key);
/* Collects up to `max` relays, sorted by member id, and returns their number.  Removed relays are left out. */
int relays_of_roster(struct relay_line *out, int max, const struct roster *r);

/* ---- site keys ("door" lines) ---- */

struct site_key_line {
    member_id who; /* the admin who signed, or MEMBER_NONE for the root key */
    uint32_t number;
    char site[NAME_SIZE];
    uint8_t n_keys;            /* how many keys admit hosts: 0 to 2 */
    uint8_t keys[2][KEY_SIZE]; /* the current key, then the previous one */
};
bool site_key_line_read(struct site_key_line *out, const char *text);
/* Tells whether two site key lines are about the same site. */
bool site_key_line_same(const struct roster_line *a, const struct roster_line *b);
/* Verifies the signature of a site key line.  If `judges` is true, the signer must also still be an admin.  On
 * failure, *why gives the reason. */
bool site_key_line_holds(const struct cluster *c, const struct roster_line *line, bool judges,
                         struct problem *why);
/* Returns the version for the next site key line, whichever site it is about. */
uint64_t site_keys_version(const struct roster *r);
void site_key_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c,
                   const struct site_key_line *site_key, uint64_t version, const struct key *key);
/* Collects the site key lines, sorted by site, and returns their number. */
int site_keys_of_roster(struct site_key_line out[static HOST_SITES_MAX], const struct roster *r);
/* Derives a site's key pair from the admin's secret key and `number`.  The key does not depend on the cluster, so
 * a host that follows several clusters of one admin needs only one connection to a shared relay. */
void site_key_derive(uint8_t secret[static KEY_SIZE], uint8_t public[static KEY_SIZE],
                     const struct key *admin, const char *site, uint32_t number);

/* Computes the proof that an application host has a cluster's site key.  A host connects to a shared relay with
 * the key of one cluster, and sends a proof for each of the others.  The host computes the proof from the site's
 * secret key and the relay's public key, and the relay from the opposite pair, so the proof is useless at any
 * other relay.  The proof is all zeros if the keys give no shared secret. */
void site_key_proof(uint8_t proof[static HOSTS_PROOF_SIZE], const struct cluster_id *cluster,
                    const uint8_t secret[static KEY_SIZE], const uint8_t public[static KEY_SIZE]);

#endif
