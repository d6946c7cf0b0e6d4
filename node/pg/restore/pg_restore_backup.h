/* pg_restore_backup.h: fetches a base backup into a new directory, and replays the archive there.
 *
 * These steps are common to "pgmesh restore", a test restore and a new cluster (pg_rebuild.h).  PostgreSQL refuses all
 * connections during the replay, and only pg_restore_backup_install() changes the data directory. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_BACKUP_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_BACKUP_H

#include <string.h>

#include "mesh/io/util/timestamp.h"
#include "node/pg/archive/pg_archive_get.h"
#include "node/pg/archive/pg_listing.h"
#include "node/pg/clone/pg_copy_runner.h"
#include "node/pg/plan/pg_step.h"
#include "node/pg/state/pg_restores.h"

struct hand;
struct pg_control;

#define PG_RESTORE_IMMEDIATE "immediate" /* as a target: the end of the backup */
#define PG_RESTORE_SPACES \
    ".pgmesh-spaces" /* A copy's tablespaces are fetched to its path with this suffix. */

/* A full backup of pgBackRest and those that build on it, of which a restore has chosen one.  Times are in seconds. */
struct pg_restore_set {
    int repository;  /* 0 if it is not known */
    bool is_partial; /* The chosen backup is not the full one. */
    int64_t full_began, full_ended;
    int64_t partial_began,
        next_began; /* the start of the first backup that builds on it, and of the next full one */
};

/* What a restore has chosen among the backups of pgBackRest. */
enum { PG_RESTORE_REJECTED_MAX = 8 };
struct pg_restore_choice {
    char label[PG_LISTING_LABEL_SIZE]; /* "": the command chooses */
    bool has_bad_pages;
    bool hides_timeline; /* We have added PG_RESTORE_UNVERIFIED to the command. */
    int n_rejected;
    char rejected[PG_RESTORE_REJECTED_MAX]
                 [PG_LISTING_LABEL_SIZE]; /* how the labels of damaged backups begin */
};

/* From version 2.55 on, pgBackRest refuses a backup unless its own repository shows that it leads to the target timeline, by
 * default the newest.  That one may be foreign, or not archived yet.  With this option, it leaves the matter to our replay. */
#define PG_RESTORE_UNVERIFIED "--target-timeline=current"

/* The timeline that a replay follows. */
struct pg_restore_target {
    uint32_t timeline;
    bool is_latest;        /* Nobody has chosen it. */
    uint32_t newest;       /* the last one in the archive, before any major upgrade */
    uint32_t discarded;    /* the last one that a restore on the way to `timeline` has ended, or 0 */
    long long discarded_s; /* the time of that restore */
};

struct pg_restore_job {
    struct hand *h;
    struct pg_dir_copy copy;
    struct pg_copy_runner runner;
    bool is_derived;           /* pgmesh has written the command in `from`. */
    const char *from;          /* a directory or a command, as in the setting restore_from */
    const char *saved_wal;     /* as in the setting restore_wal, or NULL */
    char to[MOMENT_TEXT_SIZE]; /* the target time or LSN, or "" for the end of the archive */
    int64_t to_us;             /* the target time in microseconds, or 0 if `to` is not a time */
    bool by_position;
    bool is_damaged; /* The failure lies in the backup or the archive, and not in this host or its network. */
    struct pg_restore_choice choice;
    struct pg_restore_set set; /* of the backup that a derived command fetches */
    int64_t since_us;          /* For a test restore, when the backup to be tested began. */
    lsn_t tested_lsn;          /* It began before this position; 0: that is not known. */
    char stop[24];             /* the LSN at which the replay stops instead of at `to`, or "" */
    bool keeps_wal;    /* pg_wal has segments that are not archived yet, so the replay must remove none. */
    uint32_t timeline; /* the target timeline, or 0 for a new cluster, which takes the latest */
    bool own_wal;      /* The source is an old data directory, which has all the WAL it needs. */
    bool is_copy; /* The result never replaces the data, so the replay is confined (pg_restore_confine.h). */
    bool is_dry_run; /* A copy that must fail where the real restore would. */
    bool checks_end; /* Only the archive can tell how far the replay must get (pg_restore_archive.h). */
    struct pg_restore_target followed; /* by the last replay */
    struct pg_restores restores;       /* the earlier ones */
    uint32_t max_prepared;             /* for a new cluster, the old one's max_prepared_transactions */
    struct archive_source archive;     /* as pg_restore_archive_open() has set it up */
    bool is_interrupted;               /* The last fetch or replay was killed. */
    lsn_t end;                         /* where the replay has ended */
    char commit[64];          /* the time of the last replayed transaction, or "" if there was none */
    char why[PG_DETAIL_SIZE]; /* the error message, after a failure */
};

