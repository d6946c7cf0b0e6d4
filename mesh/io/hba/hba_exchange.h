/* hba_exchange.h: how a long list of pg_hba rules reaches every member (hba_store.h).
 *
 * The command gives the list to one member, and then submits the roster line that names it.  A member that has such a
 * line and lacks the list asks the others for it, piece by piece:
 *
 *    0  4  magic "pgmh"        36  4  offset of the piece
 *    4 32  hash of the list    40  4  length of the list; 0 in a question
 *                              44  n  the piece; none in a question
 *
 * Integers are big-endian.  These packets are not frames, and the core never sees them.  They need no signature,
 * because the link authenticates the member and the hash authenticates the list. */
#ifndef PGMESH_MESH_IO_HBA_HBA_EXCHANGE_H
#define PGMESH_MESH_IO_HBA_HBA_EXCHANGE_H

#include "mesh/io/cluster/folder.h"
#include "mesh/io/hba/hba_store.h"
#include "mesh/io/transport/transport.h"

struct core;
struct json_t;

/* A list that is arriving.  All zero: there is none. */
struct hba_arrival {
    uint8_t hash[HASH_SIZE];
    char *text;
    size_t have, length;
};

/* Begins as all zero. */
struct hba_exchange {
    struct hba_arrival uploaded, fetched;
    uint8_t sought[HASH_SIZE];
    bool copied;     /* Another member has the list `sought`. */
    bool fetching;   /* fetched.hash is the list that is being asked for. */
    uint64_t roster; /* the digest of the roster at the last check */
    instant due;     /* when to check again that no list is missing */
    unsigned
        turn; /* Missing lists are asked for in turn, so that one that nobody has does not block the others. */
};

struct hba_member {
    const struct folder *folder;
    const struct core *core;
    struct transport *transport;
};

/* These three look for a list that this member lacks, and ask the others for it.  The first returns NULL if no search is
 * due, and otherwise a search that the caller frees.  Only the second reads files, and it may run on another thread. */
struct hba_search *hba_exchange_plan_search(struct hba_exchange *x, const struct hba_member *m, instant now);
void hba_search_run(struct hba_search *s);
void hba_exchange_fetch(struct hba_exchange *x, const struct hba_member *m, const struct hba_search *s,
                        instant now);
bool hba_exchange_is_packet(const struct packet *p);
/* Handles such a packet.  Returns true if it completed a list, which is stored by then. */
bool hba_exchange_hear(struct hba_exchange *x, const struct hba_member *m, const struct packet *p,
                       instant now);
/* Answers {"command":"rules","hash":HEX}, which returns a list as "text".  With "offset", "length" and "text", the
 * request delivers a piece of a list instead.  With "seek", it returns whether another member has the list, as "copy". */
struct json_t *hba_exchange_answer(struct hba_exchange *x, const struct hba_member *m,
                                   const struct json_t *request);
void hba_exchange_clear(struct hba_exchange *x);

#endif
