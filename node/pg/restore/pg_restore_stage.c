#include "node/pg/restore/pg_restore_stage.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/text.h"
#include "node/pg/clone/pg_tool_command.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/state/hand_state.h"

#define MAPPED "/pgmesh.restore.mapped"

static const char *extend_path(char out[static PG_RESTORE_STAGE_PATH], const struct pg_restore_job *r,
                               const char *suffix)
{
    snprintf(out, PG_RESTORE_STAGE_PATH, "%s%s", r->copy.fresh, suffix);
    return out;
}

static bool needs_stage(const struct pg_restore_job *r)
{
    /* A name such as %d.fast must stay outside the copy, which is renamed later. */
    for (const char *at = strstr(r->from, "%d"); at; at = strstr(at + 1, "%d"))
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
    struct listing entries = listing_open_at(AT_FDCWD, stage, O_NOFOLLOW);
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&entries));)
        ok = file_path(above, "..", name) && renameat(entries.fd, name, entries.fd, above) == 0;
    return listing_close(&entries) && ok && rmdir(stage) == 0 && symlink(".", stage) == 0;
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

/* ---- tablespaces outside the copy ---- */

void pg_restore_stage_note_mapped(const struct pg_restore_job *r, const char *command)
{
    char name[FILE_PATH_SIZE], directory[FILE_PATH_SIZE], path[PG_RESTORE_STAGE_PATH], list[PATH_MAX] = "";
    struct text t = {list, sizeof list, 0};

    while (pg_tool_command_read_mapping(&command, name, directory))
        text_put(&t, "%s\n", directory);
    if (text_length(&t) <= 0)
        return;

    /* Without the note, the tablespaces are merely left to the operator. */
    hand_files_as_postgres(r->h, true);
    file_replace_at_once(extend_path(path, r, MAPPED), list, strlen(list), 0600, NULL);
    hand_files_as_postgres(r->h, false);
}

/* Removes only what is newer than the copy, and not in use. */
static void remove_tablespace(const struct pg_dir_copy *c, const char *location)
{
    char path[PATH_MAX + NAME_MAX + 1], version[24];
    int64_t began = pg_remove_read_birth(c->fresh);

    pg_remove_read_prefix(c->fresh, version);
    if (began == 0 || version[0] == '\0')
        return;

    struct pg_used *used = pg_used_find_with_copies(c->root, c->fresh);
    struct listing entries = listing_open(location, "");
    for (const char *name; (name = listing_next(&entries));) {
        snprintf(path, sizeof path, "%s/%s", location, name);
        if (strncmp(name, version, strlen(version)) == 0 && pg_remove_read_birth(path) >= began)
            pg_remove_unused(used, path);
    }
    listing_abandon(&entries);
    pg_used_free(used);
}

static void remove_if_new_and_empty(const struct pg_dir_copy *c, const char *directory)
{
    int64_t began = pg_remove_read_birth(c->fresh);

    if (began != 0 && pg_remove_read_birth(directory) >= began)
        rmdir(directory);
}

static void remove_tablespaces_below(const struct pg_dir_copy *c, const char *mapped)
{
    char link[PATH_MAX], location[PATH_MAX];
    size_t n = strlen(mapped);

    struct listing links = listing_open(c->fresh, "pg_tblspc");
    for (const char *oid; (oid = listing_next(&links));) {
        snprintf(link, sizeof link, "%s/pg_tblspc/%s", c->fresh, oid);
        if (!realpath(link, location) || strncmp(location, mapped, n) != 0 ||
            (location[n] != '/' && location[n] != '\0'))
            continue;

        remove_tablespace(c, location);
        remove_if_new_and_empty(c, location);
    }
    listing_abandon(&links);

    remove_if_new_and_empty(c, mapped);
}

void pg_restore_stage_remove_mapped(const struct hand *h, const struct pg_dir_copy *c)
{
    char path[PATH_MAX], list[PATH_MAX], directory[FILE_PATH_SIZE];

    hand_files_as_postgres(h, true);
    snprintf(path, sizeof path, "%s" MAPPED, c->fresh);
    file_tree_read_start(path, list, sizeof list);
    for (const char *at = list; pg_tool_command_read_word(&at, directory);)
        if (directory[0] == '/' && realpath(directory, path))
            remove_tablespaces_below(c, path);
    hand_files_as_postgres(h, false);
}

void pg_restore_stage_remove_links(const struct pg_dir_copy *c)
{
    char path[PG_RESTORE_STAGE_PATH], aside[PG_RESTORE_STAGE_PATH];
    struct stat st;

    snprintf(path, sizeof path, "%s/pg_wal", c->fresh);
    if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
        unlink(path);
    snprintf(path, sizeof path, "%s/pg_tblspc", c->fresh);
    struct listing links = listing_open_at(AT_FDCWD, path, O_NOFOLLOW);
    for (const char *oid; (oid = listing_next(&links));)
        unlinkat(links.fd, oid, 0); /* This fails for a directory, which stays. */
    if (listing_close(&links) || pg_used_is_out_of_reach(errno))
        return;

    /* A link that was missed must not be followed when the copy is discarded. */
    snprintf(aside, sizeof aside, "%s/pgmesh.restore.links", c->fresh);
    if (rename(path, aside) < 0)
        log_event(LOG_LEVEL_WARNING, "old_data_kept", "could not remove the links in \"%s\": %s", path,
                  strerror(errno));
}
