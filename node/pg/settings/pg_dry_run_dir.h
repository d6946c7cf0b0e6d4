/* pg_dry_run_dir.h: the folder of a trial, below /tmp.
 *
 * Its owner holds a lock on it from before anything is in it.  So a folder that holds something and is not locked was left by a
 * process that was killed, and the next trial removes it. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_DIR_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_DIR_H

#include <stdbool.h>

struct hand;

struct pg_trial_folder {
    char path[32];
    int lock;
};

/* PostgreSQL's user owns it.  False with errno. */
bool pg_dry_run_dir_make(struct hand *h, struct pg_trial_folder *out);
void pg_dry_run_dir_remove(struct pg_trial_folder *folder);

#endif
