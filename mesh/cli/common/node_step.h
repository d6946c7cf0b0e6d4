/* node_step.h: has pgmesh-node take a step of an upgrade or a restore on a member's host (node/pg/hand.h, hand_upgrade).
 *
 * That host is this one, or one that a control_command leads to.  There, "pgmesh control --prepare MEMBER" reads the step
 * from its standard input and becomes pgmesh-node.  No key travels, because a step only prepares data. */
#ifndef PGMESH_MESH_CLI_COMMON_NODE_STEP_H
#define PGMESH_MESH_CLI_COMMON_NODE_STEP_H

#include "mesh/cli/common/client.h"
#include "mesh/io/util/file.h"

struct node_step {
    struct client *client;
    char member[NAME_SIZE];
    char file[FILE_PATH_SIZE];                  /* the member's node.conf; "" if it is on another host */
    void (*print)(void *arg, const char *line); /* gets the progress */
    void *arg;
};

/* Finds the member's node.conf on this host, trying `named` first unless it is NULL.  Otherwise, finds the control_command
 * that leads to the member, and makes it the client's only one. */
bool node_step_locate(struct node_step *s, const char *named);
/* Takes as long as the step does.  *found is a new object, or NULL.  On false, the problem says why it would not work. */
bool node_step_run(const struct node_step *s, const char *what, json_t **found, struct problem *p);
/* The far end.  Returns an exit code, unless this process has become pgmesh-node. */
int node_step_serve(struct client *c, const char *member);

#endif
