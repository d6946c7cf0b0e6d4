#include "node/pg/datadir/pg_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_owner.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/datadir/pg_stamp.h"
#include "policy/wal_name.h"

enum { KEPT_MAX = 999, NAMES_MAX = 9 };
#define PLACE      "/pgmesh-" /* followed by a directory id */
#define INSIDE     PG_REMOVE_INSIDE
#define MARK_NEW   "hand.made_new"
#define MARK_OLD   "hand.made_old"
#define LOST_FOUND "lost+found"

/* ---- names --------------------------------------------------------------------------------------------- */

static void join_path(char out[static PG_DIR_PATH], const char *folder, const char *name)
{
    if (snprintf(out, PG_DIR_PATH, "%s/%s", folder, name) >= PG_DIR_PATH)
        out[0] = '\0'; /* A truncated path could name another file, so name none. */
}

static bool is_mount(const char *path)
{
    struct statx s;
    return statx(AT_FDCWD, path, 0, STATX_TYPE, &s) == 0 && (s.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) &&
           (s.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

/* Tells whether the data directory cannot be renamed.  It may be a mount point, or an unprivileged agent may
 * lack write permission on its parent. */
static bool is_fixed(const char *root)
{
    char parent[PG_DIR_PATH];
    snprintf(parent, sizeof parent, "%s", root);
    char *slash = strrchr(parent, '/');
    if (slash)
        slash[slash == parent] = '\0';
    return is_mount(root) ||
           (access(root, F_OK) == 0 && slash && faccessat(AT_FDCWD, parent, W_OK, AT_EACCESS) < 0 &&
            (errno == EACCES || errno == EROFS));
}

/* Tells whether a name is free to use.  An empty directory counts as free, because a crash between mkdir() and
 * pg_dir_mark() leaves one. */
static bool is_vacant(const char *path)
{
    struct stat s;
    if (lstat(path, &s) < 0)
        return true;
    return S_ISDIR(s.st_mode) && s.st_nlink <= 2 && !is_mount(path) && pg_dir_is_empty_at(path);
}

/* Chooses a name among NAME, NAME.2 and so on, where NAME is c->root plus `suffix`.  Prefers the directory that the
 * state file `mark` records as pgmesh's own, and otherwise takes the first free name.  Others are not ours to use. */
static void choose_name(const struct pg_dir_copy *c, const char *suffix, const char *mark,
                        char out[static PG_DIR_PATH])
{
    for (int pass = 0; pass < 2; pass++)
        for (int i = 1; i <= NAMES_MAX; i++) {
            snprintf(out, PG_DIR_PATH, i == 1 ? "%.*s%s" : "%.*s%s.%d", FILE_PATH_SIZE, c->root, suffix, i);
            if (pass == 0 ? pg_remove_is_marked(c->state_dir, mark, out) : is_vacant(out))
                return;
        }
}

static bool is_ours(const struct pg_dir_copy *c, const char *mark, const char *path)
{
    return c->fixed || pg_remove_is_marked(c->state_dir, mark, path);
}

void pg_dir_find_root(const struct hand *h, const char *data_dir, struct pg_dir_copy *c)
{
    char *real = realpath(data_dir, NULL);
    bool fits = real && strlen(real) < FILE_PATH_SIZE;
    snprintf(c->root, sizeof c->root, "%s", fits ? real : data_dir);
    free(real);
    c->fixed = is_fixed(c->root);
    snprintf(c->state_dir, sizeof c->state_dir, "%s", h->config->state_dir);
    snprintf(c->data_dir, sizeof c->data_dir, "%s", h->config->data_dir);
    if (c->fixed)
        snprintf(c->fresh, sizeof c->fresh, "%.*s/" INSIDE "new", FILE_PATH_SIZE, c->root);
    else
        choose_name(c, ".new", MARK_NEW, c->fresh);
}

void pg_dir_name_dropped(const struct pg_dir_copy *c, char out[static PG_DIR_PATH])
{
    if (c->fixed)
        snprintf(out, PG_DIR_PATH, "%.*s/" INSIDE "old", FILE_PATH_SIZE, c->root);
    else
        choose_name(c, ".old.drop", MARK_OLD, out);
}

/* Chooses the first free name among DATA.old, DATA.old.2 and so on. */
static bool keep_name(const struct pg_dir_copy *c, char out[static PG_DIR_PATH])
{
    snprintf(out, PG_DIR_PATH, "%.*s.old", FILE_PATH_SIZE, c->root);
    for (int i = 2; access(out, F_OK) == 0; i++) {
        if (i > KEPT_MAX) {
            errno = EEXIST;
            return false;
        }
        snprintf(out, PG_DIR_PATH, "%.*s.old.%d", FILE_PATH_SIZE, c->root, i);
    }
    return errno == ENOENT;
}

/* If `path` ends in /pgmesh-ID, returns where that part begins, and otherwise NULL. */
static char *own_part(char *path)
{
    char *last = strrchr(path, '/');
    return last && strncmp(last, PLACE, strlen(PLACE)) == 0 && strlen(last) == strlen(PLACE) + 16 &&
                   strspn(last + strlen(PLACE), "0123456789abcdef") == 16
               ? last
               : NULL;
}

/* Returns the location that `place` is or belongs to, which is the path without a final /pgmesh-ID. */
static const char *find_location(char out[static PG_DIR_PATH], const char *place)
{
    snprintf(out, PG_DIR_PATH, "%s", place);
    for (size_t n = strlen(out); n > 1 && out[n - 1] == '/'; n--)
        out[n - 1] = '\0';

    char *own = own_part(out);
    if (own)
        *own = '\0';
    return out;
}

bool pg_dir_name_place(char out[static PG_DIR_PATH], const char *place, dir_id id)
{
    char base[PG_DIR_PATH];

    errno = ENAMETOOLONG;
    return snprintf(out, PG_DIR_PATH, "%s" PLACE "%016" PRIx64, find_location(base, place), id) < PG_DIR_PATH;
}

static bool read_link(const char *path, char out[static PG_DIR_PATH])
{
    ssize_t n = readlink(path, out, PG_DIR_PATH - 1);
    out[n < 0 ? 0 : n] = '\0';
    return n > 0 && n < FILE_PATH_SIZE && out[0] == '/';
}

/* Tells whether a directory is missing, or holds nothing but lost+found and our own temporary directories. */
bool pg_dir_is_empty_at(const char *path)
{
    struct listing entries = listing_open_at(AT_FDCWD, path, 0);
    bool is_empty = true;

    for (const char *name; is_empty && (name = listing_next(&entries));)
        is_empty = strcmp(name, LOST_FOUND) == 0 || strncmp(name, INSIDE, strlen(INSIDE)) == 0;

    /* The caller may remove an empty directory, so one that could not be listed does not count. */
    return (listing_close(&entries) || errno == ENOENT) && is_empty;
}

bool pg_dir_find_foreign(struct hand *h, char out[static PG_DIR_PATH])
{
    struct pg_dir_copy c = {.n_spaces = 0};
    pg_dir_find_root(h, h->config->data_dir, &c);
    snprintf(out, PG_DIR_PATH, "%.*s.new", FILE_PATH_SIZE, c.root);
    return !is_ours(&c, MARK_NEW, out) && !is_vacant(out);
}

bool pg_dir_mark(const struct pg_dir_copy *c, const char *path)
{
    return c->fixed || pg_remove_mark(c->state_dir, MARK_NEW, path);
}

bool pg_dir_mark_inherited(struct hand *h)
{
    char path[PG_DIR_PATH];
    return pg_remove_knows_mark(h->config->state_dir, MARK_NEW) || !pg_dir_find_foreign(h, path) ||
           pg_remove_mark(h->config->state_dir, MARK_NEW, path);
}

bool pg_dir_is_empty(struct hand *h)
{
    return pg_dir_is_empty_at(h->config->data_dir);
}

bool pg_dir_is_begun(const struct pg_dir_copy *c)
{
    return !pg_dir_is_empty_at(c->fresh);
}

bool pg_dir_is_fixed(struct hand *h)
{
    struct pg_dir_copy c = {.n_spaces = 0};
    pg_dir_find_root(h, h->config->data_dir, &c);
    return c.fixed;
}

/* ---- removing ------------------------------------------------------------------------------------------ */

/* Tells whether `name` belongs in pg_wal.  Matching "pgmesh-" alone would include a later clone's directory. */
static bool is_wal(const char *name)
{
    static const char *const others[] = {"archive_status",
                                         "summaries",
                                         "xlogtemp.",
                                         "pgmesh-history.tmp",
                                         "pgmesh-catchup.tmp",
                                         "pgmesh-fetched.tmp",
                                         "pgmesh-from-archive",
                                         "pgmesh-lacks-",
                                         "pgmesh-archived-",
                                         "pgmesh-since-",
                                         "pgmesh-returning.tmp",
                                         PGCONF_INTERLOCK,
                                         PG_STAMP_FILE};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strncmp(name, others[i], strlen(others[i])) == 0)
            return true;

    struct wal_file file;
    return wal_file_parse_start(&file, name) != NULL;
}

bool pg_dir_is_servers_entry(const char *name, const char *version)
{
    return version ? strncmp(name, version, strlen(version)) == 0 : is_wal(name);
}

/* Held while a directory is removed or created, so that the set of directories in use cannot change during a
 * removal. */
static pthread_mutex_t removal = PTHREAD_MUTEX_INITIALIZER;

bool pg_dir_remove_unused(const struct pg_dir_copy *c, const char *path)
{
    if (access(path, F_OK) < 0 && errno == ENOENT)
        return true;
    struct pg_used *used = pg_used_find(c->data_dir);
    bool ok = pg_remove_unused(used, path);
    pg_used_free(used);
    return ok;
}

/* What a failed listing has missed stays on the disk, and no link will lead to it. */
static void close_removed(struct listing *entries, const char *path)
{
    if (!listing_close(entries) && errno != ENOTDIR)
        log_event(LOG_LEVEL_WARNING, "old_data_kept",
                  "old files may remain, because \"%s\" could not be listed: %s", path, strerror(errno));
}

/* Removes one server's files from the directory to which `link` leads.  Other versions, later clones and the
 * operator may have files there too, so only matching names are removed: those that begin with `version` in a
 * tablespace, or WAL files if `version` is NULL.  Files created before `since` are kept, unless the directory
 * is pgmesh's own. */
static void remove_linked(const struct pg_used *used, const char *link, const char *version, int64_t since)
{
    char path[PG_DIR_PATH];
    struct stat s;
    char *place = lstat(link, &s) == 0 && S_ISLNK(s.st_mode) ? realpath(link, NULL) : NULL;
    if (!place)
        return;

    struct listing entries = listing_open(place, "");
    for (const char *name; (name = listing_next(&entries));) {
        if (!pg_dir_is_servers_entry(name, version))
            continue;
        join_path(path, place, name);
        if (path[0] && (own_part(place) || pg_remove_read_birth(path) >= since))
            pg_remove_unused(used, path);
    }
    close_removed(&entries, place);

    if (own_part(place) && !pg_used_includes(used, place))
        rmdir(place);
    free(place);
}

/* Removes a data directory with its external WAL and tablespaces.  Those go first, because only the links
 * inside the directory can find them. */
static bool remove_server(const struct pg_used *used, const char *path, int64_t since)
{
    char spaces[PG_DIR_PATH], link[PG_DIR_PATH], version[24];
    if (pg_used_includes(used, path)) {
        errno = EBUSY;
        return false;
    }
    pg_remove_read_prefix(path, version);
    join_path(link, path, "pg_wal");
    remove_linked(used, link, NULL, since);

    join_path(spaces, path, "pg_tblspc");
    struct listing links = listing_open(path, "pg_tblspc");
    for (const char *oid; version[0] && (oid = listing_next(&links));) {
        join_path(link, spaces, oid);
        remove_linked(used, link, version, since);
    }
    close_removed(&links, spaces);
    return pg_remove_unused(used, path);
}

/* Removes a directory if the state file `mark` records it as pgmesh's own.  The record is cleared even if the removal
 * fails, and what remains is left to the operator. */
static bool remove_marked(const struct pg_dir_copy *c, const char *mark, const char *path)
{
    if (access(path, F_OK) < 0 || !is_ours(c, mark, path))
        return true;
    /* A clone command may link to older files, such as the backup itself, which must not be removed. */
    int64_t since = strcmp(mark, MARK_NEW) == 0 ? pg_remove_read_birth(path) : 0;
    struct pg_used *used = pg_used_find(c->data_dir);
    bool ok = remove_server(used, path, since);
    int error = errno;
    pg_used_free(used);
    if (!ok)
        log_event(LOG_LEVEL_WARNING, "old_data_kept", "did not remove \"%s\": %s", path,
                  error == EBUSY ? "the data directory still uses it, or it contains a mount point"
                                 : strerror(error));
    if (!c->fixed && file_tree_sync_parent(path))
        pg_remove_mark(c->state_dir, mark, NULL);
    errno = error;
    return ok;
}

void pg_dir_discard(const struct pg_dir_copy *c)
{
    pthread_mutex_lock(&removal);
    remove_marked(c, MARK_NEW, c->fresh);
    /* Also remove directories that were created for the clone, but never linked from it. */
    for (int i = -1; i < c->n_spaces; i++) {
        const char *place = i < 0 ? c->wal : c->spaces[i];
        if (pg_remove_is_own_name(place))
            pg_dir_remove_unused(c, place);
    }
    pthread_mutex_unlock(&removal);
}

void pg_dir_discard_unfinished(struct hand *h)
{
    struct pg_dir_copy c = {.n_spaces = 0};
    pg_dir_find_root(h, h->config->data_dir, &c);
    pg_dir_discard(&c);
}

/* ---- creating a new directory -------------------------------------------------------------------------- */

/* Creates the missing parts of a path as PostgreSQL's user, and checks that it is writable.  Otherwise a lack
 * of permission would show only after the clone has begun. */
static bool make_path(struct hand *h, const char *path)
{
    char part[PG_DIR_PATH];
    bool ok = true;
    snprintf(part, sizeof part, "%s", path);
    hand_files_as_postgres(h, true);
    for (char *slash = strchr(part + 1, '/'); ok; slash = strchr(slash + 1, '/')) {
        if (slash)
            *slash = '\0';
        ok = access(part, F_OK) == 0 || mkdir(part, 0700) == 0 || errno == EEXIST;
        if (!slash)
            break;
        *slash = '/';
    }
    ok = ok && faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS) == 0;
    hand_files_as_postgres(h, false);
    return ok;
}

