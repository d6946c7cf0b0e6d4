/* pg_restore_step.h: runs the functions with which a restore changes the files of its copy.
 *
 * The backup decides where the copy's links lead.  So such a step runs as a program would: in a child process, as
 * PostgreSQL's user, and in the copy's directory.  It must take none of the agent's locks, and so cannot log. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_STEP_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_STEP_H

#include "node/pg/restore/pg_restore_backup.h"

/* Sets r->why, and returns false. */
bool pg_restore_fail(struct pg_restore_job *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Reports progress, at a limited rate unless `first` is set.  Outside an agent (h->wake < 0), the report goes to
 * standard output, where "pgmesh restore" reads and prints it. */
void pg_restore_tell(struct hand *h, bool first, const char *step, const char *detail);
/* Reads the copy's pg_control, or sets r->why. */
bool pg_restore_read_control(struct pg_restore_job *r, struct pg_control *control);

typedef bool pg_restore_step(const struct pg_restore_job *r, const void *arg, struct problem *err);

/* Runs a step behind the wall (pg_copy_runner.h).  After a failure, r->why has the reason. */
bool pg_restore_step_run(struct pg_restore_job *r, pg_restore_step *step, const void *arg);
/* Runs a short step that must not be interrupted, without the wall.  The copy's links must have been checked. */
bool pg_restore_step_run_steady(struct pg_restore_job *r, pg_restore_step *step, const void *arg);

/* Sets `run` up as the backup tool and the replay need it, with the environment that archive_command has. */
void pg_restore_step_set_up(const struct pg_restore_job *r, struct pg_run *run);
/* Reads a setting of the copy with "postgres -C" into run->output.  It may be empty. */
bool pg_restore_step_ask_setting(struct pg_restore_job *r, const char *name, struct pg_run *run);

/* ---- for use within a step ---- */

/* Reports "could not VERB PATH" with errno, and returns false. */
bool pg_restore_step_fail(struct problem *err, const char *verb, const char *path);
/* Replaces a file, without flushing it. */
bool pg_restore_step_write(const char *path, const char *text, struct problem *err);
/* These two accept a missing path.  A tree is named by its absolute path, and must not be in use (pg_remove.h). */
bool pg_restore_step_unlink(const char *path, struct problem *err);
bool pg_restore_step_remove_tree(const struct pg_restore_job *r, const char *path, struct problem *err);

#endif
