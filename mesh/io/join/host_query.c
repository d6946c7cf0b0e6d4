/* host_query.c: see host_query.h. */
#include "mesh/io/join/host_query.h"

#include <arpa/inet.h>
#include <assert.h>
#include <sodium.h>
#include <string.h>

enum {
    AT_SITE = 4,
    AT_NONCE = AT_SITE + KEY_SIZE,
    AT_MAC = AT_NONCE + crypto_box_NONCEBYTES,
    AT_NUMBER = AT_MAC + crypto_box_MACBYTES,
    AT_COOKIE = AT_NUMBER + 8,
    AT_MESSAGE = AT_COOKIE + HOST_QUERY_COOKIE_SIZE
};
static const uint8_t role_magic[4] = {'p', 'g', 'm', '?'}, news_magic[AT_SITE] = {'p', 'g', 'm', 'N'};

void host_query_put_role(uint8_t out[static HOST_QUERY_ROLE_SIZE], const struct cluster_id *cluster,
                         member_id member)
{
    uint32_t id = htonl(member);
    memcpy(out, role_magic, sizeof role_magic);
    memcpy(out + 4, &id, sizeof id);
    memcpy(out + 8, cluster->b, CLUSTER_ID_SIZE);
}

bool host_query_derive(struct host_query_key *key, const uint8_t secret[static KEY_SIZE],
                       const uint8_t public[static KEY_SIZE])
{
    return crypto_box_beforenm(key->shared, public, secret) == 0;
}

size_t host_query_seal(uint8_t out[static HOST_QUERY_MAX], const struct host_query *q,
                       const struct host_query_key *key)
{
    assert(q->size <= HOST_QUERY_MESSAGE_MAX);
    memcpy(out, news_magic, sizeof news_magic);
    memcpy(out + AT_SITE, key->site, KEY_SIZE);
    randombytes_buf(out + AT_NONCE, crypto_box_NONCEBYTES);
    memcpy(out + AT_NUMBER, &q->number, sizeof q->number);
    memcpy(out + AT_COOKIE, q->cookie, sizeof q->cookie);
    if (q->size > 0)
        memcpy(out + AT_MESSAGE, q->message, q->size);
    crypto_box_detached_afternm(out + AT_NUMBER, out + AT_MAC, out + AT_NUMBER,
                                AT_MESSAGE - AT_NUMBER + q->size, out + AT_NONCE, key->shared);
    return AT_MESSAGE + q->size;
}

bool host_query_open(struct host_query *q, uint8_t *bytes, size_t n, const struct host_query_key *key)
{
    if (n < AT_MESSAGE || n > AT_MESSAGE + HOST_QUERY_MESSAGE_MAX ||
        memcmp(bytes, news_magic, sizeof news_magic) != 0 ||
        memcmp(bytes + AT_SITE, key->site, KEY_SIZE) != 0 ||
        crypto_box_open_detached_afternm(bytes + AT_NUMBER, bytes + AT_NUMBER, bytes + AT_MAC, n - AT_NUMBER,
                                         bytes + AT_NONCE, key->shared) != 0)
        return false;
    memcpy(&q->number, bytes + AT_NUMBER, sizeof q->number);
    memcpy(q->cookie, bytes + AT_COOKIE, sizeof q->cookie);
    q->message = bytes + AT_MESSAGE;
    q->size = n - AT_MESSAGE;
    return true;
}
