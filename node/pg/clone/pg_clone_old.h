/* pg_clone_old.h: reads the evidence about the data directory that a clone is about to replace. */
#ifndef PGMESH_NODE_PG_CLONE_PG_CLONE_OLD_H
#define PGMESH_NODE_PG_CLONE_PG_CLONE_OLD_H

#include "node/pg/datadir/pg_data.h"

struct hand_member;
struct pg_control;

#define PG_CLONE_OLD_RESTORING "another program is writing to the data directory"

/* Tells whether a backup tool is filling the data directory.  It would go on writing old files into a clone that took
 * the directory's place. */
bool pg_clone_old_is_being_restored(struct hand *h, const struct data_run *run);
/* Sets the run's evidence, and returns whether the directory is known to belong to this cluster. */
bool pg_clone_old_examine(struct hand *h, const struct hand_member *from, struct data_run *run);
/* Compares our last WAL records up to `limit` with the primary's. */
enum pg_base pg_clone_old_compare(struct hand *h, const struct hand_member *from,
                                  const struct pg_control *control, lsn_t limit, int timeout_ms);

/* Called with each new goal.  An order to re-clone is recorded in state_dir until a clone has replaced the data, because
 * the core forgets it in a restart.  A server that returns to service before that reports "clone_abandoned". */
void pg_clone_track_reinit(struct hand *h, bool serves);
/* The clone has failed, whether or not an operator ordered it, and the server resumes with its old data. */
void pg_clone_abandon_reinit(struct hand *h);
/* A clone has replaced the data. */
void pg_clone_forget_reinit(struct hand *h);

/* Saves the logs, and the unarchived WAL that the primary does not have (node/pg/datadir/pg_host_only.h).  Returns false
 * if anything could not be saved. */
bool pg_clone_old_save(struct hand *h, const struct hand_member *primary, const struct data_run *run);
/* Does the same for a caller that has asked the primary already.  `listing` is from pg_archive_keep_list_primary(). */
struct pg_fork;
bool pg_clone_old_save_examined(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                                const char *listing);

#endif
