/* parameter_submit.h: sends a change of cluster-wide parameters to the members, and takes it back.  Each function
 * returns an exit code, and has reported any error. */
#ifndef PGMESH_MESH_CLI_OPERATE_PARAMETER_SUBMIT_H
#define PGMESH_MESH_CLI_OPERATE_PARAMETER_SUBMIT_H

#include "mesh/cli/common/rootkey.h"
#include "mesh/io/client/parameter_change.h"
#include "mesh/io/cluster/roster_hba.h"

/* Loads the operator's key, which must be an admin's.  The roster is read again, because typing a passphrase
 * takes time. */
int parameter_unlock(struct order *o);
/* The same with the root key, whose changes need no approval. */
int parameter_unlock_root(struct order *o, const struct rootkey *root);
/* Tells whether the roster would accept the change. */
bool parameter_change_fits(struct order *o, struct parameter_change *c, struct problem *err);
/* Has a quorum store the lines, which were signed on top of o->roster, and brings that up to date.  With "" this needs no
 * key, and confirms that o->roster has the latest settings. */
int parameter_agree(struct order *o, const char *lines);
/* Stores and frees the lines, and waits until the running servers have tried them.  *answer is as from
 * parameter_ask(), and is only set on success. */
int parameter_submit(struct order *o, char *lines, json_t **answer);
/* Signs the change and submits it. */
int parameter_submit_change(struct order *o, struct parameter_change *c, json_t **answer);
/* Restores the previous values, and fails with this message. */
int parameter_take_back(struct order *o, struct parameter_change *c, const char *message);

/* The rest is for the lists of rules or parameters that are stored beside the roster (mesh/io/lists/list_store.h).  This one
 * returns false and leaves `list` empty unless the member has a list with that hash. */
bool parameter_fetch_list(char list[static HBA_LIST_SIZE], struct order *o,
                          const uint8_t hash[static HASH_SIZE]);
int parameter_upload_list(struct order *o, const char *list);
/* Waits until a quorum has the list. */
int parameter_await_copy(struct order *o, const uint8_t hash[static HASH_SIZE], const char *what);

#endif
