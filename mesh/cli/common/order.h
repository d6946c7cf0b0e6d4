/* order.h: an operator's order: signed on the record that the member shows, carried to it, answered.
 *
 * A command is valid on one decided record only (wire.h, struct command).  When that was replaced between the look and
 * the order, the order is made again on the new one, as long as the member says that this was the reason.  So it is when the primary
 * was just changing the record by itself. */
#ifndef PGMESH_MESH_CLI_COMMON_ORDER_H
#define PGMESH_MESH_CLI_COMMON_ORDER_H

#include "mesh/cli/common/client.h"
#include "mesh/io/cluster/roster.h"
#include "mesh/io/client/view.h"
#include "mesh/wire/wire.h"

struct order {
    struct inspect *x;
    struct client client;
    struct cluster cluster; /* with the members that the asked member's roster adds */
    struct roster roster;
    struct key key;
    const struct cluster_member *who; /* the operator */
    struct cluster_member person;     /* what `who` points to, because entries of `cluster` can move */
    const struct cluster_member *approver; /* signs each command as the second admin at once; normally NULL */
    const struct key *approver_key;
    char deed[96];                    /* "switch over to db2": for complaints; filled by the caller */
    struct command command;           /* kind, target, allow_data_loss, why: filled by the caller */
    bool approves;                    /* the command stands, and is signed by a second person */
    bool quiet;                       /* success is not told: a part of something larger */
    json_t *status;                   /* the member's last answer; `view` points into it */
    struct view view;
    /* of the last conversation */
    json_t *progress; /* the sentences that came before the final answer */
    json_t *final;
    bool trying; /* a refusal is not told either: the caller judges `final` */
};

/* Finds member, cluster file and key, and looks at the cluster.  Not EXIT_OK: complained.
 * The order stays open until another one is opened or the command ends, so it must be static. */
int order_open(struct order *o, struct inspect *x);
/* The same without a key: for what the root key signs, and to check the arguments before a passphrase is asked for. */
int order_look(struct order *o, struct inspect *x);
/* Loads the key, unless that has been done.  order_give() calls it. */
int order_unlock(struct order *o);
/* The same, and refuses with this detail and hint unless the key is an admin's. */
int order_unlock_admin(struct order *o, const char *detail, const char *hint);
/* Tells whether an operator key is specified, or is in its default place. */
bool order_has_key(const struct order *o);
/* Wipes the key, and releases the member's answers.  `o` may be NULL. */
void order_close(struct order *o);
/* Asks for the status again, which replaces `status` and `view`. */
int order_refresh(struct order *o);
/* The same, but a refusal is not reported.  Returns that member, or NULL; `status` is NULL if no answer came. */
const struct view_member *order_find_member(struct order *o, const char *name);
/* The member of that name that can be meant; NULL: *code, complained.  `database`: no other will do. */
const struct cluster_member *order_target(struct order *o, const char *name, bool database, int *code);
/* Signs, sends, tells how it goes, and returns the exit code. */
int order_give(struct order *o);
/* Tells the refusal that order_give() has kept to itself, `trying`; the exit code. */
int order_tell_refusal(struct order *o);
/* Signs the command, which stands with its first signature, as the second person; once. */
int order_approve(struct order *o);
/* order_give() with kind and target, and "DEED TARGET" for complaints. */
int order_execute(struct order *o, enum command_kind kind, const char *deed, member_id target);

#endif
