#include "node/pg/server/pg_wal_status.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/file.h"

bool wal_is_filler(const char *data_dir, uint32_t timeline)
{
    char path[FILE_PATH_SIZE], text[sizeof WAL_FILLER_TEXT + 1] = "";
    int length = snprintf(path, sizeof path, "%s/pg_wal/%s", data_dir, wal_file_history(timeline).name);
    ssize_t n = length > 0 && length < FILE_PATH_SIZE ? file_tree_read_start(path, text, sizeof text) : -1;
    return n == (ssize_t)strlen(WAL_FILLER_TEXT) && strcmp(text, WAL_FILLER_TEXT) == 0;
}

/* ---- archive status files ------------------------------------------------------------------------------ */

static bool status_path(const struct wal_folder *w, char out[static FILE_PATH_SIZE], const char *name,
                        const char *suffix)
{
    int n = snprintf(out, FILE_PATH_SIZE, "%s/pg_wal/archive_status/%s%s", w->data_dir, name, suffix);
    return n > 0 && n < FILE_PATH_SIZE;
}

enum wal_status wal_status(const struct wal_folder *w, const char *name)
{
    char path[FILE_PATH_SIZE];
    if (status_path(w, path, name, ".done") && access(path, F_OK) == 0)
        return WAL_STATUS_DONE;
    return status_path(w, path, name, ".ready") && access(path, F_OK) == 0 ? WAL_STATUS_READY
                                                                           : WAL_STATUS_NONE;
}

static bool is_before(const char *entries, const char *name)
{
    struct wal_file file, first;
    const char *at = strstr(entries, WAL_ARCHIVED);
    return at && wal_file_parse(&file, name) && wal_file_parse_start(&first, at + strlen(WAL_ARCHIVED)) &&
           !file.history && !first.history && file.timeline == first.timeline && file.place < first.place;
}

bool wal_is_done_in(const char *entries, const char *name)
{
    char wanted[WAL_NAME_SIZE + 8];
    size_t n = (size_t)snprintf(wanted, sizeof wanted, "%s.done", name);
    for (const char *at = strstr(entries, wanted); at; at = strstr(at + 1, wanted))
        if ((at == entries || at[-1] == ' ') && (at[n] == ' ' || at[n] == '\0'))
            return true;
    return is_before(entries, name);
}

static bool make_empty(const struct wal_folder *w, const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool good = fd >= 0 && (w->uid == (uid_t)-1 || fchown(fd, w->uid, w->gid) == 0);
    file_close(fd);
    return good;
}

bool wal_status_set(const struct wal_folder *w, const char *name, enum wal_status status)
{
    char ready[FILE_PATH_SIZE], done[FILE_PATH_SIZE], file[FILE_PATH_SIZE];
    if (!status_path(w, ready, name, ".ready") || !status_path(w, done, name, ".done") ||
        snprintf(file, sizeof file, "%s/pg_wal/%s", w->data_dir, name) >= (int)sizeof file)
        return false;
    const char *now = status == WAL_STATUS_DONE ? done : ready,
               *other = status == WAL_STATUS_DONE ? ready : done;
    if (status == WAL_STATUS_NONE)
        return (unlink(done) == 0 || errno == ENOENT) && (unlink(ready) == 0 || errno == ENOENT);
    if (rename(other, now) != 0 && !make_empty(w, now))
        return false;
    /* If PostgreSQL has removed the WAL file meanwhile, it would never remove this status file. */
    return access(file, F_OK) == 0 || unlink(now) == 0 || errno == ENOENT;
}

/* ---- searching pg_wal ---------------------------------------------------------------------------------- */

bool wal_next(struct listing *files, const char *suffix, struct wal_file *file)
{
    for (const char *entry; (entry = listing_next(files));) {
        const char *rest = wal_file_parse_start(file, entry);

        if (rest && strcmp(rest, suffix) == 0)
            return true;
    }
    return false;
}

