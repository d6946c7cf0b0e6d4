#include "mesh/http/model/member.h"

#include "mesh/http/model/dial.h"
#include "mesh/io/client/control_client.h"
#include "mesh/io/util/file_tree.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/*   FREE      no conversation
 *   DIALLING  waits for its connection (they come in the order asked: `number`)
 *   ASKING    writes the request
 *   HEARING   reads answers */
enum talk_state { FREE, DIALLING, ASKING, HEARING };

struct talk {
    enum talk_state state;
    uint64_t number;
    struct control_client link;
    instant deadline;
    member_take *take;
    void *arg;
    char *out;
    size_t out_len, out_done;
};

struct member_line {
    int channel;
    bool gone;
    unsigned abandoned; /* connections asked for by conversations that ended before they came */
    uint64_t last;
    struct talk talks[MEMBER_TALKS];
};

struct member_line *member_open(int channel)
{
    struct member_line *line = calloc(1, sizeof *line);
    if (line == NULL)
        return NULL;
    line->channel = channel;
    for (int i = 0; i < MEMBER_TALKS; i++)
        line->talks[i].link.fd = -1;
    return line;
}

static void clear(struct talk *t)
{
    control_client_close(&t->link);
    free(t->out);
    *t = (struct talk){.state = FREE, .link.fd = -1};
}

/* The callee may begin another conversation: ours is cleared before it is told. */
static void break_off(struct member_line *line, struct talk *t, const char *why)
{
    member_take *take = t->take;
    void *arg = t->arg;
    if (t->state == DIALLING)
        line->abandoned++;
    clear(t);
    take(arg, NULL, why);
}

bool member_ask(struct member_line *line, json_t *request, int64_t timeout_ms, member_take *take, void *arg,
                instant now)
{
    struct talk *t = NULL;
    size_t n;
    char *text = control_client_format(request, &n);
    for (int i = 0; i < MEMBER_TALKS && t == NULL; i++)
        if (line->talks[i].state == FREE)
            t = &line->talks[i];
    if (text == NULL || t == NULL || line->gone || !dial_ask(line->channel)) {
        free(text);
        return false;
    }
    *t = (struct talk){.state = DIALLING,
                       .number = ++line->last,
                       .link.fd = -1,
                       .deadline = instant_add(now, span_ms(timeout_ms)),
                       .take = take,
                       .arg = arg,
                       .out = text,
                       .out_len = n};
    return true;
}

/* ---- turns --------------------------------------------------------------------------------------------------------- */

static struct talk *first_dialling(struct member_line *line)
{
    struct talk *first = NULL;
    for (int i = 0; i < MEMBER_TALKS; i++) {
        struct talk *t = &line->talks[i];
        if (t->state == DIALLING && (first == NULL || t->number < first->number))
            first = t;
    }
    return first;
}

static void refused(struct member_line *line, struct talk *t, int error)
{
    char why[160];
    snprintf(why, sizeof why, "could not connect to the member's control socket: %s", strerror(error));
    t->state = ASKING; /* its connection was answered: nothing is on its way any more */
    break_off(line, t, why);
}

static void take_connections(struct member_line *line)
{
    int fd, error, got;
    while ((got = dial_receive(line->channel, &fd, &error)) == 1) {
        struct talk *t = line->abandoned > 0 ? NULL : first_dialling(line);
        if (t == NULL) {
            line->abandoned -= line->abandoned > 0;
            file_close(fd);
        } else if (fd < 0) {
            refused(line, t, error);
        } else {
            t->link.fd = fd;
            t->state = ASKING;
        }
    }
    line->gone = line->gone || got < 0;
}

static void write_out(struct member_line *line, struct talk *t)
{
    ssize_t done = send(t->link.fd, t->out + t->out_done, t->out_len - t->out_done, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (done < 0 && errno != EAGAIN && errno != EINTR) {
        break_off(line, t, "the member closed the connection");
        return;
    }
    t->out_done += done > 0 ? (size_t)done : 0;
    if (t->out_done == t->out_len)
        t->state = HEARING;
}

static void take_in(struct member_line *line, struct talk *t)
{
    json_t *answer;
    const char *why;
    enum control_got got;
    while ((got = control_client_receive(&t->link, &answer, &why)) == CONTROL_ANSWER) {
        bool last = t->take(t->arg, answer, NULL); /* it may have begun another one: ours is still taken */
        json_decref(answer);
        if (last) {
            clear(t);
            return;
        }
    }
    if (got == CONTROL_BROKEN)
        break_off(line, t, why);
}

int member_poll(const struct member_line *line, struct pollfd *fds)
{
    int n = 0;
    fds[n++] = (struct pollfd){.fd = line->channel, .events = POLLIN};
    for (int i = 0; i < MEMBER_TALKS; i++)
        if (line->talks[i].link.fd >= 0)
            fds[n++] = (struct pollfd){.fd = line->talks[i].link.fd,
                                       .events = line->talks[i].state == ASKING ? POLLOUT : POLLIN};
    return n;
}

bool member_serve(struct member_line *line, instant now)
{
    take_connections(line);
    for (int i = 0; i < MEMBER_TALKS; i++) {
        struct talk *t = &line->talks[i];
        if (t->state == ASKING)
            write_out(line, t);
        if (t->state == HEARING)
            take_in(line, t);
        if (t->state != FREE && instant_due_any(now, t->deadline))
            break_off(line, t, "the member did not answer in time");
    }
    return !line->gone;
}

instant member_wake(const struct member_line *line)
{
    instant wake = instant_never();
    for (int i = 0; i < MEMBER_TALKS; i++) {
        const struct talk *t = &line->talks[i];
        if (t->state != FREE)
            wake = instant_is_never(wake) ? t->deadline : instant_min(wake, t->deadline);
    }
    return wake;
}
