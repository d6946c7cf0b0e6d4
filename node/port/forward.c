/* forward.c: moves the bytes of an open connection.
 *
 * A short message costs one recv() and one send() through a buffer that all connections share.  If the
 * receiver does not accept all of it, the rest is kept and the sender is not read until it is gone.  A long
 * stream is only peeked at, and consumed as far as it was sent, so the backlog stays in the kernel and TCP
 * slows the sender down.  A connection therefore never holds more than SHORT_BYTES in each direction. */
#include "node/port/port.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum { SHORT_BYTES = 16 * 1024, BULK_BYTES = 256 * 1024, READS_PER_TURN = 4 };

/* A transfer counts as a stream once it is this long, and while its pieces are as large as PostgreSQL's send
 * buffer.  Ordinary results and occasional messages are therefore never batched. */
enum { STREAM_BYTES = 1024 * 1024, STREAM_PIECE_BYTES = 8 * 1024 };

enum { PAUSE_MAX_MS = 10 }; /* The longest pause after an answer; see pause_after_answer(). */

/* The primary lets a session this young end by itself (node/pg/server/pg_drain.c), so it is not held back. */
enum { DRAIN_YOUNG_MS = 500 };

static uint8_t buffer[BULK_BYTES];

/* PostgreSQL flushes after ReadyForQuery, so that message ends what was read.  Row data that happens to end
 * in the same bytes can make a drain end early, and has no other effect. */
static bool ends_with_status(size_t n, uint8_t status)
{
    const uint8_t ready[] = {'Z', 0, 0, 0, 5, status};
    return n >= sizeof ready && memcmp(buffer + n - sizeof ready, ready, sizeof ready) == 0;
}

/* A server answers neither Terminate nor the feedback of a replication client, so its silence is no outage. */
static bool expects_answer(const struct connection *c, size_t n)
{
    static const uint8_t terminate[] = {'X', 0, 0, 0, 4};
    return !c->replication && (n != sizeof terminate || memcmp(buffer, terminate, n) != 0);
}

static bool ends_answer(const struct connection *c, size_t n)
{
    return c->replication || ends_with_status(n, 'I') || ends_with_status(n, 'T') || ends_with_status(n, 'E');
}

static void note_request(struct port *p, const struct connection *c)
{
    if (!c->for_replicas && p->outage.asked_at == 0)
        p->outage.asked_at = p->now;
}

/* The primary ends each session of a drain when it sees it between transactions, and a busy client would leave
 * it only microseconds for that.  Any answer may be that to a COMMIT, so each is followed by a pause.  The pause
 * is no longer than the request took, so that a transaction of many quick statements still fits in the drain.
 * Each further answer extends it, which lets a pipeline run empty. */
static void pause_after_answer(struct port *p, struct connection *c)
{
    port_time took = p->now - c->since;
    if (p->hold_until == 0 || c->for_replicas || !c->encrypted || took == 0)
        return;
    c->paused_until = p->now + (took < PAUSE_MAX_MS ? took : PAUSE_MAX_MS);
    port_schedule(p, c->paused_until);
}

static void note_bytes(struct port *p, struct connection *c, const struct endpoint *from, size_t n)
{
    c->active_at = p->now;
    silence_watch_server(p, c);
    if (from == &c->client) {
        c->awaits_answer = true;
        c->since = c->idle ? p->now : c->since;
        c->idle = false;
        if (expects_answer(c, n))
            note_request(p, c);
        return;
    }
    c->answered_at = p->now;
    if (c->encrypted)
        c->awaits_answer = packet_expects_more(&c->records);
    else if (ends_answer(c, n))
        c->awaits_answer = false;
    pause_after_answer(p, c);
    if (c->encrypted || c->replication || ends_with_status(n, 'I')) {
        c->idle = true;
        connection_end_drain(p, c);
    } else if (ends_with_status(n, 'T') || ends_with_status(n, 'E')) {
        c->idle = false; /* BEGIN was sent ahead, behind a statement that has been answered since */
    }
    outage_note_answer(p, c);
}

/* Returns how many bytes are dealt with.  Bytes for a peer that has gone are dropped; the connection ends
 * when that peer's own last words, such as a FATAL message, have been forwarded. */
static size_t send_bytes(struct endpoint *to, const uint8_t *bytes, size_t n)
{
    ssize_t sent = send(to->watch.fd, bytes, n, MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) {
        shutdown(to->watch.fd, SHUT_WR); /* if the error passes, as ENOBUFS can, nothing may follow the gap */
        to->readable = to->hung_up = to->broken = true;
        return n;
    }
    to->writable = sent == (ssize_t)n;
    return sent < 0 ? 0 : (size_t)sent;
}

