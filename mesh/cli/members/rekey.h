/* rekey.h: pgmesh member rotate and renew: a member's new key, or a new certificate for the one that it has; and the files by
 * which a host asks for a certificate where the root key is. */
#ifndef PGMESH_MESH_CLI_MEMBERS_REKEY_H
#define PGMESH_MESH_CLI_MEMBERS_REKEY_H

#include "mesh/cli/common/rootkey.h"

#define REKEY_VALID_MAX_S INT64_C(3153600000) /* 36,500 days */

struct rekey {
    const char *name;
    struct rootkey root;
    const char *request; /* write what the member asks for into this file, and sign nothing */
    const char *sign;    /* sign what that file asks for */
    int64_t valid_s;     /* the new certificate's; 0: without an end; -1: as the present one */
};
/* Both open the order, complain, and return the exit code. */
int rekey_rotate(struct order *o, struct inspect *x, const struct rekey *r);
int rekey_renew(struct order *o, struct inspect *x, const struct rekey *r);

/* The end of a certificate that is valid for so long from now on, in Unix seconds. */
int64_t rekey_until(int64_t valid_s);
/* The key that a new host asks to have certified, by the file that `pgmesh join` wrote there. */
bool rekey_read_join(const char *path, uint8_t key[static KEY_SIZE], struct problem *err);
bool rekey_write_join(const char *path, const struct key *key, struct problem *err);

#endif
