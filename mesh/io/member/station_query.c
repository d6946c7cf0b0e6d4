/* station_query.c: answers the datagrams of application hosts (host_query.h), so that they need no relay to find
 * the primary.  The member keeps nothing about who asks, and spends a bounded time on them in each turn. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/join/host_query.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* These limits keep a flood of questions from delaying the heartbeats, which the same thread sends. */
enum { QUESTIONS_PER_TURN = 32, QUESTION_MAX = 512, NEWS_PER_SECOND = 2000 };

struct query_server {
    int n_sockets, sockets[ADDRESSES_MAX];
    uint8_t cookie_secret[HASH_SIZE];
    uint64_t roster; /* the keys were derived from this roster, and from `own_key` */
    uint8_t own_key[KEY_SIZE];
    int n_keys;
    struct host_query_key keys[2 * HOST_SITES_MAX];
    instant second; /* in which so many questions for news were answered: */
    int answered;
};

/* A question, and the way back.  The answer must leave from the address that was asked, or a firewall drops it. */
struct asker {
    int socket;
    struct sockaddr_storage from;
    alignas(struct cmsghdr) char asked_at[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    struct msghdr header;
};

static void send_answer(struct asker *a, const uint8_t *bytes, size_t n)
{
    struct iovec data = {.iov_base = (void *)bytes, .iov_len = n};
    struct msghdr header = a->header;
    header.msg_iov = &data;
    sendmsg(a->socket, &header, MSG_DONTWAIT);
}

/* A member that has just started, and has not looked at its server yet, says nothing. */
static void answer_role(const struct station *s, struct asker *a, const uint8_t number[static 8])
{
    const struct core *c = s->core;
    uint8_t answer[9];
    memcpy(answer, number, 8);
    answer[8] = is_primary(c) && c->sample.phase == PG_PRIMARY;
    if (answer[8] || !is_primary(c) || c->sample.phase == PG_RECOVERY)
        send_answer(a, answer, sizeof answer);
}

static void derive_keys(struct query_server *q, const struct folder *f)
{
    struct site_key_line site_keys[HOST_SITES_MAX];
    uint8_t secret[KEY_SIZE];
    if (q->roster == f->roster.digest && memcmp(q->own_key, f->key.public, KEY_SIZE) == 0)
        return;
    q->roster = f->roster.digest;
    memcpy(q->own_key, f->key.public, KEY_SIZE);
    q->n_keys = 0;
    int n = keys_curve_secret(secret, &f->key.secret) ? site_keys_of_roster(site_keys, &f->roster) : 0;
    for (int i = 0; i < n; i++)
        for (int k = 0; k < site_keys[i].n_keys; k++) {
            memcpy(q->keys[q->n_keys].site, site_keys[i].keys[k], KEY_SIZE);
            q->n_keys += host_query_derive(&q->keys[q->n_keys], secret, site_keys[i].keys[k]);
        }
    keys_wipe(secret, sizeof secret);
}

/* Returns whether the question had the right cookie, and gives it that one. */
static bool check_cookie(const struct query_server *q, const struct asker *a, struct host_query *query)
{
    uint8_t input[HASH_SIZE + sizeof a->from], hash[HASH_SIZE];
    memcpy(input, q->cookie_secret, HASH_SIZE);
    memcpy(input + HASH_SIZE, &a->from, a->header.msg_namelen);
    sign_hash(hash, input, HASH_SIZE + a->header.msg_namelen);
    bool right = keys_equal(hash, query->cookie, sizeof query->cookie);
    memcpy(query->cookie, hash, sizeof query->cookie);
    return right;
}

static void send_sealed(struct asker *a, const struct host_query *query, const struct host_query_key *key)
{
    static uint8_t sealed[HOST_QUERY_MAX];
    if (query->size <= HOST_QUERY_MESSAGE_MAX)
        send_answer(a, sealed, host_query_seal(sealed, query, key));
}

static void send_news(const struct station *s, struct asker *a, struct host_query query,
                      const struct host_query_key *key)
{
    static struct hosts_hello hello;
    static struct hosts_news news;
    static uint8_t message[HOSTS_MESSAGE_MAX];
    static char roster[ROSTER_MAX];
    const struct folder *f = s->folder;
    if (!wire_get_hosts_hello(&hello, query.message, query.size) || hello.n != 1)
        return;

    /* The roster goes first, because the host may need its keys to verify the news. */
    query.message = message;
    if (hello.known[0].roster != f->roster.digest) {
        const struct hosts_members members = {.cluster = f->cluster.id,
                                              .roster = f->roster.digest,
                                              .cluster_file = (const uint8_t *)"",
                                              .roster_text = (const uint8_t *)roster,
                                              .roster_text_len = roster_text(&f->roster, roster)};
        if (members.roster_text_len <= HOSTS_TEXT_MAX) {
            query.size = wire_put_hosts_members(message, &members);
            send_sealed(a, &query, key);
        }
    }

    struct ballot above = hello.known[0].ballot;
    if (ballot_cmp(decided_ballot(s->core), f->cluster.attested.ballot) >= 0)
        above = attestation_skip_steps(&f->cluster.attested, above);
    station_fill_news(s, above, &news);
    if (news.n_steps > 1) { /* each further step would make the datagram more likely to be lost */
        news.n_steps = 1;
        news.more = true;
    }

    query.size = wire_put_hosts_news(message, &news);
    send_sealed(a, &query, key);
}

static void answer_news(const struct station *s, struct asker *a, uint8_t *bytes, size_t n, instant now)
{
    struct query_server *q = s->queries;
    struct host_query query;

    if (instant_is_never(q->second) || instant_elapsed_most(now, q->second).ns >= span_ms(1000).ns) {
        q->second = now;
        q->answered = 0;
    }

    derive_keys(q, s->folder);
    for (int i = 0; i < q->n_keys && q->answered < NEWS_PER_SECOND; i++) {
        if (!host_query_open(&query, bytes, n, &q->keys[i]))
            continue;

        /* An asker gets only a cookie until it has shown that it receives at its address.  A forged address
         * therefore draws no large answer. */
        q->answered++;
        if (check_cookie(q, a, &query)) {
            send_news(s, a, query, &q->keys[i]);
        } else {
            query.size = 0;
            send_sealed(a, &query, &q->keys[i]);
        }
        return;
    }
}

/* Returns false if no question was waiting. */
static bool answer_next(const struct station *s, int socket, instant now)
{
    uint8_t bytes[QUESTION_MAX], role[HOST_QUERY_ROLE_SIZE];
    struct iovec data = {.iov_base = bytes, .iov_len = sizeof bytes};
    struct asker a = {.socket = socket};
    a.header = (struct msghdr){.msg_name = &a.from,
                               .msg_namelen = sizeof a.from,
                               .msg_iov = &data,
                               .msg_iovlen = 1,
                               .msg_control = a.asked_at,
                               .msg_controllen = sizeof a.asked_at};
    ssize_t n = recvmsg(socket, &a.header, 0);
    if (n < 0)
        return false;

    host_query_put_role(role, &s->folder->cluster.id, s->folder->self->member.id);
    if (n == sizeof role + 8 && memcmp(bytes, role, sizeof role) == 0)
        answer_role(s, &a, bytes + sizeof role);
    else
        answer_news(s, &a, bytes, (size_t)n, now);
    return true;
}

void station_answer_queries(struct station *s, instant now)
{
    for (int i = 0; s->queries && i < s->queries->n_sockets; i++)
        for (int k = 0; k < QUESTIONS_PER_TURN && answer_next(s, s->queries->sockets[i], now); k++) {
        }
}

static int open_socket(const struct address *at)
{
    static const int on = 1, off = 0;
    struct sockaddr_storage address;
    socklen_t size = address_to_socket(&address, at->host, at->port);
    int fd = socket(address.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    if (address.ss_family == AF_INET6) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
        setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
    } else {
        setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof on);
    }
    if (bind(fd, (const struct sockaddr *)&address, size) == 0)
        return fd;
    file_close(fd);
    return -1;
}

