/* relay.c: what a relay knows (relay.h). */
#include "mesh/hosts/relay.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

enum { FOLLOWS_CHUNK = 64, CLUSTER_UNSERVED = UINT16_MAX };
#define HOST_END UINT32_MAX

/* One cluster of one host, at the place that it has in the host's HELLO. */
struct follows {
    uint16_t cluster; /* index, or CLUSTER_UNSERVED */
    uint8_t evidence;
    uint8_t sum : 7;   /* in which of the cluster's sums it is counted */
    uint8_t first : 1; /* it wants to hear from this relay first */
};
struct host {
    uint64_t connection;
    uint32_t next; /* of the same bucket, or of the free ones */
    uint16_t n;    /* clusters */
    bool used;
    bool lost; /* not `used` any more, and kept for its name and its clusters; `heard` is when it was lost */
    uint8_t reads; /* as in its HELLO */
    instant heard;
    instant counted; /* the second in which so many messages came: */
    uint32_t messages;
    char name[HOST_NAME_SIZE];
    char site[NAME_SIZE];
};
struct served {
    struct cluster_id id;
    struct ballot decided;
    uint64_t roster;
    struct hosts_service service;
    uint64_t digest; /* of all that */
    struct relay_sum sum[RELAY_SITES_MAX];
    uint64_t sums_version;
    struct relay_outage outage; /* the longest that hosts have reported so far */
    instant outage_heard;       /* the first report of it */
    bool outage_settled;
    int passes;  /* of the round that is under way, yet to be made: 2, 1; 0: there is none */
    uint32_t at; /* the next host of the present pass */
};
struct relay {
    uint32_t hosts_max, n_hosts, n_lost, buckets, free, swept;
    uint32_t top; /* no place from here on was ever used */
    int n_clusters, pushing;
    struct served cluster[HOST_CLUSTERS_MAX];
    struct host *host;
    uint32_t *bucket;
    struct follows *follows; /* in chunks: the first FOLLOWS_CHUNK of all hosts, then the next ones */
};

static uint32_t buckets_for(uint32_t hosts_max)
{
    uint32_t n = 64;
    while (n < hosts_max && n < 1u << 30)
        n *= 2;
    return n;
}

size_t relay_size(uint32_t hosts_max)
{
    return sizeof(struct relay) +
           hosts_max * (sizeof(struct host) + HOST_CLUSTERS_MAX * sizeof(struct follows)) +
           buckets_for(hosts_max) * sizeof(uint32_t);
}

void relay_start(struct relay *r, uint32_t hosts_max)
{
    r->hosts_max = hosts_max;
    r->buckets = buckets_for(hosts_max);
    r->host = (struct host *)(r + 1);
    r->bucket = (uint32_t *)(r->host + hosts_max);
    r->follows = (struct follows *)(r->bucket + r->buckets);
    for (uint32_t i = 0; i < r->buckets; i++)
        r->bucket[i] = HOST_END;
    for (uint32_t i = 0; i < hosts_max; i++)
        r->host[i].next = i + 1 < hosts_max ? i + 1 : HOST_END;
    r->free = hosts_max ? 0 : HOST_END;
}

/* ---- hosts by their connection ------------------------------------------------------------------------------------ */

static uint32_t *bucket_of(const struct relay *r, uint64_t connection)
{
    uint64_t x = connection * 0x9e3779b97f4a7c15;
    return &r->bucket[(x >> 32) & (r->buckets - 1)];
}

static struct host *host_find_any(const struct relay *r, uint64_t connection)
{
    for (uint32_t i = *bucket_of(r, connection); i != HOST_END; i = r->host[i].next)
        if (r->host[i].connection == connection)
            return &r->host[i];
    return NULL;
}

static struct host *host_find(const struct relay *r, uint64_t connection)
{
    struct host *h = host_find_any(r, connection);
    return h && h->used ? h : NULL;
}

static struct follows *follows_at(const struct relay *r, const struct host *h, int i)
{
    size_t chunk = (size_t)i / FOLLOWS_CHUNK, host = (size_t)(h - r->host);
    return &r->follows[(chunk * r->hosts_max + host) * FOLLOWS_CHUNK + (size_t)i % FOLLOWS_CHUNK];
}

