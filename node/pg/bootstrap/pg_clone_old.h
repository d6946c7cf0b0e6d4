/* pg_clone_old.h: decides what happens to the data directory that a clone is about to replace.
 *
 * A directory that may hold commits which exist nowhere else must be kept.  A rewind records what it knows about that
 * in "notes", small files in state_dir, because an interrupted rewind destroys the evidence. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_OLD_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_OLD_H

#include <stdbool.h>

/* The note that says which WAL is in DATA.diverged: its timeline, the fork, and the position in pg_control. */
#define PG_CLONE_WAL_SAVED "wal_saved"

/* The note "keep_old" has this text once the directory has been kept.  After a downgrade, pgmesh 0.1 would remove
 * DATA.old if there were no such note. */
#define PG_CLONE_OLD_KEPT  "DATA.old is the operator's\n"
/* This note says that a clone was refused, because the data directory has WAL that the cluster lacks, and cannot be
 * renamed to preserve it. */
#define PG_CLONE_UNIQUE    "unique"

struct hand;
struct hand_member;
struct pg_fork;

struct pg_clone_old {
    bool ours;   /* It belongs to this cluster. */
    bool torn;   /* A rewind of it was interrupted. */
    bool keep;   /* It may have data that the cluster lacks. */
    bool serves; /* A standby can continue with it. */
};

struct pg_clone_old pg_clone_old_judge(struct hand *h, const struct hand_member *from);
/* Sets or clears the note that the diverged WAL could not be saved.  While it is set, a clone keeps the old
 * directory. */
bool pg_clone_note_precious(struct hand *h, bool precious);
bool pg_clone_old_is_precious(struct hand *h);
/* Notes that the WAL past the fork is in DATA.diverged, so that a clone need not keep the old directory. */
bool pg_clone_note_saved(struct hand *h, const struct pg_fork *fork);

#endif
