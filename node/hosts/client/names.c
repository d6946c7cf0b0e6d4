/* names.c: see names.h. */
#include "node/hosts/client/names.h"

#include "mesh/io/cluster/address_book.h"

/* A name is looked up again soon only while it has no address, or after its relay was lost. */
enum { LOOKUP_SOON_MS = 2000, LOOKUP_SELDOM_MS = 60000 };

/* The local port resolves names itself.  This answer only lets it start without a name server. */
static void tend_databases(struct followed *f, instant now)
{
    struct address_book *book = f->folder.addresses;
    for (int i = 0; f->port && i < f->folder.cluster.n; i++) {
        const struct cluster_member *m = &f->folder.cluster.members[i];
        struct address_entry *e =
            m->n_pg && !m->member.revoked ? address_book_use(book, m->member.id, m->app.host) : NULL;
        if (e && address_entry_refresh(e, e->found.n ? LOOKUP_SELDOM_MS : LOOKUP_SOON_MS, now))
            book->changed = true;
    }
}

/* Members are asked when relays are down, and the name server may be down with them. */
static void tend_members(struct followed *f, instant now)
{
    struct address_book *book = f->folder.addresses;
    for (int i = 0; i < f->folder.cluster.n; i++) {
        const struct cluster_member *m = &f->folder.cluster.members[i];
        for (int k = 0; k < m->n_mesh && !m->member.revoked && m->member.role != ROLE_OBSERVER; k++) {
            struct address_entry *e = address_book_use(book, m->member.id, m->mesh[k].host);
            if (e && address_entry_refresh(e, e->found.n ? LOOKUP_SELDOM_MS : LOOKUP_SOON_MS, now))
                book->changed = true;
        }
    }
}

void names_tend(struct followed *f, instant now)
{
    struct address_book *book = f->folder.addresses;
    if (book == NULL)
        return;
    for (int i = 0; i < f->n_relays; i++) {
        struct address_entry *e = address_book_use(book, MEMBER_NONE, f->relays[i].at.host);
        if (e == NULL)
            continue;
        /* A relay that has not been needed yet must be found when the name server is down, too. */
        int every_ms = e->found.n ? LOOKUP_SELDOM_MS : LOOKUP_SOON_MS;
        if (address_entry_refresh(e, e->reached[0] ? 0 : every_ms, now))
            book->changed = true;
    }
    tend_databases(f, now);
    tend_members(f, now);
    address_book_save(book, now);
}

static struct address_entry *find_relay(const struct followed *f, const struct link *l)
{
    return address_book_find(f->folder.addresses, MEMBER_NONE, l->at.host);
}

void names_connect(struct followed *f, struct link *l)
{
    const struct address_entry *e = l->ip[0] || l->lost ? NULL : find_relay(f, l);
    const char *ip = e ? address_entry_choose(e, "") : NULL;
    if (ip)
        link_connect(l, ip);
}

void names_reached(struct followed *f, const struct link *l)
{
    struct address_entry *e = find_relay(f, l);
    if (e == NULL)
        return;
    address_book_set(f->folder.addresses, e->reached, l->ip);
    e->turn = 0;
}

void names_lost(struct followed *f, const struct link *l, instant now)
{
    struct address_entry *e = find_relay(f, l);
    if (e == NULL)
        return;
    e->turn++;
    if (address_entry_refresh(e, LOOKUP_SOON_MS, now))
        f->folder.addresses->changed = true;
}
