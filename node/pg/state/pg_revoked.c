#include "node/pg/state/pg_revoked.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <string.h>

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/cluster.h"
#include "mesh/io/system/mutex.h"

enum { PRESENT_MAX = MEMBERS_MAX * (ADDRESSES_MAX + PG_ADDRESSES_MAX) * 2, REVOKED_MAX = 128 };

struct host {
    char ip[INET6_ADDRSTRLEN];
    member_id id;
    bool is_database;
    bool is_named; /* The address belongs to a host name, so it may soon pass to any other host. */
    /* These are for a revoked host, and tell whether a present member has the same address. */
    bool has_member, has_database;
};

/* A compacted roster omits revoked members, so we must remember where each member was. */
static struct host present[PRESENT_MAX];
static unsigned n_present;

/* A ring, in which the oldest entry gives way. */
static struct host revoked[REVOKED_MAX];
static unsigned n_revoked;
static pthread_mutex_t lock;

static void init_lock(void)
{
    mutex_init_inheriting(&lock);
}

static void lock_revoked(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, init_lock);
    pthread_mutex_lock(&lock);
}

static struct host *find_end(void)
{
    return revoked + (n_revoked < REVOKED_MAX ? n_revoked : REVOKED_MAX);
}

static void add_revoked(const struct host *host)
{
    const struct host *end = find_end(), *known = revoked;
    while (known < end && (known->id != host->id || strcmp(known->ip, host->ip) != 0))
        known++;
    if (known == end)
        revoked[n_revoked++ % REVOKED_MAX] = *host;
}

/* An IPv6 address has several spellings. */
static bool normalize_ip(char out[static INET6_ADDRSTRLEN], const char *ip)
{
    struct in6_addr binary;
    int family = strchr(ip, ':') != NULL ? AF_INET6 : AF_INET;
    return inet_pton(family, ip, &binary) == 1 && inet_ntop(family, &binary, out, INET6_ADDRSTRLEN) != NULL;
}

static void add_address(const struct cluster_member *m, const char *address, const struct address_book *book)
{
    const char *ips[2] = {address, NULL};
    struct host host = {.id = m->member.id,
                        .is_database = m->member.role == ROLE_DATABASE,
                        .is_named = address_is_name(address)};
    if (host.is_named && !m->member.revoked)
        address_book_trust(book, m, address, ips);

    for (int i = 0; i < 2 && ips[i] != NULL && normalize_ip(host.ip, ips[i]); i++) {
        if (m->member.revoked)
            add_revoked(&host);
        else if (n_present < PRESENT_MAX)
            present[n_present++] = host;
    }
}

/* Notes which revoked addresses present members use, as after a replacement.  Returns true if that has changed. */
static bool mark_shared(void)
{
    bool has_changed = false;
    for (struct host *host = revoked; host < find_end(); host++) {
        bool had_member = host->has_member;
        host->has_member = host->has_database = false;

        for (const struct host *other = present; other < present + n_present; other++) {
            if (strcmp(other->ip, host->ip) != 0)
                continue;
            host->has_member = true;
            host->has_database = host->has_database || other->is_database;
        }
        has_changed = has_changed || had_member != host->has_member;
    }
    return has_changed;
}

bool pg_revoked_update(const struct cluster *cluster, const struct address_book *book)
{
    lock_revoked();
    unsigned before = n_revoked;
    for (const struct host *host = present; host < present + n_present; host++) {
        const struct cluster_member *m = cluster_member(cluster, host->id);
        if (m == NULL || m->member.revoked)
            add_revoked(host);
    }

    n_present = 0;
    for (const struct cluster_member *m = cluster->members; m < cluster->members + cluster->n; m++) {
        if (m->member.role != ROLE_DATABASE && m->member.role != ROLE_OBSERVER)
            continue;
        for (unsigned i = 0; i < m->n_mesh; i++)
            add_address(m, m->mesh[i].host, book);
        for (unsigned i = 0; i < m->n_pg; i++)
            add_address(m, m->pg[i].host, book);
    }

    bool has_changed = mark_shared() || n_revoked != before;
    pthread_mutex_unlock(&lock);
    return has_changed;
}

unsigned pg_revoked_count(void)
{
    lock_revoked();
    unsigned count = n_revoked;
    pthread_mutex_unlock(&lock);
    return count;
}

void pg_revoked_put_rules(struct text *rules)
{
    lock_revoked();
    for (const struct host *host = revoked; host < find_end(); host++)
        if (!host->is_named && !host->has_member)
            text_put(rules, "host all pgmesh_observer %s/%d reject\n", host->ip,
                     strchr(host->ip, ':') ? 128 : 32);
    pthread_mutex_unlock(&lock);
}

void pg_revoked_put_condition(struct text *sql)
{
    text_put(sql, "false");
    lock_revoked();
    for (const struct host *host = revoked; host < find_end(); host++) {
        if (!host->has_member)
            text_put(sql, " OR client_addr = '%s' AND usename = 'pgmesh_observer'", host->ip);
        if (host->is_database && !host->has_database)
            text_put(sql, " OR client_addr = '%s' AND usename IN ('pgmesh_replication', 'pgmesh_rewind')",
                     host->ip);
    }
    pthread_mutex_unlock(&lock);
}