static void flush_unsent(struct endpoint *from, struct endpoint *to)
{
    size_t n = (size_t)(from->unsent_end - from->unsent_at);
    from->unsent_at += (uint16_t)send_bytes(to, from->unsent + from->unsent_at, n);
    if (from->unsent_at < from->unsent_end)
        return;
    free(from->unsent);
    from->unsent = NULL;
}

static bool keep_unsent(struct endpoint *from, const uint8_t *bytes, size_t n)
{
    from->unsent = malloc(n);
    if (!from->unsent)
        return false;
    memcpy(from->unsent, bytes, n);
    from->unsent_at = 0;
    from->unsent_end = (uint16_t)n;
    return true;
}

/* Returns false if the connection is broken. */
static bool move_once(struct port *p, struct connection *c, struct endpoint *from, struct endpoint *to)
{
    bool peek = from->bulk;
    size_t size = peek ? BULK_BYTES : SHORT_BYTES;
    ssize_t got = recv(from->watch.fd, buffer, size, peek ? MSG_PEEK : 0);
    if (got <= 0) {
        from->readable = false;
        from->finished = got == 0 || errno != EAGAIN;
        if (from->finished && from == &c->client)
            return got == 0 && shutdown(to->watch.fd, SHUT_WR) == 0;
        return true;
    }

    size_t n = (size_t)got, sent = send_bytes(to, buffer, n);
    if (c->encrypted && from == &c->upstream)
        packet_follow_records(&c->records, buffer, peek ? sent : n);
    if (!peek || sent == n)
        note_bytes(p, c, from, n);

    from->bulk = n >= SHORT_BYTES;
    /* A short read has emptied the socket, which saves the call that would fail with EAGAIN. */
    from->readable = n == size || from->hung_up || (peek && sent < n);
    from->streamed += sent;

    /* Of bytes that were only peeked at, consume what was sent. TCP can drop them without another copy. */
    if (peek)
        return sent == 0 ||
               recv(from->watch.fd, buffer, sent, from->is_unix ? 0 : MSG_TRUNC) == (ssize_t)sent;
    return sent == n || keep_unsent(from, buffer + sent, n - sent);
}

/* A sender that fills the buffer within one turn is fast enough without batching, which would only stall it. */
static void tune_stream(struct port *p, struct endpoint *from, struct endpoint *to, uint64_t before)
{
    uint64_t moved = from->streamed - before;
    if (moved > 0)
        to->streamed = 0;
    if (from->streamed >= SHORT_BYTES && !from->window_decided) /* before the kernel has enlarged it */
        batch_limit_window(p, from);
    if (from->streamed >= STREAM_BYTES && !from->readable && moved >= STREAM_PIECE_BYTES &&
        moved < BULK_BYTES)
        batch_start(p, from);
}

static bool move_bytes(struct port *p, struct connection *c, struct endpoint *from, struct endpoint *to)
{
    uint64_t before = from->streamed;
    if (from->unsent && to->writable)
        flush_unsent(from, to);
    for (int reads = 0; from->readable && !from->finished && !from->unsent && to->writable; reads++) {
        if (reads == READS_PER_TURN) { /* let other connections and the agent have their turn */
            endpoint_rearm(p, from);
            break;
        }
        if (!move_once(p, c, from, to))
            return false;
    }
    tune_stream(p, from, to, before);
    return true;
}

/* During a drain, the request that would start a new transaction stays unread. */
static bool is_held(const struct port *p, const struct connection *c)
{
    if (p->hold_until == 0 || !c->idle || c->replication || c->for_replicas || c->client.hung_up)
        return false;
    if (p->now - c->dialed_at < DRAIN_YOUNG_MS)
        return false;
    return !c->encrypted || p->now < c->paused_until;
}

static void end_session(struct port *p, struct connection *c)
{
    ping_note_end(c);
    connection_close(p, c);
}

void forward_bytes(struct port *p, struct connection *c)
{
    bool intact = true;
    if (!is_held(p, c))
        intact = move_bytes(p, c, &c->client, &c->upstream);
    else if (c->client.readable)
        note_request(p, c);
    if (!intact || !move_bytes(p, c, &c->upstream, &c->client) || (c->client.broken && c->client.finished))
        connection_reset(p, c);
    else if (c->upstream.finished && !c->upstream.unsent)
        end_session(p, c);
}
