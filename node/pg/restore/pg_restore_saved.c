#include "node/pg/restore/pg_restore_saved.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/wal_log/wal_saved.h"
#include "node/pg/restore/pg_restore_archive.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/wal/pg_wal_write.h"

enum { SYSTEM_ID_OFFSET = 24 }; /* in a segment's first page */

/* The file's header.  Only the worker thread uses it. */
static struct wal_saved saved;

static bool fail(struct pg_restore_job *r, const struct problem *why)
{
    snprintf(r->why, sizeof r->why, "restore_wal: %.240s", why->fact);
    return false;
}

static int open_file(const char *path, struct problem *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0)
        problem_fact(err, "could not open \"%s\": %s", path, strerror(errno));
    else if (wal_saved_read_header(fd, &saved, err))
        return fd;

    file_close(fd);
    return -1;
}

bool pg_restore_saved_check_file(struct pg_restore_job *r)
{
    struct problem why = {0};

    if (!r->saved_wal)
        return true;

    int fd = open_file(r->saved_wal, &why);
    file_close(fd);
    return fd >= 0 || fail(r, &why);
}

/* PostgreSQL marks a file as done if it finds it in the archive, so none is archived twice. */
static bool set_status(const struct pg_restore_job *r, const char *name, enum wal_status status,
                       struct problem *err)
{
    const struct wal_folder wal = {.data_dir = r->copy.fresh, .uid = (uid_t)-1};

    return wal_status_set(&wal, name, status) ||
           problem_fact(err, "could not write to pg_wal/archive_status: %s", strerror(errno));
}

static bool write_histories(const struct pg_restore_job *r, const struct pg_control *backup,
                            struct problem *err)
{
    for (uint32_t i = 1; i < saved.n; i++) {
        if (!wal_write_history(r->copy.fresh, saved.timelines[i], saved.timelines[i - 1], saved.begins[i],
                               err) ||
            !set_status(r, wal_file_history(saved.timelines[i]).name, WAL_STATUS_READY, err))
            return false;
    }
    return wal_write_placeholders(r->copy.fresh, backup->timeline, saved.timelines[0], err);
}

static bool write_segment(const struct pg_restore_job *r, const struct pg_control *backup,
                          struct wal_bytes wal, struct problem *err)
{
    const struct wal_file file = wal_file_at(wal.timeline, wal.from, backup->segment_bytes);
    bool is_complete = wal.to - wal.from == backup->segment_bytes;

    if (memcmp(wal.bytes + SYSTEM_ID_OFFSET, &backup->system_id, sizeof backup->system_id) != 0)
        return problem_fact(err, "the WAL and the base backup belong to different database systems");

    hand_progress(r->h, PG_GOAL_RUNNING, "adding the WAL of restore_wal: %s", file.name);
    return wal_write_segments(r->copy.fresh, backup->segment_bytes, wal, err) &&
           set_status(r, file.name, is_complete ? WAL_STATUS_READY : WAL_STATUS_DONE, err);
}

/* A segment whose beginning is not in the file must come from the archive. */
static bool write_segments(const struct pg_restore_job *r, const struct pg_control *backup, int fd,
                           struct problem *err)
{
    const lsn_t size = backup->segment_bytes;
    struct wal_timeline history[WAL_SAVED_TIMELINES_MAX] = {0};
    uint8_t *bytes = calloc(1, size);
    bool is_written = true;

    if (!bytes)
        return problem_fact(err, "out of memory");

    for (uint32_t i = 0; i < saved.n; i++)
        history[i] = (struct wal_timeline){saved.timelines[i], saved.begins[i]};

    for (lsn_t from = (saved.begins[0] + size - 1) / size * size; is_written && from < saved.end;
         from += size) {
        lsn_t to = from + size < saved.end ? from + size : saved.end;
        uint32_t timeline = wal_history_choose_file(history, (int)saved.n, from, backup->segment_bytes);
        const struct wal_bytes wal = {timeline, from, to, bytes};

        if (hand_ends(r->h))
            is_written = problem_fact(err, "the member is stopping");
        else
            is_written =
                wal_saved_read(fd, &saved, from, to, bytes, err) && write_segment(r, backup, wal, err);
    }
    free(bytes);
    return is_written;
}

static bool copy_history(struct pg_restore_job *r, uint32_t timeline)
{
    const struct wal_file file = wal_file_history(timeline);
    char path[FILE_PATH_SIZE], *text;

    if (!pg_restore_archive_open(r) || pg_restore_archive_read_history(r, timeline, &text) != ARCHIVE_PRESENT)
        return false;

    hand_files_as_postgres(r->h, true);
    bool is_copied = hand_path(path, r->copy.fresh, "pg_wal/%s", file.name) &&
                     file_replace(path, text, strlen(text), 0600, NULL) &&
                     set_status(r, file.name, WAL_STATUS_DONE, NULL);
    hand_files_as_postgres(r->h, false);
    free(text);
    return is_copied;
}

static bool add_file(struct pg_restore_job *r, int fd, struct problem *err)
{
    struct pg_control backup;
    const uint32_t first = saved.timelines[0];

    if (!pg_process_control_of(r->h, r->copy.fresh, &backup, err))
        return false;

    /* Each history file repeats its parent's. */
    if (first > 1 && !copy_history(r, first) && first > backup.timeline)
        return problem_fact(err, "could not fetch %s from the archive", wal_file_history(first).name);

    hand_files_as_postgres(r->h, true);
    bool is_added = write_segments(r, &backup, fd, err) && write_histories(r, &backup, err);
    hand_files_as_postgres(r->h, false);
    return is_added;
}

bool pg_restore_saved_add(struct pg_restore_job *r)
{
    struct problem why = {0};

    if (!r->saved_wal)
        return true;

    int fd = open_file(r->saved_wal, &why);
    bool is_added = fd >= 0 && add_file(r, fd, &why);

    file_close(fd);
    r->keeps_wal = true;
    return is_added || fail(r, &why);
}

uint32_t pg_restore_saved_find_timeline(const struct pg_restore_job *r)
{
    return r->saved_wal ? wal_saved_find_timeline(&saved, saved.end) : 0;
}

bool pg_restore_saved_check_end(struct pg_restore_job *r, uint32_t timeline)
{
    struct problem why = {0};

    if (!r->saved_wal || r->to[0])
        return true;

    uint32_t last = pg_restore_saved_find_timeline(r);
    lsn_t fork = wal_reader_find_fork(r->copy.fresh, timeline);

    if (fork < saved.end)
        problem_fact(
            &why,
            "the replay ended at %X/%X, but the file has WAL from %X/%X to %X/%X on timeline %u: WAL is missing or damaged",
            LSN_ARGS(fork), LSN_ARGS(saved.begins[0]), LSN_ARGS(saved.end), last);
    else if (timeline == last || wal_reader_is_abandoned(r->copy.fresh, timeline, last, saved.end))
        problem_fact(
            &why, "the replay followed another history than the file's, which ends at %X/%X on timeline %u",
            LSN_ARGS(saved.end), last);
    return !why.fact[0] || fail(r, &why);
}
