#include "node/pg/datadir/pg_remove.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/listing.h"

enum {
    SEARCH_DEPTH = 5,
    /* Linux follows no more links in one path. */
    LINKS_MAX = 40,
    MARK_SIZE = 64,
    ID_DIGITS = 16
};

struct node {
    dev_t device;
    ino_t inode;
    bool whole; /* true if all below it is in use; false if it is only on the path to something in use */
};

struct pg_used {
    struct node *nodes;
    size_t n;
    int error; /* The search is incomplete, because of this errno. */
};

static bool join(char out[static PATH_MAX], const char *directory, const char *name)
{
    if (snprintf(out, PATH_MAX, "%s/%s", directory, name) < PATH_MAX)
        return true;
    errno = ENAMETOOLONG;
    return false;
}

void pg_remove_read_prefix(const char *data_dir, char out[static 24])
{
    char path[PATH_MAX], number[8] = "";
    if (join(path, data_dir, "PG_VERSION"))
        file_tree_read_start(path, number, sizeof number);
    number[strcspn(number, "\n")] = '\0';
    out[0] = '\0';
    if (number[0])
        snprintf(out, 24, "PG_%s_", number);
}

bool pg_remove_is_own_name(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    const char *id = strrchr(name, '-');
    if (strncmp(name, PG_REMOVE_INSIDE, strlen(PG_REMOVE_INSIDE)) == 0)
        return true;
    return id && id - name >= 6 && strncmp(id - 6, "pgmesh", 6) == 0 && strlen(id + 1) == ID_DIGITS &&
           strspn(id + 1, "0123456789abcdef") == ID_DIGITS;
}

/* ---- what is in use ---------------------------------------------------------------------------------- */

static struct node *find_node(const struct pg_used *used, const struct stat *st)
{
    for (size_t i = 0; i < used->n; i++)
        if (used->nodes[i].device == st->st_dev && used->nodes[i].inode == st->st_ino)
            return &used->nodes[i];
    return NULL;
}

static struct node *add_node(struct pg_used *used, const struct stat *st)
{
    struct node *node = find_node(used, st);
    if (node)
        return node;
    node = realloc(used->nodes, (used->n + 1) * sizeof *node);
    if (!node) {
        used->error = ENOMEM;
        return NULL;
    }
    used->nodes = node;
    node[used->n] = (struct node){st->st_dev, st->st_ino, false};
    return &node[used->n++];
}

bool pg_used_is_out_of_reach(int error)
{
    return error == ENOENT || error == ENOTDIR || error == EACCES || error == ELOOP;
}

/* Marks the search for files in use as failed, if the error in errno may hide one. */
static void note_error(struct pg_used *used)
{
    if (!pg_used_is_out_of_reach(errno))
        used->error = errno;
}

/* A directory that could be opened is within reach, so any later error fails the search. */
static void close_listing(struct pg_used *used, struct listing *entries)
{
    bool is_open = entries->fd >= 0;

    if (!listing_close(entries) && (is_open || !pg_used_is_out_of_reach(errno)))
        used->error = errno;
}

/* Adds every directory and link that the kernel passes when it resolves `path`. */
static void add_way(struct pg_used *used, const char *path, int *links)
{
    char part[PATH_MAX], target[PATH_MAX], next[PATH_MAX];
    struct stat st;
    for (size_t end = strspn(path, "/"); path[end]; end += strspn(path + end, "/")) {
        size_t begin = end;
        end += strcspn(path + end, "/");
        snprintf(part, sizeof part, "%.*s", (int)end, path);

        if (lstat(part, &st) < 0) {
            note_error(used);
            return;
        }
        bool known = find_node(used, &st) != NULL;
        add_node(used, &st);
        if (known || !S_ISLNK(st.st_mode) || ++*links > LINKS_MAX)
            continue;

        /* A relative target starts at the directory that contains the link. */
        ssize_t n = readlink(part, target, sizeof target - 1);
        target[n < 0 ? 0 : n] = '\0';
        int length = snprintf(next, sizeof next, "%.*s%s", target[0] == '/' ? 0 : (int)begin, path, target);
        if (n <= 0 || length >= PATH_MAX)
            used->error = n < 0 ? errno : ENAMETOOLONG;
        else
            add_way(used, next, links);
    }
}

/* Marks `path` and everything below it as in use.  Returns true if it exists and was not marked before. */
static bool add_whole(struct pg_used *used, const char *path)
{
    struct stat st;
    int links = 0;
    add_way(used, path, &links);
    if (stat(path, &st) < 0) {
        note_error(used);
        return false;
    }

    struct node *node = add_node(used, &st);
    if (!node || node->whole)
        return false;
    node->whole = true;
    return true;
}

static bool is_link(struct pg_used *used, const char *path)
{
    struct stat st;
    if (lstat(path, &st) == 0)
        return S_ISLNK(st.st_mode);

    note_error(used);
    return false;
}

