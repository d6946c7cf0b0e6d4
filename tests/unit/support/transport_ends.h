/* transport_ends.h: three transports on loopback, and the loop that serves them. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_TRANSPORT_ENDS_H
#define PGMESH_TESTS_UNIT_SUPPORT_TRANSPORT_ENDS_H

#include "mesh/io/transport/transport.h"
#include "mesh/io/util/clock.h"
#include "tests/unit/support/suite.h"

#include <poll.h>
#include <string.h>

enum { A, B, C, ENDS };

/* Each end has a hub of its own, like processes have; `keys` are whom they are, the roster says whom they may be. */
struct end {
    struct transport_hub *hub;
    struct transport *transport;
    struct key key;
    uint64_t got;
    member_id from;
    size_t len;
    uint8_t first;
};

static struct end ends[ENDS];
static int silence_ms;
static struct problem problem;
static instant held; /* the clock, where a test moves it itself */

static inline instant time_now(void)
{
    return instant_is_never(held) ? clock_now() : held;
}

static inline member_id id_of(int i)
{
    return (member_id)(10 + i);
}

static inline void setup(void)
{
    keys_begin();
    silence_ms = 200;
    held = instant_never();
    for (int i = 0; i < ENDS; i++) {
        memset(&ends[i], 0, sizeof ends[i]);
        keys_generate(&ends[i].key, NULL);
        ends[i].hub = transport_hub_open(1, false, &problem);
        ck_assert_msg(ends[i].hub != NULL, "%s", problem.fact);
    }
}

static inline void teardown(void)
{
    for (int i = 0; i < ENDS; i++) {
        transport_close(&ends[i].transport);
        transport_hub_close(&ends[i].hub);
    }
}

/* Opens end i with one peer: member `as` with this public key, at the port where end `at` listens (-1: nowhere). */
static inline void open_end(int i, int as, const uint8_t *key, int at, uint32_t rate, uint32_t burst)
{
    struct transport_options o = {.key = &ends[i].key,
                                  .n_listen = 1,
                                  .n_peers = 1,
                                  .silence = span_ms(silence_ms),
                                  .frames_per_s = rate,
                                  .burst = burst};
    strcpy(o.listen[0].host, "127.0.0.1");
    o.peers[0].id = id_of(as);
    memcpy(o.peers[0].key, key, KEY_SIZE);
    if (at >= 0) {
        o.peers[0].n = 1;
        strcpy(o.peers[0].addresses[0].host, "127.0.0.1");
        o.peers[0].addresses[0].port = transport_port(ends[at].transport, 0);
    }
    ends[i].transport = transport_open(ends[i].hub, &o, &problem);
    ck_assert_msg(ends[i].transport != NULL, "%s", problem.fact);
}

/* What a loop does: keys judged, packets taken in, links tended. */
static inline void serve(void)
{
    struct packet p;
    struct pollfd fds[2 * ENDS];
    int n = 0;
    for (int i = 0; i < ENDS; i++) {
        struct end *e = &ends[i];
        if (e->transport == NULL)
            continue;
        transport_hub_serve(e->hub);
        for (enum transport_got got;
             (got = transport_receive(e->transport, time_now(), &p)) != TRANSPORT_NOTHING;)
            if (got == TRANSPORT_PACKET) {
                e->got++;
                e->from = p.from;
                e->len = p.len;
                e->first = p.bytes[0];
            }
        transport_tend(e->transport, time_now());
        fds[n++] = (struct pollfd){.fd = transport_hub_fd(e->hub), .events = POLLIN};
        fds[n++] = (struct pollfd){.fd = transport_fd(e->transport), .events = POLLIN};
    }
    poll(fds, (nfds_t)n, 5);
}

static inline struct transport_counters counted(int i)
{
    struct transport_counters c;
    transport_count(ends[i].transport, &c);
    return c;
}

/* Until it comes true; check's own time limit ends what never does. */
#define AWAIT(condition, sender, to) \
    while (!(condition)) { \
        transport_send(ends[sender].transport, id_of(to), (const uint8_t *)"hello", 5, clock_now()); \
        serve(); \
    }

static inline struct transport_peer peer_of(int i, int at, const struct key *key, const struct key *former)
{
    struct transport_peer p = {.id = id_of(i), .rotates = former != NULL};
    memcpy(p.key, key->public, KEY_SIZE);
    if (former)
        memcpy(p.former, former->public, KEY_SIZE);
    if (at >= 0) {
        p.n = 1;
        strcpy(p.addresses[0].host, "127.0.0.1");
        p.addresses[0].port = transport_port(ends[at].transport, 0);
    }
    return p;
}

#endif
