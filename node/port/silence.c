/* silence.c: ends connections whose peer has stopped answering at the TCP level.
 *
 * TCP doubles the pause after each lost packet, at both ends.  After an outage, a request or its answer can therefore
 * wait as long again as the outage lasted, and a program cannot make either kernel repeat it sooner.  So a session that
 * waits for its server is reset once the outage has certainly lasted for ten seconds.  The reset discards whatever
 * has not arrived, so no request runs after its client was told of a failure, unless it had reached the server before.
 *
 * A server that is slow or frozen still acknowledges packets, and a reset would cost an idle session its transaction,
 * locks and notifications.  TCP_USER_TIMEOUT cannot tell those from an outage, nor a peer that merely reads slowly. */
#include "node/port/port.h"

#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

enum {
    CHECK_MS = 1000,     /* between two looks at a session that waits, and between its keepalives */
    PROBED_MS = 13000,   /* ten seconds, the keepalives that enclose them, and a second for ARP */
    REPEATED_MS = 20000, /* Within this time, TCP repeats a packet after any outage of ten seconds. */
    LOST_PACKETS = 3,
    VANISHED_MS = 60000, /* for a remote client: half of it idle, and half spent on keepalives */
    SWEEP_MS = 10000
};

static bool read_info(const struct endpoint *peer, struct tcp_info *info)
{
    socklen_t size = sizeof *info;

    return getsockopt(peer->watch.fd, IPPROTO_TCP, TCP_INFO, info, &size) == 0;
}

/* The kernel does not count data as an acknowledgment unless it acknowledges something new. */
static port_time count_silence(const struct tcp_info *info)
{
    return info->tcpi_last_ack_recv < info->tcpi_last_data_recv ? info->tcpi_last_ack_recv
                                                                : info->tcpi_last_data_recv;
}

static bool loses_packets(const struct tcp_info *info)
{
    return info->tcpi_retransmits >= LOST_PACKETS || info->tcpi_probes >= LOST_PACKETS;
}

static void schedule_once(struct port *p, port_time *at, port_time delay_ms)
{
    if (*at != 0)
        return;
    *at = p->now + delay_ms;
    port_schedule(p, *at);
}

/* ---- servers ---- */

/* While a request is not acknowledged, the kernel sends no keepalives, so only its own repetitions test the path.  The
 * silence may have begun one idle keepalive before the outage did. */
bool silence_proves_outage(const struct tcp_info *info, port_time waited_ms)
{
    port_time silence_ms = count_silence(info);
    port_time unanswered_ms = waited_ms < silence_ms ? waited_ms : silence_ms;

    if (info->tcpi_probes >= PROBED_MS / CHECK_MS && unanswered_ms >= PROBED_MS)
        return true;
    return loses_packets(info) &&
           (unanswered_ms >= REPEATED_MS || silence_ms >= REPEATED_MS + IDLE_PROBE_S * 1000);
}

void silence_watch_server(struct port *p, struct connection *c)
{
    c->is_watched = true;
    schedule_once(p, &p->check_at, CHECK_MS);
}

/* We cannot see an answer that was lost, so keepalives have to show whether one could have been. */
static void probe_server(struct connection *c, bool often)
{
    int seconds = often ? CHECK_MS / 1000 : IDLE_PROBE_S;

    if (c->is_probed != often)
        watch_set_keepalives(&c->upstream.watch, seconds, seconds, PROBES_MAX);
    c->is_probed = often;
}

static void check_server(struct port *p, struct connection *c)
{
    struct tcp_info info = {0};

    /* In a pipeline, the answer to one request can arrive after the next one was lost. */
    bool waits = read_info(&c->upstream, &info) && (c->awaits_answer || info.tcpi_unacked > 0);
    probe_server(c, waits);

    /* Inside TLS, a NOTICE looks like the end of an answer, and a reader has other servers to go to. */
    c->is_watched = waits || (c->for_replicas && c->encrypted);
    if (c->is_watched && silence_proves_outage(&info, waits ? p->now - c->active_at : 0)) {
        connection_reset(p, c);
        p->report.resets++;
    } else if (c->is_watched) {
        schedule_once(p, &p->check_at, CHECK_MS);
    }
}

/* ---- clients ---- */

/* The server's own keepalives end at this host, so they cannot free the locks of a client that has vanished. */
void silence_watch_client(struct port *p, struct connection *c, const union port_address *peer)
{
    c->is_remote = true;
    if (peer->any.sa_family == AF_INET6)
        c->origin = peer->v6.sin6_addr;
    else
        memcpy(&c->origin, &peer->v4.sin_addr, sizeof peer->v4.sin_addr);

    watch_set_keepalives(&c->client.watch, VANISHED_MS / 2000, VANISHED_MS / 2000 / LOST_PACKETS,
                         LOST_PACKETS);
    schedule_once(p, &p->sweep_at, SWEEP_MS);
}

/* The kernel sends no keepalives while it has data for the client, and repeats those for a quarter of an hour. */
static void check_client(struct port *p, struct connection *c)
{
    struct tcp_info info;

    if (read_info(&c->client, &info) && loses_packets(&info) && count_silence(&info) >= VANISHED_MS)
        connection_reset(p, c);
    else
        schedule_once(p, &p->sweep_at, SWEEP_MS);
}

static bool take_turn(struct port *p, port_time *at)
{
    bool is_due = *at != 0 && p->now >= *at;

    if (is_due)
        *at = 0;
    else if (*at != 0)
        port_schedule(p, *at);
    return is_due;
}

void silence_run_timers(struct port *p)
{
    bool checks_servers = take_turn(p, &p->check_at), checks_clients = take_turn(p, &p->sweep_at);
    if (!checks_servers && !checks_clients)
        return;

    if (checks_clients && !TAILQ_EMPTY(&p->starting))
        schedule_once(p, &p->sweep_at, SWEEP_MS);
    for (struct connection *c = TAILQ_FIRST(&p->open), *next; c; c = next) {
        next = TAILQ_NEXT(c, link);
        if (checks_servers && c->is_watched)
            check_server(p, c);
        if (checks_clients && c->is_remote && c->phase == PHASE_OPEN)
            check_client(p, c);
    }
}
