/* control_command.h: reaches a member on another host through a command such as "kubectl exec" or "ssh".
 *
 * The command runs "pgmesh control" beside the member, which joins its standard input and output to the control socket.
 * Commands are signed before they are sent, so no key leaves the operator's machine. */
#ifndef PGMESH_MESH_CLI_COMMON_CONTROL_COMMAND_H
#define PGMESH_MESH_CLI_COMMON_CONTROL_COMMAND_H

#include <sys/types.h>

#include "mesh/core/state/core_types.h"
#include "mesh/io/config/config_line.h"

struct control_commands {
    int n;
    char of[MEMBERS_MAX][CONFIG_LINE_VALUE_SIZE];
    int preferred;       /* the one that answered last */
    unsigned timeout_ms; /* --timeout, which can only lengthen the wait for a command to connect */
    pid_t running;       /* 0: no connection is open */
    char why[300];       /* of the last failure: what the first command that failed said */
};

/* A connection through the first command that reaches a member, or -1.  One that hangs does not hold up the others.
 * Unless `prepare` is NULL, the connection leads to pgmesh-node on the host of that member instead (node_step.h). */
int control_command_dial(struct control_commands *c, const char *prepare);
/* Drops all commands but the one that answered last. */
void control_command_keep_preferred(struct control_commands *c);
/* Drops the commands that contain `part`, but never the only one that is left. */
void control_command_drop(struct control_commands *c, const char *part);
/* Ends the command of the connection, if there is one. */
void control_command_end(struct control_commands *c);
/* The other end tells the caller that it is ready, either for a request or for a step to prepare. */
bool control_command_greet(bool prepare);
/* The other end: copies between standard input and output and the connected socket, until either side closes. */
void control_command_serve(int socket);

#endif
