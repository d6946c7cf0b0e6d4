#include "node/pg/datadir/pg_local_files.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_host_only.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_process.h"

/* Limits on the host's files that we save.  Configuration files and certificates are small.  A larger file is probably
 * a dump, and could fill the disk of state_dir, where this member must be able to record its votes. */
enum { FILE_MAX = 1024 * 1024, TOTAL_MAX = 8 * 1024 * 1024, DEPTH_MAX = 4, SEARCH_MAX = 32 };

/* The state of one copy operation.  The agent may be root, so all copying uses directory descriptors and the
 * permissions of PostgreSQL's user.  Otherwise that user could redirect root's writes with a symbolic link. */
struct copy {
    uid_t uid;
    size_t total;
    int error; /* A search has failed, so it is not known which files are the host's. */
};

/* ---- which files belong to the host -------------------------------------------------------------------- */

/* Tells whether a name at the top of the data directory belongs to PostgreSQL, to pgmesh or to the file
 * system.  Names that begin with pg_ are PostgreSQL's unless they have a dot, as pg_hba.conf and
 * pg_server.key do. */
static bool is_servers(const char *name)
{
    return pg_host_only_is_servers(name) || strcmp(name, "log") == 0 ||
           (strncmp(name, "pg_", 3) == 0 && !strchr(name, '.'));
}

