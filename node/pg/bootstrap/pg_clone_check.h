/* pg_clone_check.h: what can be known of a copy before it begins.
 *
 * Each base backup costs the primary a checkpoint at once and a segment of WAL, also one that fails.  So the server that is to be
 * copied is asked what the copy needs, with queries that cost it nothing, and this host whether it has that. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_CHECK_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_CHECK_H

#include "node/pg/datadir/pg_dir.h"

struct hand_member;

enum { PG_SOURCE_WHY = 200 };

struct pg_source {
    int n_spaces;
    struct pg_dir_space spaces[PG_DIR_SPACES];
    uint64_t space_bytes[PG_DIR_SPACES], bytes; /* of each tablespace; of the directory.  0: not known */
    bool answers;                               /* it may refuse our session all the same */
    uint64_t system_id;
    uint32_t timeline; /* of its last checkpoint */
    int major;         /* version; 0: not known */
    bool standby;
    bool delayed; /* it replays late on purpose: no source for copies */
    lsn_t lsn;    /* written, or replayed */
    int free_slots, free_senders;
    bool has_our_slot;
    bool idle; /* next to no WAL since its last checkpoint: one more is one for us */
};

/* False, with a text, when it does not answer, or is not a server to be copied.  A primary that refuses the session, all its connections
 * being in use, may be copied nevertheless, unless there are tablespaces here: then only its id and place in the WAL are known.
 * `primary`: it is asked whether it is a standby that can be copied in that one's place; NULL: it is the primary. */
bool pg_clone_check_ask(struct hand *h, const struct hand_member *from, const struct pg_source *primary,
                        struct pg_source *out, char *why, size_t why_size);

/* Will a copy find what it needs there: a slot, and connections for replication?  False with a text. */
bool pg_clone_check_serves(const struct hand_member *from, const struct pg_source *s, char *why,
                           size_t why_size);
/* Can it read all files that belong to a copy?  A base backup would find out, after its checkpoint.  False with a text. */
bool pg_clone_check_reads(struct hand *h, const struct hand_member *from, char *why, size_t why_size);
/* Is there room for it here?  The old directory stays until the copy is whole. */
bool pg_clone_check_fits(const struct pg_source *s, const struct pg_dir_copy *to, char *why, size_t why_size);

#endif
