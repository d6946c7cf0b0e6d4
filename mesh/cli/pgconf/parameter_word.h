/* parameter_word.h: reads an argument that sets or unsets a cluster-wide parameter. */
#ifndef PGMESH_MESH_CLI_PGCONF_PARAMETER_WORD_H
#define PGMESH_MESH_CLI_PGCONF_PARAMETER_WORD_H

#include "mesh/cli/common/inspect.h"
#include "mesh/io/client/parameter_change.h"

/* Adds NAME=VALUE, or without `set` a NAME, to the change.  Reports a bad argument, and returns an exit status. */
int parameter_word_read(struct inspect *x, struct parameter_change *change, const char *word, bool set);

#endif