/* Tells whether the entry is the server's log directory, in the form of a symbolic link. */
static bool is_linked_log(int at, const char *name)
{
    struct stat s;
    return (strcmp(name, "log") == 0 || strcmp(name, "pg_log") == 0) &&
           fstatat(at, name, &s, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(s.st_mode);
}

/* Tells whether a directory may contain a tablespace, which shows as a name like PG_15_202209061 at any
 * depth.  One that cannot be searched counts too, because removing it could destroy data. */
static bool may_hold_tablespace(struct copy *c, int at, const char *name, int depth)
{
    struct listing entries = listing_open_at(at, name, O_NOFOLLOW);
    if (entries.error == ENOTDIR || entries.error == ELOOP || entries.error == ENOENT)
        return false;

    bool found = depth >= SEARCH_MAX;
    for (const char *entry; !found && (entry = listing_next(&entries));)
        found = (strncmp(entry, "PG_", 3) == 0 && isdigit((unsigned char)entry[3])) ||
                may_hold_tablespace(c, entries.fd, entry, depth + 1);
    if (listing_close(&entries))
        return found;

    if (errno != EACCES)
        c->error = errno;
    return true;
}

/* Tells whether the entry `name` in the directory `at` belongs to the host.  `host` is this host's data
 * directory, or the saved copy of its files. */
static bool is_own(struct copy *c, int at, int host, const char *name)
{
    return is_linked_log(host, name) || (!is_servers(name) && !may_hold_tablespace(c, at, name, 0));
}

/* ---- copying ------------------------------------------------------------------------------------------- */

/* Returns the mode for a copy.  A file of another user, such as root's key with group access, becomes
 * private, because PostgreSQL refuses a key of its own that others can read. */
static mode_t mode_for_us(const struct copy *c, const struct stat *s)
{
    return s->st_uid == c->uid ? s->st_mode & 07777 : s->st_mode & 0700;
}

static bool copy_file(struct copy *c, int from, int to, const char *name, const struct stat *s)
{
    int in = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int out = in >= 0 ? openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    bool ok = out >= 0 && file_tree_copy_file(in, out) && fchmod(out, mode_for_us(c, s)) == 0;
    file_close(out);
    file_close(in);
    /* An unreadable file is skipped, because PostgreSQL could not have used it either. */
    return ok || (in < 0 && errno == EACCES);
}

static bool copy_entry(struct copy *c, int from, int to, const char *name, int depth);

static bool copy_folder(struct copy *c, int from, int to, const char *name, const struct stat *s, int depth)
{
    struct listing entries = listing_open_at(from, name, O_NOFOLLOW);
    if (entries.error == EACCES)
        return true;

    bool ok = mkdirat(to, name, 0700) == 0;
    int out = ok ? openat(to, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW) : -1;
    for (const char *entry; out >= 0 && ok && (entry = listing_next(&entries));)
        ok = copy_entry(c, entries.fd, out, entry, depth + 1);
    ok = ok && out >= 0 && fchmod(out, mode_for_us(c, s)) == 0;

    file_close(out);
    return listing_close(&entries) && ok;
}

/* Copies a file, link or directory.  Special files, and anything too large or too deep, are skipped. */
static bool copy_entry(struct copy *c, int from, int to, const char *name, int depth)
{
    char target[FILE_PATH_SIZE];
    struct stat s;
    if (fstatat(from, name, &s, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT;
    if (S_ISLNK(s.st_mode)) {
        ssize_t n = readlinkat(from, name, target, sizeof target - 1);
        target[n < 0 ? 0 : n] = '\0';
        return n > 0 && symlinkat(target, to, name) == 0;
    }
    if (S_ISDIR(s.st_mode))
        return depth >= DEPTH_MAX || copy_folder(c, from, to, name, &s, depth);
    if (!S_ISREG(s.st_mode) || s.st_size > FILE_MAX || c->total + (size_t)s.st_size > TOTAL_MAX)
        return true;
    c->total += (size_t)s.st_size;
    return copy_file(c, from, to, name, &s);
}

/* Replaces the host-specific entries of `to` with those of `from`. All of them are removed first, so that no
 * file of the other host remains.  Directories are copied last, so that they cannot take the room of postgresql.conf. */
static bool exchange_entries(struct copy *c, int from, int to)
{
    bool ok = true;
    for (int pass = 0; ok && pass < 3; pass++) {
        struct listing entries = listing_open_at(pass ? from : to, ".", 0);
        for (const char *name; ok && (name = listing_next(&entries));)
            if ((pass == 0 || (pass == 2) == (entries.type == DT_DIR)) && is_own(c, entries.fd, from, name))
                ok = pass ? copy_entry(c, from, to, name, 0) : file_tree_remove(to, name);
        ok = listing_close(&entries) && ok;
    }

    if (c->error != 0)
        errno = c->error;
    return ok && c->error == 0;
}

static bool copy_own(struct hand *h, const char *from, const char *to)
{
    struct copy c = {.uid = h->uid};
    int in = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
        out = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    hand_files_as_postgres(h, true);
    bool ok = in >= 0 && out >= 0 && exchange_entries(&c, in, out);
    hand_files_as_postgres(h, false);
    file_close(in);
    file_close(out);
    return ok;
}

/* ---- plain files --------------------------------------------------------------------------------------- */

/* Replaces a link, or a file of another user, with a regular file that PostgreSQL's user owns and that has
 * the same contents.  One that cannot be read or copied is removed; it has been saved. */
static void replace_file(int at, const char *name)
{
    struct stat s;
    int in = openat(at, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool small = in >= 0 && fstat(in, &s) == 0 && S_ISREG(s.st_mode) && s.st_size <= FILE_MAX;
    int out = unlinkat(at, name, 0) == 0 && small
                  ? openat(at, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600)
                  : -1;
    if (out >= 0 && !file_tree_copy_file(in, out))
        unlinkat(at, name, 0);
    file_close(out);
    file_close(in);
}

static void make_plain(const struct copy *c, int at, const char *name, int depth)
{
    struct stat s;
    if (fstatat(at, name, &s, AT_SYMLINK_NOFOLLOW) < 0)
        return;
    bool ours = S_ISREG(s.st_mode) && s.st_uid == c->uid && fchmodat(at, name, s.st_mode | S_IWUSR, 0) == 0;
    if (!ours && (S_ISLNK(s.st_mode) || (S_ISREG(s.st_mode) && s.st_size <= FILE_MAX)))
        replace_file(at, name);
    if (!S_ISDIR(s.st_mode) || depth >= DEPTH_MAX)
        return;

    /* A missed file stays as it is, which at worst makes the rewind fail. */
    struct listing entries = listing_open_at(at, name, O_NOFOLLOW);
    for (const char *entry; (entry = listing_next(&entries));)
        make_plain(c, entries.fd, entry, depth + 1);
    listing_abandon(&entries);
}

/* ---- saving and restoring ------------------------------------------------------------------------------ */

bool pg_local_files_save(struct hand *h)
{
    const struct hand_file aside = hand_state_file(h, "own"), fresh = hand_state_file(h, "own.new");
    return pg_process_remove_tree(fresh.path) && mkdir(fresh.path, 0700) == 0 &&
           (!h->drop || chown(fresh.path, h->uid, h->gid) == 0) &&
           copy_own(h, h->config->data_dir, fresh.path) && pg_dir_sync_file_system(fresh.path) &&
           pg_process_remove_tree(aside.path) && rename(fresh.path, aside.path) == 0 &&
           file_tree_sync_directory(h->config->state_dir);
}

bool pg_local_files_save_rest(struct hand *h, const char *successor)
{
    const char *data = h->config->data_dir;
    const struct hand_file aside = hand_state_file(h, "own");
    return pg_host_only_save_others(data, data, successor ? successor : aside.path);
}

bool pg_local_files_restore(struct hand *h, const char *dir)
{
    const struct hand_file aside = hand_state_file(h, "own");
    return access(aside.path, F_OK) < 0 ? errno == ENOENT : copy_own(h, aside.path, dir);
}

void pg_local_files_make_plain(struct hand *h)
{
    struct copy c = {.uid = h->uid};
    struct listing entries = listing_open(h->config->data_dir, "");
    hand_files_as_postgres(h, true);
    for (const char *name; (name = listing_next(&entries));)
        if (is_own(&c, entries.fd, entries.fd, name))
            make_plain(&c, entries.fd, name, 0);
    hand_files_as_postgres(h, false);
    listing_abandon(&entries);
}

void pg_local_files_forget(struct hand *h)
{
    pg_process_remove_tree(hand_state_file(h, "own").path);
}
