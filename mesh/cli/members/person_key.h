/* person_key.h: an operator's key and certificate, as the options of "pgmesh operator" describe them. */
#ifndef PGMESH_MESH_CLI_MEMBERS_PERSON_KEY_H
#define PGMESH_MESH_CLI_MEMBERS_PERSON_KEY_H

#include "mesh/cli/common/rootkey.h"

struct person {
    struct rootkey root;
    const char *name, *role, *out, *public, *valid, *new_passphrase;
    bool plain, no_two_persons;
};

/* Creates the key file p->out. */
bool person_make_key(struct inspect *x, const struct person *p, uint8_t public[static KEY_SIZE],
                     struct problem *err);
/* Reads --valid and --public into *m.  Call it before the root key's passphrase is asked for.  Returns an exit code. */
int person_read_options(struct order *o, const struct person *p, struct cluster_member *m);
/* Gives *m the next number, its name, and the key that --out asks for.  Returns an exit code. */
int person_fill(struct order *o, const struct person *p, struct cluster_member *m);

/* pgmesh operator renew: extends or replaces the key.  Returns an exit code. */
int person_renew(struct inspect *x, const struct person *p);

#endif
