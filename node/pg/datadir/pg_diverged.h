/* pg_diverged.h: WAL that our data directory has, but the cluster's history lacks.
 *
 * A former primary may have written WAL that no standby received, and its successor then continued from an
 * earlier position, the fork.  A rewind would overwrite that WAL, so it is first copied to
 * DATA.diverged/TIME, with a summary.  Those directories belong to the operator, and pgmesh never removes a
 * complete one. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DIVERGED_H
#define PGMESH_NODE_PG_DATADIR_PG_DIVERGED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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

/* Tells whether replacing our directory with a clone could lose data.  Also returns true if that cannot be
 * determined. */
bool pg_diverged_matters(struct hand *h, const struct pg_control *control, const struct pg_fork *fork);

/* Counts the WAL bytes and the commits past the fork, and publishes them in the server's status (h->sample).
 * Returns the bytes, or UINT64_MAX if the end of the WAL cannot be found. */
uint64_t pg_diverged_measure(struct hand *h, const struct pg_control *control, const struct pg_fork *fork);

/* Saves the WAL past the fork.  If this returns false, the WAL must not be overwritten.  *bytes is its size,
 * or UINT64_MAX if its end cannot be found. */
bool pg_diverged_keep(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                      uint64_t *bytes);

#endif
