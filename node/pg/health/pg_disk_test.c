#include "node/pg/health/pg_disk_test.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"

enum { WAL, DATA }; /* the indexes of the disks */
enum { FREE_BYTES = 64 * 1024 * 1024 };
/* A disk that took SLOW_MS twice in a row rests, because PostgreSQL's flushes wait behind those of a test. */
enum { SLOW_MS = 50, REST_FACTOR = 5 };

/* Base backups, pg_rewind and pg_checksums skip files whose names begin like this. */
static const char FILE_NAME[] = "pgsql_tmp.pgmesh_disk_test";

bool pg_disk_test_check_space(const char *data_dir, bool *is_full)
{
    char path[PATH_MAX];
    struct statvfs space;
    snprintf(path, sizeof path, "%s/pg_wal", data_dir);

    bool exists = statvfs(path, &space) == 0;
    *is_full = exists && (uint64_t)space.f_bavail * space.f_frsize < FREE_BYTES;
    return exists || errno == ENOENT;
}

/* ---- in a child ------------------------------------------------------------------------------------------ */

static int test_file = -1;
static char test_path[PATH_MAX]; /* "" if the file has no name */

static void close_file(void)
{
    if (test_file < 0)
        return;
    close(test_file);
    test_file = -1;

    if (test_path[0] != '\0')
        unlink(test_path);
    test_path[0] = '\0';
}

/* Returns 0 or an error number. */
static int find_devices(const struct disk_order *order, struct disk_answer *answer)
{
    struct stat st;
    if (stat(order->data_dir, &st) == 0)
        answer->data_device = st.st_dev;
    if (stat(order->directory, &st) != 0)
        return errno;

    answer->device = st.st_dev;
    return 0;
}

