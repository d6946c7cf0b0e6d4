/* start_service.h: a member's folder becomes a service, by pgmesh-member: on this host, or by commands that are printed. */
#ifndef PGMESH_MESH_CLI_SPEC_START_SERVICE_H
#define PGMESH_MESH_CLI_SPEC_START_SERVICE_H

#include "mesh/cli/common/inspect.h"
#include "mesh/io/util/address.h"

/* Can it be done at all?  Asked before a token is used up, or a cluster made. */
int start_check(struct inspect *x);
/* Refuses a name that pgmesh-member would refuse, while nothing has been created or downloaded yet. */
int start_check_name(struct inspect *x, const char *name);
#define START_OVER "docs/runbooks/start-over.md"
/* Installs and starts it, and removes the folder, which holds its key.  `told`: what pgmesh-member says is shown as it comes. */
int start_member(struct inspect *x, const char *folder, const char *name, bool told);

struct next_folder {
    const char *path;              /* as this shell finds it */
    const struct address *address; /* of the member */
};

/* One command a line, to be pasted as they stand; at the end none of the folders, which hold keys, is left. */
void start_tell_steps(struct output *out, const struct next_folder *folders, int n);
/* For a shell; a text that needs no quotes has none. */
const char *start_quote_word(const char *s);

#endif
