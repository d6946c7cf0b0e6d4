/* commands.h: the table of commands, from which the help, the manual pages and shell completion are produced. */
#ifndef PGMESH_MESH_CLI_COMMANDS_H
#define PGMESH_MESH_CLI_COMMANDS_H

#include "mesh/cli/common/inspect.h"

extern const struct command_row commands[];
extern const int commands_count;

/* Returns the command with this name, or NULL. */
const struct command_row *commands_find(const char *name);
/* Returns a sentence with the command that was probably meant, or NULL. */
const char *commands_suggest(const char *name);
/* The commands are listed by task. Returns the heading of the group that this command opens, or NULL. */
const char *commands_find_heading(const char *command);

#endif
