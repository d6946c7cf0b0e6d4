/* host_token.h: what an application host is given to follow a cluster (host_credentials.h), as one word that people and cloud-init can carry:
 * "pgmh1-" and base64 without signs that a shell or YAML reads. */
#ifndef PGMESH_MESH_IO_JOIN_HOST_TOKEN_H
#define PGMESH_MESH_IO_JOIN_HOST_TOKEN_H

#include "mesh/io/join/host_credentials.h"

enum { HOST_LINE_SIZE = 2048 };

/* "" where the names and addresses have no room: never with HOST_LINE_RELAYS relays. */
enum { HOST_LINE_RELAYS = 4 };
void host_token_put(char out[static HOST_LINE_SIZE], const struct host_site_key *d);
/* The problem says what is wrong with the word: it is none, cut, changed, or of a later version. */
bool host_token_get(struct host_site_key *d, const char *line, struct problem *err);

#endif
