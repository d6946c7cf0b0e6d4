#include "node/pg/clone/pg_wall_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_remove.h"

enum { MOUNTS_MAX = 512 };
enum mount_kind { MOUNT_PINNED, MOUNT_READ_ONLY, MOUNT_WRITABLE, MOUNT_NO_EXEC };

/* Each path is mounted on itself, after the paths above it. */
struct pg_wall_mounts {
    int n;
    struct wall_mount {
        char *path;
        enum mount_kind kind;
    } of[MOUNTS_MAX];
};

static bool add_mount(struct pg_wall_mounts *mounts, const char *path, enum mount_kind kind)
{
    char *copy = mounts->n < MOUNTS_MAX ? strdup(path) : NULL;

    if (copy)
        mounts->of[mounts->n++] = (struct wall_mount){copy, kind};
    return copy != NULL;
}

static bool plan_entry(struct pg_wall_mounts *mounts, const struct pg_used *used, const char *path);

/* What is not mounted stays writable, so anything that cannot be examined fails the plan. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool plan_directory(struct pg_wall_mounts *mounts, const struct pg_used *used, const char *directory)
{
    char path[FILE_PATH_SIZE];
    struct listing entries = listing_open_at(AT_FDCWD, directory, 0);
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&entries));)
        ok = file_path(path, directory, name) && plan_entry(mounts, used, path);
    return listing_close(&entries) && ok;
}

// NOLINTNEXTLINE(misc-no-recursion)
static bool plan_entry(struct pg_wall_mounts *mounts, const struct pg_used *used, const char *path)
{
    struct statx st;

    /* The cached attributes will do, and an unrelated network file system may hang. */
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC,
              STATX_TYPE | STATX_INO, &st) < 0)
        return errno == ENOENT;

    enum pg_use use = pg_used_classify(used, makedev(st.stx_dev_major, st.stx_dev_minor), st.stx_ino);
    if (use == PG_USE_NONE)
        return true;
    if (use == PG_USE_WHOLE || !S_ISDIR(st.stx_mode))
        return add_mount(mounts, path, MOUNT_READ_ONLY);

    int before = mounts->n;
    if (!add_mount(mounts, path, MOUNT_PINNED) || !plan_directory(mounts, used, path))
        return false;

    /* The path leads to nothing that exists, as with an emptied tablespace. */
    if (mounts->n == before + 1)
        free(mounts->of[--mounts->n].path);
    return true;
}

static bool apply_mount(const struct wall_mount *mount)
{
    static const struct mount_attr attributes[] = {[MOUNT_READ_ONLY] = {.attr_set = MOUNT_ATTR_RDONLY},
                                                   [MOUNT_WRITABLE] = {.attr_clr = MOUNT_ATTR_RDONLY},
                                                   [MOUNT_NO_EXEC] = {.attr_set = MOUNT_ATTR_NOEXEC}};

    /* A command may want to replace its directory, which it could not do with a mount point. */
    if (mount->kind == MOUNT_WRITABLE && (access(mount->path, W_OK) == 0 || errno != EROFS))
        return true;

    int tree = (int)syscall(SYS_open_tree, AT_FDCWD, mount->path,
                            OPEN_TREE_CLONE | AT_RECURSIVE | AT_SYMLINK_NOFOLLOW);
    int flags = mount->kind == MOUNT_WRITABLE ? AT_EMPTY_PATH : AT_EMPTY_PATH | AT_RECURSIVE;
    bool ok =
        tree >= 0 &&
        syscall(SYS_mount_setattr, tree, "", flags, &attributes[mount->kind], sizeof *attributes) == 0 &&
        syscall(SYS_move_mount, tree, "", AT_FDCWD, mount->path, MOVE_MOUNT_F_EMPTY_PATH) == 0;

    file_close(tree);
    return ok;
}

bool pg_wall_mounts_enter(const void *mounts)
{
    const struct pg_wall_mounts *all = mounts;

    /* Our mounts must never propagate to the server, but the host's automounter must still reach us. */
    if (unshare(CLONE_NEWNS) < 0 ||
        syscall(SYS_mount, NULL, "/", NULL, (unsigned long)(MS_REC | MS_SLAVE), NULL) < 0)
        return false;

    for (int i = 0; i < all->n; i++)
        if (!apply_mount(&all->of[i]))
            return false;
    return true;
}

static bool try_mounts(const struct pg_wall_mounts *mounts)
{
    int status = 0;
    pid_t child = fork();

    if (child == 0)
        _exit(pg_wall_mounts_enter(mounts) ? 0 : 1);
    return child > 0 && TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) == child && status == 0;
}

static bool deny_program(struct pg_wall_mounts *mounts, const char *program)
{
    char *real = realpath(program, NULL);
    bool ok = real ? add_mount(mounts, real, MOUNT_NO_EXEC) : errno == ENOENT;

    free(real);
    return ok;
}

struct pg_wall_mounts *pg_wall_mounts_plan(const struct pg_used *used, const char *const *writable,
                                           bool denies_ssh)
{
    struct pg_wall_mounts *mounts = geteuid() == 0 ? calloc(1, sizeof *mounts) : NULL;
    bool ok = mounts && plan_directory(mounts, used, "/");

    for (; ok && *writable; writable++)
        ok = add_mount(mounts, *writable, MOUNT_WRITABLE);
    if (ok && denies_ssh)
        ok = deny_program(mounts, "/usr/bin/ssh") && deny_program(mounts, "/usr/local/bin/ssh");

    if (ok && try_mounts(mounts))
        return mounts;
    pg_wall_mounts_free(mounts);
    return NULL;
}

void pg_wall_mounts_free(struct pg_wall_mounts *mounts)
{
    for (int i = 0; mounts && i < mounts->n; i++)
        free(mounts->of[i].path);
    free(mounts);
}
