#include "node/pg/server/pg_wal_status.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/listing.h"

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

/* Visits the WAL files that have `suffix` after their names. */
static bool visit_files(const struct wal_folder *w, const char *suffix,
                        void (*visit)(void *arg, const struct wal_file *file), void *arg)
{
    struct listing files = listing_open(w->data_dir, "pg_wal");
    if (files.fd < 0)
        return false;

    for (const char *entry; (entry = listing_next(&files));) {
        struct wal_file file;
        const char *rest = wal_file_parse_start(&file, entry);

        if (rest && strcmp(rest, suffix) == 0)
            visit(arg, &file);
    }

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

struct unparking {
    const struct wal_folder *folder;
    int error;
};

static void unpark_file(void *arg, const struct wal_file *file)
{
    struct unparking *u = arg;

    if (!wal_set_parked(u->folder, file->name, false) && errno != ENOENT)
        u->error = errno;
}

bool wal_unpark_all(const struct wal_folder *w)
{
    struct unparking u = {.folder = w};

    if (!wal_each_parked(w, unpark_file, &u))
        return errno == ENOENT;

    errno = u.error;
    return u.error == 0;
}

enum { SURVEY_MAX = 1 << 17 };

/* The segments before number `end` that are in pg_wal, as one bit for each, the newest first. */
struct survey {
    uint64_t end;
    uint32_t segment_bytes;
    uint8_t present[SURVEY_MAX / 8];
};

static void survey_file(void *arg, const struct wal_file *f)
{
    struct survey *s = arg;
    uint64_t back = s->end - 1 - wal_number(f->place, s->segment_bytes);

    if (!f->history && back < SURVEY_MAX)
        s->present[back / 8] |= (uint8_t)(1 << back % 8);
}

uint64_t wal_find_first(const struct wal_folder *wal, uint64_t end, uint32_t segment_bytes)
{
    struct survey s = {.end = wal_number(end, segment_bytes), .segment_bytes = segment_bytes};
    uint64_t n = 0;

    wal_each(wal, survey_file, &s);
    while (n < SURVEY_MAX && s.present[n / 8] >> n % 8 & 1)
        n++;
    return wal_place_of(s.end - n, segment_bytes);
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