static struct host *host_add(struct relay *r, uint64_t connection)
{
    if (r->free == HOST_END)
        return NULL;
    uint32_t i = r->free, *bucket = bucket_of(r, connection);
    struct host *h = &r->host[i];
    r->free = h->next;
    *h = (struct host){.connection = connection, .next = *bucket, .used = true};
    *bucket = i;
    r->n_hosts++;
    r->top = i < r->top ? r->top : i + 1;
    return h;
}

/* ---- sums ------------------------------------------------------------------------------------------------------------ */

/* A host has links to two relays: the one that it wants to hear from first counts it. */
static void sum_count(struct served *s, const struct follows *f, int by)
{
    if (!f->first)
        return;
    struct relay_sum *sum = &s->sum[f->sum];
    uint32_t d = (uint32_t)by; /* -1 wraps to what it should be */
    enum pooler_state pooler = evidence_pooler(f->evidence);
    sum->up += d;
    sum->contact[evidence_contact(f->evidence)] += d;
    sum->poolers += pooler != POOLER_NONE ? d : 0;
    sum->holding += pooler == POOLER_HELD ? d : 0;
    s->sums_version++;
}

/* The place of that site among the sums of a cluster; where there is none left the last one is shared. */
static uint8_t sum_for(struct served *s, const char *site)
{
    int free = RELAY_SITES_MAX;
    for (int i = 0; i < RELAY_SITES_MAX; i++) {
        if (s->sum[i].up > 0 && strcmp(s->sum[i].site, site) == 0)
            return (uint8_t)i;
        if (s->sum[i].up == 0 && i < free)
            free = i;
    }
    bool shared = free == RELAY_SITES_MAX;
    uint8_t at = (uint8_t)(shared ? RELAY_SITES_MAX - 1 : free);
    snprintf(s->sum[at].site, NAME_SIZE, "%s", shared ? "others" : site);
    return at;
}

static void host_uncount(struct relay *r, struct host *h)
{
    for (int i = 0; i < h->n; i++) {
        struct follows *f = follows_at(r, h, i);
        if (f->cluster != CLUSTER_UNSERVED)
            sum_count(&r->cluster[f->cluster], f, -1);
    }
}

/* ---- clusters ---------------------------------------------------------------------------------------------------------- */

int relay_cluster_find(const struct relay *r, const struct cluster_id *id)
{
    for (int i = 0; i < r->n_clusters; i++)
        if (memcmp(&r->cluster[i].id, id, sizeof *id) == 0)
            return i;
    return RELAY_NONE;
}

static void digest_renew(struct served *s)
{
    const struct hosts_known k = {
        .cluster = s->id, .ballot = s->decided, .roster = s->roster, .counter = s->service.counter};
    s->digest = hosts_digest(&k);
}

int relay_cluster_add(struct relay *r, const struct cluster_id *id)
{
    int i = relay_cluster_find(r, id);
    if (i != RELAY_NONE || r->n_clusters == HOST_CLUSTERS_MAX)
        return i;
    r->cluster[r->n_clusters].id = *id;
    digest_renew(&r->cluster[r->n_clusters]);
    return r->n_clusters++;
}

static struct served *served_at(const struct relay *r, int cluster)
{
    assert(cluster >= 0 && cluster < r->n_clusters);
    return (struct served *)&r->cluster[cluster];
}

static bool service_equal(const struct hosts_service *a, const struct hosts_service *b)
{
    return a->term == b->term && a->ready == b->ready && a->stale == b->stale &&
           a->upgrading == b->upgrading && a->n_replicas == b->n_replicas &&
           memcmp(a->replicas, b->replicas, a->n_replicas * sizeof a->replicas[0]) == 0;
}

void relay_tell(struct relay *r, int cluster, struct ballot decided, uint64_t roster,
                const struct hosts_service *service)
{
    struct served *s = served_at(r, cluster);
    bool news = ballot_cmp(decided, s->decided) != 0;
    assert(service->n_replicas <= DATABASES_MAX);

    if (s->service.counter == 0 || !service_equal(service, &s->service)) {
        uint64_t counter = s->service.counter + 1;
        s->service = *service;
        s->service.counter = counter;
        news = true;
    }

    s->decided = decided;
    s->roster = roster;
    digest_renew(s);
    if (news) {
        s->passes = 2;
        s->at = 0;
    }
}

void relay_tell_again(struct relay *r, int cluster)
{
    struct served *s = served_at(r, cluster);
    s->service.counter++;
    digest_renew(s);
    s->passes = 2;
    s->at = 0;
}

