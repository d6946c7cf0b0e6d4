/* member_client.c: see member_client.h. */
#define _GNU_SOURCE
#include "node/hosts/relay/member_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { READ_SIZE = 16 * 1024 };

void member_client_close(struct talk *t)
{
    if (t->fd >= 0)
        close(t->fd);
    free(t->in);
    t->in = NULL;
    t->n = t->room = 0;
    t->fd = -1;
    t->asked = false;
}

/* A member that listens takes a connection at once, or has too many that wait. */
static bool connect_to(struct talk *t, const char *path, int epoll, void *mark)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = mark};
    if (strlen(path) >= sizeof at.sun_path)
        return false;
    strcpy(at.sun_path, path);
    t->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return t->fd >= 0 && connect(t->fd, (const struct sockaddr *)&at, sizeof at) == 0 &&
           epoll_ctl(epoll, EPOLL_CTL_ADD, t->fd, &e) == 0;
}

/* Requests are short, and nothing else is on its way: the socket takes all of it or is broken. */
static bool send_all(int fd, const char *text, size_t n)
{
    return text && send(fd, text, n, MSG_NOSIGNAL) == (ssize_t)n;
}

bool member_client_ask(struct talk *t, const char *path, json_t *request, int epoll, void *mark)
{
    char *text = json_dumps(request, JSON_COMPACT);
    size_t n = text ? strlen(text) : 0;
    json_decref(request);
    if (text)
        text[n] = '\n'; /* in the place of its NUL */
    bool good = !t->asked;
    bool kept = good && t->fd >= 0 && send_all(t->fd, text, n + 1);
    if (good && !kept) { /* the member closes a connection on which nothing is asked for long */
        member_client_close(t);
        good = connect_to(t, path, epoll, mark) && send_all(t->fd, text, n + 1);
        if (!good)
            member_client_close(t);
    }
    free(text);
    t->asked = good || t->asked;
    return good;
}

static bool make_room(struct talk *t)
{
    if (t->room - t->n >= READ_SIZE)
        return true;
    size_t room = t->room + (t->room > READ_SIZE ? t->room : READ_SIZE);
    char *more = room <= TALK_ANSWER_MAX ? realloc(t->in, room) : NULL;
    if (!more)
        return false;
    t->in = more;
    t->room = room;
    return true;
}

enum talk_got member_client_read(struct talk *t, json_t **answer)
{
    *answer = NULL;
    while (t->fd >= 0) {
        ssize_t got = make_room(t) ? recv(t->fd, t->in + t->n, t->room - t->n, 0) : 0;
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0 && errno == EAGAIN)
            return TALK_NOTHING;
        if (got <= 0)
            break;
        const char *end = memchr(t->in + t->n, '\n', (size_t)got);
        t->n += (size_t)got;
        if (!end)
            continue;
        if (t->asked && end + 1 == t->in + t->n)
            *answer = json_loadb(t->in, t->n, JSON_REJECT_DUPLICATES, NULL);
        free(t->in); /* the next answer may be small, and there may be 512 of us */
        t->in = NULL;
        t->n = t->room = 0;
        t->asked = false;
        if (!json_is_object(*answer))
            break;
        return TALK_ANSWER;
    }
    json_decref(*answer);
    *answer = NULL;
    member_client_close(t);
    return TALK_BROKEN;
}
