/* aliases.h: what people type who come from another manager of clusters, or from services in general, and what does it here. */
#ifndef PGMESH_MESH_CLI_ALIASES_H
#define PGMESH_MESH_CLI_ALIASES_H

#include "mesh/cli/common/output.h"

/* `pgmesh help PROGRAM`: its commands with ours beside them.  false: no program that is known. */
bool aliases_tell(struct output *out, const char *name);
/* The command that other tools and scripts call `word`, or NULL. */
const char *aliases_command(const char *word);
/* `pgmesh help WORD`: the command or page that a word of the field leads to; NULL: not known. */
const char *aliases_topic(const char *word);
/* A sentence that leads on from a command that pgmesh does not have; `member`: the word behind it, or NULL.  NULL: nobody's habit. */
const char *aliases_hint(const char *word, const char *member);

#endif
