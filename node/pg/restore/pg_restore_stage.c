#include "node/pg/restore/pg_restore_stage.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "node/pg/clone/pg_tool_command.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/state/hand_state.h"

static const char *extend_path(char out[static PG_RESTORE_STAGE_PATH], const struct pg_restore_job *r,
                               const char *suffix)
{
    snprintf(out, PG_RESTORE_STAGE_PATH, "%s%s", r->copy.fresh, suffix);
    return out;
}

static bool needs_stage(const struct pg_restore_job *r)
{
    /* A name such as %d.fast must stay outside the copy, which is renamed later. */
    for (const char *at = r->from; (at = strstr(at, "%d")); at++)
        if (!strchr("/ \t'\";&|)", at[2]))
            return false;

    return !r->runner.scratch && pg_tool_command_has(r->from, "rm|rmdir|mv");
}

void pg_restore_stage_open(const struct pg_restore_job *r, char target[static PG_RESTORE_STAGE_PATH])
{
    if (strstr(r->from, PG_RESTORE_SPACES))
        pg_owner_make_dir(r->h, extend_path(target, r, PG_RESTORE_SPACES));

    if (needs_stage(r))
        pg_owner_make_dir(r->h, extend_path(target, r, "/pgmesh.restore.data"));
    else
        extend_path(target, r, "");
}

/* A link takes the stage's place, because pgBackRest writes that path into restore_command. */
static bool move_entries_up(const char *stage)
{
    char above[FILE_PATH_SIZE];
    DIR *dir = file_tree_open_directory(AT_FDCWD, stage, O_NOFOLLOW);
    bool ok = dir != NULL;

    for (struct dirent *entry; ok && (entry = readdir(dir));)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            ok = file_path(above, "..", entry->d_name) &&
                 renameat(dirfd(dir), entry->d_name, dirfd(dir), above) == 0;

    file_close_directory(dir);
    return ok && rmdir(stage) == 0 && symlink(".", stage) == 0;
}

bool pg_restore_stage_close(const struct pg_restore_job *r, const char *target)
{
    bool ok = true;

    hand_files_as_postgres(r->h, true);
    if (unlink(target) == 0) {
        /* The command has left a link, through which the replay would change the backup itself. */
        errno = ENOTDIR;
        ok = false;
    } else if (needs_stage(r)) {
        ok = move_entries_up(target);
    }
    hand_files_as_postgres(r->h, false);
    return ok;
}

bool pg_restore_stage_has_backup(const struct pg_restore_job *r)
{
    char path[PG_RESTORE_STAGE_PATH];

    return access(extend_path(path, r, "/PG_VERSION"), F_OK) == 0 &&
           access(extend_path(path, r, "/global/pg_control"), F_OK) == 0;
}

void pg_restore_stage_tidy(const struct pg_restore_job *r)
{
    char path[PG_RESTORE_STAGE_PATH];

    rmdir(extend_path(path, r, PG_RESTORE_SPACES));
}
