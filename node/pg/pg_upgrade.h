/* pg_upgrade.h: upgrades the primary to another major version, in a new data directory beside the current one.
 *
 *   1. While the server runs, `pgmesh-node --upgrade` creates an empty cluster of the new version, runs
 *      pg_upgrade --check, and tests the schema on a copy of the empty cluster.
 *   2. In the target state GOAL_UPGRADE, we run pg_upgrade after a clean shutdown.  The current data remain usable.
 *   3. Once the cluster has agreed on the new system identifier, the next start moves the new data into place.
 *
 * Step 2 also prepares a file that lets the standbys keep their table files (pg_upgrade_bundle.h).
 *
 * If the server is instead told to start with the current system identifier, the new directory is removed.  The
 * planner decides each step, and records the progress (node/pg/plan/data_plan.h).  A rollback takes the same
 * steps with the DATA.old that an upgrade has left, and a restore takes them with a base backup (pg_restore.h). */
#ifndef PGMESH_NODE_PG_PG_UPGRADE_H
#define PGMESH_NODE_PG_PG_UPGRADE_H

#include "mesh/io/util/problem.h"
#include "node/pg/plan/pg_step.h"
#include "node/pg/restore/pg_restore.h"
#include "node/pg/upgrade/pg_upgrade_note.h"
#include "node/pg/datadir/pg_data.h"

struct pg_upgrade_wish {
    enum pg_upgrade_how how;
    int major;        /* the version to upgrade to; 0 in a rollback, which takes the old data's version */
    bool forget;      /* a dry run: remove everything that was prepared */
    bool undo;        /* with PG_UPGRADE_BACK: roll back a restore, not an upgrade */
    bool no_rollback; /* no standby has to keep the old data for a rollback, even if the primary cannot */
    struct pg_restore_wish restore;
};

/* Prepares an upgrade, rollback or restore while the server runs.  It runs in a command's process, not in the agent.
 * Sets *found to a new JSON object with the results of its checks.  Returns false if the operation would fail. */
bool pg_upgrade_prepare(struct hand *h, const struct pg_upgrade_wish *wish, struct json_t **found,
                        struct problem *err);
/* Removes what pg_upgrade_prepare() created, unless the upgrade has begun or a command is still fetching a backup. */
void pg_upgrade_forget(struct hand *h);
/* The same, even during a fetch.  With an `id`, only that job is forgotten.
 * What fails is repeated by the next command, or the next start. */
void pg_upgrade_forget_ready(struct hand *h, dir_id id);

/* Tells whether this host keeps its old data directory for a rollback.  It cannot after --link, which makes the old
 * data unusable, or if the directory cannot be renamed, as with a mount point. */
bool pg_upgrade_keeps_old_data(const struct pg_upgrade_note *n, const struct pg_dir_copy *c);

/* Tells whether this host has prepared the data whose system identifier is in h->goal.  If not, GOAL_UPGRADE cannot
 * succeed, so the server need not be stopped. */
#define PG_UPGRADE_NOT_READY "the new data was not prepared on this host"
bool pg_upgrade_is_ready(struct hand *h);
/* These are actions of the planner. */
enum data_result pg_upgrade_build(struct hand *h, struct data_run *run);
enum data_result pg_upgrade_check_made(struct hand *h, struct data_run *run);
enum data_result pg_upgrade_discard(struct hand *h, struct data_run *run);
/* Tells the cluster that the new data are complete, and on which timeline they are. */
enum pg_outcome pg_upgrade_report_made(struct hand *h, const struct data_job *job);

#endif