/* Visits the WAL files that have `suffix` after their names. */
static bool visit_files(const struct wal_folder *w, const char *suffix,
                        void (*visit)(void *arg, const struct wal_file *file), void *arg)
{
    struct listing files = listing_open(w->data_dir, "pg_wal");
    if (files.fd < 0)
        return false;

    for (struct wal_file file; wal_next(&files, suffix, &file);)
        visit(arg, &file);
    return listing_close(&files);
}

bool wal_each(const struct wal_folder *w, void (*visit)(void *arg, const struct wal_file *file), void *arg)
{
    return visit_files(w, "", visit, arg);
}

bool wal_each_parked(const struct wal_folder *w, void (*visit)(void *arg, const struct wal_file *file),
                     void *arg)
{
    return visit_files(w, WAL_PARKED, visit, arg);
}

bool wal_set_parked(const struct wal_folder *w, const char *name, bool is_parked)
{
    char plain[FILE_PATH_SIZE + 64], parked[sizeof plain + sizeof WAL_PARKED];

    snprintf(plain, sizeof plain, "%s/pg_wal/%s", w->data_dir, name);
    snprintf(parked, sizeof parked, "%s" WAL_PARKED, plain);
    return (is_parked ? rename(plain, parked) : rename(parked, plain)) == 0;
}

bool wal_unpark_all(const struct wal_folder *w)
{
    int error = 0;
    struct wal_file file;
    struct listing files = listing_open(w->data_dir, "pg_wal");

    while (wal_next(&files, WAL_PARKED, &file))
        if (!wal_set_parked(w, file.name, false) && errno != ENOENT)
            error = errno;
    if (!listing_close(&files))
        return errno == ENOENT;

    errno = error;
    return error == 0;
}

enum { SURVEY_MAX = 1 << 17 };

uint64_t wal_find_first(const struct wal_folder *wal, uint64_t end, uint32_t segment_bytes)
{
    uint8_t present[SURVEY_MAX / 8] = {0}; /* a bit for each segment before `end`, the newest first */
    uint64_t end_number = wal_number(end, segment_bytes), n = 0;
    struct listing files = listing_open(wal->data_dir, "pg_wal");

    for (struct wal_file file; wal_next(&files, "", &file);) {
        uint64_t back = end_number - 1 - wal_number(file.place, segment_bytes);
        if (!file.history && back < SURVEY_MAX)
            present[back / 8] |= (uint8_t)(1 << back % 8);
    }
    listing_abandon(&files);

    while (n < SURVEY_MAX && present[n / 8] >> n % 8 & 1)
        n++;
    return wal_place_of(end_number - n, segment_bytes);
}

static bool describes_clone(int wal, const char *history_file)
{
    char text[1024];
    return file_tree_read_start_at(wal, history_file, text, sizeof text) > 0 &&
           strstr(text, "\nLABEL: " WAL_CLONE_LABEL "\n") != NULL;
}

uint64_t wal_last_backup(const struct wal_folder *w)
{
    uint64_t last = 0;
    struct wal_file file;
    struct listing files = listing_open(w->data_dir, "pg_wal");
    for (const char *name; (name = listing_next(&files));) {
        const char *rest = wal_file_parse_start(&file, name); /* SEGMENT.OFFSET.backup */

        if (rest && strstr(rest, ".backup") && file.place > last && !describes_clone(files.fd, name))
            last = file.place;
    }
    listing_abandon(&files);
    return last;
}

uint32_t wal_waiting(const struct wal_folder *w, int64_t *since)
{
    uint32_t n = 0;
    struct listing files = listing_open(w->data_dir, "pg_wal/archive_status");
    *since = 0;
    for (const char *name; (name = listing_next(&files));) {
        struct stat s;
        size_t length = strlen(name);
        if (length < 6 || strcmp(name + length - 6, ".ready") != 0 ||
            fstatat(files.fd, name, &s, AT_SYMLINK_NOFOLLOW) != 0)
            continue;
        n++;
        if (*since == 0 || s.st_mtim.tv_sec < *since)
            *since = s.st_mtim.tv_sec;
    }
    if (!listing_close(&files))
        *since = -1;
    return n;
}
