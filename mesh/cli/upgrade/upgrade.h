/* upgrade.h: the steps that "pgmesh upgrade" and "pgmesh restore" share.  Both replace the cluster's data with data that pgmesh-node has
 * prepared on the primary's host.  Each function returns an exit code, and has reported any failure. */
#ifndef PGMESH_MESH_CLI_UPGRADE_UPGRADE_H
#define PGMESH_MESH_CLI_UPGRADE_UPGRADE_H

#include "mesh/cli/common/node_step.h"
#include "mesh/cli/common/rootkey.h"

struct upgrade {
    struct inspect *x;
    const char *to_text; /* as typed */
    int to;
    bool link, no_rollback, back, dry, restore, force;
    const char *node, *confirm;
    struct rootkey root;
    struct key root_key;
    struct node_step step; /* on the primary's host */
    struct order order;
    json_t *found;     /* what pgmesh-node has found out */
    long long from_us; /* when the order was given */
};

/* Checks that --root-key was given where it is needed, and can be read. */
int upgrade_check_root_key(const struct upgrade *u);
int upgrade_locate_primary(struct upgrade *u);
/* Refuses if a server would not come back.  `name` is NULL for all servers. */
int upgrade_check_servers(struct upgrade *u, const char *name);
/* Runs pgmesh-node --upgrade, whose answer becomes u->found. */
int upgrade_ask_agent(struct upgrade *u, const char *what);
/* With `after`, only those that need the operator once the data is replaced. */
void upgrade_report_notices(const struct upgrade *u, bool after);
/* Asks for the cluster's name, after the sentence `loss`. */
int upgrade_confirm(struct upgrade *u, const char *loss);
/* Opens the operator's key and the root key. */
int upgrade_unlock(struct upgrade *u);
/* Authorizes the data in u->found, gives the order, and waits until they are served.  u->order has its `why` and `deed`. */
int upgrade_replace(struct upgrade *u);
/* Where this host has set the replaced data aside; "" if it has not. */
const char *upgrade_find_kept(struct upgrade *u);
/* Calls `run` with the cluster's status in u->order, and releases everything afterwards. */
int upgrade_execute(struct upgrade *u, int (*run)(struct upgrade *u));

/* pgmesh restore --save-wal.  `node` is a member's node.conf, or NULL.  Without the root key, it must be a database's. */
int restore_save_wal(struct inspect *x, const char *path, const char *node, const struct rootkey *root);

int command_restore(struct inspect *x);
extern const struct option_row options_restore[];

#endif
