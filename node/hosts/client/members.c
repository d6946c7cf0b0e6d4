/* members.c: see members.h. */
#include "node/hosts/client/members.h"

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/join/host_query.h"
#include "mesh/io/system/log.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    NEEDED_MS = 250,      /* between two questions to anybody, while they are the source of news */
    SELDOM_MS = 30000,    /* between two questions to one member, while relays are the source of news */
    RETRY_MS = 1000,      /* for a member that has not answered; doubled up to SELDOM_MS */
    SILENT_MS = 3000,     /* long enough for a lost question to be repeated */
    URGENT_QUESTIONS = 40 /* one every NEEDED_MS, to a member that has a new address */
};

struct asked_member {
    member_id id;
    uint8_t public[KEY_SIZE]; /* from which `key` was derived */
    struct host_query_key key;
    uint8_t cookie[HOST_QUERY_COOKIE_SIZE];
    uint64_t number; /* of the last question */
    instant asked, answered;
    instant silent_since; /* the first question that is still without an answer; never: there is none */
    unsigned misses;      /* such questions */
    unsigned turn;        /* selects the address to try */
    bool again;
    char rumor[ADDRESS_IP_SIZE]; /* where others say that it is */
    bool has_moved;              /* it has not answered since they began to say so */
    unsigned urgent;             /* how many more questions do not wait for RETRY_MS */
};

struct members {
    struct folder *folder;
    const struct host_site_key *site_key;
    int epoll, sockets[2]; /* for IPv4 and IPv6; -1 until they are needed */
    void *mark;
    struct asked_member of[MEMBERS_MAX];
    int turn;
    instant next_turn;
};

struct members *members_open(struct folder *folder, const struct host_site_key *site_key, int epoll,
                             void *mark)
{
    struct members *m = calloc(1, sizeof *m);
    if (m)
        *m = (struct members){
            .folder = folder, .site_key = site_key, .epoll = epoll, .sockets = {-1, -1}, .mark = mark};
    return m;
}

void members_close(struct members **members)
{
    struct members *m = *members;
    *members = NULL;
    if (!m)
        return;
    for (int i = 0; i < 2; i++)
        if (m->sockets[i] >= 0)
            close(m->sockets[i]);
    keys_wipe(m, sizeof *m);
    free(m);
}

/* Observers are not asked, since a cluster may have many, and they come and go with applications. */
static const struct cluster_member *find_source(const struct members *m, member_id id)
{
    const struct cluster_member *c = cluster_member(&m->folder->cluster, id);
    bool is_source =
        c && !c->member.revoked && (c->member.role == ROLE_DATABASE || c->member.role == ROLE_WITNESS);
    return is_source ? c : NULL;
}

static int find_place(const struct members *m, member_id id)
{
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (m->of[i].id == id)
            return i;
    return -1;
}

static void follow_roster(struct members *m)
{
    const struct cluster *cluster = &m->folder->cluster;
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (m->of[i].id != MEMBER_NONE && !find_source(m, m->of[i].id))
            m->of[i] = (struct asked_member){.id = MEMBER_NONE};
    for (int i = 0; i < cluster->n; i++) {
        member_id id = cluster->members[i].member.id;
        int free = find_source(m, id) && find_place(m, id) < 0 ? find_place(m, MEMBER_NONE) : -1;
        if (free >= 0)
            m->of[free].id = id;
    }
}

/* ---- questions ---------------------------------------------------------------------------------------- */

static int need_socket(struct members *m, int family)
{
    int *fd = &m->sockets[family == AF_INET6];
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = m->mark};
    if (*fd >= 0)
        return *fd;

    *fd = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (*fd >= 0)
        epoll_ctl(m->epoll, EPOLL_CTL_ADD, *fd, &e);
    return *fd;
}

