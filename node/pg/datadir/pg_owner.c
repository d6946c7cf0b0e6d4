#include "node/pg/datadir/pg_owner.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"

/* Linux follows no more links in one path. */
enum { LINKS_MAX = 40 };

/* Replaces `path` with the target of the link `fd`, followed by `rest`. */
static bool insert_target(int fd, char path[static PATH_MAX], const char *rest)
{
    char target[PATH_MAX];
    ssize_t n = readlinkat(fd, "", target, sizeof target);
    if (n < 0)
        return false;
    size_t room = sizeof target - (size_t)n;
    if ((size_t)snprintf(target + n, room, "/%s", rest) >= room) {
        errno = ENAMETOOLONG;
        return false;
    }
    snprintf(path, PATH_MAX, "%s", target);
    return true;
}

/* Opens a path one component at a time, and returns an O_PATH descriptor, or -1 with errno.  *trusted is
 * false if it passed a link that root does not own. */
static int open_path(const char *whole, bool *trusted)
{
    char path[PATH_MAX], name[NAME_MAX + 1];
    int at = open(".", O_PATH | O_CLOEXEC), links = 0;
    snprintf(path, sizeof path, "%s", whole);
    *trusted = true;

    for (const char *p = path; *p;) {
        struct stat st;
        size_t n = *p == '/' ? 1 : strcspn(p, "/");
        snprintf(name, sizeof name, "%.*s", (int)n, p);
        p += n + strspn(p + n, "/");

        int next = openat(at, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        bool ok = next >= 0 && fstat(next, &st) == 0;
        if (ok && !S_ISLNK(st.st_mode)) {
            file_close(at);
            at = next;
            continue;
        }

        /* This is a link, so the walk goes on with its target in front of the rest of the path. */
        if (ok && ++links > LINKS_MAX) {
            errno = ELOOP;
            ok = false;
        }
        ok = ok && insert_target(next, path, p);
        file_close(next);
        if (!ok) {
            file_close(at);
            return -1;
        }
        *trusted = *trusted && st.st_uid == 0;
        p = path;
    }

    return at;
}

/* Gives the open directory to PostgreSQL's user, and closes `fd`. If the path had a link that root does not own
 * (`trusted` is false), the directory must already belong to PostgreSQL's user. */
static bool take_open(const struct hand *h, int fd, bool trusted)
{
    struct stat st;
    bool ok = fd >= 0 && fstat(fd, &st) == 0;
    bool is_foreign = ok && h->drop && !trusted && st.st_uid != h->uid;
    if (ok && (!S_ISDIR(st.st_mode) || is_foreign)) {
        errno = S_ISDIR(st.st_mode) ? EPERM : ENOTDIR;
        ok = false;
    }
    ok = ok && (!h->drop || !trusted || fchownat(fd, "", h->uid, h->gid, AT_EMPTY_PATH) == 0);
    file_close(fd);
    return ok;
}

bool pg_owner_take_dir(const struct hand *h, const char *path)
{
    bool trusted;
    int fd = open_path(path, &trusted);
    return take_open(h, fd, trusted);
}

bool pg_owner_make_dir(const struct hand *h, const char *path)
{
    char parent[PATH_MAX];
    bool trusted;
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    snprintf(parent, sizeof parent, "%.*s", (int)(name - path), path);
    int at = open_path(parent, &trusted);
    if (at < 0)
        return false;
    hand_files_as_postgres(h, !trusted);
    bool made = mkdirat(at, name, 0700) == 0 || errno == EEXIST;
    hand_files_as_postgres(h, false);
    made = made && take_open(h, openat(at, name, O_PATH | O_NOFOLLOW | O_CLOEXEC), trusted);
    file_close(at);
    return made;
}

/* Group access is kept if PG_VERSION has it, because a backup tool may rely on initdb
 * --allow-group-access. */
bool pg_owner_set_mode(const struct hand *h, const char *path)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return false;
    hand_files_as_postgres(h, true);
    bool shared = fstatat(fd, "PG_VERSION", &st, 0) == 0 && (st.st_mode & S_IRGRP);
    bool ok = fchmod(fd, shared ? 0750 : 0700) == 0;
    hand_files_as_postgres(h, false);
    file_close(fd);
    return ok;
}
