/* wal_client.c: see wal_client.h. */
#include "mesh/io/wal_log/wal_client.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/wal_log/wal_channel.h"
#include "mesh/io/wal_log/wal_keyring.h"
#include "mesh/io/wal_log/wal_socket.h"

enum { WAL_PAGE_SIZE = 8192, READS_AHEAD = 16 };

struct wal_client {
    struct wal_access access;
    int timeout_ms, cancel_fd;
    enum wal_failure failure;
    struct wal_channel channel;

    uint64_t n_requests, n_bytes; /* sent */
    long long waits_since_ms;
    struct wal_answer answer; /* the latest */
    const uint8_t *payload;   /* the unread part of it */
    size_t payload_size;
    struct wal_position fork;

    /* A writer may also read, and must not then encrypt with whatever keyring the witness returns. */
    struct wal_keyring write_keys, read_keys;
    struct wal_position read_to; /* timeline 0: nothing was read since the seek */

    uint8_t request[WAL_MESSAGE_MAX];
    uint8_t plain[WAL_PIECE_MAX];
};

/* ---- failures ---- */

static bool fail_link(struct wal_client *c, int error, struct problem *err)
{
    c->failure = WAL_FAILURE_LINK;
    problem_fact(err, "could not reach the log of witness \"%s\": %s", c->access.witness, strerror(error));
    return problem_hint(err,
                        "Check that the witness runs with \"keep_wal\", and that its TCP port %u is open.",
                        c->access.addresses[0].port);
}

static const char *describe_failure(enum wal_failure failure)
{
    switch (failure) {
    case WAL_FAILURE_NONE: break;
    case WAL_FAILURE_LINK: return "accepts only the current keys of database servers and the root key";
    case WAL_FAILURE_REFUSED: return "does not accept WAL from this server in this term";
    case WAL_FAILURE_GAP: return "would have a gap";
    case WAL_FAILURE_FULL: return "is full";
    case WAL_FAILURE_DISK: return "cannot use its disk";
    case WAL_FAILURE_DAMAGED: return "is damaged";
    case WAL_FAILURE_KEY: return "cannot be decrypted with this key";
    }
    return "has failed";
}

static bool fail(struct wal_client *c, enum wal_failure failure, struct problem *err)
{
    const struct wal_log_state *log = &c->answer.state;

    c->failure = failure;
    problem_fact(err, "the log of witness \"%s\" %s", c->access.witness, describe_failure(failure));
    if (log->end.timeline != 0)
        problem_detail(err, "The log reaches from %X/%X on timeline %u to %X/%X on timeline %u.",
                       LSN_ARGS(log->begin.lsn), log->begin.timeline, LSN_ARGS(log->end.lsn),
                       log->end.timeline);
    return false;
}

/* ---- requests and answers ---- */

static uint64_t count_pending(const struct wal_client *c)
{
    return c->n_requests - c->answer.n_requests;
}

static bool await_socket(struct wal_client *c, struct problem *err)
{
    bool has_output = c->channel.out.begin < c->channel.out.end;
    struct pollfd fds[] = {{.fd = c->channel.fd, .events = has_output ? POLLIN | POLLOUT : POLLIN},
                           {.fd = c->cancel_fd, .events = POLLIN}};
    long long left_ms = c->waits_since_ms + c->timeout_ms - clock_ms();

    if (c->channel.error != 0)
        return fail_link(c, c->channel.error, err);
    if (left_ms <= 0)
        return fail_link(c, ETIMEDOUT, err);

    poll(fds, 2, (int)left_ms);
    return fds[1].revents == 0 || fail_link(c, ECANCELED, err);
}

/* Returns true if a good answer has arrived.  Otherwise c->failure tells whether one can still come. */
static bool take_answer(struct wal_client *c, struct problem *err)
{
    size_t n;
    const uint8_t *in = wal_channel_receive(&c->channel, &n);

    c->payload_size = 0;
    if (c->channel.error != 0)
        return fail_link(c, c->channel.error, err);
    if (in == NULL)
        return false;
    if (n < WAL_ANSWER_HEAD)
        return fail_link(c, EPROTO, err);

    struct wal_answer answer = wal_get_answer(&in);
    if (answer.n_requests <= c->answer.n_requests || answer.n_requests > c->n_requests ||
        answer.n_bytes < c->answer.n_bytes || answer.n_bytes > c->n_bytes)
        return fail_link(c, EPROTO, err);

    c->answer = answer;
    c->payload = in;
    c->payload_size = n - WAL_ANSWER_HEAD;
    c->waits_since_ms = clock_ms();
    return answer.failure == WAL_FAILURE_NONE || fail(c, answer.failure, err);
}