static bool make_folder(struct hand *h, const char *path)
{
    char parent[PG_DIR_PATH];
    snprintf(parent, sizeof parent, "%s", path);
    char *slash = strrchr(parent, '/');
    if (slash && slash != parent) {
        *slash = '\0';
        if (access(parent, F_OK) < 0 && !make_path(h, parent))
            return false;
    }
    return pg_owner_make_dir(h, path);
}

static bool is_used(const struct pg_dir_copy *c, const char *place)
{
    char *real = realpath(place, NULL);
    struct pg_used *used = pg_used_find(c->data_dir);
    bool is = !real || pg_used_includes(used, real);
    pg_used_free(used);
    free(real);
    return is;
}

/* Chooses the clone's directory for the WAL or the tablespace whose current location is `now`.  The clone uses
 * that location itself if it is empty and unused, and otherwise a subdirectory pgmesh-ID. */
static bool choose_place(struct hand *h, const struct pg_dir_copy *c, char out[static PG_DIR_PATH],
                         const char *now, unsigned how, dir_id id)
{
    char base[PG_DIR_PATH];
    snprintf(out, PG_DIR_PATH, "%s", find_location(base, now));
    if (access(base, F_OK) < 0 && !make_path(h, base))
        return false;
    if (pg_dir_is_empty_at(base) && !is_mount(base) && !is_used(c, base) && make_path(h, base))
        return true;
    return pg_dir_name_place(out, now, id) && ((how & PG_DIR_AGAIN) || pg_dir_remove_unused(c, out)) &&
           make_folder(h, out);
}

