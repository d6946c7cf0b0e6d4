/* next_steps.h: the commands that bring members' folders to their hosts and start them: what `init` and `member add` print last. */
#ifndef PGMESH_MESH_CLI_SPEC_NEXT_STEPS_H
#define PGMESH_MESH_CLI_SPEC_NEXT_STEPS_H

#include "mesh/cli/common/output.h"
#include "mesh/io/util/address.h"

struct next_folder {
    const char *path;              /* as this shell finds it */
    const struct address *address; /* of the member */
};

/* One command a line, to be pasted as they stand; at the end none of the folders, which hold keys, is left. */
void next_steps_tell(struct output *out, const struct next_folder *folders, int n);
/* For a shell; a text that needs no quotes has none. */
const char *next_steps_quote(const char *s);

#endif