/* Returns 0 or an error number, and may return 0 without a file. */
static int open_file(const struct disk_order *order)
{
    test_file = open(order->directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (test_file < 0 && errno == EOPNOTSUPP) {
        /* A stopped server's directory can be replaced at any moment, and a stray file would be in the way. */
        if (order->is_stopped)
            return 0;
        snprintf(test_path, sizeof test_path, "%s/%s", order->directory, FILE_NAME);
        test_file = open(test_path, O_CREAT | O_WRONLY | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
    return test_file >= 0 ? 0 : errno;
}

/* While the server runs, the file stays open, because overwriting a block costs the file system's journal nothing,
 * whereas a new file would force a commit each time. */
static void test_disk(const struct disk_order *order, struct disk_answer *answer)
{
    int error = test_file < 0 ? find_devices(order, answer) : 0;
    disk_tester_begin_step(answer);
    if (test_file < 0 && error == 0)
        error = open_file(order);
    if (test_file < 0) {
        /* A stopped server's directory may be missing. */
        answer->error = order->is_stopped && error == ENOENT ? 0 : error;
        return;
    }

    error = disk_health_write_block(test_file);
    answer->has_written = error == 0;
    answer->error = error == 0 ? disk_health_check_space(test_file) : error;
    if (error != 0 || order->is_stopped)
        close_file();
}

static const struct disk_test TESTS[PG_WORK_DISKS] = {[WAL] = {DISK_WAL, test_disk, close_file},
                                                      [DATA] = {DISK_DATA, test_disk, close_file}};

/* ---- in the agent ---------------------------------------------------------------------------------------- */

void pg_disk_test_close(struct pg_disk_test *t)
{
    for (int i = 0; i < PG_WORK_DISKS; i++)
        disk_tester_close(&t->disks[i].tester);
}

static void note_result(struct pg_tested_disk *disk, const struct disk_answer *answer)
{
    disk->result = (struct pg_disk_result){.tests = disk->result.tests + 1,
                                           .took_ms = answer->took_ms,
                                           .error = answer->error,
                                           .has_written = answer->has_written};
    disk->usual_ms = answer->took_ms < disk->slow_ms ? answer->took_ms : disk->slow_ms;
    disk->slow_ms = answer->took_ms;
    disk->ended = answer->at;
}

/* The WAL's child finds out whether the data directory is on another disk. */
static void note_devices(struct pg_disk_test *t, const struct disk_answer *answer)
{
    if (answer->device != 0)
        t->disks[WAL].device = answer->device;
    if (answer->data_device != 0)
        t->disks[DATA].device = answer->data_device == t->disks[WAL].device ? 0 : answer->data_device;
}

void pg_disk_test_collect(struct pg_disk_test *t)
{
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        struct pg_tested_disk *disk = &t->disks[i];
        struct disk_answer answer;

        while (disk_tester_receive(&disk->tester, &answer)) {
            if (i == WAL)
                note_devices(t, &answer);

            /* A rest outlasts a release, because a primary on a slow disk is late again after each answer. */
            if (answer.has_released)
                disk->result = (struct pg_disk_result){0};
            else if (answer.is_final)
                note_result(disk, &answer);
        }
    }
}

bool pg_disk_test_is_resting(const struct pg_disk_test *t, int64_t most_ms, instant now)
{
    for (const struct pg_tested_disk *disk = t->disks; disk < t->disks + PG_WORK_DISKS; disk++) {
        int64_t rest_ms = REST_FACTOR * disk->usual_ms < most_ms ? REST_FACTOR * disk->usual_ms : most_ms;
        if (disk->usual_ms >= SLOW_MS && span_to_ms(instant_elapsed_most(now, disk->ended)) < rest_ms)
            return true;
    }
    return false;
}

static int order_test(struct pg_disk_test *t, int i, bool is_stopped)
{
    struct disk_order order = {.is_stopped = is_stopped};
    snprintf(order.data_dir, sizeof order.data_dir, "%s", t->data_dir);
    snprintf(order.directory, sizeof order.directory, "%s%s", t->data_dir, i == WAL ? "/pg_wal" : "");
    return disk_tester_order(&t->disks[i].tester, &TESTS[i], &order);
}

void pg_disk_test_request(struct pg_disk_test *t, bool is_stopped)
{
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        struct pg_tested_disk *disk = &t->disks[i];

        /* A test may queue behind a release, but not behind another test. */
        if (disk->tester.pending > (disk->is_released ? 1 : 0))
            continue;
        disk->is_released = false;

        bool is_covered = i == DATA && disk->device == 0;
        int error = is_covered ? 0 : order_test(t, i, is_stopped);
        if (is_covered || error != 0)
            note_result(disk, &(struct disk_answer){.error = error});
    }
}

/* Closing a file without a name frees its block, which may wait for the disk like a test. */
void pg_disk_test_release(struct pg_disk_test *t)
{
    for (int i = 0; i < PG_WORK_DISKS; i++) {
        struct pg_tested_disk *disk = &t->disks[i];

        if (!disk->tester.is_connected)
            disk->result = (struct pg_disk_result){0};
        else if (!disk->is_released)
            disk_tester_order(&disk->tester, &TESTS[i], &(struct disk_order){.must_release = true});
        disk->is_released = true;
    }
}

void pg_disk_test_discount(struct pg_disk_test *t, int64_t paused_ms, instant now)
{
    for (struct pg_tested_disk *disk = t->disks; disk < t->disks + PG_WORK_DISKS; disk++) {
        disk_tester_discount(&disk->tester, paused_ms, now);
        disk->result.took_ms = disk->result.took_ms > paused_ms ? disk->result.took_ms - paused_ms : 0;
    }
}

uint32_t pg_disk_test_measure_ms(const struct pg_disk_test *t, instant now)
{
    int64_t most_ms = 0;
    for (const struct pg_tested_disk *disk = t->disks; disk < t->disks + PG_WORK_DISKS; disk++) {
        const struct pg_disk_result *result = &disk->result;
        int64_t took_ms = disk_health_is_failure(result->error) ? PG_DISK_TEST_FAILED_MS : result->took_ms;
        int64_t waited_ms = disk_tester_measure_wait(&disk->tester, now);
        most_ms = took_ms > most_ms ? took_ms : most_ms;
        most_ms = waited_ms > most_ms ? waited_ms : most_ms;
    }
    return most_ms < PG_DISK_TEST_FAILED_MS ? (uint32_t)most_ms : PG_DISK_TEST_FAILED_MS;
}

dev_t pg_disk_test_describe(const struct pg_disk_test *t, int disk, instant now, struct pg_work_disk *out)
{
    const struct pg_tested_disk *tested = &t->disks[disk];

    *out = (struct pg_work_disk){.tests = tested->result.tests,
                                 .is_tested = tested->tester.pending > 0,
                                 .has_failed = disk_health_is_failure(tested->result.error),
                                 .error = tested->result.error,
                                 .has_written = tested->result.has_written,
                                 .waited_ms = disk_tester_measure_wait(&tested->tester, now)};
    return tested->device;
}

/* ---- tablespaces ---- */

enum {
    CALM_EVERY_MS = 10000,
    /* A tablespace that has failed or was late in the last RECENT_TICKS is tested this often. */
    ALERT_EVERY_MS = 1000,
    RECENT_TICKS = 3,
    DEVICES_MAX = 64
};

struct devices {
    int n;
    dev_t of[DEVICES_MAX];
};

/* Returns false if the device was in the set already. */
static bool add_device(struct devices *set, dev_t device)
{
    for (int i = 0; i < set->n; i++)
        if (set->of[i] == device)
            return false;

    if (set->n < DEVICES_MAX)
        set->of[set->n++] = device;
    return true;
}

/* A file that stayed behind would be in the way of a clone, so it keeps no name. */
static int create_file(int directory)
{
    int fd = openat(directory, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP)
        return fd;

    fd = openat(directory, FILE_NAME, O_CREAT | O_WRONLY | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0)
        unlinkat(directory, FILE_NAME, 0);
    return fd;
}

/* Returns 0 or an error number. */
static int test_tablespace(int parent, const char *name, struct devices *tested)
{
    struct stat st;
    if (fstatat(parent, name, &st, 0) != 0) {
        int error = errno;
        bool was_dropped = fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
        return was_dropped ? 0 : error;
    }
    if (!add_device(tested, st.st_dev))
        return 0;

    int directory = openat(parent, name, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int fd = directory < 0 ? -1 : create_file(directory);
    int error = fd < 0 ? errno : disk_health_write_block(fd);
    if (error == 0)
        error = disk_health_check_space(fd);

    file_close(fd);
    file_close(directory);
    return error;
}

/* The data directory's file system has a test of its own, so the time for listing the tablespaces does not count. */
static void test_all(const struct disk_order *order, struct disk_answer *answer)
{
    struct devices tested = {0};
    struct stat data;
    if (stat(order->data_dir, &data) == 0)
        add_device(&tested, data.st_dev);

    struct listing links = listing_open(order->data_dir, "pg_tblspc");
    for (const char *name; answer->error == 0 && (name = listing_next(&links));) {
        disk_tester_begin_step(answer);
        answer->error = test_tablespace(links.fd, name, &tested);
    }

    /* A stopped server's directory may be missing. */
    if (!listing_close(&links) && errno != ENOENT)
        answer->error = errno;
}

void pg_tablespace_test_request(struct pg_tablespace_test *t, const char *data_dir, enum pg_phase phase,
                                instant now)
{
    static const struct disk_test test = {DISK_TABLESPACES, test_all, NULL};
    bool is_suspect =
        t->error != 0 || t->health.reported != NULL || lateness_count(&t->health.lateness, RECENT_TICKS) > 0;
    int64_t since_ms = span_to_ms(instant_elapsed_least(now, t->requested));
    if (t->tester.pending > 0 || since_ms < (is_suspect ? ALERT_EVERY_MS : CALM_EVERY_MS))
        return;

    /* A test would delay a promotion by a flush. */
    if (phase == PG_PROMOTING)
        return;

    t->requested = now;
    if (phase == PG_NONE || phase == PG_ABSENT || phase == PG_BUSY) {
        t->error = 0;
        t->has_run = false;
        return;
    }

    struct disk_order order = {0};
    snprintf(order.data_dir, sizeof order.data_dir, "%s", data_dir);
    int error = disk_tester_order(&t->tester, &test, &order);
    if (error != 0)
        t->error = error;
}

void pg_tablespace_test_collect(struct pg_tablespace_test *t)
{
    struct disk_answer answer;
    while (disk_tester_receive(&t->tester, &answer)) {
        if (answer.is_final) {
            t->error = answer.error;
            t->has_run = true;
        }
    }
}

uint64_t pg_tablespace_test_judge(struct pg_tablespace_test *t, int64_t patience_ms, bool is_cloning,
                                  instant now)
{
    struct disk_facts facts = {.name = "tablespace",
                               .finding = PREFLIGHT_DATA_DISK,
                               .error = t->error,
                               .is_untested = !t->has_run,
                               .is_cloning = is_cloning,
                               .waited_ms =
                                   t->tester.has_step ? disk_tester_measure_wait(&t->tester, now) : 0,
                               .patience_ms = patience_ms};
    return disk_health_judge(&t->health, &facts, now);
}
