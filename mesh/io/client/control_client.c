/* control_client.c: see control_client.h. */
#include "mesh/io/client/control_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include "mesh/io/system/port_owner.h"
#include <unistd.h>

enum { READ_SIZE = 16 * 1024 };

static void free_input(struct control_client *c)
{
    free(c->in);
    c->in = NULL;
    c->n = c->searched = c->room = 0;
}

void control_client_close(struct control_client *c)
{
    if (c->fd >= 0)
        close(c->fd);
    free_input(c);
    c->fd = -1;
    c->asked = false;
}

char *control_client_format(json_t *request, size_t *n)
{
    char *text = json_dumps(request, JSON_COMPACT);
    json_decref(request);
    *n = text != NULL ? strlen(text) + 1 : 0;
    if (text != NULL)
        text[*n - 1] = '\n';
    return text;
}

static bool make_room(struct control_client *c)
{
    if (c->room - c->n >= READ_SIZE)
        return true;
    size_t room = c->room + (c->room > READ_SIZE ? c->room : READ_SIZE);
    char *more = room <= CONTROL_ANSWER_MAX ? realloc(c->in, room) : NULL;
    if (more == NULL)
        return false;
    c->in = more;
    c->room = room;
    return true;
}

static enum control_got break_off(struct control_client *c, const char **why, const char *reason)
{
    control_client_close(c);
    *why = reason;
    return CONTROL_BROKEN;
}

static json_t *take_line(struct control_client *c, const char *end)
{
    size_t length = (size_t)(end - c->in) + 1;
    json_t *line = json_loadb(c->in, length, JSON_REJECT_DUPLICATES, NULL);
    c->n -= length;
    c->searched = 0;
    memmove(c->in, end + 1, c->n);
    if (c->n == 0) /* the next answer may be small, and a relay has up to a thousand clients */
        free_input(c);
    if (json_is_object(line))
        return line;
    json_decref(line);
    return NULL;
}

static const char *find_line_end(const struct control_client *c)
{
    return c->in != NULL ? memchr(c->in + c->searched, '\n', c->n - c->searched) : NULL;
}

enum control_got control_client_receive(struct control_client *c, json_t **answer, const char **why)
{
    const char *end = find_line_end(c);
    *answer = NULL;

    while (end == NULL) {
        c->searched = c->n;
        if (!make_room(c))
            return break_off(c, why, "the member's reply is too long");

        ssize_t got = recv(c->fd, c->in + c->n, c->room - c->n, MSG_DONTWAIT);
        if (got < 0 && errno == EAGAIN)
            return CONTROL_NOTHING;
        if (got == 0 || (got < 0 && errno != EINTR))
            return break_off(c, why, "the member closed the connection");
        c->n += got > 0 ? (size_t)got : 0;
        end = find_line_end(c);
    }

    *answer = take_line(c, end);
    return *answer != NULL ? CONTROL_ANSWER : break_off(c, why, "the member's reply is not a JSON object");
}

/* A member that listens takes a connection at once, or has too many that wait. */
static bool connect_to(struct control_client *c, const char *path, int epoll, void *mark)
{
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = mark};
    c->fd = port_owner_connect(path, SOCK_STREAM);
    return c->fd >= 0 && epoll_ctl(epoll, EPOLL_CTL_ADD, c->fd, &e) == 0;
}

/* Requests are short, and nothing else is on its way: the socket takes all of it or is broken. */
static bool send_all(int fd, const char *text, size_t n)
{
    return text && send(fd, text, n, MSG_NOSIGNAL) == (ssize_t)n;
}

bool control_client_ask(struct control_client *c, const char *path, json_t *request, int epoll, void *mark)
{
    size_t n;
    char *text = control_client_format(request, &n);
    bool good = !c->asked;
    bool kept = good && c->fd >= 0 && send_all(c->fd, text, n);
    if (good && !kept) { /* the member closes a connection that has been idle for long */
        control_client_close(c);
        good = connect_to(c, path, epoll, mark) && send_all(c->fd, text, n);
        if (!good)
            control_client_close(c);
    }
    free(text);
    c->asked = good || c->asked;
    return good;
}

enum control_got control_client_read(struct control_client *c, json_t **answer)
{
    const char *why;
    enum control_got got = control_client_receive(c, answer, &why);
    if (got != CONTROL_ANSWER)
        return got;
    if (c->asked && c->n == 0) {
        c->asked = false;
        return CONTROL_ANSWER;
    }
    json_decrefp(answer);
    control_client_close(c);
    return CONTROL_BROKEN;
}
