/* ping.c: keeps encrypted connections away from a server that has crashed and not yet exited.
 *
 * Such a server completes the TLS handshake, and then rejects the client.  The port cannot see that, and it is too late
 * for another attempt.  After one such login, PgBouncer turns all its clients away until the next one succeeds.
 *
 * A crash first ends the open sessions.  So after the server has broken one off, an encrypted connection begins as
 * pg_isready does: with a startup packet in clear text, whose refusal the port can read. */
#include "node/port/port.h"

/* PostgreSQL answers a client's Terminate with nothing but the closing alert of TLS, which is at most this long. */
enum { CLOSING_ALERT_BYTES = 31 };

/* The string's terminator ends the list of parameters. */
static const char PING[] = "\0\0\0\x1a\0\3\0\0user\0pgmesh_ping\0";
static_assert(sizeof PING == 0x1a, "the packet begins with its own length");

/* A ping can put a refused login into the server's log, so a session that its client has ended causes none. */
void ping_note_end(struct connection *c)
{
    bool was_orderly = c->upstream.streamed > 0 && c->upstream.streamed <= CLOSING_ALERT_BYTES;
    if (c->encrypted && !c->client.hung_up && !was_orderly)
        c->server->may_be_dying = true;
}

/* One ping that has passed is enough, or a server that keeps ending sessions would starve new ones. */
const void *ping_choose_packet(struct connection *c, size_t *size)
{
    if (c->encrypted && c->server->may_be_dying && c->ping != PING_PASSED) {
        c->ping = PING_SENT;
        *size = sizeof PING;
        return PING;
    }
    c->ping = PING_NONE;
    *size = c->packet_size;
    return c->packet;
}

void ping_pass(struct port *p, struct connection *c)
{
    c->server->may_be_dying = false;
    c->server->error = 0;
    c->ping = PING_PASSED;

    /* A server may be as slow as it likes, so the time that the ping took must not get the client refused. */
    c->since += p->now - c->dialed_at;
    connection_detach(c);
    port_schedule(p, p->now);
}
