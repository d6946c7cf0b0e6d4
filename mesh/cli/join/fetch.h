/* fetch.h: one POST over HTTP, to a member, by the program curl: TLS is its business, and the command pgmesh stays without an HTTP
 * library.  Nothing secret is among its arguments: the body goes in by a pipe. */
#ifndef PGMESH_MESH_CLI_JOIN_FETCH_H
#define PGMESH_MESH_CLI_JOIN_FETCH_H

#include "mesh/io/util/problem.h"

#include <stddef.h>

enum { FETCH_MAX = 1024 * 1024, FETCH_BODY_MAX = 4096 };

struct fetch {
    const char *url;     /* http:// or https://, without blanks */
    const char *ca_file; /* NULL: the system's authorities */
    unsigned timeout_s;
};

/* Sends `body` (shorter than FETCH_BODY_MAX) as JSON; the answer's status, and its body in *answer (heap, NUL behind it).  0 and a
 * problem: there was no answer; FETCH_IMPOSSIBLE and a problem: another try is of no use. */
enum { FETCH_IMPOSSIBLE = -1 };
int fetch_post(const struct fetch *f, const char *body, char **answer, struct problem *err);

#endif
