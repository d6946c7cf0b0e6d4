/* confirm.c: lets a writer's session begin only on a server that is confirmed to be the primary.
 *
 * The agent vouches for the primary while it has news.  Without that, the server's own member has to answer a
 * question that was sent after the connection was established.  A PostgreSQL that has been the primary becomes a
 * standby only by a restart, which ends the connection, so such an answer is never out of date.
 *
 * A member that has never answered is behind a firewall that drops UDP, or is too old to answer.  Its silence says nothing,
 * so the last known primary gets the session.  No write is at risk, because a former primary is fenced or read-only. */
#include "node/port/port.h"

#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>

enum {
    ASK_MS = 100,      /* between two questions, unless a new connection cannot go on without one */
    DENIAL_MS = 10000, /* longer than an agent can go on vouching for a former primary */
    SILENT_ROUNDS = 10 /* of ASK_MS each, after which a member that has never answered is not waited for */
};

void confirm_set(struct port *p, const struct port_confirmation *wanted, bool new_primary)
{
    struct confirm *f = &p->confirm;
    if (f->asked == 0) {
        if (getrandom(&f->asked, sizeof f->asked, 0) < 0) /* a stranger must not guess the numbers */
            f->asked = (uint64_t)p->now;
        f->asked = f->asked / 2 + 1;
    }
    if (new_primary) {
        f->answered = f->asked; /* late answers are about another server */
        f->denied_until = 0;
        f->asked_at = 0;
        f->has_answered = false;
        f->silent_rounds = 0;
    }
    f->is = *wanted;
}

static bool is_vouched_for(const struct port *p)
{
    const struct confirm *f = &p->confirm;
    return p->agent.fd >= 0 && p->now < f->is.vouched_until && p->now >= f->denied_until;
}

static bool needs_confirmation(const struct port *p, const struct connection *c)
{
    return p->confirm.is.required && !c->for_replicas;
}

bool confirm_admits(const struct port *p, const struct connection *c)
{
    const struct confirm *f = &p->confirm;
    bool cannot_ask = !f->has_answered && f->silent_rounds > SILENT_ROUNDS;
    return !needs_confirmation(p, c) || is_vouched_for(p) || c->question <= f->confirmed || cannot_ask;
}

static bool open_socket(struct port *p, int family)
{
    struct confirm *f = &p->confirm;
    if (f->watch.fd >= 0 && f->family == family)
        return true;
    watch_close(&f->watch);
    f->family = family;
    f->watch.fd = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (f->watch.fd >= 0 && !watch_add(p, &f->watch, EPOLLIN))
        watch_close(&f->watch);
    return f->watch.fd >= 0;
}

static void send_question(struct port *p, const struct server *s)
{
    struct confirm *f = &p->confirm;
    uint8_t question[sizeof f->is.question + sizeof f->asked];
    union port_address to = f->is.member;
    if (to.any.sa_family == AF_UNSPEC && s->is.n_addresses > 0) {
        to = s->is.addresses[s->address % s->is.n_addresses];
        to.v4.sin_port = f->is.member.v4.sin_port; /* both families keep the port in the same place */
    }

    f->asked++;
    if (!f->has_answered && f->silent_rounds <= SILENT_ROUNDS && p->now - f->counted_at >= ASK_MS) {
        f->silent_rounds++;
        f->counted_at = p->now;
    }
    f->asked_at = p->now;

    memcpy(question, f->is.question, sizeof f->is.question);
    memcpy(question + sizeof f->is.question, &f->asked, sizeof f->asked);
    if (open_socket(p, to.any.sa_family))
        sendto(f->watch.fd, question, sizeof question, 0, &to.any, sizeof to);
}

/* The member is asked even while the agent vouches, because it knows first when its server has stepped down. */
void confirm_begin(struct port *p, struct connection *c)
{
    if (!needs_confirmation(p, c))
        return;
    c->question = p->confirm.asked + 1;
    if (!is_vouched_for(p) || p->now - p->confirm.asked_at >= ASK_MS)
        send_question(p, c->server);
}

void confirm_repeat(struct port *p, const struct connection *c)
{
    if (p->now - p->confirm.asked_at >= ASK_MS)
        send_question(p, c->server);
}

void confirm_read(struct port *p)
{
    struct confirm *f = &p->confirm;
    uint64_t number;
    uint8_t answer[sizeof number + 1];
    if (recv(f->watch.fd, answer, sizeof answer, 0) != sizeof answer)
        return;
    memcpy(&number, answer, sizeof number);
    if (number <= f->answered || number > f->asked)
        return;

    bool is_primary = answer[sizeof number] == 1;
    f->answered = number;
    f->has_answered = true;
    f->denied_until = is_primary ? 0 : p->now + DENIAL_MS;
    if (is_primary)
        f->confirmed = number;
    port_schedule(p, p->now);
}