static bool await_answer(struct wal_client *c, struct problem *err)
{
    while (!take_answer(c, err))
        if (c->failure != WAL_FAILURE_NONE || !await_socket(c, err))
            return false;
    return true;
}

bool wal_client_collect(struct wal_client *c, struct problem *err)
{
    while (take_answer(c, err)) {
    }
    if (c->failure != WAL_FAILURE_NONE)
        return false;
    if (count_pending(c) > 0 && clock_ms() - c->waits_since_ms > c->timeout_ms)
        return fail_link(c, ETIMEDOUT, err);
    return true;
}

/* The arguments are in c->request, from its second byte up to `end`. */
static bool send_request(struct wal_client *c, enum wal_request kind, const uint8_t *end, struct problem *err)
{
    if (c->failure != WAL_FAILURE_NONE)
        return fail_link(c, ENOTCONN, err);
    if (count_pending(c) == 0)
        c->waits_since_ms = clock_ms();

    c->request[0] = (uint8_t)kind;
    c->n_requests++;
    wal_channel_send(&c->channel, c->request, (size_t)(end - c->request));
    while (!wal_channel_drain(&c->channel))
        if (!await_socket(c, err) || !wal_client_collect(c, err))
            return false;
    return true;
}

static bool run_request(struct wal_client *c, enum wal_request kind, const uint8_t *end, struct problem *err)
{
    if (!send_request(c, kind, end, err))
        return false;
    while (count_pending(c) > 0)
        if (!await_answer(c, err))
            return false;
    return true;
}

/* ---- the connection ---- */

static bool authenticate_witness(struct wal_client *c, struct problem *err)
{
    c->waits_since_ms = clock_ms();
    while (!wal_channel_shake_hands(&c->channel, &c->access.cluster, &c->access.key))
        if (!await_socket(c, err))
            return false;

    if (memcmp(c->channel.peer, c->access.witness_keys[0], KEY_SIZE) != 0 &&
        memcmp(c->channel.peer, c->access.witness_keys[1], KEY_SIZE) != 0)
        return problem_fact(err, "the server at the address of witness \"%s\" does not have its key",
                            c->access.witness);
    return true;
}

struct wal_client *wal_client_open(const struct wal_access *access, int timeout_ms, int cancel_fd,
                                   struct problem *err)
{
    struct wal_client *c = calloc(1, sizeof *c);

    if (c == NULL) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    c->access = *access;
    c->timeout_ms = timeout_ms;
    c->cancel_fd = cancel_fd;

    c->channel.fd = wal_socket_connect(access->addresses, access->n_addresses, timeout_ms, cancel_fd);
    if (c->channel.fd < 0) {
        fail_link(c, errno, err);
        wal_client_close(&c);
        return NULL;
    }

    wal_channel_open(&c->channel, c->channel.fd, false);
    if (!authenticate_witness(c, err) || !wal_client_refresh(c, err))
        wal_client_close(&c);
    return c;
}

void wal_client_close(struct wal_client **client)
{
    struct wal_client *c = *client;

    if (c == NULL)
        return;
    if (c->channel.fd >= 0)
        wal_channel_close(&c->channel);
    keys_wipe(c, sizeof *c);
    free(c);
    *client = NULL;
}

const struct wal_log_state *wal_client_get_state(const struct wal_client *c)
{
    return &c->answer.state;
}

enum wal_failure wal_client_get_failure(const struct wal_client *c)
{
    return c->failure;
}

int wal_client_get_fd(const struct wal_client *c)
{
    return c->channel.fd;
}

bool wal_client_refresh(struct wal_client *c, struct problem *err)
{
    if (!run_request(c, WAL_REQUEST_STATE, c->request + 1, err))
        return false;

    const uint8_t *in = c->payload;
    if (c->payload_size >= WAL_POSITION_SIZE)
        c->fork = wal_get_position(&in);
    return true;
}

struct wal_position wal_client_get_fork(const struct wal_client *c)
{
    return c->fork;
}

/* ---- writing ---- */

bool wal_client_begin_writing(struct wal_client *c, dir_id id, uint64_t term, struct problem *err)
{
    struct wal_keyring *ring = &c->write_keys;
    uint8_t *end = wal_put_number(wal_put_number(c->request + 1, id), term);

    if (!run_request(c, WAL_REQUEST_WRITE, end, err))
        return false;

    wal_keyring_load(ring, &c->access, c->payload, c->payload_size);
    if (wal_keyring_is_current(ring, &c->access))
        return true;
    if (!wal_keyring_renew(ring, &c->access, &c->answer.state))
        return fail(c, WAL_FAILURE_FULL, err);

    end = mempcpy(c->request + 1, ring->envelopes, ring->n * sizeof ring->envelopes[0]);
    return run_request(c, WAL_REQUEST_KEYS, end, err);
}

