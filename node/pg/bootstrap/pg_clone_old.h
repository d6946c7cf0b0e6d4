/* pg_clone_old.h: decides what happens to the data directory that a clone is about to replace.
 *
 * A directory that may hold commits which exist nowhere else must be kept.  A rewind records what it knows about that
 * in "notes", small files in state_dir, because an interrupted rewind destroys the evidence. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_OLD_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_OLD_H

#include <stdbool.h>

#include "node/pg/keep/pg_evidence.h"
#include "policy/base.h"

/* This state file identifies the WAL saved in DATA.diverged by its timeline, fork point and pg_control position. */
#define PG_CLONE_WAL_SAVED "wal_saved"

/* The text of the state file "keep_old" once the old directory has been kept as DATA.old.  The file must stay, because
 * after a downgrade pgmesh 0.1 would remove DATA.old without it. */
#define PG_CLONE_OLD_KEPT  "DATA.old is the operator's\n"
/* This state file records that a clone was refused, because the data directory has WAL that the cluster lacks, and
 * cannot be renamed to preserve it. */
#define PG_CLONE_UNIQUE    "unique"

struct hand;
struct hand_member;
struct pg_control;
struct pg_fork;

struct pg_clone_old {
    bool ours;   /* The old data directory belongs to this cluster. */
    bool torn;   /* A rewind of it was interrupted. */
    bool keep;   /* It may have data that the cluster lacks. */
    bool serves; /* The standby can still run on it if the clone fails. */
};

struct pg_clone_old pg_clone_old_judge(struct hand *h, const struct hand_member *from);
/* Compares our last WAL records up to `limit` with the primary's. */
enum pg_base pg_clone_old_compare(struct hand *h, const struct hand_member *from,
                                  const struct pg_control *control, lsn_t limit, int timeout_ms);
/* Records in state_dir whether the data directory has diverged WAL that could not be saved.  If it has, a clone keeps
 * the old directory. */
bool pg_clone_note_precious(struct hand *h, bool precious);
bool pg_clone_old_is_precious(struct hand *h);
/* Records that our diverged WAL is saved in DATA.diverged, so that a clone need not keep the old directory. */
bool pg_clone_note_saved(struct hand *h, const struct pg_fork *fork);
/* Tells whether an earlier rewind has saved our diverged WAL.  Its record in state_dir is outdated if another failover
 * has moved the fork point, or if the server has run since.  Older versions of pgmesh record only the timeline. */
bool pg_clone_is_noted_saved(struct hand *h, const struct pg_control *control, const struct pg_fork *fork);

/* Called with each new goal.  An order to re-clone is recorded in state_dir until a clone has replaced the data, because
 * the core forgets it in a restart.  A server that returns to service before that reports "clone_abandoned". */
void pg_clone_track_reinit(struct hand *h, bool serves);
/* The clone has failed, whether or not an operator ordered it, and the server resumes with its old data. */
void pg_clone_abandon_reinit(struct hand *h);
/* A clone has replaced the data. */
void pg_clone_forget_reinit(struct hand *h);

#endif
