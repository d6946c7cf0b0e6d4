/* wal_channel.c: see wal_channel.h. */
#include "mesh/io/wal_log/wal_channel.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const char MAGIC[] = "pgmesh wal 1";

enum { GREETING_SIZE = sizeof MAGIC + KEY_SIZE, PROOF_SIZE = KEY_SIZE + SIGNATURE_SIZE };

struct statement {
    char purpose[24];
    uint8_t is_server;
    struct cluster_id cluster;
    uint8_t fresh_keys[2][KEY_SIZE];
};

void wal_channel_open(struct wal_channel *c, int fd, bool is_server)
{
    c->fd = fd;
    c->is_server = is_server;
    crypto_kx_keypair(c->fresh_keys[is_server], c->fresh_secret);

    memcpy(mempcpy(c->out.bytes, MAGIC, sizeof MAGIC), c->fresh_keys[is_server], KEY_SIZE);
    c->out.end = GREETING_SIZE;
    wal_channel_drain(c);
}

void wal_channel_close(struct wal_channel *c)
{
    close(c->fd);
    keys_wipe(c->fresh_secret, KEY_SIZE);
    keys_wipe(c->in.key, KEY_SIZE);
    keys_wipe(c->out.key, KEY_SIZE);
}

bool wal_channel_drain(struct wal_channel *c)
{
    while (c->error == 0 && c->out.begin < c->out.end) {
        ssize_t n = send(c->fd, c->out.bytes + c->out.begin, c->out.end - c->out.begin, MSG_NOSIGNAL);
        if (n >= 0)
            c->out.begin += (size_t)n;
        else if (errno == EAGAIN)
            return false;
        else if (errno != EINTR)
            c->error = errno;
    }
    return c->error == 0;
}

void wal_channel_send(struct wal_channel *c, const uint8_t *message, size_t n)
{
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES] = {0};

    assert(n <= WAL_MESSAGE_MAX && c->out.begin == c->out.end && c->stage != WAL_CHANNEL_NEW);

    wal_put_number(nonce, c->out.n_messages++);
    crypto_aead_chacha20poly1305_ietf_encrypt(wal_put_number(c->out.bytes, n), NULL, message, n, NULL, 0,
                                              NULL, nonce, c->out.key);
    c->out.begin = 0;
    c->out.end = WAL_NUMBER_SIZE + n + WAL_TAG_SIZE;
    wal_channel_drain(c);
}

/* Tells whether `wanted` bytes have arrived. */
static bool fill_input(struct wal_channel *c, size_t wanted)
{
    struct wal_direction *in = &c->in;

    while (c->error == 0 && in->end - in->begin < wanted) {
        memmove(in->bytes, in->bytes + in->begin, in->end - in->begin);
        in->end -= in->begin;
        in->begin = 0;

        ssize_t n = recv(c->fd, in->bytes + in->end, sizeof in->bytes - in->end, 0);
        if (n > 0)
            in->end += (size_t)n;
        else if (n == 0)
            c->error = ECONNRESET;
        else if (errno == EAGAIN)
            return false;
        else if (errno != EINTR)
            c->error = errno;
    }
    return c->error == 0;
}

const uint8_t *wal_channel_receive(struct wal_channel *c, size_t *n)
{
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES] = {0};

    if (!fill_input(c, WAL_NUMBER_SIZE))
        return NULL;

    const uint8_t *head = c->in.bytes + c->in.begin;
    uint64_t size = wal_get_number(&head);
    if (size == 0 || size > WAL_MESSAGE_MAX)
        c->error = EPROTO;
    if (!fill_input(c, WAL_NUMBER_SIZE + size + WAL_TAG_SIZE))
        return NULL;

    uint8_t *message = c->in.bytes + c->in.begin + WAL_NUMBER_SIZE;
    c->in.begin += WAL_NUMBER_SIZE + size + WAL_TAG_SIZE;
    wal_put_number(nonce, c->in.n_messages++);
    if (crypto_aead_chacha20poly1305_ietf_decrypt(message, NULL, NULL, message, size + WAL_TAG_SIZE, NULL, 0,
                                                  nonce, c->in.key) != 0) {
        c->error = EBADMSG;
        return NULL;
    }

    *n = size;
    return message;
}

static struct statement build_statement(const struct wal_channel *c, const struct cluster_id *cluster,
                                        bool is_server)
{
    struct statement statement = {
        .purpose = "pgmesh wal channel v1", .is_server = is_server, .cluster = *cluster};

    memcpy(statement.fresh_keys, c->fresh_keys, sizeof statement.fresh_keys);
    return statement;
}

static bool derive_keys(struct wal_channel *c)
{
    const uint8_t *own = c->fresh_keys[c->is_server], *other = c->fresh_keys[!c->is_server];

    if (c->is_server)
        return crypto_kx_server_session_keys(c->in.key, c->out.key, own, c->fresh_secret, other) == 0;
    return crypto_kx_client_session_keys(c->in.key, c->out.key, own, c->fresh_secret, other) == 0;
}

static void answer_greeting(struct wal_channel *c, const struct cluster_id *cluster, const struct key *key)
{
    uint8_t proof[PROOF_SIZE];

    memcpy(c->fresh_keys[!c->is_server], c->in.bytes + sizeof MAGIC, KEY_SIZE);
    if (memcmp(c->in.bytes, MAGIC, sizeof MAGIC) != 0 || !derive_keys(c)) {
        c->error = EPROTO;
        return;
    }
    c->in.begin = GREETING_SIZE;
    c->stage = WAL_CHANNEL_KEYED;

    struct statement statement = build_statement(c, cluster, c->is_server);
    memcpy(proof, key->public, KEY_SIZE);
    sign_make(proof + KEY_SIZE, &key->secret, &statement, sizeof statement);
    wal_channel_send(c, proof, sizeof proof);
}

static void check_proof(struct wal_channel *c, const struct cluster_id *cluster)
{
    struct statement statement = build_statement(c, cluster, !c->is_server);
    size_t n;
    const uint8_t *proof = wal_channel_receive(c, &n);

    if (proof == NULL)
        return;
    if (n != PROOF_SIZE || !sign_holds(proof + KEY_SIZE, proof, &statement, sizeof statement)) {
        c->error = EKEYREJECTED;
        return;
    }

    memcpy(c->peer, proof, KEY_SIZE);
    c->stage = WAL_CHANNEL_PROVEN;
}

bool wal_channel_shake_hands(struct wal_channel *c, const struct cluster_id *cluster, const struct key *key)
{
    if (c->stage == WAL_CHANNEL_NEW && wal_channel_drain(c) && fill_input(c, GREETING_SIZE))
        answer_greeting(c, cluster, key);
    if (c->stage == WAL_CHANNEL_KEYED && wal_channel_drain(c))
        check_proof(c, cluster);
    return c->stage == WAL_CHANNEL_PROVEN;
}
