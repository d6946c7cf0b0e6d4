/* pg_dry_run_dir.h: the temporary directory of a dry run, below /tmp.
 *
 * Its creator locks it before putting anything into it.  A directory that is unlocked but not empty was
 * therefore left by a killed process, and the next dry run removes it. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_DIR_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_DIR_H

struct hand;

struct pg_trial_folder {
    char path[32];
    int lock;
};

/* Creates and locks a directory that PostgreSQL's user owns.  Returns false with errno on failure. */
bool pg_dry_run_dir_make(struct hand *h, struct pg_trial_folder *out);
void pg_dry_run_dir_remove(struct pg_trial_folder *folder);

#endif
