#include "node/pg/wal/pg_wal_write.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/server/pg_wal_status.h"
#include "policy/wal_name.h"

enum { WRITE_FLAGS = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK };

static bool write_at(int fd, uint32_t segment_bytes, struct wal_bytes wal)
{
    return lseek(fd, (off_t)(wal.from % segment_bytes), SEEK_SET) >= 0 &&
           file_write_all(fd, wal.bytes, wal.to - wal.from) && fdatasync(fd) == 0;
}

/* A new segment gets its name last.  PostgreSQL refuses a short file, and an empty one would hide the parent
 * timeline's copy of the segment. */
static bool create_segment(const char *data_dir, const char *path, uint32_t segment_bytes,
                           struct wal_bytes wal)
{
    char temporary[PATH_MAX];

    /* A file left by a crash can be a second name of a segment, so it must not be reused. */
    snprintf(temporary, sizeof temporary, "%s/pg_wal/pgmesh-catchup.tmp", data_dir);
    unlink(temporary);

    int fd = open(temporary, WRITE_FLAGS | O_CREAT | O_EXCL, 0600);
    if (fd >= 0)
        errno = posix_fallocate(fd, 0, segment_bytes);
    bool is_made = fd >= 0 && errno == 0 && write_at(fd, segment_bytes, wal) && link(temporary, path) == 0;
    int cause = errno;

    unlink(temporary);
    file_close(fd);
    errno = cause;
    return is_made && file_tree_sync_parent(path);
}

static bool write_segment(const char *data_dir, uint32_t segment_bytes, struct wal_bytes wal,
                          struct problem *err)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/pg_wal/%s", data_dir,
             wal_file_at(wal.timeline, wal.from, segment_bytes).name);

    int fd = open(path, WRITE_FLAGS);
    bool is_written = fd >= 0 ? write_at(fd, segment_bytes, wal)
                              : errno == ENOENT && create_segment(data_dir, path, segment_bytes, wal);

    file_close(fd);
    return is_written || problem_fact(err, "could not write \"%s\": %s", path, strerror(errno));
}

bool wal_write_segments(const char *data_dir, uint32_t segment_bytes, struct wal_bytes wal,
                        struct problem *err)
{
    while (wal.from < wal.to) {
        struct wal_bytes part = wal;
        lsn_t segment_end = wal.from - wal.from % segment_bytes + segment_bytes;

        if (part.to > segment_end)
            part.to = segment_end;
        if (!write_segment(data_dir, segment_bytes, part, err))
            return false;

        wal.bytes += part.to - part.from;
        wal.from = part.to;
    }
    return true;
}

static const char *name_history(char path[static PATH_MAX], const char *data_dir, uint32_t timeline)
{
    snprintf(path, PATH_MAX, "%s/pg_wal/%s", data_dir, wal_file_history(timeline).name);
    return path;
}

bool wal_write_placeholders(const char *data_dir, uint32_t after, uint32_t before, struct problem *err)
{
    char path[PATH_MAX];

    for (uint32_t timeline = after + 1; timeline < before; timeline++)
        if (faccessat(AT_FDCWD, name_history(path, data_dir, timeline), F_OK, AT_EACCESS) != 0 &&
            !file_replace(path, WAL_FILLER_TEXT, strlen(WAL_FILLER_TEXT), 0600, err))
            return false;
    return true;
}

bool wal_write_history(const char *data_dir, uint32_t timeline, uint32_t parent, lsn_t fork,
                       struct problem *err)
{
    char path[PATH_MAX], *text;

    char *ancestors =
        file_read(name_history(path, data_dir, parent), FILE_ANYBODYS, FILE_TEXT_MAX, NULL, err);
    if (!ancestors && errno != ENOENT)
        return false;

    int n = asprintf(&text, "%s%s%u\t%X/%X\tno recovery target specified\n", ancestors ? ancestors : "",
                     ancestors ? "\n" : "", parent, LSN_ARGS(fork));
    free(ancestors);
    if (n < 0)
        return problem_fact(err, "out of memory");

    bool is_written = wal_write_placeholders(data_dir, parent, timeline, err) &&
                      file_replace(name_history(path, data_dir, timeline), text, (size_t)n, 0600, err);
    free(text);
    return is_written;
}
