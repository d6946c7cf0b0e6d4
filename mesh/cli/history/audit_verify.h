/* audit_verify.h: one order, as `pgmesh history --orders --output json` has written it, held against the keys of the cluster.
 *
 * Under the signatures is what was ordered, by whom, with which reason, in which cluster and term, and the signer's own time.
 * No signature says when a member took the order, what came of it, or that no order is missing.  The second person's signature
 * may be taken away; then the sentence beside the order, which names that person, does not fit any more.  Pure: no I/O. */
#ifndef PGMESH_MESH_CLI_HISTORY_AUDIT_VERIFY_H
#define PGMESH_MESH_CLI_HISTORY_AUDIT_VERIFY_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/wire/wire.h"

#include <jansson.h>

enum { ORDER_WORDS_SIZE = 200 };
struct order_proof {
    struct command command; /* all zero when the bytes are no order */
    bool valid;
    char wrong[ORDER_WORDS_SIZE]; /* the first thing that does not hold; "": nothing */
    char doubt[ORDER_WORDS_SIZE]; /* what a valid one does not prove; "": nothing */
    char sentence
        [ORDER_WORDS_SIZE]; /* by the signed bytes: "anna (an admin) orders: pause"; "": they tell nothing */
};

/* `order`: one of the list "orders".  Returns `valid`. */
bool audit_verify_order(struct order_proof *p, const json_t *order, const struct cluster *cluster);
/* When it was signed, by the clock of the person's computer: wall-clock microseconds. */
int64_t order_signed_us(const struct command *m);

#endif
