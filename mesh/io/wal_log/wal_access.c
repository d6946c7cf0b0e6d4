/* wal_access.c: see wal_access.h. */
#include "mesh/io/wal_log/wal_access.h"

#include <string.h>

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/wal_log/wal_log.h"

static void add_reader(struct wal_readers *readers, member_id id, const uint8_t key[static KEY_SIZE])
{
    if (readers->n == WAL_READERS_MAX)
        return;
    readers->ids[readers->n] = id;
    memcpy(readers->keys[readers->n++], key, KEY_SIZE);
}

void wal_access_list_readers(struct wal_readers *readers, const struct cluster *cluster)
{
    memset(readers, 0, sizeof *readers);
    add_reader(readers, MEMBER_NONE, cluster->root);

    for (int i = 0; i < cluster->n; i++) {
        const struct member *m = &cluster->members[i].member;
        if (m->role != ROLE_DATABASE || m->revoked)
            continue;
        add_reader(readers, m->id, m->key);
        if (member_rotates(m))
            add_reader(readers, m->id, m->former[0].key);
    }
}

int wal_access_find_reader(const struct wal_readers *readers, const uint8_t key[static KEY_SIZE])
{
    for (int i = 0; i < readers->n; i++)
        if (memcmp(readers->keys[i], key, KEY_SIZE) == 0)
            return i;
    return -1;
}

static void add_signer(struct wal_access *access, const struct member *m)
{
    if (m->role != ROLE_DATABASE || access->n_signers + 1 + m->n_former > WAL_SIGNERS_MAX)
        return;
    memcpy(access->signers[access->n_signers++], m->key, KEY_SIZE);
    for (int i = 0; i < m->n_former; i++)
        memcpy(access->signers[access->n_signers++], m->former[i].key, KEY_SIZE);
}

/* The address at which the mesh reached the witness works without a name server. */
static void add_address(struct wal_access *access, const struct address *mesh,
                        const struct address_entry *known)
{
    struct address *address = &access->addresses[access->n_addresses++];
    const char *host = known != NULL && known->reached[0] != '\0' ? known->reached : mesh->host;

    snprintf(address->host, sizeof address->host, "%s", host);
    address->port = wal_log_port(mesh->port);
}

bool wal_access_fill(struct wal_access *access, const struct cluster *cluster,
                     const struct address_book *book, member_id witness, const struct key *key,
                     struct problem *err)
{
    const struct cluster_member *entry = cluster_member(cluster, witness);

    memset(access, 0, sizeof *access);
    if (entry == NULL || entry->member.role != ROLE_WITNESS || entry->member.revoked)
        return problem_fact(err, "member \"%s\" is not a witness of cluster \"%s\"",
                            cluster_member_name(cluster, witness), cluster->name);

    const struct member *m = &entry->member;
    access->cluster = cluster->id;
    access->key = *key;
    snprintf(access->witness, sizeof access->witness, "%s", m->name);
    memcpy(access->witness_keys[0], m->key, KEY_SIZE);
    memcpy(access->witness_keys[1], member_rotates(m) ? m->former[0].key : m->key, KEY_SIZE);
    for (int i = 0; i < entry->n_mesh; i++)
        add_address(access, &entry->mesh[i], address_book_find(book, witness, entry->mesh[i].host));

    wal_access_list_readers(&access->readers, cluster);
    access->next_id = cluster_next_id(cluster);
    for (int i = 0; i < cluster->n; i++)
        add_signer(access, &cluster->members[i].member);
    for (size_t i = cluster->n_past; i-- > 0;)
        add_signer(access, &cluster->past[i].member);
    return true;
}