const struct hosts_service *relay_service(const struct relay *r, int cluster)
{
    return &served_at(r, cluster)->service;
}

/* ---- what hosts say -------------------------------------------------------------------------------------------------- */

static bool same_clusters(const struct relay *r, const struct host *h, const struct hosts_hello *hello)
{
    if (h->n != hello->n)
        return false;
    for (int i = 0; i < h->n; i++) {
        int cluster = relay_cluster_find(r, &hello->known[i].cluster);
        if (follows_at(r, h, i)->cluster != (cluster == RELAY_NONE ? CLUSTER_UNSERVED : cluster))
            return false;
    }
    return true;
}

/* Counted as without any connection until its first PING. */
static int host_count(struct relay *r, struct host *h, const struct hosts_hello *hello)
{
    int served = 0;
    h->n = hello->n;
    for (int i = 0; i < h->n; i++) {
        struct follows *f = follows_at(r, h, i);
        int cluster = relay_cluster_find(r, &hello->known[i].cluster);
        *f = (struct follows){.cluster = CLUSTER_UNSERVED};
        if (cluster == RELAY_NONE)
            continue;
        f->cluster = (uint16_t)cluster;
        f->first = hello->known[i].first;
        f->sum = sum_for(&r->cluster[cluster], h->site) & 0x7f;
        sum_count(&r->cluster[cluster], f, 1);
        served++;
    }
    return served;
}

/* It wants to hear from this relay first from now on, or not any more. */
static void host_prefers(struct relay *r, struct host *h, int at, bool first)
{
    struct follows *f = follows_at(r, h, at);
    if (f->cluster == CLUSTER_UNSERVED || f->first == first)
        return;
    struct served *s = &r->cluster[f->cluster];
    sum_count(s, f, -1);
    f->first = first;
    if (first)
        f->sum = sum_for(s, h->site) & 0x7f;
    sum_count(s, f, 1);
}

/* A lost host has come back, or its place is needed. */
static void forget_lost(struct relay *r, uint64_t connection, const char *name)
{
    for (struct host *h = r->host; r->n_lost > 0 && h < r->host + r->top; h++)
        if (h->lost && (h->connection == connection || strcmp(h->name, name) == 0 || r->free == HOST_END))
            relay_host_gone(r, h->connection);
}

enum hosts_refusal relay_hello(struct relay *r, uint64_t connection, const char *site,
                               const struct hosts_hello *hello, instant now)
{
    struct host *h = host_find(r, connection);
    if (hello->reads == 0)
        return HOSTS_REFUSAL_VERSION;

    if (!h) {
        forget_lost(r, connection, hello->name);
        h = host_add(r, connection);
    }
    if (!h)
        return HOSTS_REFUSAL_FULL;

    h->heard = now;
    h->reads = hello->reads;
    memcpy(h->name, hello->name, sizeof h->name);
    if (!site)
        site = hello->site;

    /* Counting a host again discards its evidence, so a HELLO that changes nothing must not do that. */
    if (strcmp(h->site, site) != 0 || !same_clusters(r, h, hello)) {
        host_uncount(r, h);
        snprintf(h->site, sizeof h->site, "%s", site);
        if (host_count(r, h, hello) == 0) {
            relay_host_gone(r, connection);
            return HOSTS_REFUSAL_CLUSTER;
        }
    }

    for (int i = 0; i < h->n; i++)
        host_prefers(r, h, i, hello->known[i].first);
    return HOSTS_REFUSAL_NONE;
}

/* Members journal one figure for each term, so the other hosts get a moment to report theirs. */
static void take_outage(struct served *s, const struct hosts_ping *p, instant now)
{
    if (p->outage_term != s->service.term || p->outage_ms > INT32_MAX)
        return;
    if (s->outage.term != p->outage_term) {
        s->outage = (struct relay_outage){.term = p->outage_term};
        s->outage_heard = now;
        s->outage_settled = false;
    }
    if (s->outage_settled)
        return;
    s->outage.ms = p->outage_ms > s->outage.ms ? p->outage_ms : s->outage.ms;
    s->outage_settled = instant_elapsed_least(now, s->outage_heard).ns >= span_ms(RELAY_OUTAGE_MS).ns;
    s->sums_version += s->outage_settled;
}