/* Returns the part of `path` after the data directory's name, or NULL if the path is not inside the data
 * directory. */
static const char *path_inside(const struct hand *h, const struct pg_dir_copy *c, const char *path)
{
    const char *const names[] = {c->root, h->config->data_dir};
    for (int i = 0; i < 2; i++) {
        size_t n = strlen(names[i]);
        if (strncmp(path, names[i], n) == 0 && path[n] == '/' && !strstr(path + n, "/.."))
            return path + n;
    }
    return NULL;
}

/* Prepares a tablespace that lies inside the data directory.  pg_basebackup cannot write it there, so it is
 * cloned beside the new directory and moved in later. */
static bool choose_inner(struct hand *h, struct pg_dir_copy *c, int i, uint32_t oid, const char *now,
                         unsigned how)
{
    c->inner[i].oid = oid;
    snprintf(c->inner[i].location, PG_DIR_PATH, "%s", now);
    snprintf(c->spaces[i], PG_DIR_PATH, "%.*s.pgmesh-%016x", FILE_PATH_SIZE + 22, c->fresh, oid);
    return ((how & PG_DIR_AGAIN) || pg_dir_remove_unused(c, c->spaces[i])) && make_folder(h, c->spaces[i]);
}

/* Gives lost+found to PostgreSQL's user.  It belongs to root, and a base backup or a rewind fails on a
 * directory that it cannot read. */
