/* pg_clone_check.h: checks before a clone that it can succeed.
 *
 * Every base backup, even one that fails, costs the primary an immediate checkpoint and a WAL segment.  So
 * cheap queries first ask the source what the clone needs, and whether both hosts can provide it. */
#ifndef PGMESH_NODE_PG_CLONE_PG_CLONE_CHECK_H
#define PGMESH_NODE_PG_CLONE_PG_CLONE_CHECK_H

#include "node/pg/datadir/pg_dir.h"

struct hand_member;

enum { PG_SOURCE_WHY = 200 };

struct pg_source {
    int n_spaces;
    struct pg_dir_space spaces[PG_DIR_SPACES];
    /* The sizes of each tablespace and of the data directory. */
    uint64_t space_bytes[PG_DIR_SPACES], bytes;
    bool is_size_unknown; /* The source refused to tell, so those sizes are only lower bounds. */
    bool answers;         /* the server responded, even if it refused our session */
    uint64_t system_id;
    uint32_t timeline; /* the timeline of its last checkpoint */
    int major;         /* its major version, or 0 if unknown */
    bool standby;
    bool receives; /* it has a WAL receiver; without one, a standby's WAL may differ from the primary's */
    bool delayed;  /* a delayed standby, which is never cloned */
    lsn_t lsn;     /* its WAL write position, or a standby's replay position */
    int free_slots, free_senders;
    bool has_our_slot;
    bool idle; /* it has written almost no WAL since its last checkpoint */
};

/* Asks `from` what a clone of it needs.  `primary` is NULL if `from` is the primary.  Otherwise it describes
 * the primary, and `from` must be a standby close enough to be cloned in its place.  Returns false if the
 * server does not answer or is unsuitable.  A primary that refuses the session can still be cloned unless we
 * have tablespaces, but then only its system identifier and WAL position are known. */
bool pg_clone_check_ask(struct hand *h, const struct hand_member *from, const struct pg_source *primary,
                        struct pg_source *out, char *why, size_t why_size);

/* Tells whether our data directory has tablespaces, or cannot be read. */
bool pg_clone_check_has_spaces(struct hand *h);

/* Checks that the source has a free replication slot and enough replication connections.  On failure, `why`
 * has the reason. */
bool pg_clone_check_serves(const struct hand_member *from, const struct pg_source *s, char *why,
                           size_t why_size);
/* Checks that the source can read its files.  A base backup would otherwise fail only after its checkpoint, and
 * pg_rewind, which copies all of pg_wal too, after its first writes.  On failure, `why` has the reason. */
bool pg_clone_check_reads(struct hand *h, const struct hand_member *from, bool includes_wal, char *why,
                          size_t why_size);
/* Checks that there is disk space for the clone beside the old directory, which is kept until the clone is
 * complete. */
bool pg_clone_check_fits(const struct pg_source *s, const struct pg_dir_copy *to, char *why, size_t why_size);

#endif