size_t wal_client_get_room(const struct wal_client *c)
{
    return WAL_WINDOW - (c->n_bytes - c->answer.n_bytes);
}

static bool append_part(struct wal_client *c, const struct wal_piece *part, struct problem *err)
{
    size_t n = part->to - part->from.lsn;

    /* Answers that have already been received would not make the descriptor readable, so all are collected. */
    while (wal_client_get_room(c) < n)
        if (!await_answer(c, err) || !wal_client_collect(c, err))
            return false;

    size_t size = wal_keyring_encrypt(&c->write_keys, part, c->request + 1);
    c->n_bytes += size - WAL_PIECE_OVERHEAD;
    return send_request(c, WAL_REQUEST_APPEND, c->request + 1 + size, err);
}

bool wal_client_append(struct wal_client *c, const struct wal_piece *piece, struct problem *err)
{
    struct wal_piece part = *piece;

    assert(piece->record_end <= piece->to);

    while (part.from.lsn < piece->to) {
        /* PostgreSQL takes a record that is cut inside a page for damage. */
        part.to = piece->to;
        if (part.to - part.from.lsn > WAL_PIECE_MAX)
            part.to = (part.from.lsn + WAL_PIECE_MAX) / WAL_PAGE_SIZE * WAL_PAGE_SIZE;
        part.record_end = piece->record_end <= part.to ? piece->record_end : 0;
        if (!append_part(c, &part, err))
            return false;

        part.bytes += part.to - part.from.lsn;
        part.from.lsn = part.to;
    }
    return true;
}

bool wal_client_trim(struct wal_client *c, struct wal_position position, struct problem *err)
{
    return send_request(c, WAL_REQUEST_TRIM, wal_put_position(c->request + 1, position), err);
}

bool wal_client_reset(struct wal_client *c, struct wal_position position, struct problem *err)
{
    return run_request(c, WAL_REQUEST_RESET, wal_put_position(c->request + 1, position), err);
}

struct wal_position wal_client_get_flushed(const struct wal_client *c)
{
    const struct wal_log_state *log = &c->answer.state;

    return wal_position_cmp(log->complete, log->end) < 0 ? log->complete : log->end;
}

/* ---- reading ---- */

bool wal_client_seek(struct wal_client *c, struct wal_position position, struct problem *err)
{
    if (!run_request(c, WAL_REQUEST_SEEK, wal_put_position(c->request + 1, position), err))
        return false;

    wal_keyring_load(&c->read_keys, &c->access, c->payload, c->payload_size);
    c->payload_size = 0;
    c->read_to = (struct wal_position){0};
    return true;
}

/* A caller that wants only one piece does not pay for reading ahead. */
static bool fetch_pieces(struct wal_client *c, struct problem *err)
{
    uint64_t wanted = c->read_to.timeline == 0 ? 1 : READS_AHEAD;

    c->waits_since_ms = clock_ms();
    while (count_pending(c) < wanted)
        if (!send_request(c, WAL_REQUEST_READ, c->request + 1, err))
            return false;
    return await_answer(c, err);
}

static bool unpack_piece(struct wal_client *c, struct wal_piece *piece, struct problem *err)
{
    size_t size = c->payload_size >= WAL_PIECE_HEAD ? wal_parse_piece(piece, c->payload) : 0;

    if (size == 0 || size > c->payload_size)
        return fail(c, WAL_FAILURE_DAMAGED, err);
    if (c->read_to.timeline != 0 &&
        !witness_log_is_continued_by(&(struct wal_log_state){.end = c->read_to}, piece->from))
        return fail(c, WAL_FAILURE_DAMAGED, err);

    enum wal_failure failure = wal_keyring_decrypt(&c->read_keys, c->payload, size, c->plain);
    if (failure != WAL_FAILURE_NONE)
        return fail(c, failure, err);

    piece->bytes = c->plain;
    c->read_to = wal_piece_get_end(piece);
    c->payload += size;
    c->payload_size -= size;
    return true;
}

enum wal_read wal_client_read(struct wal_client *c, struct wal_piece *piece, struct problem *err)
{
    if (c->payload_size == 0 && !fetch_pieces(c, err))
        return WAL_READ_FAILED;
    if (c->payload_size == 0)
        return WAL_READ_END;
    return unpack_piece(c, piece, err) ? WAL_READ_PIECE : WAL_READ_FAILED;
}
