/* wal_access.h: what a client of a witness log needs from the roster, as plain data for another thread. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_ACCESS_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_ACCESS_H

#include "mesh/io/cluster/cluster.h"

enum { WAL_READERS_MAX = 2 * DATABASES_MAX + 1, WAL_SIGNERS_MAX = 128 };

/* The keys that may read a log: the root key, and those in use by databases that are not revoked. */
struct wal_readers {
    int n;
    uint8_t keys[WAL_READERS_MAX][KEY_SIZE];
    member_id ids[WAL_READERS_MAX]; /* MEMBER_NONE for the root key */
};

struct wal_access {
    struct cluster_id cluster;
    struct key key; /* a database's, or the root key */
    char witness[NAME_SIZE];
    uint8_t witness_keys[2][KEY_SIZE]; /* They differ during a rotation. */
    int n_addresses;
    struct address addresses[ADDRESSES_MAX];
    struct wal_readers readers;
    member_id next_id; /* grows with each member that is added */
    int n_signers;     /* every known key of a database, because a log outlives the primary that wrote it */
    uint8_t signers[WAL_SIGNERS_MAX][KEY_SIZE];
};

struct address_book;

void wal_access_list_readers(struct wal_readers *readers, const struct cluster *cluster);
/* Returns the position of that key, or -1. */
int wal_access_find_reader(const struct wal_readers *readers, const uint8_t key[static KEY_SIZE]);
/* Does no I/O.  `book` may be NULL; host names are then resolved when connecting.  Two results can be compared
 * with memcmp(). */
bool wal_access_fill(struct wal_access *access, const struct cluster *cluster,
                     const struct address_book *book, member_id witness, const struct key *key,
                     struct problem *err);

#endif
