#include "node/pg/health/pg_cancel_log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"

enum {
    CHUNK_BYTES = 32 * 1024,
    /* The status probe reads the log, and a large one must not keep it from its other work. */
    CHUNKS_PER_TURN = 512,
    /* A new count is saved without this delay.  Other progress only spares the next agent some reading. */
    SAVE_EVERY_MS = 30000
};

static const char OFFSETS[] = "log.offsets";

/* ---- one file ----------------------------------------------------------------------------------------------- */

/* Counts the warnings in the unread part of a log, reading at most CHUNKS_PER_TURN chunks.  Returns false if it did
 * not reach the end of the file. */
static bool read_on(struct pg_cancel_log *log, struct pg_followed_log *f)
{
    char text[PG_CANCEL_LONGEST + CHUNK_BYTES];
    for (int chunk = 0; chunk < CHUNKS_PER_TURN; chunk++) {
        /* Reread the last bytes of the previous chunk.  If they have changed, the file was truncated and rewritten,
         * so start again from its beginning. */
        ssize_t n = pread(f->fd, text, sizeof text, f->offset - (off_t)f->n_tail);
        if (n < 0)
            return false;
        if ((size_t)n < f->n_tail || memcmp(text, f->tail, f->n_tail) != 0) {
            f->offset = 0;
            f->n_tail = 0;
            continue;
        }
        if ((size_t)n == f->n_tail)
            return true;

        log->count += pg_cancel_count(text, (size_t)n, f->n_tail);
        log->held += pg_cancel_count_held(text, (size_t)n, f->n_tail);
        log->unsaved = true;

        f->offset += n - (off_t)f->n_tail;
        f->n_tail = n < PG_CANCEL_LONGEST ? (size_t)n : PG_CANCEL_LONGEST;
        memcpy(f->tail, text + n - f->n_tail, f->n_tail);
    }
    return false;
}

static void close_file(struct pg_followed_log *f)
{
    file_close(f->fd);
    *f = (struct pg_followed_log){.fd = -1};
}

/* Opens a log file.  The postgres user controls the path of the logging collector's file, so we open that file with
 * that user's permissions rather than root's. */
static bool open_file(struct hand *h, struct pg_followed_log *f, const char *path, bool collected)
{
    struct stat st;
    hand_files_as_postgres(h, collected);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool missing = fd < 0 && errno == ENOENT;
    hand_files_as_postgres(h, false);
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        file_close(fd);
        return missing && !collected; /* postgresql.log is missing until the server's first start. */
    }
    *f = (struct pg_followed_log){.fd = fd, .inode = st.st_ino};
    snprintf(f->path, sizeof f->path, "%s", path);
    return true;
}

static void seek_file(struct pg_followed_log *f, off_t offset)
{
    size_t n = offset < PG_CANCEL_LONGEST ? (size_t)offset : PG_CANCEL_LONGEST;
    if (f->fd >= 0 && pread(f->fd, f->tail, n, offset - (off_t)n) == (ssize_t)n) {
        f->offset = offset;
        f->n_tail = n;
    }
}

/* Reads the open file to its end, and then moves to the file at `path` if the log was rotated.  `path` is "" if no log
 * is being written.  Returns false if some of the log could not be read. */
static bool follow(struct hand *h, struct pg_cancel_log *log, struct pg_followed_log *f, const char *path)
{
    struct stat st;
    bool rotated = path[0] && (f->fd < 0 || (stat(path, &st) == 0 && st.st_ino != f->inode));
    if (f->fd >= 0 && !read_on(log, f))
        return false;
    if (!rotated)
        return true;
    close_file(f);
    return open_file(h, f, path, f == &log->collected) && (f->fd < 0 || read_on(log, f));
}

/* Finds the collector's current file.  Each line of current_logfiles is "FORMAT PATH", and every format gets
 * every message, so the first line is enough. */