int station_open_queries(struct station *s, int sockets[static ADDRESSES_MAX])
{
    char text[ADDRESS_TEXT_SIZE];
    struct address at[ADDRESSES_MAX];
    struct query_server *q = s->queries = calloc(1, sizeof *q);
    if (q == NULL)
        return 0;
    keys_random(q->cookie_secret, sizeof q->cookie_secret);

    int n = listen_check_list(s->folder, at);
    for (int i = 0; i < n; i++) {
        if (strcmp(at[i].host, "0.0.0.0") == 0 && address_has_dual_stack(at, n, at[i].port))
            continue;
        int fd = open_socket(&at[i]);
        if (fd >= 0)
            q->sockets[q->n_sockets++] = fd;
        else
            log_event(LOG_LEVEL_WARNING, "queries_failed",
                      "could not listen on UDP port %s: %s; application hosts cannot ask this member for the "
                      "primary",
                      address_print(text, &at[i]), strerror(errno));
    }

    memcpy(sockets, q->sockets, sizeof q->sockets);
    return q->n_sockets;
}

void station_close_queries(struct station *s)
{
    if (s->queries == NULL)
        return;
    for (int i = 0; i < s->queries->n_sockets; i++)
        close(s->queries->sockets[i]);
    keys_wipe(s->queries, sizeof *s->queries);
    free(s->queries);
    s->queries = NULL;
}
