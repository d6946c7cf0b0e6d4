#include "node/pg/datadir/pg_host_only.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"

enum {
    /* Copies may take a quarter of the free space, because the server may need the same disk. */
    SHARE = 4,
    DEPTH = 3,
    /* A file of this size is copied even when that share is used up. */
    SMALL_BYTES = 64 * 1024,
    SPARE_BYTES = 256 << 20, /* what returning WAL leaves free for the server's own */
    /* The agent may be root, so it follows no link that PostgreSQL's user could have made. */
    FOLDER_FLAGS = O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW
};

#define RETURNING "unarchived-%016" PRIx64

struct saving {
    char base[FILE_PATH_SIZE + 8], folder[FILE_PATH_SIZE + 48];
    char name[32]; /* the folder's name if it is used again by each attempt, or "" */
    int fd;        /* the folder, or -1 until the first file needs it */
    uint64_t room_bytes;
    unsigned saved, lost;
    int error;
};

/* Counts the WAL in DATA.saved/TIME/pg_wal, which each attempt copies anew.  Renamed files have taken no space. */
static uint64_t count_bytes(int at, const char *name, int depth)
{
    struct stat s;
    if (fstatat(at, name, &s, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(s.st_mode))
        return (uint64_t)s.st_size;
    if (depth == 0)
        return 0;

    /* A missed file only leaves more room for saving. */
    uint64_t bytes = 0;
    struct listing entries = listing_open_at(at, name, O_NOFOLLOW);
    for (const char *entry; (entry = listing_next(&entries));)
        if (entry[0] != '.' && (depth != DEPTH - 1 || strcmp(entry, "pg_wal") == 0))
            bytes += count_bytes(entries.fd, entry, depth - 1);
    listing_abandon(&entries);
    return bytes;
}

/* Creates DATA.saved/TIME at the first call, and finds how much it may hold. */
static bool open_folder(struct saving *s)
{
    char name[32];
    struct tm t;
    struct statvfs disk;
    if (s->fd >= 0)
        return true;

    time_t now = time(NULL);
    size_t length = strftime(name, sizeof name, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &t));
    int base = mkdir(s->base, 0700) == 0 || errno == EEXIST ? open(s->base, FOLDER_FLAGS) : -1;
    if (base >= 0 && fstatvfs(base, &disk) == 0) {
        uint64_t used = count_bytes(base, ".", DEPTH);
        uint64_t limit = ((uint64_t)disk.f_bavail * disk.f_frsize + used) / SHARE;
        s->room_bytes = limit > used ? limit - used : 0;

        if (s->name[0])
            memcpy(name, s->name, sizeof name);
        for (int i = 2; mkdirat(base, name, 0700) < 0 && errno == EEXIST && !s->name[0]; i++)
            snprintf(name + length, sizeof name - length, "-%d", i);
        snprintf(s->folder, sizeof s->folder, "%s/%s", s->base, name);
        s->fd = openat(base, name, FOLDER_FLAGS);
    }

    file_close(base);
    return s->fd >= 0;
}

static bool copy_file(struct saving *s, int from, int to, const char *name, uint64_t bytes)
{
    if (bytes > s->room_bytes && bytes > SMALL_BYTES) {
        errno = ENOSPC;
        return false;
    }
    s->room_bytes -= bytes < s->room_bytes ? bytes : s->room_bytes;
    int in = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    int out = in >= 0 ? openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    bool ok = out >= 0 && file_tree_copy_file(in, out);
    int error = errno;
    file_close(in);
    file_close(out);
    if (out >= 0 && !ok)
        unlinkat(to, name, 0);
    errno = error;
    return ok;
}

static void count_lost(struct saving *s)
{
    s->lost++;
    s->error = errno;
}

/* A file that cannot be examined is not known to be absent. */
static bool examine_file(struct saving *s, int at, const char *name, struct stat *file)
{
    if (fstatat(at, name, file, AT_SYMLINK_NOFOLLOW) == 0)
        return true;

    if (errno != ENOENT)
        count_lost(s);
    return false;
}

/* Returns the number of sorted names, which the caller frees. */
static int list_names(struct saving *s, int directory, struct dirent ***names)
{
    int n = scandirat(directory, ".", names, NULL, alphasort);

    if (n >= 0)
        return n;

    count_lost(s);
    return 0;
}

