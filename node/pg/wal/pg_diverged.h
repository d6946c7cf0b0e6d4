/* pg_diverged.h: WAL that our data directory has, but the cluster's history lacks.
 *
 * A former primary may have written WAL that no standby received, and its successor then continued from an
 * earlier position, the fork.  A rewind would overwrite that WAL, so it is first copied to
 * DATA.diverged/TIME, with a summary.  Those directories belong to the operator, and pgmesh never removes a
 * complete one. */
#ifndef PGMESH_NODE_PG_WAL_PG_DIVERGED_H
#define PGMESH_NODE_PG_WAL_PG_DIVERGED_H

#include <stddef.h>
#include <stdint.h>

#include "node/pg/plan/pg_evidence.h"
#include "policy/base.h"

struct hand;
struct hand_member;
struct pg_control;

/* The point at which our WAL and another member's diverged. */
struct pg_fork {
    uint32_t timeline, ancestor; /* our newest timeline, and the newest that both share */
    lsn_t at;                    /* the LSN at which they diverged, or 0 if there is none or it is unknown */
    lsn_t began;                 /* the LSN at which `timeline` began, if it differs from `ancestor` */
    uint32_t theirs;             /* the other member's timeline */
    bool same_timeline, same_cluster;
};

/* Finds the fork by comparing timeline histories with `source`. Returns false, with the reason in `why`, if it
 * does not answer.  Only the worker thread calls this. */
bool pg_diverged_fork(struct hand *h, const struct hand_member *source, const struct pg_control *control,
                      struct pg_fork *out, char *why, size_t why_size);

/* Tells whether our WAL has a record of `timeline` at `at`. Returns false only if pg_waldump says that there is
 * none. */
bool pg_diverged_has_record(struct hand *h, uint32_t timeline, lsn_t at);

/* Reads our WAL from the fork on, and sets *end to the end of the last record that can be reached.  The bytes and
 * commits past the fork are published in the server's status (h->sample), unless the chain is broken or unreadable. */
enum pg_chain pg_diverged_read(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                               lsn_t *end);

/* Sets e->chain and e->is_copy_read, by reading the WAL past the fork and saving it if it is whole.  Returns its
 * size in bytes, which means nothing if the chain is broken or unreadable. */
uint64_t pg_diverged_save(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                          struct pg_evidence *e);

/* Saves the WAL that a standby has received past the fork.  If this returns false, that WAL must not be overwritten. */
bool pg_diverged_keep(struct hand *h, const struct pg_control *control, const struct pg_fork *fork);

#endif
