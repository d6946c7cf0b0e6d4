/* station_disks.c: see station_disks.h. */
#include "mesh/io/member/station_disks.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/core/state/vote_file.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file_tree.h"

enum { CALM_EVERY_MS = 10000, ALERT_EVERY_MS = 1000, WAIT_STEP_MS = 250, CLUSTERS_PER_STEP = 20 };

static void test_state_disk(void *arg)
{
    struct station_disk *disk = arg;
    int fd =
        openat(disk->dir_fd, "disk_test", O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd < 0) {
        disk->job_error = errno;
        if (errno == EACCES) /* An agent that ran as root may have left the file behind. */
            unlinkat(disk->dir_fd, "disk_test", 0);
        return;
    }

    disk->job_error = disk_health_write_block(fd);
    if (disk->job_error == 0)
        disk->job_error = disk_health_check_space(fd);
    close(fd);
}

static int64_t count_ms(instant now, instant since)
{
    return span_to_ms(instant_elapsed_least(now, since));
}

/* Finds the current file of logging_collector, if that runs, and the data directory's device.  A line of current_logfiles
 * is "FORMAT PATH". */
static bool find_collected_log(const char *data_dir, char path[static FILE_PATH_SIZE], dev_t *data_device)
{
    char line[FILE_PATH_SIZE];
    struct stat data;
    if (!file_path(path, data_dir, "current_logfiles") ||
        file_tree_read_start_at(AT_FDCWD, path, line, sizeof line) <= 0 || stat(data_dir, &data) != 0)
        return false;
    *data_device = data.st_dev;

    line[strcspn(line, "\n")] = '\0';
    const char *blank = strchr(line, ' ');
    return blank != NULL && file_path(path, blank[1] == '/' ? "/." : data_dir, blank + 1);
}

/* Returns 0 or an error number.  A log is only flushed, because its directory is not ours.  One that cannot be opened is
 * not in use.  The disks of the state directory and of `data_device` have tests of their own. */
static int flush_log(int state_fd, const char *path, dev_t data_device)
{
    struct stat state, log;
    if (fstat(state_fd, &state) != 0 || fstatat(state_fd, path, &log, 0) != 0)
        return disk_health_is_failure(errno) ? errno : 0;
    if (!S_ISREG(log.st_mode) || log.st_dev == state.st_dev || log.st_dev == data_device)
        return 0;

    int fd = openat(state_fd, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0)
        return disk_health_is_failure(errno) ? errno : 0;

    int error = fdatasync(fd) == 0 ? disk_health_check_space(fd) : errno;
    close(fd);
    return error;
}

static void test_log_disk(void *arg)
{
    struct station_disk *disk = arg;
    char collected[FILE_PATH_SIZE];
    dev_t data_device = 0;
    instant began = clock_now();

    atomic_store(&disk->awaits_data, true);
    bool is_collected = find_collected_log(disk->data_dir, collected, &data_device);
    if (count_ms(clock_now(), began) > ALERT_EVERY_MS)
        return;
    atomic_store(&disk->awaits_data, false);

    disk->job_error = flush_log(disk->dir_fd, "postgresql.log", 0);
    if (disk->job_error == 0 && is_collected)
        disk->job_error = flush_log(disk->dir_fd, collected, data_device);
}

static bool is_test_due(const struct station *s, const struct station_disk *disk, instant now)
{
    /* The clusters of one witness share a disk, so each of them tests it less often, and they do not keep in step. */
    int64_t since_ms = count_ms(now, disk->began) / (1 + s->loop->n / CLUSTERS_PER_STEP) -
                       (int64_t)disk->job.mark * ALERT_EVERY_MS / s->loop->n;
    if (disk->health.finding != 0 || lateness_count(&disk->health.lateness, 3) > 0)
        return since_ms >= ALERT_EVERY_MS;

    /* A flush would delay those of a failover, so the test is put off for a while. */
    return since_ms >= (station_expects_election(s, now) ? 2 * CALM_EVERY_MS : CALM_EVERY_MS);
}

/* Returns how long the disk's current test has waited, in coarse steps. */
static uint32_t tend_disk(struct station *s, struct station_disk *disk, job_function *test,
                          struct disk_facts facts, instant now)
{
    /* A pause of this process is not the disk's fault. */
    if (instant_is_never(disk->began) || (s->core->pause.ended_now && disk->health.finding == 0))
        disk->began = now;

    if (!disk->job.is_busy && is_test_due(s, disk, now)) {
        disk->began = now;
        disk->dir_fd = s->store.dir_fd;
        disk->data_dir = s->folder->config.data_dir;
        workers_submit(s->loop->chores, &disk->job, test, disk);
    }

    int64_t waited_ms =
        disk->job.is_busy && !atomic_load(&disk->awaits_data) ? count_ms(now, disk->began) : 0;
    if (waited_ms > facts.waited_ms)
        facts.waited_ms = waited_ms;
    facts.error = disk->error;
    facts.patience_ms = s->core->set.answer_timeout_ms;
    disk_health_judge(&disk->health, &facts, now);
    return waited_ms < INT32_MAX ? (uint32_t)(waited_ms / WAIT_STEP_MS * WAIT_STEP_MS) : INT32_MAX;
}

static void collect_test(struct station_disk *disk)
{
    if (job_finish(&disk->job))
        disk->error = disk->job_error;
}

/* Tells whether the next write of the vote file would stop this member.  A database server keeps a reserve of space for that
 * file, and a write that has succeeded since is better evidence than the test. */
static bool is_unwritable(struct station *s)
{
    struct station_disk *disk = &s->state_disk;
    bool is_full = (disk->error == ENOSPC || disk->error == EDQUOT) && s->core->role != ROLE_DATABASE;
    bool fails = is_full || disk_health_is_failure(disk->error);

    if (!fails)
        disk->stores_before = s->core->vote_file.stored.number;
    return fails && disk->stores_before == s->core->vote_file.stored.number;
}

void station_tend_disks(struct station *s, instant now)
{
    collect_test(&s->state_disk);
    collect_test(&s->log_disk);
    if (!s->running || s->core->role == ROLE_OBSERVER || s->core->has_said_farewell)
        return;

    struct disk_facts state = {.name = "state", .finding = PREFLIGHT_STATE_DISK};
    struct disk_facts log = {.name = "log", .finding = PREFLIGHT_LOG_DISK};
    if (!s->core->pause.ended_now) /* A vote that waits is as good as a test. */
        state.waited_ms = vote_file_measure_wait(s->core);

    struct disk_report report = {.state_ms = tend_disk(s, &s->state_disk, test_state_disk, state, now)};
    if (s->core->role == ROLE_DATABASE)
        report.log_ms = tend_disk(s, &s->log_disk, test_log_disk, log, now);
    report.findings = s->state_disk.health.finding | s->log_disk.health.finding;
    if (is_unwritable(s))
        report.findings |= PREFLIGHT_STATE_UNWRITABLE;

    const struct disk_report *known = &s->core->disks;
    if (report.findings != known->findings || report.state_ms != known->state_ms ||
        report.log_ms != known->log_ms)
        station_take_event(s, &(struct event){.kind = EVENT_DISKS, .now = now, .disks = &report});
}
