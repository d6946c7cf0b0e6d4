/* address_book.h: the IP addresses behind the cluster's host names, and how each of them became known.
 *
 * The book is kept in state/addresses, so that all programs can start without a name server:
 *
 *   pgmesh-addresses 1
 *   MEMBER NAME STATED REACHED FOUND[,FOUND...]        "-" stands for none
 *
 * The file is only a cache.  Malformed lines are skipped, and a cluster without host names has no such file.  Only
 * one thread may use a book.  No function waits for a name server, and only opening and closing wait for the
 * disk. */
#ifndef PGMESH_MESH_IO_CLUSTER_ADDRESS_BOOK_H
#define PGMESH_MESH_IO_CLUSTER_ADDRESS_BOOK_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/system/lookup.h"

enum { ADDRESS_BOOK_MAX = 8 * MEMBERS_MAX };

struct address_entry {
    struct address_entry *next;
    member_id member; /* the member with this name, or MEMBER_NONE for a relay */
    char name[ADDRESS_HOST_SIZE];
    char stated[ADDRESS_IP_SIZE];  /* the address that the member announces in its signed heartbeat */
    char reached[ADDRESS_IP_SIZE]; /* the last address at which a peer with the right key answered */
    struct ip_list found;          /* the name server's last answer, which is not authenticated */

    /* The remaining fields are not written to the file. */
    bool used;     /* the cluster still has this name, so the entry is saved */
    bool answered; /* the name server has answered since this program started */
    bool failing;  /* the last lookup failed, and that was logged */
    bool settled;  /* for our own host names only: the name server has confirmed `stated` */
    bool warned;
    struct lookup *lookup;
    instant looked_up;
    unsigned turn; /* selects the address that address_entry_choose() returns */
    instant turn_began;
};

struct address_book {
    struct address_entry *first;
    int n;
    bool changed; /* an entry has changed since the last write began */
    char *path;
    struct address_write *write; /* the write in progress, or NULL */
    instant write_failed;
};

/* Loads the book from the state directory.  Returns NULL only if out of memory. */
struct address_book *address_book_open(const char *state_dir);
/* Returns the entry for the member's host name, or NULL if there is none or `b` is NULL. */
struct address_entry *address_book_find(const struct address_book *b, member_id member, const char *name);
/* Finds or adds the entry, and marks it as used.  Returns NULL if `host` is an IP address or the book is full. */
struct address_entry *address_book_use(struct address_book *b, member_id member, const char *host);
/* Calls address_book_use() for every host name in the mesh and PostgreSQL addresses of all unrevoked members. */
void address_book_use_all(struct address_book *b, const struct cluster *c);
/* Sets `field`, which is `stated` or `reached` of an entry, to `ip`.  Returns true if the value changed. */
bool address_book_set(struct address_book *b, char field[static ADDRESS_IP_SIZE], const char *ip);

/* Collects the result of a finished DNS lookup, or starts a lookup if the last one began at least `every_ms` ago.
 * With 0, no lookup is started.  Returns true if e->found has changed.  A failed lookup keeps the old
 * addresses. */
bool address_entry_refresh(struct address_entry *e, int every_ms, instant now);
/* Returns the address to try now, or NULL if there is none.  As e->turn increases, the result cycles through the
 * stated, reached and resolved addresses in that order, leaving out `except`. */
const char *address_entry_choose(const struct address_entry *e, const char *except);

/* Writes the text in which the member's heartbeat announces its addresses: TAG=IP for each of its host names, where TAG
 * is a hash of the name. */
void address_book_state(const struct address_book *b, member_id member, char *out, size_t size);
/* Reads the address of `name` from a statement made by address_book_state().  Returns false if the statement
 * has no valid address for that name. */
bool address_statement_read(const char *statement, const char *name, char ip[static ADDRESS_IP_SIZE]);

/* Puts into `ips` the addresses that other members may trust for this member's PostgreSQL: at most one of each
 * address family, and NULL for none.  A member with a host name in mesh= is trusted only at the address that it
 * announces.  Any other member may run too old a version to announce one, or be behind NAT, so the name server's
 * answer is used until it announces an address. */
void address_book_trust(const struct address_book *b, const struct cluster_member *m, const char *name,
                        const char *ips[static 2]);

/* Writes the file in a background thread if the book has changed. */
void address_book_save(struct address_book *b, instant now);
/* Waits until the file is written, and frees the book. */
void address_book_close(struct address_book **b);

#endif
