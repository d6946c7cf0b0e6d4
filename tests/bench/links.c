/* links: application hosts in one process, each with a real, encrypted connection to one relay, to load that relay.
 *
 *     links DOOR.KEY RELAY COUNT SECONDS
 *
 * DOOR.KEY is a host's (mesh/io/join/host_credentials.h), RELAY the number of the relay in it, from 0.  All connect at once, say HELLO, and PING once a
 * second, each at a moment of its own; where the relay dies ZeroMQ connects again.  No host does anything about the news.
 *
 * One line of JSON at the end: how long after the start each had its first answer; how many answered in the last two seconds; how many
 * news came. */
#define _GNU_SOURCE
#include "mesh/hosts/session.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/join/host_credentials.h"
#include "mesh/io/system/process.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

enum { TURN_MS = 10, LATELY_MS = 2000 };

struct one {
    void *socket;
    struct session session;
    int64_t first_us; /* until its first answer; 0: none yet */
    instant heard;
};

static struct host_site_key site_key;
static struct one *hosts;
static int count;
static unsigned long news;

static void connect_one(void *context, struct one *h, const struct host_relay *relay, instant now)
{
    char at[ADDRESS_TEXT_SIZE], place[ADDRESS_TEXT_SIZE + 8];
    uint8_t public[KEY_SIZE];
    int zero = 0, few = 8, again = 100, most = 1000;
    keys_curve_base(public, site_key.secret);
    h->socket = zmq_socket(context, ZMQ_DEALER);
    if (!h->socket) {
        fprintf(stderr, "links: no further socket: %s\n", zmq_strerror(zmq_errno()));
        exit(1);
    }
    zmq_setsockopt(h->socket, ZMQ_CURVE_SERVERKEY, relay->key, KEY_SIZE);
    zmq_setsockopt(h->socket, ZMQ_CURVE_PUBLICKEY, public, KEY_SIZE);
    zmq_setsockopt(h->socket, ZMQ_CURVE_SECRETKEY, site_key.secret, KEY_SIZE);
    zmq_setsockopt(h->socket, ZMQ_LINGER, &zero, sizeof zero);
    zmq_setsockopt(h->socket, ZMQ_SNDHWM, &few, sizeof few);
    zmq_setsockopt(h->socket, ZMQ_RECONNECT_IVL, &again, sizeof again);
    zmq_setsockopt(h->socket, ZMQ_RECONNECT_IVL_MAX, &most, sizeof most);
    snprintf(place, sizeof place, "tcp://%s", address_print(at, &relay->at));
    zmq_connect(h->socket, place);
    session_start(&h->session, now);
}

static void speak(struct one *h, int number, instant now)
{
    static struct hosts_hello hello;
    static uint8_t bytes[HOSTS_MESSAGE_MAX];
    if (session_hello_due(&h->session, now)) {
        hello = (struct hosts_hello){.reads = HOSTS_VERSION, .n = 1};
        snprintf(hello.name, sizeof hello.name, "app%d", number);
        snprintf(hello.site, sizeof hello.site, "%s", site_key.site);
        hello.known[0] = (struct hosts_known){.cluster = site_key.cluster, .first = true};
        zmq_send(h->socket, bytes, wire_put_hosts_hello(bytes, &hello), ZMQ_DONTWAIT);
    }
    if (session_ping_due(&h->session, now)) {
        static const struct hosts_ping ping = {.n = 1, .evidence = {CONTACT_CONNECTED}};
        zmq_send(h->socket, bytes, wire_put_hosts_ping(bytes, &ping), ZMQ_DONTWAIT);
    }
}

static void listen_to(struct one *h, instant begun, instant now)
{
    static uint8_t bytes[HOSTS_MESSAGE_MAX];
    struct hosts_refused refused;
    for (int n; (n = zmq_recv(h->socket, bytes, sizeof bytes, ZMQ_DONTWAIT)) >= 0;) {
        enum hosts_kind kind = hosts_kind(bytes, (size_t)n);
        if (h->first_us == 0) {
            h->first_us = span_to_us(instant_elapsed_most(now, begun));
            h->session.pinged = instant_sub(now, span_ms((h - hosts) * SESSION_PING_MS / count));
        }
        h->heard = now;
        news += kind == HOSTS_NEWS;
        if (kind == HOSTS_REFUSED && wire_get_hosts_refused(&refused, bytes, (size_t)n) &&
            refused.why == HOSTS_REFUSAL_UNKNOWN)
            session_greet(&h->session);
    }
}

static int compare(const void *a, const void *b)
{
    const struct one *x = a, *y = b;
    return (x->first_us > y->first_us) - (x->first_us < y->first_us);
}

static void report(instant now)
{
    int answered = 0, lately = 0;
    for (int i = 0; i < count; i++) {
        answered += hosts[i].first_us > 0;
        lately += !instant_is_never(hosts[i].heard) &&
                  instant_elapsed_most(now, hosts[i].heard).ns < span_ms(LATELY_MS).ns;
    }
    qsort(hosts, (size_t)count, sizeof *hosts, compare);
    const struct one *from = hosts + count - answered; /* those without an answer come first */
    printf(
        "{\"hosts\":%d,\"answered\":%d,\"lately\":%d,\"news\":%lu,\"first_ms\":{\"p50\":%lld,\"p99\":%lld,\"max\":%lld}}\n",
        count, answered, lately, news, answered ? (long long)from[answered / 2].first_us / 1000 : -1,
        answered ? (long long)from[answered * 99 / 100].first_us / 1000 : -1,
        answered ? (long long)from[answered - 1].first_us / 1000 : -1);
}

int main(int argc, char **argv)
{
    struct problem problem = {0};
    if (argc != 5 || (count = atoi(argv[3])) < 1) {
        fprintf(stderr, "links DOOR.KEY RELAY COUNT SECONDS\n");
        return 2;
    }
    process_harden(false);
    keys_begin();
    int relay = atoi(argv[2]);
    if (!host_credentials_read(argv[1], &site_key, &problem) || relay < 0 || relay >= site_key.n_relays) {
        problem_print(stderr, "links", &problem);
        return 1;
    }
    void *context = zmq_ctx_new();
    zmq_ctx_set(context, ZMQ_MAX_SOCKETS, count + 16);
    hosts = calloc((size_t)count, sizeof *hosts);
    instant begun = clock_now(), end = instant_add(begun, span_ms(atoi(argv[4]) * 1000LL)), now = begun;
    for (int i = 0; hosts && i < count; i++)
        connect_one(context, &hosts[i], &site_key.relays[relay], begun);
    for (; hosts && !instant_due_any(now, end); now = clock_now()) {
        for (int i = 0; i < count; i++) {
            listen_to(&hosts[i], begun, now);
            speak(&hosts[i], i, now);
        }
        poll(NULL, 0, TURN_MS);
    }
    report(clock_now());
    return 0;
}
