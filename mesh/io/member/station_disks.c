/* station_disks.c: tests the disks of the state directory and of PostgreSQL's log.
 *
 * A member at rest writes nothing, so without a test a dead disk would show only in the next election.  The vote file is
 * not used for this, because a member stops when it cannot write that. */

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/core/state/vote_file.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/util/file_tree.h"

/* Each test costs a flush, so only a suspect disk is tested often.  Waits are rounded to WAIT_STEP_MS,
 * because each change of the report steps the core. */
enum { CALM_EVERY_MS = 10000, ALERT_EVERY_MS = 1000, WAIT_STEP_MS = 250, CLUSTERS_PER_STEP = 20 };

static void test_state_disk(const struct disk_order *order, struct disk_answer *answer)
{
    char path[FILE_PATH_SIZE];
    disk_tester_begin_step(answer);
    if (!file_path(path, order->directory, "disk_test")) {
        answer->error = ENAMETOOLONG;
        return;
    }

    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd < 0) {
        answer->error = errno;
        if (errno == EACCES) /* An agent that ran as root may have left the file behind. */
            unlink(path);
        return;
    }

    answer->error = disk_health_write_block(fd);
    if (answer->error == 0)
        answer->error = disk_health_check_space(fd);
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
static int flush_log(const char *state_dir, const char *path, dev_t data_device)
{
    struct stat state, log;
    if (stat(state_dir, &state) != 0 || stat(path, &log) != 0)
        return disk_health_is_failure(errno) ? errno : 0;
    if (!S_ISREG(log.st_mode) || log.st_dev == state.st_dev || log.st_dev == data_device)
        return 0;

    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0)
        return disk_health_is_failure(errno) ? errno : 0;

    int error = fdatasync(fd) == 0 ? disk_health_check_space(fd) : errno;
    close(fd);
    return error;
}

static void test_log_disk(const struct disk_order *order, struct disk_answer *answer)
{
    char own[FILE_PATH_SIZE], collected[FILE_PATH_SIZE];
    dev_t data_device = 0;

    /* This uses the data disk, so a wait says nothing about the log's. */
    bool is_collected = find_collected_log(order->data_dir, collected, &data_device);

    disk_tester_begin_step(answer);
    if (file_path(own, order->directory, "postgresql.log"))
        answer->error = flush_log(order->directory, own, 0);
    if (answer->error == 0 && is_collected)
        answer->error = flush_log(order->directory, collected, data_device);
}

static const struct disk_test STATE_TEST = {DISK_STATE, test_state_disk, NULL};
static const struct disk_test LOG_TEST = {DISK_LOG, test_log_disk, NULL};

static bool is_test_due(const struct station *s, const struct station_disk *disk, instant now)
{
    /* The clusters of one witness share a disk, so each of them tests it less often, and they do not keep in step. */
    int64_t since_ms = count_ms(now, disk->requested) / (1 + s->loop->n / CLUSTERS_PER_STEP) -
                       (s - s->loop->stations) * ALERT_EVERY_MS / s->loop->n;
    if (disk->health.finding != 0 || lateness_count(&disk->health.lateness, 3) > 0)
        return since_ms >= ALERT_EVERY_MS;

    /* A flush would delay those of a failover, so the test is put off for a while. */
    return since_ms >= (station_expects_election(s, now) ? 2 * CALM_EVERY_MS : CALM_EVERY_MS);
}

/* Returns the disk whose tester serves this station's state directory. */
static struct station_disk *find_shared_disk(struct station *s)
{
    struct station *first = s->loop->stations;
    while (first->state_disk.device != s->state_disk.device)
        first++;
    return &first->state_disk;
}

static void request_test(const struct station *s, struct station_disk *disk, struct station_disk *shared,
                         const struct disk_test *test)
{
    struct disk_order order = {0};
    snprintf(order.directory, sizeof order.directory, "%s", s->folder->config.state_dir);
    snprintf(order.data_dir, sizeof order.data_dir, "%s", s->folder->config.data_dir);

    shared->asker = disk;
    int error = disk_tester_order(&shared->tester, test, &order);
    if (error != 0)
        disk->error = error;
}

/* Returns how long the disk's current test has waited, in coarse steps. */
static uint32_t tend_disk(struct station *s, struct station_disk *disk, const struct disk_test *test,
                          struct disk_facts facts, instant now)
{
    struct station_disk *shared = test->kind == DISK_STATE ? find_shared_disk(s) : disk;
    struct disk_tester *tester = &shared->tester;
    if (instant_is_never(disk->requested))
        disk->requested = now;

    /* An idle tester has news only if its child was killed, which matters only for the next test. */
    bool is_due = is_test_due(s, disk, now);
    struct disk_answer answer;
    while ((tester->pending > 0 || is_due) && disk_tester_receive(tester, &answer))
        if (answer.is_final)
            shared->asker->error = answer.error;

    /* A pause of this process is not the disk's fault. */
    if (s->core->pause.ended_now && disk->health.finding == 0)
        tester->began = now;

    if (is_due && tester->pending == 0) {
        disk->requested = now;
        request_test(s, disk, shared, test);
    }

    int64_t waited_ms = tester->has_step ? disk_tester_measure_wait(tester, now) : 0;
    if (waited_ms > facts.waited_ms)
        facts.waited_ms = waited_ms;
    facts.error = disk->error;
    facts.patience_ms = s->core->set.answer_timeout_ms;
    disk_health_judge(&disk->health, &facts, now);
    return waited_ms < INT32_MAX ? (uint32_t)(waited_ms / WAIT_STEP_MS * WAIT_STEP_MS) : INT32_MAX;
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

static void forget_results(struct station_disk *disk)
{
    disk->error = 0;
    disk->requested = instant_never();
    disk->health = (struct disk_health){0};
}

void station_start_disks(struct station *s)
{
    struct stat state;
    s->state_disk.device = fstat(s->store.dir_fd, &state) == 0 ? state.st_dev : 0;
    forget_results(&s->state_disk);
    forget_results(&s->log_disk);
}

void station_tend_disks(struct station *s, instant now)
{
    if (!s->running || s->core->role == ROLE_OBSERVER || s->core->has_said_farewell)
        return;

    struct disk_facts state = {.name = "state", .finding = PREFLIGHT_STATE_DISK};
    struct disk_facts log = {.name = "log", .finding = PREFLIGHT_LOG_DISK};
    if (!s->core->pause.ended_now) /* A vote that waits is as good as a test. */
        state.waited_ms = vote_file_measure_wait(s->core);

    struct disk_report report = {.state_ms = tend_disk(s, &s->state_disk, &STATE_TEST, state, now)};
    if (s->core->role == ROLE_DATABASE)
        report.log_ms = tend_disk(s, &s->log_disk, &LOG_TEST, log, now);
    report.findings = s->state_disk.health.finding | s->log_disk.health.finding;
    if (is_unwritable(s))
        report.findings |= PREFLIGHT_STATE_UNWRITABLE;

    const struct disk_report *known = &s->core->disks;
    if (report.findings != known->findings || report.state_ms != known->state_ms ||
        report.log_ms != known->log_ms)
        station_take_event(s, &(struct event){.kind = EVENT_DISKS, .now = now, .disks = &report});
}
