#include "node/pg/clone/pg_wall.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_remove.h"

/* ---- Landlock ---- */

/* Older kernel headers lack these two rights. */
#define ACCESS_REFER    (UINT64_C(1) << 13)
#define ACCESS_TRUNCATE (UINT64_C(1) << 14)
#define ACCESS_OF_FILES (LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_WRITE_FILE | ACCESS_TRUNCATE)

/* The first ABI is of no use, because it forbids every rename between two directories. */
enum { FIRST_WITH_REFER = 2, FIRST_WITH_TRUNCATE = 3, DEPTH_MAX = 64 };

struct walk {
    int ruleset;
    uint64_t access;
    const struct pg_used *denied;
    int error;
};

enum pg_wall_strength pg_wall_probe(void)
{
    int status = 0;

    /* A child asks, because a filter of system calls may answer with a fatal signal. */
    pid_t child = fork();
    if (child == 0) {
        long abi = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
        _exit(abi < 0 ? 0 : (int)abi);
    }

    if (child < 0 || TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) < 0 || !WIFEXITED(status) ||
        WEXITSTATUS(status) < FIRST_WITH_REFER)
        return PG_WALL_NONE;
    return WEXITSTATUS(status) < FIRST_WITH_TRUNCATE ? PG_WALL_PARTIAL : PG_WALL_COMPLETE;
}

static uint64_t list_write_rights(enum pg_wall_strength strength)
{
    uint64_t rights = LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_REMOVE_DIR |
                      LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_CHAR |
                      LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_MAKE_REG |
                      LANDLOCK_ACCESS_FS_MAKE_SOCK | LANDLOCK_ACCESS_FS_MAKE_FIFO |
                      LANDLOCK_ACCESS_FS_MAKE_BLOCK | LANDLOCK_ACCESS_FS_MAKE_SYM | ACCESS_REFER;

    return strength == PG_WALL_COMPLETE ? rights | ACCESS_TRUNCATE : rights;
}

static bool add_rule(int ruleset, int fd, uint64_t access)
{
    struct landlock_path_beneath_attr rule = {.allowed_access = access, .parent_fd = fd};

    /* EBADFD means one of the kernel's internal file systems, which need no rule. */
    return syscall(SYS_landlock_add_rule, ruleset, LANDLOCK_RULE_PATH_BENEATH, &rule, 0) == 0 ||
           errno == EBADFD;
}

static bool allow_unless_denied(struct walk *walk, int fd, int depth);

/* Returns true if all entries of the directory are allowed.  What cannot be examined stays denied. */
static bool allow_entries(struct walk *walk, int directory, int depth) // NOLINT(misc-no-recursion)
{
    if (depth >= DEPTH_MAX)
        return false;

    struct listing entries = listing_open_at(directory, ".", 0);
    bool is_all_allowed = true;

    for (const char *name; (name = listing_next(&entries));) {
        int fd = openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0 || !allow_unless_denied(walk, fd, depth + 1))
            is_all_allowed = false;
        file_close(fd);
    }

    return listing_close(&entries) && is_all_allowed;
}

/* Allows as much of a tree as possible, and returns true if that is all of it. */
static bool allow_unless_denied(struct walk *walk, int fd, int depth) // NOLINT(misc-no-recursion)
{
    struct statx st;

    /* The cached attributes will do, and an unrelated network file system may hang. */
    if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &st) < 0)
        return false;

    enum pg_use use = pg_used_classify(walk->denied, makedev(st.stx_dev_major, st.stx_dev_minor), st.stx_ino);
    if (use == PG_USE_WHOLE)
        return false;
    if (S_ISLNK(st.stx_mode))
        return use == PG_USE_NONE;
    if (use == PG_USE_ON_PATH && !allow_entries(walk, fd, depth))
        return false;

    if (!add_rule(walk->ruleset, fd, S_ISDIR(st.stx_mode) ? walk->access : walk->access & ACCESS_OF_FILES))
        walk->error = errno;
    return true;
}

static bool allow_all_but(int ruleset, uint64_t access, const struct pg_used *denied)
{
    struct walk walk = {.ruleset = ruleset, .access = access, .denied = denied};
    int root = open("/", O_PATH | O_CLOEXEC);

    if (root < 0)
        return false;

    allow_entries(&walk, root, 0);
    close(root);
    errno = walk.error;
    return walk.error == 0;
}

static bool allow_all_programs_but_ssh(int ruleset)
{
    struct pg_used *ssh = pg_used_add(NULL, "/usr/bin/ssh");

    if (ssh)
        ssh = pg_used_add(ssh, "/usr/local/bin/ssh");

    bool ok = ssh && allow_all_but(ruleset, LANDLOCK_ACCESS_FS_EXECUTE, ssh);
    pg_used_free(ssh);
    return ok;
}

int pg_wall_build(enum pg_wall_strength strength, const struct pg_used *used, bool denies_ssh)
{
    uint64_t writes = list_write_rights(strength);
    struct landlock_ruleset_attr handled = {.handled_access_fs = writes};

    if (denies_ssh)
        handled.handled_access_fs |= LANDLOCK_ACCESS_FS_EXECUTE;

    int ruleset = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (ruleset >= 0 && allow_all_but(ruleset, writes, used) &&
        (!denies_ssh || allow_all_programs_but_ssh(ruleset)))
        return ruleset;

    file_close(ruleset);
    return -1;
}

bool pg_wall_enter(const void *ruleset)
{
    int fd = *(const int *)ruleset;

    if (syscall(SYS_landlock_restrict_self, fd, 0) == 0)
        return true;
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(SYS_landlock_restrict_self, fd, 0) == 0;
}

bool pg_wall_allow(int ruleset, enum pg_wall_strength strength, const char *directory)
{
    int fd = open(directory, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0)
        return errno == ENOENT || errno == ENOTDIR;

    bool ok = add_rule(ruleset, fd, list_write_rights(strength));
    file_close(fd);
    return ok;
}

/* ---- mounts ---- */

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
