/* pg_disk_test.c: see pg_disk_test.h. */
#include "node/pg/health/pg_disk_test.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/system/disk_health.h"
#include "node/fence/fence_page.h"

enum { DISK_WAL, DISK_DATA, FREE_BYTES = 64 * 1024 * 1024 };
enum { SLOW_MS = 50, REST_FACTOR = 5 };

/* Base backups, pg_rewind and pg_checksums skip files whose names begin like this. */
static const char FILE_NAME[] = "pgsql_tmp.pgmesh_disk_test";

bool pg_disk_test_is_full(const char *data_dir)
{
    char path[PATH_MAX];
    struct statvfs space;
    snprintf(path, sizeof path, "%s/pg_wal", data_dir);
    return statvfs(path, &space) == 0 && (uint64_t)space.f_bavail * space.f_frsize < FREE_BYTES;
}

void pg_disk_test_init(struct pg_disk_test *t, const char *data_dir)
{
    *t = (struct pg_disk_test){.data_dir = data_dir, .files = {-1, -1}};
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->changed, NULL);
}

void pg_disk_test_destroy(struct pg_disk_test *t)
{
    pthread_cond_destroy(&t->changed);
    pthread_mutex_destroy(&t->lock);
}

/* ---- the testing thread ---------------------------------------------------------------------------------- */

static void find_path(char path[static PATH_MAX], const struct pg_disk_test *t, int disk, const char *name)
{
    snprintf(path, PATH_MAX, "%s%s/%s", t->data_dir, disk == DISK_WAL ? "/pg_wal" : "", name);
}

static void close_file(struct pg_disk_test *t, int disk)
{
    char path[PATH_MAX];
    if (t->files[disk] < 0)
        return;
    close(t->files[disk]);
    t->files[disk] = -1;

    find_path(path, t, disk, FILE_NAME);
    if (t->has_name[disk])
        unlink(path);
}

/* Returns 0 or an error number.  There is no file, and no error, if there is nothing to test: the data directory may be
 * on the WAL's file system, and a stopped server's directory may be missing. */