static void find_collected(struct hand *h, char path[static FILE_PATH_SIZE])
{
    char line[FILE_PATH_SIZE];
    file_tree_read_start_at(AT_FDCWD, hand_data_file(h, "current_logfiles").path, line, sizeof line);
    line[strcspn(line, "\n")] = '\0';
    const char *name = strchr(line, ' ');
    if (!name || !file_path(path, h->config->data_dir, name + 1))
        path[0] = '\0';
}

/* ---- across restarts of the agent ----------------------------------------------------------------------------- */

/* Saves how far the logs have been read.  The file is not flushed, so some warnings may be counted twice
 * after a power failure, which errs on the safe side. */
static void save_offsets(struct hand *h, struct pg_cancel_log *log)
{
    char text[FILE_PATH_SIZE + 96];
    int n = snprintf(text, sizeof text, "%" PRIu64 " %jd\n%" PRIu64 " %jd %s\n", log->own.inode,
                     (intmax_t)log->own.offset, log->collected.inode, (intmax_t)log->collected.offset,
                     log->collected.path);

    log->saved = fence_now();
    log->saved_count = log->count;
    log->unsaved = !file_replace_at_once(hand_state_file(h, OFFSETS).path, text, (size_t)n, 0600, NULL);
}

/* Reads "INODE OFFSET" and returns what follows. */
static char *read_place(char *text, uint64_t *inode, off_t *offset)
{
    *inode = strtoull(text, &text, 10);
    *offset = (off_t)strtoll(text, &text, 10);
    return text + (*text == ' ');
}

void pg_cancel_log_open(struct hand *h, struct pg_cancel_log *log)
{
    char path[FILE_PATH_SIZE];
    uint64_t inode;
    off_t offset;
    *log = (struct pg_cancel_log){.own.fd = -1, .collected.fd = -1};
    open_file(h, &log->own, hand_state_file(h, "postgresql.log").path, false);

    char *saved =
        file_read(hand_state_file(h, OFFSETS).path, FILE_TEXT | FILE_ITSELF, FILE_TEXT_MAX, NULL, NULL);
    /* Without saved offsets, skip the existing log and count only what is written from now on. */
    if (!saved) {
        find_collected(h, path);
        if (path[0])
            open_file(h, &log->collected, path, true);
        if (log->own.fd >= 0)
            seek_file(&log->own, lseek(log->own.fd, 0, SEEK_END));
        if (log->collected.fd >= 0)
            seek_file(&log->collected, lseek(log->collected.fd, 0, SEEK_END));
        save_offsets(h, log);
        return;
    }

    char *rest = read_place(saved, &inode, &offset);
    if (inode == log->own.inode && offset > 0)
        seek_file(&log->own, offset);
    rest = read_place(rest, &inode, &offset);
    rest[strcspn(rest, "\n")] = '\0';
    if (rest[0] && open_file(h, &log->collected, rest, true) && inode == log->collected.inode && offset > 0)
        seek_file(&log->collected, offset);
    free(saved);
}

static bool may_save(const struct pg_cancel_log *log)
{
    return log->unsaved && (!log->taken || atomic_load(log->taken) == log->count);
}

static void save_if_due(struct hand *h, struct pg_cancel_log *log)
{
    if (may_save(log) && (log->count != log->saved_count || hand_ms_since(log->saved) >= SAVE_EVERY_MS))
        save_offsets(h, log);
}

void pg_cancel_log_read(struct hand *h, struct pg_cancel_log *log)
{
    char path[FILE_PATH_SIZE];
    save_if_due(h, log);
    bool whole = follow(h, log, &log->own, hand_state_file(h, "postgresql.log").path);
    find_collected(h, path);
    log->behind = !(follow(h, log, &log->collected, path) && whole);
    save_if_due(h, log);
}

void pg_cancel_log_close(struct hand *h, struct pg_cancel_log *log)
{
    if (may_save(log))
        save_offsets(h, log);
    close_file(&log->own);
    close_file(&log->collected);
}
