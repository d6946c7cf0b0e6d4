/* list_exchange.h: how a long list of parameters or pg_hba rules reaches every member (list_store.h).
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
#ifndef PGMESH_MESH_IO_LISTS_LIST_EXCHANGE_H
#define PGMESH_MESH_IO_LISTS_LIST_EXCHANGE_H

#include "mesh/io/cluster/folder.h"
#include "mesh/io/lists/list_store.h"
#include "mesh/io/transport/transport.h"

struct core;
struct json_t;

/* A list that is arriving.  All zero: there is none. */
struct list_arrival {
    uint8_t hash[HASH_SIZE];
    char *text;
    size_t have, length;
};

/* Begins as all zero. */
struct list_exchange {
    struct list_arrival uploaded, fetched;
    uint8_t sought[HASH_SIZE];
    bool copied;      /* Another member has the list `sought`. */
    uint32_t holders; /* the voters among those members, by their positions in the cluster state */
    bool fetching;    /* fetched.hash is the list that is being asked for. */
    uint64_t roster;  /* the digest of the roster at the last check */
    instant due;      /* when to check again that no list is missing */
    unsigned
        turn; /* Missing lists are asked for in turn, so that one that nobody has does not block the others. */
};

struct list_member {
    const struct folder *folder;
    const struct core *core;
    struct transport *transport;
};

/* What the exchange needs from the files.  The caller prepares a task, runs it on any thread, finishes it and frees it.
 * Tasks must run one at a time. */
enum list_task_kind {
    LIST_NO_TASK,
    LIST_SEARCH,
    LIST_SEND_PIECE,
    LIST_READ,
    LIST_STORE_FETCHED,
    LIST_STORE_UPLOADED
};
struct list_task {
    enum list_task_kind kind;
    uint8_t hash[HASH_SIZE];
    char *text;
    member_id asker;
    size_t offset;
    unsigned turn;
    struct roster *roster;
    bool is_done; /* The list is stored, or the search has found a missing one. */
    struct problem problem;
};
bool list_task_prepare(struct list_task *t, const struct roster *r);
void list_task_run(struct list_task *t, const char *state_dir);
/* Returns the answer if a request led to the task, and otherwise NULL. */
struct json_t *list_exchange_finish(struct list_exchange *x, const struct list_member *m,
                                    const struct list_task *t, instant now);
void list_task_clear(struct list_task *t);

/* The functions with a `task` expect it to be all zero, and fill it in if files are needed.  This one plans a search
 * for a list that this member lacks, if one is due. */
void list_exchange_plan_search(struct list_exchange *x, const struct list_member *m, struct list_task *task,
                               instant now);
bool list_exchange_is_packet(const struct packet *p);
void list_exchange_hear(struct list_exchange *x, const struct list_member *m, const struct packet *p,
                        struct list_task *task, instant now);
/* Answers {"command":"rules","hash":HEX}, which returns a list as "text".  With "offset", "length" and "text", the
 * request delivers a piece of a list instead.  With "seek", it returns whether a quorum has the list, as "copy".
 * Returns NULL if the answer comes from the task. */
struct json_t *list_exchange_answer(struct list_exchange *x, const struct list_member *m,
                                    const struct json_t *request, struct list_task *task);
void list_exchange_clear(struct list_exchange *x);

#endif
