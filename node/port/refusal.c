/* refusal.c: the PostgreSQL error that tells a client why it gets no connection. */
#include "node/port/port.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

enum { TEXT_SIZE = 256 };

static void explain_unavailable(const struct port *p, const struct connection *c, char out[static TEXT_SIZE])
{
    const struct server *s = p->primary;

    /* Several reasons can apply at once. The state of the cluster explains more than a failed attempt. */
    if (c->for_replicas && standby_refuses_readers(p))
        snprintf(out, TEXT_SIZE,
                 "this host has not known for %lld s whether the standbys keep up (local_port_max_staleness)",
                 (long long)(p->now - p->report.stale_since) / 1000);
    else if (!s)
        snprintf(out, TEXT_SIZE, "this host has not learned yet which server is the primary");
    else if (c->refusal == REFUSAL_UNCONFIRMED && p->now < p->confirm.denied_until)
        snprintf(out, TEXT_SIZE,
                 "server \"%s\" is no longer the primary, and this host has not learned which server is",
                 s->is.name);
    else if (c->refusal == REFUSAL_UNCONFIRMED)
        snprintf(out, TEXT_SIZE, "neither a relay nor a member confirms that server \"%s\" is the primary",
                 s->is.name);
    else if (p->upgrading)
        snprintf(out, TEXT_SIZE, "a major upgrade or a restore is in progress");
    else if (p->promoting)
        snprintf(out, TEXT_SIZE, "server \"%s\" was elected and is still being promoted", s->is.name);
    else if (p->hold_until != 0)
        snprintf(out, TEXT_SIZE, "a planned switchover or restart is in progress");
    else if (p->now < p->delay_until)
        snprintf(out, TEXT_SIZE, "connections to the new primary are delayed by the hosts_delay setting");
    else if (s->is.n_addresses == 0)
        snprintf(out, TEXT_SIZE, "the host name of server \"%s\" has no usable address", s->is.name);
    else if (c->is_remote && port_address_is_loopback(&s->is.addresses[s->address % s->is.n_addresses]))
        snprintf(out, TEXT_SIZE,
                 "server \"%s\" has a loopback address, so clients from other hosts are not "
                 "forwarded to it",
                 s->is.name);
    else if (s->error == SERVER_NOT_ACCEPTING)
        snprintf(out, TEXT_SIZE, "server \"%s\" is starting up or shutting down", s->is.name);
    else
        snprintf(out, TEXT_SIZE, "could not connect to server \"%s\": %s", s->is.name,
                 strerror(s->error != 0 ? s->error : ETIMEDOUT));
}

static size_t put_field(char *out, size_t at, char type, const char *text)
{
    size_t size = strlen(text) + 1;
    out[at] = type;
    memcpy(out + at + 1, text, size);
    return at + 1 + size;
}

void refusal_send(struct port *p, struct connection *c)
{
    char message[2 * TEXT_SIZE], detail[TEXT_SIZE], packet[4 * TEXT_SIZE] = "E";
    bool full = c->refusal == REFUSAL_FULL;

    if (full) {
        p->report.refused_full++;
        snprintf(message, sizeof message, "pgmesh: too many connections to the local port of cluster \"%s\"",
                 p->setup.cluster);
        snprintf(detail, sizeof detail, "The limit is %u connections.", p->report.max_connections);
    } else {
        char reason[TEXT_SIZE];
        p->report.refused_unavailable++;
        explain_unavailable(p, c, reason); /* in the message, because many drivers show nothing else */
        snprintf(message, sizeof message, "pgmesh: no %s of cluster \"%s\" is available: %s",
                 c->for_replicas ? "standby or primary" : "primary", p->setup.cluster, reason);
        snprintf(detail, sizeof detail, "The connection waited for %u ms (local_port_wait).",
                 p->setup.wait_ms);
    }

    /* The codes are PostgreSQL's own too_many_connections and cannot_connect_now. */
    size_t n = put_field(packet, 5, 'S', "FATAL");
    n = put_field(packet, n, 'V', "FATAL");
    n = put_field(packet, n, 'C', full ? "53300" : "57P03");
    n = put_field(packet, n, 'M', message);
    n = put_field(packet, n, 'D', detail);
    n = put_field(packet, n, 'H',
                  full ? "Raise local_port_max_connections, and the limit on open files if necessary."
                       : "Run \"pgmesh status\" on this host.");
    uint32_t length = htonl((uint32_t)n); /* without the type byte, with the terminator */
    memcpy(packet + 1, &length, sizeof length);
    send(c->client.watch.fd, packet, n + 1, MSG_NOSIGNAL);
    connection_close(p, c);
}