void pg_restore_backup_reset(struct pg_restore_job *r, struct hand *h, const char *from);

/* Tells whether a later restore has left the timeline of a backup.  Otherwise the newer timeline may be a foreign one. */
static inline bool pg_restore_backup_is_discarded(const struct pg_restore_job *r, uint32_t timeline,
                                                  int64_t began_s)
{
    return timeline <= r->followed.discarded && began_s <= r->followed.discarded_s;
}

/* Runs one of our own programs on the copy, with pg_copy_run(). */
static inline int pg_restore_run(struct pg_restore_job *r, struct pg_run *run)
{
    return pg_copy_run(r->h, &r->runner, &r->copy, run, NULL);
}

/* Explains the failure of one of the next three functions, and returns false. */
static inline bool pg_restore_backup_explain(const struct pg_restore_job *r, struct problem *err)
{
    problem_fact(err, "%s", r->why);
    if (err && r->runner.verdict != PG_COPY_UNHINDERED)
        *err = r->runner.why;
    else if (strstr(r->why, "move it with") ||
             strstr(r->why, "[040]")) /* pgBackRest found files in a directory. */
        problem_hint(err, PG_COPY_MOVE_HINT);
    else if (strstr(r->why, "restore_command") && strstr(r->why, "ermission denied"))
        problem_hint(err, "It cannot create files next to the live data. Create such files beforehand. See "
                          "docs/runbooks/restore.md#protection-of-the-live-data.");
    else if (r->is_derived && r->is_damaged && strstr(r->why, "restore command"))
        problem_hint(
            err,
            "To try an earlier backup of those that \"pgbackrest info\" lists, use --from \"pgbackrest --stanza=NAME --pg1-path=%%d --set=LABEL restore\".");
    return false;
}

/* "pgmesh restore" calls these to fetch the base backup and to replay the archive, without replacing the data
 * directory.  *control receives the restored directory's pg_control. */
bool pg_restore_backup_fetch(struct pg_restore_job *r);
bool pg_restore_backup_replay(struct pg_restore_job *r, struct pg_control *control);
/* Replays the archive up to the target without leaving recovery, so that pg_restore_backup_replay() has little left to do.
 * Without a target, it stops at the end of the backup.  If the result is damaged (pg_restore_scan.h) and an earlier
 * position has the same commits, it sets r->stop to that position and fetches the backup again. */
bool pg_restore_backup_reach(struct pg_restore_job *r);
/* Logs where pg_restore_backup_replay() has ended.  `timeline` is the one that it has begun. */
void pg_restore_backup_log_end(const struct pg_restore_job *r, uint32_t timeline);

/* Creates an empty directory for the restore, after removing what an interrupted attempt has left there. */
bool pg_restore_backup_make_room(struct pg_restore_job *r, dir_id id);
void pg_restore_backup_discard(struct pg_restore_job *r);
/* Replaces the new directory with an empty one. */
bool pg_restore_backup_start_over(struct pg_restore_job *r);
/* Makes the new directory the data directory.  If `keep` is set, the old one is kept as DATA.old. */
bool pg_restore_backup_install(struct pg_restore_job *r, bool keep);

/* This file exists in a data directory for as long as the server follows a primary outside the cluster. */
#define PG_RESTORE_STANDBY_MARK "pgmesh.follows"
/* Replaces the data directory with the base backup, set up as a standby, without replaying the archive.  If `keep`
 * is set, the old directory is kept as DATA.old. */
bool pg_restore_backup_for_standby(struct hand *h, bool keep, char why[static PG_DETAIL_SIZE]);

#endif
