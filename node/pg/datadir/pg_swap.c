/* pg_swap.c: replaces the old data directory with a complete new one (node/pg/datadir/pg_dir.h).
 *
 * The file hand.swap in state_dir, the "note", is written first.  It holds the paths, because a symbolic link at
 * data_dir dangles between the two renames.  Each rename is flushed before the note is updated.  After a crash,
 * pg_dir_resume() decides how to continue from which directories exist. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/datadir/pg_remove.h"

enum { NOTE_SIZE = 2 * PG_DIR_PATH + 64 };

/* ---- the file hand.swap ---- */

/* Writes the swap's state and paths to hand.swap.  Older versions of pgmesh use only the first line. */
static bool write_note(const struct hand *h, const struct pg_dir_copy *c, const struct pg_swap *s)
{
    char path[FILE_PATH_SIZE], text[NOTE_SIZE];
    snprintf(text, sizeof text, "%s %d %016" PRIx64 "\n%s\n%s\n", s->out ? "out" : "in", s->keep, s->id,
             c->root, c->fresh);
    return hand_path(path, h->config->state_dir, "hand.swap") &&
           file_replace(path, text, strlen(text), 0600, NULL);
}

static void remove_note(const struct hand *h)
{
    char path[FILE_PATH_SIZE];
    if (hand_path(path, h->config->state_dir, "hand.swap") && unlink(path) == 0)
        pg_dir_sync_parent(path);
}

/* Derives the swap's paths from the configuration, because older versions of pgmesh do not store them in
 * hand.swap.  A link at data_dir is followed even if its target is missing. */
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

bool pg_swap_read_note(const struct hand *h, struct pg_dir_copy *c, struct pg_swap *s)
{
    char path[FILE_PATH_SIZE], text[NOTE_SIZE], *rest = NULL;
    FILE *f = hand_path(path, h->config->state_dir, "hand.swap") ? fopen(path, "re") : NULL;
    if (!f)
        return false;
    text[fread(text, 1, sizeof text - 1, f)] = '\0';
    fclose(f);
    const char *step = strtok_r(text, " ", &rest), *keep = strtok_r(NULL, " ", &rest);
    const char *id = strtok_r(NULL, "\n", &rest), *root = strtok_r(NULL, "\n", &rest);
    const char *fresh = strtok_r(NULL, "\n", &rest);
    if (!id)
        return false;
    *s = (struct pg_swap){strcmp(step, "out") == 0, strcmp(keep, "0") != 0, strtoull(id, NULL, 16)};
    find_paths(h, c);
    if (fresh) {
        snprintf(c->root, sizeof c->root, "%s", root);
        snprintf(c->fresh, sizeof c->fresh, "%s", fresh);
        c->fixed = strncmp(fresh, root, strlen(root)) == 0 && fresh[strlen(root)] == '/';
    }
    return true;
}

bool pg_dir_is_between(struct hand *h)
{
    char path[FILE_PATH_SIZE];
    return hand_path(path, h->config->state_dir, "hand.swap") && access(path, F_OK) == 0;
}

/* ---- the renames ------------------------------------------------------------------------------------- */

static bool stays(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0 ||
           strncmp(name, PG_REMOVE_INSIDE, strlen(PG_REMOVE_INSIDE)) == 0;
}

static bool move_entries(const char *from, const char *to)
{
    bool ok = true;
    DIR *dir = opendir(from);
    int into = dir ? open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    for (struct dirent *d; into >= 0 && ok && (d = readdir(dir));)
        ok = stays(d->d_name) || renameat(dirfd(dir), d->d_name, into, d->d_name) == 0;
    ok = ok && into >= 0 && fsync(into) == 0 && fsync(dirfd(dir)) == 0;
    int error = errno;
    if (into >= 0)
        close(into);
    if (dir)
        closedir(dir);
    errno = error;
    return ok;
}

static bool move_out(const struct pg_dir_copy *c, bool keep)
{
    char old[PG_DIR_PATH];
    if (!c->fixed && (rmdir(c->root) == 0 || errno == ENOENT))
        return pg_dir_sync_parent(c->root);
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
    if (keep)
        log_event(LOG_LEVEL_WARNING, "old_data_kept",
                  "the previous data directory contains data that the cluster lacks, and is kept as %s", old);
    return pg_dir_sync_parent(c->root);
}

/* Moves the new directory into place.  Inside a mount point its entries are moved, which can leave only a
 * lost+found behind. */
static bool move_in(const struct hand *h, const struct pg_dir_copy *c)
{
    bool moved = access(c->fresh, F_OK) < 0;
    if (!c->fixed)
        return (moved || rename(c->fresh, c->root) == 0) && pg_dir_sync_parent(c->root) &&
               pg_dir_mark(c, NULL);
    moved = moved || (move_entries(c->fresh, c->root) && pg_dir_remove_unused(c, c->fresh));
    return moved && pg_owner_take_dir(h, c->data_dir) && pg_owner_set_mode(h, c->root) &&
           pg_dir_sync_parent(c->fresh);
}

static bool finish_swap(const struct hand *h, const struct pg_dir_copy *c, struct pg_swap s)
{
    if (s.out) {
        s.out = false;
        if (!move_out(c, s.keep) || !write_note(h, c, &s))
            return false;
    }
    return move_in(h, c);
}

bool pg_dir_replace(struct hand *h, const struct pg_dir_copy *c, bool keep, dir_id id)
{
    const struct pg_swap s = {.out = true, .keep = keep, .id = id};
    if (keep && c->fixed) {
        errno = EBUSY;
        return false;
    }
    if ((keep || pg_dir_remove_old(c)) && write_note(h, c, &s) && finish_swap(h, c, s))
        return true;
    int error = errno;
    if (!c->fixed && access(c->root, F_OK) == 0 && access(c->fresh, F_OK) == 0) { /* Nothing has moved. */
        pg_dir_unmark_old(c);
        remove_note(h);
    }
    errno = error;
    return false;
}

bool pg_dir_resume(struct hand *h, dir_id *id)
{
    static struct pg_dir_copy c; /* Only the worker uses it. */
    static int told;
    struct pg_swap s;
    if (!pg_swap_read_note(h, &c, &s))
        return false;
    *id = s.id;
    bool waits = access(c.fresh, F_OK) == 0;
    if (!waits && (errno != ENOENT || pg_dir_is_empty_at(c.root)))
        return false;      /* The volume may not be mounted yet. */
    if (!waits && s.out) { /* Somebody has removed the new directory. */
        pg_dir_unmark_old(&c);
        remove_note(h);
        return false;
    }
    /* Both directories exist although hand.swap says that the old one has been moved away.  Older versions of
     * pgmesh write that before they flush the rename, so a crash may have undone it.  We cannot be sure of that,
     * so keep the directory that is in place as DATA.old. */
    if (!s.out && waits && !c.fixed && !pg_dir_is_empty_at(c.root))
        s.out = s.keep = true;
    if (finish_swap(h, &c, s)) {
        told = 0;
        return true;
    }
    int error = errno;
    if (error != told)
        log_event(LOG_LEVEL_ERROR, "swap_failed",
                  "could not replace the old data directory with the clone: %s", strerror(error));
    errno = told = error;
    return false;
}

bool pg_dir_abandon_swap(struct hand *h)
{
    static struct pg_dir_copy c; /* Only the worker uses it. */
    struct pg_swap s;
    if (pg_swap_read_note(h, &c, &s) && (access(c.fresh, F_OK) == 0 || !pg_dir_is_empty_at(c.root)))
        return false;
    remove_note(h);
    return true;
}
