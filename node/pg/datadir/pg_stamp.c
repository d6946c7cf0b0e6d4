#include "node/pg/datadir/pg_stamp.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_remove.h"
#include "policy/wal_name.h"

#define STAMP "pg_wal/" PG_STAMP_FILE
#define NOTE  "hand.stamp"

enum { FIELDS = 4, FIELD_SIZE = 17, TEXT_BYTES = FIELDS * FIELD_SIZE };

/* The content of pg_wal/pgmesh.stamp and of its copy in state_dir.  It has a fixed size, so that an update is one
 * write to one sector and needs no free space. */
struct stamp {
    uint64_t dir, count, birth, running;
};

/* Returns false on an I/O error.  A missing or garbled file reads as zeros. */
static bool read_stamp(const char *path, struct stamp *out)
{
    char text[TEXT_BYTES + 1] = "";
    *out = (struct stamp){0};
    ssize_t n = file_tree_read_start_at(AT_FDCWD, path, text, sizeof text);
    uint64_t *const fields[FIELDS] = {&out->dir, &out->count, &out->birth, &out->running};
    if (n != TEXT_BYTES)
        return n >= 0 || errno == ENOENT;
    for (size_t i = 0; i < FIELDS; i++)
        *fields[i] = strtoull(text + i * FIELD_SIZE, NULL, 16);
    return true;
}

static bool write_stamp(const char *path, const struct stamp *s)
{
    char text[TEXT_BYTES + 1];
    struct stat st;
    snprintf(text, sizeof text, "%016" PRIx64 " %016" PRIx64 " %016" PRIx64 " %016" PRIx64 "\n", s->dir,
             s->count, s->birth, s->running);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd < 0)
        return false;
    bool ok = fstat(fd, &st) == 0 && write(fd, text, TEXT_BYTES) == TEXT_BYTES && fdatasync(fd) == 0;
    close(fd);
    return ok && ((st.st_size > 0 && s->count > 1) || file_tree_sync_parent(path));
}

static bool has_data(const struct hand *h)
{
    if (access(hand_data_file(h, "global/pg_control").path, F_OK) < 0)
        return false;
    /* An empty pg_wal may be the mount point of a missing volume, but a restored backup has no WAL either. */
    bool found = access(hand_data_file(h, "backup_label").path, F_OK) == 0;
    struct wal_file file;
    struct listing wal = listing_open(h->config->data_dir, "pg_wal");
    for (const char *name; !found && (name = listing_next(&wal));)
        found = wal_file_parse_start(&file, name) && !file.history;
    return listing_close(&wal) && found;
}

struct pg_stamp_finding pg_stamp_check(const struct hand *h)
{
    char path[FILE_PATH_SIZE];
    struct stamp noted, found;
    if (!hand_path(path, h->config->state_dir, NOTE) || !read_stamp(path, &noted))
        return (struct pg_stamp_finding){.unknown = true};
    struct pg_stamp_finding f = {.dir = noted.dir, .running = noted.running != 0};
    /* has_data() is called again below, because a volume may be mounted or unmounted while the stamp is
     * read. */
    f.unknown = !has_data(h) || !hand_path(path, h->config->data_dir, STAMP) || !read_stamp(path, &found);
    if (f.unknown || noted.dir == 0)
        return f;
    uint64_t birth = (uint64_t)pg_remove_read_birth(path);
    bool copied = noted.running && noted.birth != 0 && birth != 0 && birth != noted.birth;
    if (found.dir != noted.dir || found.count < noted.count || copied) {
        f.stale = has_data(h);
        f.unknown = !f.stale;
    }
    return f;
}

bool pg_stamp_write(const struct hand *h, dir_id dir, bool running)
{
    char note[FILE_PATH_SIZE], path[FILE_PATH_SIZE];
    struct stamp noted, found;
    if (!hand_path(note, h->config->state_dir, NOTE) || !hand_path(path, h->config->data_dir, STAMP) ||
        !read_stamp(note, &noted) || !read_stamp(path, &found))
        return false;
    /* A crash between the two writes leaves the directory's counter ahead of the one in state_dir, so continue
     * from the higher one. */
    uint64_t count = found.dir == dir && found.count > noted.count ? found.count : noted.count;
    struct stamp next = {.dir = dir, .count = count + 1, .running = running};
    hand_files_as_postgres(h, true);
    bool ok = write_stamp(path, &next) && (noted.dir == dir || file_tree_sync_parent(path));
    hand_files_as_postgres(h, false);
    next.birth = (uint64_t)pg_remove_read_birth(path);
    return ok && write_stamp(note, &next);
}
