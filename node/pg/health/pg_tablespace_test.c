/* pg_tablespace_test.c: see pg_tablespace_test.h. */
#include "node/pg/health/pg_tablespace_test.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/health/pg_liveness.h"
#include "node/pg/state/hand_state.h"

enum {
    CALM_EVERY_MS = 10000,
    ALERT_EVERY_MS = 1000,
    IDLE_WITHIN_MS = 2000,
    IDLE_LOOK_MS = 10,
    RECENT_TICKS = 3,
    DEVICES_MAX = 64,
    STACK_BYTES = 128 * 1024
};

struct pg_tablespace_test {
    struct hand *h;
    pthread_t thread;
    int end_fd;

    /* The lock of `h` protects the rest. */
    instant began;     /* of the test that is under way; never: none is */
    int64_t paused_ms; /* h->paused_ms at that time */
    int error;
    bool has_run;
    struct disk_health health;
};

static atomic_bool is_testing;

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
    static const char name[] = "pgsql_tmp.pgmesh_disk_test";
    int fd = openat(directory, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP)
        return fd;

    fd = openat(directory, name, O_CREAT | O_WRONLY | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0)
        unlinkat(directory, name, 0);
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

static void note_start(struct pg_tablespace_test *t, instant began)
{
    pthread_mutex_lock(&t->h->lock);
    t->began = began;
    atomic_store(&is_testing, !instant_is_never(began));
    t->paused_ms = t->h->paused_ms;
    pthread_mutex_unlock(&t->h->lock);
}

/* Returns 0 or the first error number.  The data directory's file system has a test of its own. */
static int test_all(struct pg_tablespace_test *t)
{
    struct devices tested = {0};
    struct stat data;
    if (stat(t->h->config->data_dir, &data) == 0)
        add_device(&tested, data.st_dev);

    int error = 0;
    struct listing links = listing_open(t->h->config->data_dir, "pg_tblspc");
    for (const char *name; error == 0 && (name = listing_next(&links));) {
        note_start(t, fence_now());
        error = test_tablespace(dirfd(links.dir), name, &tested);
        note_start(t, instant_never());
    }
    return listing_close(&links) ? error : errno;
}

static void *run_tests(void *test)
{
    struct pg_tablespace_test *t = test;
    struct pollfd end = {.fd = t->end_fd, .events = POLLIN};
    bool is_suspect = false;

    hand_files_as_postgres(t->h, true);
    while (poll(&end, 1, is_suspect ? ALERT_EVERY_MS : CALM_EVERY_MS) <= 0) {
        bool is_up = pg_liveness_check(hand_phase_now(t->h));
        int error = is_up ? test_all(t) : 0;

        pthread_mutex_lock(&t->h->lock);
        t->error = error;
        t->has_run = is_up;
        is_suspect =
            error != 0 || t->health.reported != NULL || lateness_count(&t->health.lateness, RECENT_TICKS) > 0;
        pthread_mutex_unlock(&t->h->lock);
    }
    return NULL;
}

uint64_t pg_tablespace_test_judge(struct pg_tablespace_test *t, instant now)
{
    struct disk_facts facts = {.name = "tablespace",
                               .finding = PREFLIGHT_DATA_DISK,
                               .error = t->error,
                               .is_untested = !t->has_run,
                               .patience_ms = t->h->config->core.answer_timeout_ms};

    if (!instant_is_never(t->began))
        facts.waited_ms = span_to_ms(instant_elapsed_least(now, t->began)) - (t->h->paused_ms - t->paused_ms);
    return disk_health_judge(&t->health, &facts, now);
}

struct pg_tablespace_test *pg_tablespace_test_start(struct hand *h)
{
    struct pg_tablespace_test *t = calloc(1, sizeof *t);
    if (!t)
        return NULL;

    t->h = h;
    t->end_fd = eventfd(0, EFD_CLOEXEC);
    if (t->end_fd >= 0 && workers_start_joinable(&t->thread, run_tests, t, STACK_BYTES))
        return t;

    file_close(t->end_fd);
    free(t);
    return NULL;
}

bool pg_tablespace_test_await_idle(struct problem *err)
{
    for (int waited_ms = 0; waited_ms < IDLE_WITHIN_MS; waited_ms += IDLE_LOOK_MS) {
        if (!atomic_load(&is_testing))
            return true;
        poll(NULL, 0, IDLE_LOOK_MS);
    }

    problem_fact(err, "the disk of a tablespace does not respond");
    problem_detail(err, "The agent cannot be replaced while it waits for that disk.");
    return problem_hint(err, "Repair the disk, and reload again.");
}

void pg_tablespace_test_end(struct pg_tablespace_test *t)
{
    if (!t)
        return;

    eventfd_write(t->end_fd, 1);
    pthread_join(t->thread, NULL);
    close(t->end_fd);
    free(t);
}
