/* roster_site_keys.h: what the roster says about application hosts (hosts that follow the cluster and are no members): where the relays are
 * that they connect to, and which key lets them in.
 *
 *   VERSION HEX64SIGNATURE relay ID HOST:PORT HEX32KEY      signed by that member's own key
 *   VERSION HEX64SIGNATURE relay ID -                       it has no relay any more
 *   VERSION HEX64SIGNATURE door WHO NUMBER SITE [HEX32KEY [HEX32FORMER]]
 *
 * Both keys are CURVE public keys.  VERSION counts for the lines about that member's relay, or that site's door, alone: neither a
 * member nor an admin can use up the numbers of the root key.  relay_is_allowed() says who can have a relay.
 *
 * All hosts of a site have one secret key.  It is derived from the admin's own key, the site and NUMBER, so that the admin WHO can
 * show it again, and nobody keeps it.  HEX32FORMER is the key before, which lets hosts in until the line without it.  A line
 * without a key: no host of that site is let in.  WHO is 0 where the root key has signed the line anew (roster_parameters.h). */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_SITE_KEYS_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_SITE_KEYS_H

#include "mesh/io/cluster/roster.h"
#include "mesh/wire/wire_hosts.h"

/* ---- relays ---- */

struct relay_line {
    member_id member;
    bool listens; /* false: there is none any more */
    struct address at;
    uint8_t key[KEY_SIZE];
};
/* A witness, an observer, or a database server with a host name.  Version 0.1 refuses the relay of a database server, and no
 * such member is in a cluster that uses names. */
bool relay_is_allowed(const struct cluster_member *m);
/* false: malformed. */
bool relay_line_read(struct relay_line *out, const char *text);
/* Whose key has signed it? */
enum relay_signed {
    RELAY_SIGNED_BY_NOBODY,
    RELAY_SIGNED_BEFORE, /* by a key that the member has replaced, or by a revoked member: the line counts no more */
    RELAY_SIGNED
};
enum relay_signed relay_line_signed(const struct cluster *c, const struct roster_line *line);
/* The member's line of the next version; `at` NULL: it has no relay any more. */
void relay_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct roster *r,
                member_id id, const struct address *at, const uint8_t relay[static KEY_SIZE],
                const struct key *key);
/* All that listen, by the numbers of their members; at most `max`. */
int relays_of_roster(struct relay_line *out, int max, const struct roster *r);

/* ---- doors ---- */

struct door_line {
    member_id who; /* MEMBER_NONE: the root key */
    uint32_t number;
    char site[NAME_SIZE];
    uint8_t n_keys;            /* that let hosts in: 0 to 2 */
    uint8_t keys[2][KEY_SIZE]; /* the present one, the former one */
};
bool door_line_read(struct door_line *out, const char *text);
/* Are both about the same site? */
bool door_line_same(const struct roster_line *a, const struct roster_line *b);
/* Does its signature hold?  `judges`: and may its author give such lines now?  If not, *why and *detail. */
bool door_line_holds(const struct cluster *c, const struct roster_line *line, bool judges, const char **why,
                     const char **detail);
/* The version of the next line about any site. */
uint64_t doors_version(const struct roster *r);
void door_sign(char line[static ROSTER_LINE_SIZE], const struct cluster *c, const struct door_line *door,
               uint64_t version, const struct key *key);
/* Every site that has a line; at most HOST_SITES_MAX. */
int doors_of_roster(struct door_line out[static HOST_SITES_MAX], const struct roster *r);
/* The key pair of that number, as only this admin can derive it.  It is the same in all clusters that have this admin: a host that follows
 * several of them needs one connection to a relay, not one for each. */
void door_derive(uint8_t secret[static KEY_SIZE], uint8_t public[static KEY_SIZE], const struct key *admin,
                 const char *site, uint32_t number);

/* A host that follows several clusters connects once to a relay that serves them all, and shows the key of one.  That it has those of the others it
 * proves to this relay alone: by what both can compute, the host from its secret and the relay's public key, the relay from its own secret
 * and the door.  All zero where there is none. */
void door_proof(uint8_t proof[static HOSTS_PROOF_SIZE], const struct cluster_id *cluster,
                const uint8_t secret[static KEY_SIZE], const uint8_t public[static KEY_SIZE]);

#endif
