/* join.h: pgmesh join by a token (join_token.c). */
#ifndef PGMESH_MESH_CLI_JOIN_JOIN_H
#define PGMESH_MESH_CLI_JOIN_JOIN_H

#include "mesh/cli/common/inspect.h"

struct join {
    const char *from, *token_file, *ca_file;
    const char *out; /* NULL: the member's name, here */
    const char *member; /* NULL: the one at an address of this host */
    bool start;      /* install the member on this host, start it, and keep no copy of its folder */
};
int join_by_token(struct inspect *x, const struct join *j);
/* TOKEN@ADDRESS, as "pgmesh init --start" has printed it (join_server.h); the token in it is made unreadable. */
int join_by_word(struct inspect *x, const struct join *j, char *word);

#endif