/* Adds what the links below `directory` lead to, except for those in pg_tblspc. */
static void add_links(struct pg_used *used, const char *directory, int depth)
{
    char path[PATH_MAX];
    if (depth == 0)
        return;

    struct listing entries = listing_open(directory, "");
    for (const char *name; (name = listing_next(&entries));) {
        if (entries.type == DT_REG || pg_remove_is_own_name(name) || strcmp(name, "pg_tblspc") == 0)
            continue;
        if (!join(path, directory, name))
            note_error(used);
        else if (!is_link(used, path) || add_whole(used, path))
            add_links(used, path, depth - 1);
    }
    close_listing(used, &entries);
}

/* Adds this server's directory in the tablespace at `link`, whose name begins with `prefix`.  The directories of
 * other versions, which pg_upgrade puts beside it, do not count as in use. */
static void add_tablespace(struct pg_used *used, const char *link, const char *prefix)
{
    char path[PATH_MAX];
    int links = 0;
    add_way(used, link, &links);

    /* PostgreSQL can use a location that it may not list, so any of its entries may be the one. */
    struct listing entries = listing_open(link, "");
    if (entries.error == EACCES)
        add_whole(used, link);

    for (const char *name; (name = listing_next(&entries));)
        if (strncmp(name, prefix, strlen(prefix)) == 0 && join(path, link, name) && add_whole(used, path))
            add_links(used, path, SEARCH_DEPTH);
    close_listing(used, &entries);
}

static void add_server(struct pg_used *used, const char *data_dir)
{
    char spaces[PATH_MAX], link[PATH_MAX], prefix[24];
    add_whole(used, data_dir);
    add_links(used, data_dir, SEARCH_DEPTH);
    pg_remove_read_prefix(data_dir, prefix);

    struct listing links = listing_open(data_dir, "pg_tblspc");
    for (const char *oid; (oid = listing_next(&links));)
        if (join(spaces, data_dir, "pg_tblspc") && join(link, spaces, oid))
            add_tablespace(used, link, prefix[0] ? prefix : "PG_");
    close_listing(used, &links);
}

