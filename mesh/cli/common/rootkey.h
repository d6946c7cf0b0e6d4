/* rootkey.h: the cluster's root key as a person has it at hand: a file, perhaps under a passphrase. */
#ifndef PGMESH_MESH_CLI_COMMON_ROOTKEY_H
#define PGMESH_MESH_CLI_COMMON_ROOTKEY_H

#include "mesh/cli/common/order.h"
#include "mesh/io/crypto/keys_sealed.h"

struct rootkey {
    const char *file;            /* --root-key; NULL: not given */
    const char *passphrase_file; /* --passphrase-file; NULL: asked for at the terminal when it is wanted */
};

/* Both complain when the code is not EXIT_OK, and give nothing then.  `sealed` may be NULL. */
int rootkey_read(struct inspect *x, const struct rootkey *r, struct key *root, bool *sealed);
/* The same, and that it is the cluster's root key, as its roster says now. */
int rootkey_for(struct inspect *x, const struct cluster *c, const struct roster *roster,
                const struct rootkey *r, struct key *root);
/* The same, and then it reads the roster again.  A signature over an older one would undo what has changed during the prompt. */
int rootkey_of(struct order *o, const struct rootkey *r, struct key *root);
/* A line about a person, or about how many persons an order takes, to the members.  What persons have set for the whole cluster goes
 * along in the root key's name: a member that hears of it later would else judge it by the persons of then. */
int rootkey_tell_of_person(struct order *o, const char *line, const struct key *root);
/* Tells whether the member would accept these lines, by the roster that the order has read. */
bool rootkey_would_be_taken(struct order *o, const char *lines, struct problem *err);
/* Whether the member answered with a refusal; o->cluster is then up to date.  After a timeout the change may have been made. */
bool rootkey_was_refused(struct order *o, int code);
/* Revokes a member's or a person's certificate, for good: every member refuses its key from now on. */
int rootkey_revoke(struct order *o, const struct rootkey *r, member_id id);

#endif
