/* address_book.h: the IP addresses behind the cluster's host names, and how each of them became known.
 *
 * The book is kept in state/addresses, so that everything starts without a name server:
 *
 *   pgmesh-addresses 1
 *   MEMBER NAME STATED REACHED FOUND[,FOUND...]        "-" stands for none
 *
 * The file is only a cache.  Lines that cannot be read are skipped, and a cluster without names has none.
 * One thread uses a book, and no function but the last waits for a name server or the disk. */
#ifndef PGMESH_MESH_IO_CLUSTER_ADDRESS_BOOK_H
#define PGMESH_MESH_IO_CLUSTER_ADDRESS_BOOK_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/system/lookup.h"

enum { ADDRESS_BOOK_MAX = 8 * MEMBERS_MAX };

struct address_entry {
    struct address_entry *next;
    member_id member; /* MEMBER_NONE for a relay */
    char name[ADDRESS_HOST_SIZE];
    char stated[ADDRESS_IP_SIZE];  /* by the member itself, in a signed heartbeat */
    char reached[ADDRESS_IP_SIZE]; /* where the right key last answered */
    struct ip_list found;          /* the name server's last answer, which proves nothing */

    /* The rest is not stored. */
    bool used;     /* the cluster still has this name; others are not written again */
    bool answered; /* `found` is from this run */
    bool failing;  /* the last lookup failed, and that was logged */
    bool settled;  /* our own: the name server has confirmed `stated`, and is not asked any more */
    bool warned;
    struct lookup *lookup;
    instant looked_up;
    unsigned turn; /* selects the address to try */
    instant turn_began;
};

struct address_book {
    struct address_entry *first;
    int n;
    bool changed; /* since the last write began */
    char *path;
    struct address_write *write; /* NULL: none is under way */
    instant write_failed;
};

/* NULL only when memory is short. */
struct address_book *address_book_open(const char *state_dir);
/* NULL if there is no such entry, or no book. */
struct address_entry *address_book_find(const struct address_book *b, member_id member, const char *name);
/* Finds or adds the entry, and marks it as used.  NULL if `host` is an IP address or the book is full. */
struct address_entry *address_book_use(struct address_book *b, member_id member, const char *host);
/* Does so for every name in mesh= and pg= of the members that are not revoked. */
void address_book_use_all(struct address_book *b, const struct cluster *c);
/* Sets `stated` or `reached` of an entry; true if that changed it. */
bool address_book_set(struct address_book *b, char field[static ADDRESS_IP_SIZE], const char *ip);

/* Collects a finished lookup, and starts one if the last began more than `every_ms` ago (0: starts none).
 * True if `found` has changed.  A failure removes nothing. */
bool address_entry_refresh(struct address_entry *e, int every_ms, instant now);
/* The addresses that are worth a try, the most trusted first, without `except`.  Returns the one whose turn it
 * is, or NULL if there is none. */
const char *address_entry_choose(const struct address_entry *e, const char *except);

/* The text of a heartbeat: TAG=IP for each name of the member, where TAG is a hash of the name. */
void address_book_state(const struct address_book *b, member_id member, char *out, size_t size);
/* The address that such a text gives for the name; false if it gives no valid one. */
bool address_statement_read(const char *statement, const char *name, char ip[static ADDRESS_IP_SIZE]);

/* The addresses at which other members may trust to find that member's PostgreSQL, or from which it connects:
 * at most one of each family, NULL for none.  For a member with a name in mesh= that is its statement alone.
 * Any other may be too old to state anything, or be behind NAT, so the name server's answer serves until it
 * does. */
void address_book_trust(const struct address_book *b, const struct cluster_member *m, const char *name,
                        const char *ips[static 2]);

/* Writes the file in the background if it has changed. */
void address_book_save(struct address_book *b, instant now);
/* Waits until the file is written. */
void address_book_close(struct address_book **b);

#endif