static bool is_same_file(const char *path, const char *other)
{
    struct stat a, b;

    return stat(path, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* Adds the directories that are named DATA and `suffix`, with or without a number such as ".2", except for `own`. */
static void add_siblings(struct pg_used *used, const char *root, const char *suffix, const char *own)
{
    char path[PATH_MAX], parent[PATH_MAX];

    snprintf(parent, sizeof parent, "%s", root);
    char *name = strrchr(parent, '/');
    if (!name)
        return;
    *name++ = '\0';
    size_t n = strlen(name);

    struct listing siblings = listing_open(parent, "");
    for (const char *sibling; (sibling = listing_next(&siblings));) {
        if (strncmp(sibling, name, n) != 0 || strncmp(sibling + n, suffix, strlen(suffix)) != 0)
            continue;
        const char *rest = sibling + n + strlen(suffix);
        if (rest[strspn(rest, ".0123456789")] == '\0' && join(path, parent, sibling) &&
            !(own && is_same_file(path, own)))
            add_server(used, path);
    }
    close_listing(used, &siblings);
}

static void add_copies(struct pg_used *used, const char *root, const char *own)
{
    /* The last two are inside a data directory that cannot be renamed. */
    static const char *const suffixes[] = {".beside", ".pgmesh-test/data", "/" PG_REMOVE_INSIDE "test/data",
                                           "/" PG_REMOVE_INSIDE "new"};
    char path[PATH_MAX + 32];

    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        snprintf(path, sizeof path, "%s%s", root, suffixes[i]);
        if (!is_same_file(path, own) && (access(path, F_OK) == 0 || errno != ENOENT))
            add_server(used, path);
    }
    add_siblings(used, root, ".new", own);
}

static struct pg_used *end_search(struct pg_used *used)
{
    if (used->error == 0)
        return used;

    errno = used->error;
    pg_used_free(used);
    return NULL;
}

/* The copies are searched only if `own` is set. */
struct pg_used *pg_used_find_with_copies(const char *data_dir, const char *own)
{
    char real[PATH_MAX];
    struct pg_used *used = calloc(1, sizeof *used);
    if (!used)
        return NULL;
    add_server(used, data_dir);
    if (!realpath(data_dir, real)) {
        note_error(used);
        snprintf(real, sizeof real, "%s", data_dir);
    }

    /* These are kept for the operator. */
    add_siblings(used, real, ".old", NULL);
    if (own)
        add_copies(used, real, own);
    return end_search(used);
}

struct pg_used *pg_used_find(const char *data_dir)
{
    return pg_used_find_with_copies(data_dir, NULL);
}

void pg_used_forget(struct pg_used *used, const char *path)
{
    struct stat st;
    struct node *node = lstat(path, &st) == 0 ? find_node(used, &st) : NULL;

    if (node)
        *node = used->nodes[--used->n];
}

void pg_used_free(struct pg_used *used)
{
    int error = errno;
    if (used)
        free(used->nodes);
    free(used);
    errno = error;
}

struct pg_used *pg_used_add(struct pg_used *used, const char *path)
{
    if (!used)
        used = calloc(1, sizeof *used);
    if (!used)
        return NULL;

    add_whole(used, path);
    return end_search(used);
}

enum pg_use pg_used_classify(const struct pg_used *used, dev_t device, ino_t inode)
{
    const struct node *node = find_node(used, &(struct stat){.st_dev = device, .st_ino = inode});

    if (!node)
        return PG_USE_NONE;
    return node->whole ? PG_USE_WHOLE : PG_USE_ON_PATH;
}

bool pg_used_includes(const struct pg_used *used, const char *path)
{
    char real[PATH_MAX], parent[PATH_MAX];
    struct stat st;

    /* Whatever cannot be examined counts as in use. */
    if (lstat(path, &st) < 0)
        return errno != ENOENT;
    if (!used || find_node(used, &st))
        return true;
    if (pg_remove_is_own_name(path))
        return false;

    snprintf(parent, sizeof parent, "%s", path);
    char *slash = strrchr(parent, '/');
    if (!slash)
        return true;
    slash[1] = '\0';
    if (!realpath(parent, real))
        return true;

    /* The path is also in use if it lies below a directory that is wholly in use.  Stop at an ancestor with one of
     * pgmesh's own names, such as pgmesh-ID, which may lie inside such a directory without being part of it. */
    for (char *last = strrchr(real, '/'); last; last = strrchr(real, '/')) {
        if (stat(real, &st) < 0)
            return true;
        const struct node *node = find_node(used, &st);
        if (node && node->whole)
            return true;
        if (pg_remove_is_own_name(real))
            break;
        *last = '\0';
    }
    return false;
}

/* ---- removing ---------------------------------------------------------------------------------------- */

static bool is_mount(int at, const char *name)
{
    struct statx s;
    return statx(at, name, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &s) == 0 &&
           (s.stx_attributes & s.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT);
}

/* Removes a tree.  Each directory is checked again, because a bind mount can make a subdirectory part of the
 * live data although the top is not. */
static bool remove_at(const struct pg_used *used, int at, const char *name, dev_t device)
{
    struct stat st;
    if (fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT;
    if (!S_ISDIR(st.st_mode))
        return unlinkat(at, name, 0) == 0;
    if (st.st_dev != device || is_mount(at, name) || find_node(used, &st)) {
        errno = EBUSY;
        return false;
    }

    struct listing entries = listing_open_at(at, name, O_NOFOLLOW);
    bool ok = true;
    for (const char *entry; ok && (entry = listing_next(&entries));)
        ok = remove_at(used, entries.fd, entry, device);
    return listing_close(&entries) && ok && unlinkat(at, name, AT_REMOVEDIR) == 0;
}

bool pg_remove_unused(const struct pg_used *used, const char *path)
{
    struct stat st;
    if (lstat(path, &st) < 0)
        return errno == ENOENT;
    if (!used || pg_used_includes(used, path)) {
        errno = EBUSY;
        return false;
    }
    return remove_at(used, AT_FDCWD, path, st.st_dev);
}

/* ---- marks ------------------------------------------------------------------------------------------- */

int64_t pg_remove_read_birth(const char *path)
{
    struct statx s;
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BTIME, &s) < 0 || !(s.stx_mask & STATX_BTIME))
        return 0;
    return s.stx_btime.tv_sec * INT64_C(1000000000) + s.stx_btime.tv_nsec;
}

/* Identifies a directory by its inode and creation time.  The device is left out, since its number can change
 * at a reboot. */
static bool describe_directory(const char *path, char out[static MARK_SIZE])
{
    struct stat st;
    if (lstat(path, &st) < 0)
        return false;
    snprintf(out, MARK_SIZE, "%ju %" PRId64 "\n", (uintmax_t)st.st_ino, pg_remove_read_birth(path));
    errno = ENOTDIR;
    return S_ISDIR(st.st_mode);
}

bool pg_remove_mark(const char *state_dir, const char *mark, const char *path)
{
    char file[PATH_MAX], text[MARK_SIZE] = "none\n", before[MARK_SIZE];
    if (!join(file, state_dir, mark) || (path && !describe_directory(path, text)))
        return false;
    file_tree_read_start(file, before, sizeof before);
    return strcmp(before, text) == 0 || file_replace(file, text, strlen(text), 0600, NULL);
}

bool pg_remove_is_marked(const char *state_dir, const char *mark, const char *path)
{
    char file[PATH_MAX], text[MARK_SIZE], noted[MARK_SIZE];
    if (!join(file, state_dir, mark) || !describe_directory(path, text))
        return false;
    file_tree_read_start(file, noted, sizeof noted);
    return strcmp(noted, text) == 0;
}

bool pg_remove_knows_mark(const char *state_dir, const char *mark)
{
    char file[PATH_MAX];
    return !join(file, state_dir, mark) || access(file, F_OK) == 0 || errno != ENOENT;
}
