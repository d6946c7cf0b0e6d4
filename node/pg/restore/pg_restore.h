/* pg_restore.h: the steps of "pgmesh restore".  pg_upgrade.c runs them in place of the steps of a major upgrade.
 *
 * While the server still runs, pg_restore_prepare() fetches the base backup into a new directory beside the data
 * directory, and replays the WAL there up to the target.  After a clean shutdown, pg_restore_make() replays the rest and
 * starts a new timeline.  That timeline descends from one in the archive, so earlier backups stay usable. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_H

#include "node/pg/restore/pg_restore_backup.h"

struct json_t;
struct pg_control;

struct pg_restore_wish {
    const char *to;    /* a time, a WAL position or "latest" */
    const char *from;  /* the base backup, as in restore_from, or "" to derive it from archive_command */
    uint32_t timeline; /* the timeline to replay, or 0 for the one the cluster was on at the target */
    bool beside;       /* Start the result of a dry run next to the cluster, in DATA.beside. */
};

/* Checks a wish's `from`.  Whatever is not a directory is run by the shell, and a backup tool that is given no
 * directory may restore over the present data. */
bool pg_restore_check_source(const char *from, struct problem *err);
/* Fetches the base backup into c->fresh.  With `rehearse`, it also completes the recovery.  Sets *timeline to the
 * timeline to replay, or to 0 for the one on which the server will stop, and `to` to the target for pg_restore_make(). */
bool pg_restore_prepare(struct hand *h, const struct pg_restore_wish *wish, const struct pg_dir_copy *c,
                        bool rehearse, uint32_t *timeline, char to[static MOMENT_TEXT_SIZE],
                        struct json_t *found, struct problem *err);
/* Replays the archive in the fetched backup up to `to`, and starts a new timeline no lower than
 * h->goal.timeline.  `stopped` is the control file of the current data directory. */
bool pg_restore_make(struct hand *h, const struct pg_dir_copy *c, const char *to, uint32_t timeline,
                     const struct pg_control *stopped, struct problem *err);
/* Undoes a restore.  This is like pg_restore_make(), but for the old data directory that the restore set aside.  It
 * replays the WAL in that directory, which must reach `end` on `timeline`. */
bool pg_restore_undo(struct hand *h, const struct pg_dir_copy *c, uint32_t timeline, lsn_t end,
                     struct problem *err);
/* Tells whether an earlier pg_restore_undo() of the directory c->fresh was interrupted.  `ended_on` is the timeline on
 * which that directory was set aside, and `timeline` is its current one.  An interrupted undo may have begun a timeline
 * that was never archived, and whose number the cluster has used since. */
bool pg_restore_undo_was_cut_short(const struct pg_dir_copy *c, uint32_t ended_on, uint32_t timeline);
/* Saves the unlogged relations of a primary's cleanly stopped directory from recovery, or puts them back. */
bool pg_restore_move_unlogged(struct hand *h, const struct pg_dir_copy *c, bool save, struct problem *err);
/* Copies this host's settings to the new data directory, and writes its pgmesh.restores file (pg_restores.h).  That
 * file gives the restored data their own identifier, and records where the WAL of the replaced data ended. */
bool pg_restore_record(struct hand *h, const struct pg_dir_copy *c, const struct pg_control *stopped,
                       struct problem *err);

/* Fails if there is a copy beside the cluster. */
bool pg_restore_beside_check(struct hand *h, struct problem *err);
/* Stops and removes that copy, and adds its path to `found`. */
bool pg_restore_beside_remove(struct hand *h, struct json_t *found, struct problem *err);

#endif