static bool share_lost_found(struct hand *h)
{
    char path[PG_DIR_PATH];
    join_path(path, h->config->data_dir, LOST_FOUND);
    return !h->drop || pg_owner_take_dir(h, path) || errno == ENOENT || errno == ENOTDIR;
}

/* Finds where pg_wal leads, if it is a link.  A link that was made manually may be relative. */
static bool find_wal(const char *path, char out[static PG_DIR_PATH])
{
    if (read_link(path, out))
        return true;
    char *real = out[0] ? realpath(path, NULL) : NULL;
    bool fits = real && strlen(real) < FILE_PATH_SIZE;
    snprintf(out, PG_DIR_PATH, "%s", fits ? real : "");
    free(real);
    return fits;
}

static bool make_fresh(struct hand *h, struct pg_dir_copy *c, unsigned how)
{
    char foreign[PG_DIR_PATH];
    pg_dir_find_root(h, h->config->data_dir, c);
    if (!(how & PG_DIR_AGAIN)) {
        if (!remove_marked(c, MARK_NEW, c->fresh) && c->fixed)
            return false;
        pg_dir_find_root(h, h->config->data_dir, c);
    }
    if (!is_ours(c, MARK_NEW, c->fresh) && !is_vacant(c->fresh)) {
        errno = EEXIST;
        return false;
    }
    if (access(c->fresh, F_OK) < 0 && pg_dir_find_foreign(h, foreign))
        log_event(LOG_LEVEL_WARNING, "old_data_kept",
                  "leaving \"%s\" unchanged, because pgmesh cannot verify that it created the directory; "
                  "using \"%s\" instead",
                  foreign, c->fresh);
    return make_folder(h, c->fresh) && pg_dir_mark(c, c->fresh) &&
           (!c->fixed || (pg_owner_take_dir(h, c->data_dir) && share_lost_found(h)));
}