/* The member's addresses take turns for as long as it does not answer. */
static socklen_t choose_address(const struct members *m, const struct asked_member *a,
                                const struct cluster_member *c, struct sockaddr_storage *out)
{
    const struct address *at = &c->mesh[a->turn % c->n_mesh];
    const struct address_entry *named = address_book_find(m->folder->addresses, a->id, at->host);
    const char *ips[2 + LOOKUP_IPS_MAX];
    unsigned n = 0;
    if (!named)
        return address_to_socket(out, at->host, at->port);
    if (a->rumor[0])
        ips[n++] = a->rumor;
    else if (named->stated[0])
        ips[n++] = named->stated;
    for (int i = 0; i < named->found.n; i++)
        ips[n++] = named->found.of[i];
    return n > 0 ? address_to_socket(out, ips[a->turn / c->n_mesh % n], at->port) : 0;
}

static bool derive_key(const struct members *m, struct asked_member *a, const struct cluster_member *c)
{
    uint8_t curve[KEY_SIZE];
    if (memcmp(a->public, c->member.key, KEY_SIZE) == 0)
        return true;
    keys_curve_base(a->key.site, m->site_key->secret);
    if (!keys_curve_public(curve, c->member.key) || !host_query_derive(&a->key, m->site_key->secret, curve))
        return false;
    memcpy(a->public, c->member.key, KEY_SIZE);
    return true;
}

static void send_question(struct members *m, struct asked_member *a, const struct hosts_known *known,
                          instant now)
{
    static struct hosts_hello hello = {.reads = HOSTS_VERSION, .n = 1};
    static uint8_t message[HOSTS_MESSAGE_MAX], sealed[HOST_QUERY_MAX];
    const struct cluster_member *c = find_source(m, a->id);
    struct sockaddr_storage to;

    /* A question counts as missed until its answer arrives, even if it cannot be sent. */
    a->turn += a->misses > 0;
    if (a->misses++ == 0)
        a->silent_since = now;
    if (a->urgent > 0 && --a->urgent == 0)
        a->misses = 1; /* A distant member has had too little time to answer. */
    a->again = false;
    a->asked = now;
    a->number = keys_random_u64();

    socklen_t size = c->n_mesh > 0 && derive_key(m, a, c) ? choose_address(m, a, c, &to) : 0;
    if (size == 0)
        return;

    hello.known[0] = *known;
    struct host_query query = {
        .number = a->number, .message = message, .size = wire_put_hosts_hello(message, &hello)};
    memcpy(query.cookie, a->cookie, sizeof query.cookie);
    sendto(need_socket(m, to.ss_family), sealed, host_query_seal(sealed, &query, &a->key), 0,
           (const struct sockaddr *)&to, size);
}

static bool is_due(const struct asked_member *a, instant now)
{
    int64_t ms = SELDOM_MS;
    if (a->urgent > 0)
        ms = NEEDED_MS;
    else if (a->misses > 0 && a->misses <= 5)
        ms = RETRY_MS << (a->misses - 1);

    return a->again || instant_is_never(a->asked) || instant_elapsed_most(now, a->asked).ns >= span_ms(ms).ns;
}

instant members_ask(struct members *m, const struct hosts_known *known, bool needed, instant now)
{
    follow_roster(m);

    /* Members take turns, so a host's rate of questions does not grow with the cluster. */
    if (needed && (instant_is_never(m->next_turn) || instant_due_any(now, m->next_turn))) {
        m->next_turn = instant_add(now, span_ms(NEEDED_MS));
        for (int i = 0; i < MEMBERS_MAX; i++) {
            m->turn = (m->turn + 1) % MEMBERS_MAX;
            if (m->of[m->turn].id != MEMBER_NONE)
                break;
        }
        m->of[m->turn].again = true;
    }

    instant next = needed ? m->next_turn : instant_add(now, span_ms(RETRY_MS));
    for (struct asked_member *a = m->of; a < m->of + MEMBERS_MAX; a++) {
        if (a->id != MEMBER_NONE && is_due(a, now))
            send_question(m, a, known, now);
        if (a->urgent > 0)
            next = instant_min(next, instant_add(a->asked, span_ms(NEEDED_MS)));
    }
    return next;
}

static void ask_urgently(struct asked_member *a)
{
    a->turn = a->misses = 0;
    a->urgent = URGENT_QUESTIONS;
    a->again = true;
}

void members_need_address(struct members *m, member_id id)
{
    int i = id == MEMBER_NONE ? -1 : find_place(m, id);
    if (i >= 0 && m->of[i].has_moved)
        ask_urgently(&m->of[i]);
}