/* Saves a regular file in the subdirectory `part`.  A hard link would not do, because pg_rewind writes in place. */
static void save_file(struct saving *s, int from, const char *name, const char *part, bool may_move)
{
    struct stat file;
    if (!examine_file(s, from, name, &file) || !S_ISREG(file.st_mode))
        return;
    uint64_t bytes = (uint64_t)file.st_size;
    bool ok = open_folder(s);
    int to =
        ok && (mkdirat(s->fd, part, 0700) == 0 || errno == EEXIST) ? openat(s->fd, part, FOLDER_FLAGS) : -1;
    if (to >= 0 && s->name[0]) /* An earlier attempt may have left part of this very file. */
        unlinkat(to, name, 0);
    if (to >= 0 && ((may_move && renameat2(from, name, to, name, RENAME_NOREPLACE) == 0) ||
                    copy_file(s, from, to, name, bytes)))
        s->saved++;
    else
        count_lost(s);
    file_close(to);
}

/* Saves the files of a log directory, in descending order of their names, which usually puts the newest first. */
static void save_logs(struct saving *s, int data, const char *path)
{
    char rest[FILE_PATH_SIZE], part[FILE_PATH_SIZE], *next = NULL;
    struct dirent **names = NULL;
    snprintf(rest, sizeof rest, "%s", path);
    snprintf(part, sizeof part, "%s", path);
    for (char *slash = strchr(part, '/'); slash; slash = strchr(slash, '/'))
        *slash = '_';

    /* Descend one name at a time, so that no link or ".." leads out of the data directory. */
    int fd = openat(data, ".", FOLDER_FLAGS);
    for (char *step = strtok_r(rest, "/", &next); step && fd >= 0; step = strtok_r(NULL, "/", &next)) {
        int inner = step[0] == '.' ? -1 : openat(fd, step, FOLDER_FLAGS);
        if (inner < 0 && step[0] != '.' && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
            count_lost(s);
        close(fd);
        fd = inner;
    }

    for (int n = fd >= 0 ? list_names(s, fd, &names) : 0; n-- > 0; free(names[n]))
        save_file(s, fd, names[n]->d_name, part, true);
    free(names);
    file_close(fd);
}

/* Returns the log_directory that the server last used, relative to the data directory, or NULL if it lies outside or
 * holds PostgreSQL's own files too.  The file current_logfiles has lines such as "stderr log/postgresql.log". */
static const char *find_log_directory(int data, const char *data_dir, char line[static FILE_PATH_SIZE])
{
    if (file_tree_read_start_at(data, "current_logfiles", line, FILE_PATH_SIZE) <= 0)
        return NULL;
    line[strcspn(line, "\n")] = '\0';
    char *path = strchr(line, ' '), *slash = strrchr(line, '/');
    if (!path || !slash || slash <= ++path)
        return NULL;
    *slash = '\0';
    size_t length = strlen(data_dir);
    if (strncmp(path, data_dir, length) == 0 && path[length] == '/')
        path += length + 1;
    if (strncmp(path, "./", 2) == 0)
        path += 2;
    bool is_servers = strncmp(path, "base", 4) == 0 || strncmp(path, "global", 6) == 0 ||
                      (strncmp(path, "pg_", 3) == 0 && strcmp(path, "pg_logs") != 0);
    return !path[0] || path[0] == '/' || is_servers || strcmp(path, "log") == 0 ? NULL : path;
}

/* Saves the files of pg_wal as `judge` decides, oldest first. */
static void save_wal(struct saving *s, struct saving *returning, const char *from, wal_judge *judge,
                     const void *arg)
{
    char path[FILE_PATH_SIZE];
    struct dirent **names = NULL;
    const struct wal_folder folder = {.data_dir = from};

    if (!wal_unpark_all(&folder))
        count_lost(s);

    int wal = file_path(path, from, "pg_wal") ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int n = wal >= 0 ? list_names(s, wal, &names) : 0;

    for (int i = 0; i < n; free(names[i++])) {
        const char *name = names[i]->d_name;
        enum wal_status status = wal_status(&folder, name);
        if (status == WAL_STATUS_NONE && errno != ENOENT)
            count_lost(s);

        enum wal_fate fate = judge(arg, name, status == WAL_STATUS_READY);
        if (fate != WAL_FATE_NONE)
            save_file(fate == WAL_FATE_RETURN ? returning : s, wal, name, "pg_wal", fate != WAL_FATE_COPY);
    }

    free(names);
    file_close(wal);
}

bool pg_host_only_is_servers(const char *name)
{
    static const char names[] =
        "/./../base/global/PG_VERSION/postgresql.auto.conf/backup_label/backup_label.old/backup_manifest"
        "/tablespace_map/tablespace_map.old/current_logfiles/standby.signal/recovery.signal/lost+found"
        "/pg_commit_ts/pg_dynshmem/pg_logical/pg_multixact/pg_notify/pg_replslot/pg_serial/pg_snapshots/pg_stat"
        "/pg_stat_tmp/pg_subtrans/pg_tblspc/pg_twophase/pg_upgrade_output.d/pg_wal/pg_xact/";
    char wanted[NAME_MAX + 3];
    snprintf(wanted, sizeof wanted, "/%s/", name);
    return strstr(names, wanted) || strncmp(name, "pgmesh", 6) == 0 || strncmp(name, "pgsql_tmp", 9) == 0 ||
           strncmp(name, "postmaster.", 11) == 0;
}

/* Saves the regular files at or below `name` that the directory `carried`, which may be -1, lacks or has in another size.
 * A directory such as PG_15_202209061 belongs to a tablespace. */
static void save_missing(struct saving *s, int at, int carried, const char *name, const char *part)
{
    char inner[NAME_MAX + 1];
    struct stat own, copy;
    struct dirent **names = NULL;

    if (!examine_file(s, at, name, &own))
        return;
    if (fstatat(carried, name, &copy, AT_SYMLINK_NOFOLLOW) < 0 || copy.st_size != own.st_size)
        save_file(s, at, name, part, true);

    if (!S_ISDIR(own.st_mode) || (strncmp(name, "PG_", 3) == 0 && isdigit((unsigned char)name[3])))
        return;

    int fd = openat(at, name, FOLDER_FLAGS), other = openat(carried, name, FOLDER_FLAGS);
    bool fits = snprintf(inner, sizeof inner, "%s_%s", part, name) < (int)sizeof inner;
    int n = fits ? list_names(s, fd, &names) : 0;
    if (!fits)
        count_lost(s);
    for (; n-- > 0; free(names[n]))
        if (strcmp(names[n]->d_name, ".") != 0 && strcmp(names[n]->d_name, "..") != 0)
            save_missing(s, fd, other, names[n]->d_name, inner);

    free(names);
    file_close(fd);
    file_close(other);
}

static int begin_saving(struct saving *s, const char *data_dir, const char *from)
{
    *s = (struct saving){.fd = -1};
    snprintf(s->base, sizeof s->base, "%s.saved", data_dir);
    return open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static bool end_saving(struct saving *s, int data, const char *what)
{
    file_close(data);
    if (s->saved && syncfs(s->fd) < 0) {
        s->error = errno;
        s->lost += s->saved;
    } else if (s->saved) {
        log_event(LOG_LEVEL_INFO, "files_saved", "saved %u %s in %s", s->saved, what, s->folder);
    }
    if (s->lost)
        log_event(LOG_LEVEL_WARNING, "files_not_saved", "could not save %u %s in %s: %s", s->lost, what,
                  s->base, strerror(s->error));
    if (s->fd >= 0) {
        close(s->fd);
        rmdir(s->folder); /* This succeeds only if nothing was saved. */
    }
    return s->lost == 0;
}

static bool save_logs_and_wal(const char *data_dir, const char *from, uint64_t data_id, wal_judge *judge,
                              const void *arg)
{
    char line[FILE_PATH_SIZE];
    struct saving s;
    int data = begin_saving(&s, data_dir, from);
    if (data < 0)
        return errno == ENOENT;
    struct saving returning = s;
    snprintf(returning.name, sizeof returning.name, RETURNING, data_id);

    const char *configured = find_log_directory(data, data_dir, line);
    if (configured)
        save_logs(&s, data, configured);
    save_logs(&s, data, "log");
    save_logs(&s, data, "pg_log");
    save_wal(&s, &returning, from, judge, arg);

    bool has_returning = end_saving(&returning, -1, "WAL files that the primary lacks");
    return end_saving(&s, data, "log files and unarchived WAL files") && has_returning;
}

static enum wal_fate judge_by_status(const void *fate, const char *name, bool is_ready)
{
    (void)name;
    return is_ready ? *(const enum wal_fate *)fate : WAL_FATE_NONE;
}

bool pg_host_only_save(const char *data_dir, const char *from, bool moves_wal)
{
    const enum wal_fate fate = moves_wal ? WAL_FATE_MOVE : WAL_FATE_COPY;
    return save_logs_and_wal(data_dir, from, 0, judge_by_status, &fate);
}

bool pg_host_only_save_judged(const char *data_dir, uint64_t data_id, wal_judge *judge, const void *arg)
{
    return save_logs_and_wal(data_dir, data_dir, data_id, judge, arg);
}

bool pg_host_only_save_others(const char *data_dir, const char *from, const char *carried)
{
    static const char AUTO_CONF[] = "postgresql.auto.conf";
    char text[FILE_PATH_SIZE];
    struct saving s;
    struct dirent **names = NULL;

    int data = begin_saving(&s, data_dir, from);
    if (data < 0)
        return errno == ENOENT;

    /* What ALTER SYSTEM has set is not replicated, and the other server's file replaces it. */
    ssize_t length = file_tree_read_start_at(data, AUTO_CONF, text, sizeof text);
    if (length < 0 || (length > 0 && strchr(text, '=')))
        save_file(&s, data, AUTO_CONF, "files", false);

    int other = open(carried, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int n = list_names(&s, data, &names);
    for (; n-- > 0; free(names[n]))
        if (!pg_host_only_is_servers(names[n]->d_name))
            save_missing(&s, data, other, names[n]->d_name, "files");

    free(names);
    file_close(other);
    return end_saving(&s, data, "other files of this host");
}

/* ---- afterwards ---- */

/* Copies a segment to a pg_wal on another disk.  It gets its name only when it is complete. */
static bool copy_back(const struct wal_folder *wal, int from, int to, const char *name)
{
    static const char partial[] = "pgmesh-returning.tmp";
    struct statvfs disk;

    errno = ENOSPC;
    if (fstatvfs(to, &disk) != 0 || (uint64_t)disk.f_bavail * disk.f_frsize < SPARE_BYTES)
        return false;

    unlinkat(to, partial, 0);
    int in = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    int out = in >= 0 ? openat(to, partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    bool ok = out >= 0 && file_tree_copy_file(in, out) &&
              (wal->uid == (uid_t)-1 || fchown(out, wal->uid, wal->gid) == 0) && fsync(out) == 0;
    file_close(in);
    file_close(out);

    return ok && renameat(to, partial, to, name) == 0 && fsync(to) == 0;
}

/* A segment that is in pg_wal already is the original, or the primary's copy of it. */
static bool return_segment(const struct wal_folder *wal, int from, int to, const char *name)
{
    if (faccessat(to, name, F_OK, 0) != 0 && renameat(from, name, to, name) != 0 &&
        !copy_back(wal, from, to, name))
        return false;

    unlinkat(from, name, 0);
    return wal_status_set(wal, name, WAL_STATUS_READY);
}

void pg_host_only_return_wal(const struct wal_folder *wal, uint64_t data_id)
{
    char path[FILE_PATH_SIZE + 8], name[32];
    struct dirent **names = NULL;
    struct wal_file file;
    int error = 0;

    snprintf(name, sizeof name, RETURNING, data_id);
    snprintf(path, sizeof path, "%s.saved", wal->data_dir);
    int base = open(path, FOLDER_FLAGS);
    int folder = openat(base, name, FOLDER_FLAGS);
    int from = openat(folder, "pg_wal", FOLDER_FLAGS);
    int to = file_path(path, wal->data_dir, "pg_wal") ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

    /* The primary fetches the newest first. */
    for (int n = scandirat(from, ".", &names, NULL, alphasort); n-- > 0; free(names[n]))
        if (wal_file_parse(&file, names[n]->d_name) && !return_segment(wal, from, to, file.name))
            error = errno;
    free(names);

    if (error != 0)
        log_event(LOG_LEVEL_WARNING, "wal_not_returned",
                  "could not move the WAL that the primary lacks from %s.saved/%s back to pg_wal: %s",
                  wal->data_dir, name, strerror(error));
    else if (unlinkat(folder, "pg_wal", AT_REMOVEDIR) == 0)
        unlinkat(base, name, AT_REMOVEDIR);

    file_close(to);
    file_close(from);
    file_close(folder);
    file_close(base);
}

/* Removes the regular files below `name`, except those of a tablespace.  PostgreSQL may need the directories. */
static void drop_files(int at, const char *name, int depth)
{
    struct stat s;
    if (depth == 0)
        return;

    struct listing entries = listing_open_at(at, name, O_NOFOLLOW);
    for (const char *entry; (entry = listing_next(&entries));) {
        if (entry[0] == '.' || strncmp(entry, "PG_", 3) == 0 ||
            fstatat(entries.fd, entry, &s, AT_SYMLINK_NOFOLLOW) != 0)
            continue;
        if (S_ISREG(s.st_mode))
            unlinkat(entries.fd, entry, 0);
        else
            drop_files(entries.fd, entry, depth - 1);
    }
    listing_abandon(&entries);
}

/* A log directory of any other name is replaced by this host's own (pg_local_files.h). */
void pg_host_only_drop_copied_logs(const char *dir)
{
    int data = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    drop_files(data, "log", DEPTH);
    drop_files(data, "pg_log", DEPTH);
    drop_files(data, "pg_logs", DEPTH);
    file_close(data);
}