bool pg_dir_prepare(struct hand *h, struct pg_dir_copy *c, const struct pg_dir_space *spaces, int n,
                    unsigned how, dir_id id)
{
    char path[PG_DIR_PATH], place[PG_DIR_PATH], link[32];
    *c = (struct pg_dir_copy){.n_spaces = 0};

    pthread_mutex_lock(&removal);
    bool made = make_fresh(h, c, how);
    pthread_mutex_unlock(&removal);
    if (!made)
        return false;

    join_path(path, c->root, "pg_wal");
    const char *wal = find_wal(path, place) ? place : h->config->wal_dir;
    if (wal[0] && !choose_place(h, c, c->wal, wal, how, id))
        return false;

    /* A tablespace stays where this host has it, if the links here are our own.  Otherwise the source's location is
     * used. */
    for (int i = 0; i < n; i++) {
        snprintf(link, sizeof link, "pg_tblspc/%u", spaces[i].oid);
        join_path(path, c->root, link);
        const char *now = (how & PG_DIR_OURS) && read_link(path, place) ? place : spaces[i].location;
        int n_now = c->n_spaces++;
        if (!(path_inside(h, c, now) ? choose_inner(h, c, n_now, spaces[i].oid, now, how)
                                     : choose_place(h, c, c->spaces[n_now], now, how, id)))
            return false;
    }
    return true;
}

bool pg_dir_settle(const struct hand *h, const struct pg_dir_copy *c)
{
    char path[PG_DIR_PATH], link[32];
    if (!pg_owner_set_mode(h, c->fresh))
        return false;
    for (int i = 0; i < c->n_spaces; i++) {
        if (!c->inner[i].location[0])
            continue;
        /* The base backup has created this directory too, empty or with a duplicate of the tablespace, so
         * remove that first. */
        join_path(path, c->fresh, path_inside(h, c, c->inner[i].location) + 1);
        if (!pg_dir_remove_unused(c, path) || rename(c->spaces[i], path) < 0)
            return false;
        snprintf(link, sizeof link, "pg_tblspc/%u", c->inner[i].oid);
        join_path(path, c->fresh, link);
        if (unlink(path) < 0 || symlink(c->inner[i].location, path) < 0)
            return false;
    }
    return true;
}

/* ---- flushing a directory, whose parts may lie on several file systems --------------------------------- */

bool pg_dir_sync_file_system(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && syncfs(fd) == 0;
    file_close(fd);
    return ok;
}

