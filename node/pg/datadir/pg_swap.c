/* pg_swap.c: the two renames that replace the old data directory with a complete new one (node/pg/datadir/pg_dir.h).
 *
 * Each is flushed before it counts as done, and can be repeated after a crash. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/interlock.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/state/pg_record.h"

/* Derives the swap's paths from the configuration, because older versions of pgmesh do not store them.
 * A link at data_dir is followed even if its target is missing. */
static void find_paths(const struct hand *h, struct pg_dir_copy *c)
{
    char target[FILE_PATH_SIZE], path[PG_DIR_PATH];
    const char *data = h->config->data_dir;
    ssize_t n = readlink(data, target, sizeof target - 1);
    while (n > 1 && target[n - 1] == '/')
        n--;
    target[n < 0 ? 0 : n] = '\0';
    int base = target[0] == '/' ? 0 : (int)(strrchr(data, '/') + 1 - data);
    bool linked = n > 0 && snprintf(path, sizeof path, "%.*s%s", base, data, target) < FILE_PATH_SIZE;
    pg_dir_find_root(h, linked ? path : data, c);
    if (!c->fixed)
        snprintf(c->fresh, sizeof c->fresh, "%.*s.new", FILE_PATH_SIZE, c->root);
}

static const struct pg_dir_copy *recall_paths(const struct hand *h, const struct data_job *job)
{
    static struct pg_dir_copy c; /* Only the worker uses it. */
    size_t n = strlen(job->root);
    find_paths(h, &c);
    if (job->fresh[0]) {
        snprintf(c.root, sizeof c.root, "%s", job->root);
        snprintf(c.fresh, sizeof c.fresh, "%s", job->fresh);
        c.fixed = strncmp(job->fresh, job->root, n) == 0 && job->fresh[n] == '/';
    }
    return &c;
}

static enum data_presence find_presence(const char *path, bool is_there)
{
    if (!is_there)
        return DATA_ABSENT;
    return access(path, F_OK) == 0 ? DATA_PRESENT : DATA_UNKNOWN;
}

void pg_swap_observe(struct hand *h, const struct data_record *r, struct data_facts *f)
{
    if (!data_is_swapping(r)) {
        f->is_fixed = pg_dir_is_fixed(h);
        f->data = find_presence(h->config->data_dir, !pg_dir_is_empty(h));
        return;
    }
    const struct pg_dir_copy *c = recall_paths(h, &r->job);
    f->is_fixed = c->fixed;
    f->data = find_presence(c->root, !pg_dir_is_empty_at(c->root));
    f->fresh = find_presence(c->fresh, access(c->fresh, F_OK) == 0 || errno != ENOENT);
}

bool pg_dir_is_between(struct hand *h)
{
    struct data_record r;
    return pg_record_read(h->config->state_dir, &r) == RECORD_UNREADABLE || data_is_swapping(&r);
}

/* ---- the renames ------------------------------------------------------------------------------------- */

static bool stays(const char *name)
{
    return strcmp(name, "lost+found") == 0 || strncmp(name, PG_REMOVE_INSIDE, strlen(PG_REMOVE_INSIDE)) == 0;
}

static bool move_entries(const char *from, const char *to)
{
    bool ok = true;
    struct listing entries = listing_open_at(AT_FDCWD, from, 0);
    int into = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (const char *name; into >= 0 && ok && (name = listing_next(&entries));)
        ok = stays(name) || renameat(entries.fd, name, into, name) == 0;
    ok = ok && into >= 0 && fsync(into) == 0 && fsync(entries.fd) == 0;
    file_close(into);
    return listing_close(&entries) && ok;
}

/* The operator may start a directory that is kept, to read its data.  If this fails, PostgreSQL's message names the file. */
static void release_kept(const struct hand *h, const char *old)
{
    char path[FILE_PATH_SIZE];

    hand_files_as_postgres(h, true);
    if (file_path(path, old, INTERLOCK_IN_DATA))
        unlink(path);
    hand_files_as_postgres(h, false);
}

static bool move_out(const struct hand *h, const struct pg_dir_copy *c, bool keep)
{
    char old[PG_DIR_PATH];
    if (!c->fixed && (rmdir(c->root) == 0 || errno == ENOENT))
        return file_tree_sync_parent(c->root);
    if (!pg_dir_name_old(c, keep, old))
        return false;
    if (c->fixed) {
        bool moved = (mkdir(old, 0700) == 0 || errno == EEXIST) && move_entries(c->root, old);
        int error = errno;
        rmdir(old); /* This succeeds only if there was nothing to move. */
        errno = error;
        return moved;
    }
    if (rename(c->root, old) < 0)
        return false;
    if (keep) {
        release_kept(h, old);
        log_event(LOG_LEVEL_WARNING, "old_data_kept",
                  "the previous data directory contains data that the cluster lacks, and is kept as %s", old);
    }
    return file_tree_sync_parent(c->root);
}

bool pg_swap_move_out(const struct hand *h, const struct data_job *job)
{
    const struct pg_dir_copy *c = recall_paths(h, job);
    if (move_out(h, c, job->keeps_old))
        return true;
    int error = errno;
    pg_dir_unmark_old(c);
    errno = error;
    return false;
}

/* Moves the new directory into place.  Inside a mount point its entries are moved, which can leave only a
 * lost+found behind. */
bool pg_swap_move_in(const struct hand *h, const struct data_job *job)
{
    const struct pg_dir_copy *c = recall_paths(h, job);
    bool moved = access(c->fresh, F_OK) < 0 && errno == ENOENT;
    if (!c->fixed)
        return (moved || rename(c->fresh, c->root) == 0) && file_tree_sync_parent(c->root) &&
               pg_dir_mark(c, NULL);
    moved = moved || (move_entries(c->fresh, c->root) && pg_dir_remove_unused(c, c->fresh));
    return moved && pg_owner_take_dir(h, c->data_dir) && pg_owner_set_mode(h, c->root) &&
           file_tree_sync_parent(c->fresh);
}

bool pg_dir_disable_old(struct hand *h)
{
    static struct pg_dir_copy c; /* Only the worker uses it. */
    char old[PG_DIR_PATH];
    pg_dir_find_root(h, h->config->data_dir, &c);
    pg_dir_name_dropped(&c, old);
    int dir = open(old, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    hand_files_as_postgres(h, true);
    bool ok = (dir >= 0 && renameat(dir, "global/pg_control", dir, "global/pg_control.old") == 0) ||
              errno == ENOENT;
    hand_files_as_postgres(h, false);
    file_close(dir);
    return ok;
}