enum hosts_refusal relay_ping(struct relay *r, uint64_t connection, const struct hosts_ping *p,
                              struct hosts_pong *answer, instant now)
{
    struct host *h = host_find(r, connection);
    if (!h || p->n != h->n)
        return HOSTS_REFUSAL_UNKNOWN;

    h->heard = now;
    answer->digest = 0;
    for (int i = 0; i < h->n; i++) {
        struct follows *f = follows_at(r, h, i);
        if (f->cluster == CLUSTER_UNSERVED)
            continue;

        struct served *s = &r->cluster[f->cluster];
        answer->digest += s->digest;
        if (p->outage_term != 0 && p->outage_cluster == i && f->first)
            take_outage(s, p, now);

        if (f->evidence == p->evidence[i])
            continue;
        sum_count(s, f, -1);
        f->evidence = p->evidence[i];
        sum_count(s, f, 1);
    }
    return HOSTS_REFUSAL_NONE;
}

bool relay_admits(struct relay *r, uint64_t connection, instant now)
{
    struct host *h = host_find(r, connection);
    if (!h)
        return true;
    if (instant_is_never(h->counted) || instant_elapsed_most(now, h->counted).ns >= span_ms(1000).ns) {
        h->counted = now;
        h->messages = 0;
    }
    return ++h->messages <= RELAY_MESSAGES_MAX;
}

void relay_host_gone(struct relay *r, uint64_t connection)
{
    struct host *h = host_find_any(r, connection);
    if (!h)
        return;
    uint32_t index = (uint32_t)(h - r->host), *at = bucket_of(r, connection);
    if (h->used)
        host_uncount(r, h);
    r->n_hosts -= h->used;
    r->n_lost -= h->lost;
    while (*at != index)
        at = &r->host[*at].next;
    *at = h->next;
    *h = (struct host){.next = r->free};
    r->free = index;
}

void relay_host_lost(struct relay *r, uint64_t connection, instant now)
{
    struct host *h = host_find(r, connection);
    if (!h)
        return;
    for (const struct host *other = r->host; other < r->host + r->top; other++)
        if (other != h && other->used && strcmp(other->name, h->name) == 0) { /* it is back already */
            relay_host_gone(r, connection);
            return;
        }
    host_uncount(r, h);
    h->used = false;
    h->lost = true;
    h->heard = now;
    r->n_hosts--;
    r->n_lost++;
}

void relay_cluster_close(struct relay *r, int cluster, instant now)
{
    for (uint32_t i = 0; i < r->hosts_max; i++)
        for (int k = 0; r->host[i].used && k < r->host[i].n; k++)
            if (follows_at(r, &r->host[i], k)->cluster == cluster)
                relay_host_lost(r, r->host[i].connection, now);
}

void relay_drive(struct relay *r, instant now)
{
    uint32_t part = r->hosts_max / 10 + 1;
    for (uint32_t i = 0; i < part && r->hosts_max > 0; i++) {
        struct host *h = &r->host[r->swept];
        r->swept = (r->swept + 1) % r->hosts_max;
        if (h->used && instant_elapsed_least(now, h->heard).ns >= span_ms(RELAY_SILENCE_MS).ns)
            relay_host_lost(r, h->connection, now);
        else if (h->lost && instant_elapsed_least(now, h->heard).ns >= span_ms(RELAY_LOST_MS).ns)
            relay_host_gone(r, h->connection);
    }
}

/* ---- what hosts lack ---------------------------------------------------------------------------------------------------- */

struct relay_lack relay_lacks(const struct relay *r, const struct hosts_known *known)
{
    int cluster = relay_cluster_find(r, &known->cluster);
    if (cluster == RELAY_NONE)
        return (struct relay_lack){.cluster = RELAY_NONE};
    const struct served *s = &r->cluster[cluster];
    return (struct relay_lack){
        .cluster = cluster,
        .news = ballot_cmp(known->ballot, s->decided) < 0 || known->counter != s->service.counter,
        .members = known->roster != s->roster,
    };
}

static bool host_wants(const struct relay *r, const struct host *h, int cluster, bool first)
{
    for (int i = 0; h->used && i < h->n; i++) {
        const struct follows *f = follows_at(r, h, i);
        if (f->cluster == cluster)
            return f->first == first;
    }
    return false;
}