void members_ask_again(struct members *m, member_id id)
{
    int i = find_place(m, id);
    if (i >= 0)
        m->of[i].again = true;
}

/* ---- answers ------------------------------------------------------------------------------------------ */

static struct asked_member *open_answer(struct members *m, struct host_query *query, uint8_t *bytes, size_t n)
{
    for (struct asked_member *a = m->of; a < m->of + MEMBERS_MAX; a++)
        if (a->number != 0 && memcmp(a->key.shared, (uint8_t[KEY_SIZE]){0}, KEY_SIZE) != 0 &&
            host_query_open(query, bytes, n, &a->key))
            return query->number == a->number ? a : NULL;
    return NULL;
}

bool members_receive(struct members *m, struct member_answer *answer, instant now)
{
    static uint8_t bytes[HOST_QUERY_MAX];
    struct host_query query;
    ssize_t n = -1;
    for (int i = 0; i < 2 && n < 0; i++)
        n = m->sockets[i] >= 0 ? recv(m->sockets[i], bytes, sizeof bytes, 0) : -1;

    struct asked_member *a = n > 0 ? open_answer(m, &query, bytes, (size_t)n) : NULL;
    *answer = (struct member_answer){.from = MEMBER_NONE};
    if (a == NULL || hosts_kind(query.message, query.size) == HOSTS_HELLO) /* our own question, sent back */
        return n >= 0;

    /* An empty answer with a new cookie asks for the question to be repeated with that cookie. */
    a->again = a->again || (query.size == 0 && memcmp(a->cookie, query.cookie, sizeof a->cookie) != 0);
    memcpy(a->cookie, query.cookie, sizeof a->cookie);
    a->answered = now;
    a->misses = 0;
    *answer = (struct member_answer){a->id, a->asked, query.message, query.size};
    return true;
}

static bool take_address(struct members *m, struct asked_member *a, const char *name, bool from_itself,
                         const char *addresses)
{
    char ip[ADDRESS_IP_SIZE];
    struct address_book *book = m->folder->addresses;
    struct address_entry *named = address_book_use(book, a->id, name);
    if (named == NULL || !address_statement_read(addresses, name, ip))
        return false;
    if (strcmp(ip, named->stated) == 0)
        return false;
    if (from_itself) {
        log_event(LOG_LEVEL_INFO, "address_stated", "%s reports that its host name \"%s\" has the address %s",
                  find_source(m, a->id)->member.name, name, ip);
        return address_book_set(book, named->stated, ip);
    }
    /* The former address may belong to another server by now, so the name serves until the member has answered. */
    bool was_stated = address_book_set(book, named->stated, "");
    a->again = a->again || was_stated;
    return was_stated;
}

bool members_take_addresses(struct members *m, member_id from, const char *addresses)
{
    char ip[ADDRESS_IP_SIZE];
    bool changed = false;

    follow_roster(m);
    for (struct asked_member *a = m->of; a < m->of + MEMBERS_MAX; a++) {
        const struct cluster_member *c = find_source(m, a->id);
        if (c == NULL)
            continue;

        /* A new address is believed only from the member itself, so a rumor makes this host ask it there. */
        if (address_statement_read(addresses, c->mesh[0].host, ip) && strcmp(ip, a->rumor) != 0) {
            strcpy(a->rumor, ip);
            a->has_moved = true;
            ask_urgently(a);
        }
        if (from == a->id) {
            a->has_moved = false;
            a->urgent = 0;
        }

        if (c->member.role == ROLE_DATABASE)
            changed = take_address(m, a, c->app.host, from == a->id, addresses) || changed;
    }
    return changed;
}

bool members_has_answered(const struct members *m, member_id id)
{
    int i = find_place(m, id);
    return i >= 0 && !instant_is_never(m->of[i].answered);
}

bool members_is_answering(const struct members *m, member_id id, instant now)
{
    int i = find_place(m, id);
    if (i < 0 || instant_is_never(m->of[i].answered))
        return false;
    return m->of[i].misses == 0 ||
           instant_elapsed_least(now, m->of[i].silent_since).ns < span_ms(SILENT_MS).ns;
}
