/* member_client.h: a conversation with a member over its control socket (mesh/io/system/control.h): one request at a time, its answer never waited for.
 *
 *   CLOSED   nothing is asked.  A connection is made with the next request
 *   ASKED    the answer is awaited */
#ifndef PGMESH_NODE_HOSTS_RELAY_MEMBER_CLIENT_H
#define PGMESH_NODE_HOSTS_RELAY_MEMBER_CLIENT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

enum { TALK_ANSWER_MAX = 4 * 1024 * 1024 };

struct talk { /* begins as {.fd = -1} */
    int fd;
    bool asked;
    char *in;
    size_t n, room;
};

/* Takes the reference to `request`.  The descriptor is added to `epoll`, with `mark` as its data, when there is none yet.
 * false: the member does not listen, or something is asked already. */
bool member_client_ask(struct talk *t, const char *path, json_t *request, int epoll, void *mark);

/* To be called when the descriptor can be read. */
enum talk_got {
    TALK_NOTHING, /* not all of it is here yet */
    TALK_ANSWER,  /* *answer, a new reference */
    TALK_BROKEN   /* the member went away, or sent nonsense: closed */
};
enum talk_got member_client_read(struct talk *t, json_t **answer);
void member_client_close(struct talk *t);

#endif
