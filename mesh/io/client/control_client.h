/* control_client.h: a non-blocking client of a member's control socket (mesh/io/system/control.h).
 *
 * Requests and answers are JSON objects, one per line. */
#ifndef PGMESH_MESH_IO_CLIENT_CONTROL_CLIENT_H
#define PGMESH_MESH_IO_CLIENT_CONTROL_CLIENT_H

#include <jansson.h>
#include <stddef.h>

enum { CONTROL_ANSWER_MAX = 8 * 1024 * 1024 };

struct control_client { /* begins as {.fd = -1} */
    int fd;
    bool asked; /* control_client_ask() awaits an answer */
    char *in;
    size_t n, searched, room; /* `searched`: how many bytes are known to hold no end of line */
};

enum control_got {
    CONTROL_NOTHING, /* the answer is not complete yet */
    CONTROL_ANSWER,  /* *answer is a new reference */
    CONTROL_BROKEN   /* the connection is closed now */
};

/* Returns the request as a line of *n bytes without a NUL, to be freed, or NULL.  Takes the reference to `request`. */
char *control_client_format(json_t *request, size_t *n);
/* Returns the next of any number of answers.  Call it until it returns something else than an answer. */
enum control_got control_client_receive(struct control_client *c, json_t **answer, const char **why);
void control_client_close(struct control_client *c);

/* Sends a short request that has exactly one answer, and connects first if necessary.  A new descriptor is added to `epoll` with
 * `mark` as its data.  Takes the reference to `request`.  Fails if the member does not listen, or if an answer is still due. */
bool control_client_ask(struct control_client *c, const char *path, json_t *request, int epoll, void *mark);
/* Reads the answer to control_client_ask().  Anything that was not asked for breaks the connection. */
enum control_got control_client_read(struct control_client *c, json_t **answer);

#endif