bool relay_next(struct relay *r, struct relay_push *push)
{
    for (int tried = 0; tried < r->n_clusters; tried++) {
        struct served *s = &r->cluster[r->pushing];
        for (; s->passes > 0; s->passes--, s->at = 0)
            while (s->at < r->hosts_max) {
                const struct host *h = &r->host[s->at++];
                if (!host_wants(r, h, r->pushing, s->passes == 2))
                    continue;
                *push = (struct relay_push){.connection = h->connection, .cluster = r->pushing};
                return true;
            }
        r->pushing = (r->pushing + 1) % r->n_clusters;
    }
    return false;
}

/* ---- for people, and for the member ------------------------------------------------------------------------------------- */

int relay_sums(const struct relay *r, int cluster, struct relay_sum out[static RELAY_SITES_MAX])
{
    const struct served *s = served_at(r, cluster);
    int n = 0;
    for (int i = 0; i < RELAY_SITES_MAX; i++)
        if (s->sum[i].up > 0)
            out[n++] = s->sum[i];
    return n;
}

struct relay_outage relay_outage(const struct relay *r, int cluster)
{
    const struct served *s = served_at(r, cluster);
    return s->outage_settled ? s->outage : (struct relay_outage){0};
}

const char *relay_find_old_host(const struct relay *r, int cluster)
{
    for (const struct host *h = r->host; h < r->host + r->top; h++)
        if (h->used && h->reads < HOSTS_VERSION_NAMES &&
            (host_wants(r, h, cluster, true) || host_wants(r, h, cluster, false)))
            return h->name[0] != '\0' ? h->name : "?";
    return "";
}

static const struct follows *find_counted(const struct relay *r, const struct host *h, int cluster)
{
    for (int i = 0; i < h->n; i++)
        if (follows_at(r, h, i)->cluster == cluster && follows_at(r, h, i)->first)
            return follows_at(r, h, i);
    return NULL;
}

static void add_name(struct relay_names *names, const struct host *h)
{
    static const char more[] = ", ...";
    size_t used = strlen(names->text);
    names->n++;
    if (strstr(names->text, more))
        return;
    if (used + 2 + strlen(h->name) + sizeof more <= sizeof names->text)
        snprintf(names->text + used, sizeof names->text - used, "%s%s", used ? ", " : "", h->name);
    else
        memcpy(names->text + used, more, sizeof more);
}

struct relay_names relay_find_lost(const struct relay *r, int cluster, instant now)
{
    struct relay_names names = {0};
    for (const struct host *h = r->host; r->n_lost > 0 && h < r->host + r->top; h++)
        if (h->lost && instant_elapsed_least(now, h->heard).ns >= span_ms(RELAY_RETURN_MS).ns &&
            find_counted(r, h, cluster))
            add_name(&names, h);
    return names;
}

struct relay_names relay_find_open(const struct relay *r, int cluster)
{
    struct relay_names names = {0};
    for (const struct host *h = r->host; h < r->host + r->top; h++) {
        const struct follows *f = h->used ? find_counted(r, h, cluster) : NULL;
        if (f && evidence_pooler(f->evidence) == POOLER_OPEN)
            add_name(&names, h);
    }
    return names;
}

uint64_t relay_sums_version(const struct relay *r, int cluster)
{
    return served_at(r, cluster)->sums_version;
}

uint32_t relay_hosts(const struct relay *r)
{
    return r->n_hosts;
}

int relay_list(const struct relay *r, int cluster, const char *site, enum host_contact contact, uint32_t *at,
               struct relay_host_seen *out, int max, instant now)
{
    int n = 0;
    for (; *at < r->hosts_max; ++*at) {
        const struct host *h = &r->host[*at];
        const struct follows *f = NULL;
        for (int i = 0; h->used && i < h->n && !f; i++)
            if (follows_at(r, h, i)->cluster == cluster)
                f = follows_at(r, h, i);
        if (!f || (site[0] && strcmp(site, h->site) != 0) ||
            (contact != CONTACT_END && evidence_contact(f->evidence) != contact))
            continue;

        if (n == max)
            return n;
        struct relay_host_seen *seen = &out[n++];
        *seen = (struct relay_host_seen){
            .evidence = f->evidence, .silent_ms = (uint32_t)span_to_ms(instant_elapsed_least(now, h->heard))};
        memcpy(seen->name, h->name, sizeof seen->name);
        memcpy(seen->site, h->site, sizeof seen->site);
    }

    *at = 0;
    return n;
}