bool pg_dir_sync_server(const char *data_dir)
{
    char wal[PG_DIR_PATH + 16], spaces[PG_DIR_PATH + 16], link[PATH_MAX];
    snprintf(wal, sizeof wal, "%s/pg_wal", data_dir);
    snprintf(spaces, sizeof spaces, "%s/pg_tblspc", data_dir);
    bool ok = pg_dir_sync_file_system(data_dir) && (pg_dir_sync_file_system(wal) || errno == ENOENT);

    struct listing links = listing_open(spaces, "");
    for (const char *oid; ok && (oid = listing_next(&links));) {
        snprintf(link, sizeof link, "%s/%s", spaces, oid);
        ok = oid[0] == '.' || pg_dir_sync_file_system(link) || errno == ENOENT || errno == ENOTDIR;
    }
    return listing_close(&links) && ok;
}

/* Flushes the clone.  We also follow its tablespace links, as pg_upgrade writes into some that `c` does not list. */
bool pg_dir_sync(const struct pg_dir_copy *c)
{
    bool ok = pg_dir_sync_server(c->fresh) && (!c->wal[0] || pg_dir_sync_file_system(c->wal));
    for (int i = 0; ok && i < c->n_spaces; i++)
        ok = c->inner[i].location[0] || pg_dir_sync_file_system(c->spaces[i]);
    return ok;
}

/* ---- the old directory in a swap ----------------------------------------------------------------------- */

bool pg_dir_name_old(const struct pg_dir_copy *c, bool keep, char out[static PG_DIR_PATH])
{
    if (keep)
        return keep_name(c, out);
    pg_dir_name_dropped(c, out);
    return c->fixed || pg_remove_mark(c->state_dir, MARK_OLD, c->root);
}

void pg_dir_unmark_old(const struct pg_dir_copy *c)
{
    if (pg_remove_is_marked(c->state_dir, MARK_OLD, c->root))
        pg_remove_mark(c->state_dir, MARK_OLD, NULL);
}

bool pg_dir_remove_old(const struct pg_dir_copy *c)
{
    char old[PG_DIR_PATH];
    pthread_mutex_lock(&removal);
    pg_dir_name_dropped(c, old);
    bool room = remove_marked(c, MARK_OLD, old) || !c->fixed;
    pthread_mutex_unlock(&removal);
    return room;
}

/* ---- removing the replaced directory ------------------------------------------------------------------- */

static _Atomic bool removing;
static _Atomic int64_t refused = -1; /* the creation time of a directory that could not be removed */

static void *remove_dropped(void *copy)
{
    struct pg_dir_copy *c = copy;
    char old[PG_DIR_PATH];
    pthread_mutex_lock(&removal);
    pg_dir_name_dropped(c, old);
    if (!remove_marked(c, MARK_OLD, old))
        atomic_store(&refused, pg_remove_read_birth(old));
    pthread_mutex_unlock(&removal);
    free(c);
    atomic_store(&removing, false);
    return NULL;
}

/* Warns once about a DATA.old.drop that is not recorded as pgmesh's own.  An older version may have left it, but that
 * cannot be proven, so it is not removed. */
static void report_unmarked(const struct pg_dir_copy *c)
{
    static bool told;
    char old[PG_DIR_PATH];
    snprintf(old, sizeof old, "%.*s.old.drop", FILE_PATH_SIZE, c->root);
    if (told || atomic_load(&refused) >= 0 || is_vacant(old))
        return;
    told = true;
    log_event(
        LOG_LEVEL_WARNING, "old_data_kept",
        "leaving \"%s\" unchanged, because pgmesh cannot verify that it created the directory; remove it "
        "if it is not needed",
        old);
}

void pg_dir_tidy(struct hand *h)
{
    char old[PG_DIR_PATH];
    pthread_t thread;
    if (atomic_load(&removing))
        return;

    /* The removal runs in its own thread, because the worker thread must stay free to act in a failover. */
    struct pg_dir_copy *c = calloc(1, sizeof *c);
    if (!c)
        return;

    pg_dir_find_root(h, h->config->data_dir, c);
    pg_dir_name_dropped(c, old);
    bool there = access(old, F_OK) == 0 && is_ours(c, MARK_OLD, old) &&
                 pg_remove_read_birth(old) != atomic_load(&refused);
    if (!there && !c->fixed)
        report_unmarked(c);

    atomic_store(&removing, there);
    if (there && pthread_create(&thread, NULL, remove_dropped, c) == 0) {
        pthread_detach(thread);
        return;
    }
    atomic_store(&removing, false);
    free(c);
}
