/* pg_clone.h: makes our directory a copy of the primary's again, whole, by pg_basebackup.
 *
 * What can be known beforehand is looked at before the primary is asked (node/pg/bootstrap/pg_clone_check.h), and what failed is tried again with
 * patience (node/pg/state/pg_clone_backoff.h).  The copy is made beside the old directory and takes its place when it is complete (node/pg/datadir/pg_dir.h).
 * When none could be made, and the old data are this cluster's and whole, they serve again. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_CLONE_H

#include "node/pg/state/pg_step.h"

struct hand;

struct hand_member;

enum pg_outcome pg_clone_backup(struct hand *h);
/* At the agent's start: a copy that was about to take the old directory's place does so, and a rewind that had
 * succeeded is finished. */
void pg_clone_resume(struct hand *h);
/* Tells whether the goal's clone or rewind is complete.  It never is while the directory is marked as unusable. */
bool pg_clone_is_done(struct hand *h);

/* ---- what a rewind needs as well ---- */

/* Clones in place of a rewind, and says `why` in the status.  If the directory `may_rewind` and no clone can be
 * made, the goal does not fail, and the directory is as it was. */
enum pg_outcome pg_clone_instead(struct hand *h, const char *why, bool may_rewind);
/* Marks the directory as unusable until the goal's directory id is recorded. */
bool pg_clone_note_rewinding(struct hand *h);
/* Is it too early to try again?  Then it has waited for a moment, and says what to report. */
bool pg_clone_waits(struct hand *h, enum pg_outcome *o);
/* Whom to copy; NULL: there is nobody. */
const struct hand_member *pg_clone_source(struct hand *h);
/* PostgreSQL's programs run as its user and cannot read our pg.pass: a copy for them, and its end. */
bool pg_clone_lend_passwords(struct hand *h);
void pg_clone_take_back_passwords(struct hand *h);
/* The directory is a copy now, under the goal's id: noted, so that it is not made again. */
enum pg_outcome pg_clone_finished(struct hand *h);

#endif
