/* session.c: see session.h. */
#include "witness/session.h"

/* Appends that have arrived together share a flush.  The limit keeps a steady stream from putting it off. */
enum { APPENDS_PER_FLUSH = 256 };

struct request {
    enum wal_request kind;
    const uint8_t *arguments;
    size_t size;
};

struct reply {
    size_t payload_size;
    uint8_t bytes[WAL_MESSAGE_MAX];
};

static bool is_well_formed(const struct request *request)
{
    switch (request->kind) {
    case WAL_REQUEST_STATE:
    case WAL_REQUEST_READ: return request->size == 0;
    case WAL_REQUEST_SEEK:
    case WAL_REQUEST_TRIM:
    case WAL_REQUEST_RESET: return request->size == WAL_POSITION_SIZE;
    case WAL_REQUEST_WRITE: return request->size == (size_t)2 * WAL_NUMBER_SIZE;
    case WAL_REQUEST_KEYS:
    case WAL_REQUEST_APPEND: return request->size <= WAL_PAYLOAD_MAX;
    }
    return false;
}

static bool is_permitted(const struct log_permit *permit, member_id client, uint64_t term)
{
    return client != MEMBER_NONE && client == permit->writer && term == permit->term;
}

static bool admit_request(struct session *s, struct session_log *log, const struct log_permit *permit,
                          member_id client, struct request request)
{
    switch (request.kind) {
    case WAL_REQUEST_STATE:
    case WAL_REQUEST_SEEK: return true;
    case WAL_REQUEST_READ: return s->has_sought;
    case WAL_REQUEST_WRITE:
        if (wal_get_number(&request.arguments) != log->ring.file.header.id)
            return false;
        s->term = wal_get_number(&request.arguments);
        return is_permitted(permit, client, s->term);
    case WAL_REQUEST_KEYS:
    case WAL_REQUEST_APPEND:
    case WAL_REQUEST_TRIM:
    case WAL_REQUEST_RESET: break;
    }
    return s->writer_number != 0 && s->writer_number == log->n_writers &&
           is_permitted(permit, client, s->term);
}

static enum wal_failure append_piece(struct session *s, struct session_log *log, struct request request)
{
    enum wal_failure failure = ring_append(&log->ring, request.arguments, request.size);

    if (failure == WAL_FAILURE_NONE)
        s->answer.n_bytes += request.size - WAL_PIECE_OVERHEAD;
    return failure;
}

/* The ring remembers a failed write, and send_answer() reports it. */
static enum wal_failure run_request(struct session *s, struct session_log *log,
                                    const struct log_permit *permit, struct request request,
                                    struct reply *reply)
{
    struct ring *ring = &log->ring;
    uint8_t *payload = reply->bytes + WAL_ANSWER_HEAD;

    switch (request.kind) {
    case WAL_REQUEST_STATE:
        wal_put_position(payload, permit->fork);
        reply->payload_size = WAL_POSITION_SIZE;
        break;
    case WAL_REQUEST_SEEK:
        s->has_sought = true;
        reply->payload_size = ring_read_keys(ring, payload);
        return ring_seek(ring, wal_get_position(&request.arguments), &s->read_offset);
    case WAL_REQUEST_READ: return ring_read(ring, &s->read_offset, payload, &reply->payload_size);
    case WAL_REQUEST_WRITE:
        s->writer_number = ++log->n_writers;
        reply->payload_size = ring_read_keys(ring, payload);
        break;
    case WAL_REQUEST_KEYS: ring_write_keys(ring, request.arguments, request.size); break;
    case WAL_REQUEST_APPEND: return append_piece(s, log, request);
    case WAL_REQUEST_TRIM: ring_trim(ring, wal_get_position(&request.arguments)); break;
    case WAL_REQUEST_RESET: ring_reset(ring, wal_get_position(&request.arguments)); break;
    }
    return WAL_FAILURE_NONE;
}

static enum wal_failure handle_request(struct session *s, struct session_log *log,
                                       const struct session_rules *rules, struct request request,
                                       struct reply *reply)
{
    int reader = wal_access_find_reader(&rules->readers, s->channel.peer);

    s->is_trusted = reader >= 0;
    if (!s->is_trusted)
        return WAL_FAILURE_LINK;
    if (log->ring.error[0] != '\0')
        return WAL_FAILURE_DISK;
    if (!is_well_formed(&request) ||
        !admit_request(s, log, &rules->permit, rules->readers.ids[reader], request))
        return WAL_FAILURE_REFUSED;
    return run_request(s, log, &rules->permit, request, reply);
}

/* The state is an acknowledgment, so after a failed flush the previous one is repeated. */
static void send_answer(struct session *s, struct ring *ring, struct reply *reply)
{
    if (s->is_trusted && ring_flush(ring))
        s->answer.state = ring_get_state(ring);
    else if (s->is_trusted)
        s->answer.failure = WAL_FAILURE_DISK;

    wal_put_answer(reply->bytes, &s->answer);
    wal_channel_send(&s->channel, reply->bytes, WAL_ANSWER_HEAD + reply->payload_size);
}

bool session_serve(struct session *s, struct session_log *log, const struct session_rules *rules)
{
    uint64_t answered = s->answer.n_requests;
    struct reply reply;
    size_t n;

    s->has_more = false;
    if (!wal_channel_shake_hands(&s->channel, &rules->cluster, &rules->key) ||
        !wal_channel_drain(&s->channel))
        return s->channel.error == 0;

    reply.payload_size = 0;
    for (int i = 0; i < APPENDS_PER_FLUSH; i++) {
        const uint8_t *message = wal_channel_receive(&s->channel, &n);
        s->has_more = message != NULL;
        if (message == NULL)
            break;

        /* Closing a socket with unread requests could discard the answer that explains the failure. */
        if (s->answer.failure != WAL_FAILURE_NONE && !s->is_trusted)
            return false;
        if (s->answer.failure != WAL_FAILURE_NONE)
            continue;

        struct request request = {message[0], message + 1, n - 1};
        s->answer.n_requests++;
        s->answer.failure = handle_request(s, log, rules, request, &reply);
        if (request.kind != WAL_REQUEST_APPEND || s->answer.failure != WAL_FAILURE_NONE)
            break;
    }

    if (s->answer.n_requests > answered)
        send_answer(s, &log->ring, &reply);
    return s->channel.error == 0;
}
