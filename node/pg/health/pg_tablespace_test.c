/* pg_tablespace_test.c: see pg_tablespace_test.h. */
#include "node/pg/health/pg_tablespace_test.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "policy/finding.h"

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