static int open_file(struct pg_disk_test *t, int disk, bool is_stopped)
{
    char path[PATH_MAX];
    struct stat directory;
    find_path(path, t, disk, "");
    if (stat(path, &directory) != 0)
        return is_stopped && errno == ENOENT ? 0 : errno;

    pthread_mutex_lock(&t->lock);
    bool is_covered = disk == DISK_DATA && directory.st_dev == t->results[DISK_WAL].device;
    t->results[disk].device = is_covered ? 0 : directory.st_dev;
    pthread_mutex_unlock(&t->lock);
    if (is_covered)
        return 0;

    t->files[disk] = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (t->files[disk] < 0 && is_stopped && errno == ENOENT)
        return 0;
    t->has_name[disk] = t->files[disk] < 0 && errno == EOPNOTSUPP;
    if (t->has_name[disk]) {
        /* A stopped server's directory can be replaced at any moment, and a stray file would be in the way. */
        if (is_stopped)
            return 0;
        find_path(path, t, disk, FILE_NAME);
        t->files[disk] = open(path, O_CREAT | O_WRONLY | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
    return t->files[disk] >= 0 ? 0 : errno;
}

/* Returns 0 or an error number.  While the server runs, the file stays open, because overwriting a block costs the file
 * system's journal nothing, whereas a new file would force a commit each time. */
static int write_and_flush(struct pg_disk_test *t, int disk, bool is_stopped, bool *has_written)
{
    int error = t->files[disk] < 0 ? open_file(t, disk, is_stopped) : 0;
    if (t->files[disk] < 0)
        return error;

    error = disk_health_write_block(t->files[disk]);
    *has_written = error == 0;
    int lack = error == 0 ? disk_health_check_space(t->files[disk]) : 0;
    if (error != 0 || is_stopped)
        close_file(t, disk);
    return error != 0 ? error : lack;
}

/* The lock is held on entry and on return. */
static void test_disk(struct pg_disk_test *t, int disk)
{
    struct pg_disk_result *result = &t->results[disk];
    t->began = fence_now();
    result->is_tested = true;
    bool is_stopped = t->is_stopped, has_written = false;
    pthread_mutex_unlock(&t->lock);
    int error = write_and_flush(t, disk, is_stopped, &has_written);
    pthread_mutex_lock(&t->lock);
    result->is_tested = false;
    result->tests++;
    result->error = error;
    result->has_written = has_written;
    result->took_ms = span_to_ms(instant_elapsed_least(fence_now(), t->began));
}

/* A request that came during a slow test is dropped, because it would cancel the rest. */
static void note_duration(struct pg_disk_test *t)
{
    int64_t took_ms = t->results[DISK_WAL].took_ms + t->results[DISK_DATA].took_ms;
    t->usual_ms = took_ms < t->slow_ms ? took_ms : t->slow_ms;
    t->slow_ms = took_ms;
    t->ended = fence_now();
    t->is_requested = t->is_requested && t->usual_ms < SLOW_MS;
}

static void close_files(struct pg_disk_test *t)
{
    for (int disk = 0; disk < PG_WORK_DISKS; disk++)
        close_file(t, disk);
}

void pg_disk_test_serve(struct pg_disk_test *t)
{
    pthread_mutex_lock(&t->lock);
    while (!t->must_end) {
        if (t->must_release) {
            t->must_release = false;
            /* The rest goes on, because a primary on a slow disk is late again after each answer. */
            for (int disk = 0; disk < PG_WORK_DISKS; disk++)
                t->results[disk] = (struct pg_disk_result){.device = t->results[disk].device};
            /* Closing a file without a name frees its block, which may wait for the disk like a test. */
            t->began = fence_now();
            t->results[DISK_WAL].is_tested = true;
            pthread_mutex_unlock(&t->lock);
            close_files(t);
            pthread_mutex_lock(&t->lock);
            t->results[DISK_WAL].is_tested = false;
        } else if (t->is_requested) {
            t->is_requested = false;
            for (int disk = 0; disk < PG_WORK_DISKS; disk++)
                test_disk(t, disk);
            note_duration(t);
        } else {
            pthread_cond_wait(&t->changed, &t->lock);
        }
    }
    pthread_mutex_unlock(&t->lock);
    close_files(t);
}

/* ---- other threads --------------------------------------------------------------------------------------- */

static void give_order(struct pg_disk_test *t, bool *order)
{
    pthread_mutex_lock(&t->lock);
    t->is_requested = false;
    *order = true;
    pthread_mutex_unlock(&t->lock);
    pthread_cond_signal(&t->changed);
}

bool pg_disk_test_is_resting(struct pg_disk_test *t, int64_t most_ms, instant now)
{
    pthread_mutex_lock(&t->lock);
    int64_t rest_ms = REST_FACTOR * t->usual_ms < most_ms ? REST_FACTOR * t->usual_ms : most_ms;
    bool is_resting = t->usual_ms >= SLOW_MS && span_to_ms(instant_elapsed_most(now, t->ended)) < rest_ms;
    pthread_mutex_unlock(&t->lock);
    return is_resting;
}

void pg_disk_test_request(struct pg_disk_test *t, bool is_stopped)
{
    pthread_mutex_lock(&t->lock);
    t->is_stopped = is_stopped;
    pthread_mutex_unlock(&t->lock);
    give_order(t, &t->is_requested);
}

void pg_disk_test_release(struct pg_disk_test *t)
{
    give_order(t, &t->must_release);
}

void pg_disk_test_end(struct pg_disk_test *t)
{
    give_order(t, &t->must_end);
}

void pg_disk_test_discount(struct pg_disk_test *t, int64_t paused_ms, instant now)
{
    pthread_mutex_lock(&t->lock);
    t->began = instant_min(instant_add(t->began, span_ms(paused_ms)), now);
    for (int disk = 0; disk < PG_WORK_DISKS; disk++) {
        int64_t *took_ms = &t->results[disk].took_ms;
        *took_ms = *took_ms > paused_ms ? *took_ms - paused_ms : 0;
    }
    pthread_mutex_unlock(&t->lock);
}

uint32_t pg_disk_test_measure_ms(struct pg_disk_test *t, instant now)
{
    int64_t most_ms = 0;
    pthread_mutex_lock(&t->lock);
    for (int disk = 0; disk < PG_WORK_DISKS; disk++) {
        const struct pg_disk_result *result = &t->results[disk];
        int64_t took_ms = disk_health_is_failure(result->error) ? PG_DISK_TEST_FAILED_MS : result->took_ms;
        int64_t waited_ms = result->is_tested ? span_to_ms(instant_elapsed_least(now, t->began)) : 0;
        most_ms = took_ms > most_ms ? took_ms : most_ms;
        most_ms = waited_ms > most_ms ? waited_ms : most_ms;
    }
    pthread_mutex_unlock(&t->lock);
    return most_ms < PG_DISK_TEST_FAILED_MS ? (uint32_t)most_ms : PG_DISK_TEST_FAILED_MS;
}

dev_t pg_disk_test_describe(struct pg_disk_test *t, int disk, instant now, struct pg_work_disk *out)
{
    pthread_mutex_lock(&t->lock);
    struct pg_disk_result result = t->results[disk];
    int64_t waited_ms = result.is_tested ? span_to_ms(instant_elapsed_least(now, t->began)) : 0;
    pthread_mutex_unlock(&t->lock);

    *out = (struct pg_work_disk){.tests = result.tests,
                                 .is_tested = result.is_tested,
                                 .has_failed = disk_health_is_failure(result.error),
                                 .error = result.error,
                                 .has_written = result.has_written,
                                 .waited_ms = waited_ms};
    return result.device;
}
