/* pg_clone.h: makes our directory a copy of the primary's again, whole, by pg_basebackup.
 *
 * What can be known beforehand is looked at before the primary is asked (node/pg/clone/pg_clone_check.h), and what failed is tried again with
 * patience (node/pg/plan/pg_clone_backoff.h).  The copy is made beside the old directory and takes its place when it is complete (node/pg/datadir/pg_dir.h).
 * When none could be made, and the old data are this cluster's and whole, they serve again. */
#ifndef PGMESH_NODE_PG_CLONE_PG_CLONE_H
#define PGMESH_NODE_PG_CLONE_PG_CLONE_H

#include "node/pg/datadir/pg_data.h"

struct hand_member;

/* These are actions of the planner (node/pg/plan/data_plan.h). */
enum data_result pg_clone_examine(struct hand *h, struct data_run *run);
enum data_result pg_clone_make_links(struct hand *h, struct data_run *run);
enum data_result pg_clone_make_copy(struct hand *h, struct data_run *run);
void pg_clone_resume_old(struct hand *h, const struct data_run *run);

/* These end a run: the directory has its new id; a clone in place of a rewind came to nothing; the run has failed. */
void pg_clone_report_done(struct hand *h, const struct data_run *run);
void pg_clone_report_postponed(struct hand *h, const struct data_run *run);
void pg_clone_back_off(struct hand *h, const struct data_run *run);

/* ---- what a rewind needs as well ---- */

/* Is it too early to try again?  Then it has waited for a moment, and has reported why. */
bool pg_clone_waits(struct hand *h);
/* Whom to copy; NULL: there is nobody. */
const struct hand_member *pg_clone_source(struct hand *h);
/* PostgreSQL's programs run as its user and cannot read our pg.pass: a copy for them, and its end. */
bool pg_clone_lend_passwords(struct hand *h);
void pg_clone_take_back_passwords(struct hand *h);

#endif
