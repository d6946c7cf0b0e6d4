#include "node/pg/restore/pg_backup_runner.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/clock.h"
#include "node/pg/server/pg_environment.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

enum {
    STATUS_FD = 3,
    KILL_AFTER_MS = 5000,
    /* A daemon that the command has started could keep its output open forever. */
    OUTPUT_WAIT_S = 3,
    LOG_END = 4096,
    VARIABLES = 6
};

/* The shell script that runs the backup command.  It ignores SIGTERM, so that backup.status stays locked until the
 * command has ended.  It keeps only the end of the output, which could otherwise fill the disk on which this member
 * saves its votes. */
static const char WRAPPER[] = "trap : TERM; { trap : TERM; \"$@\" 2>&1 3>&-; echo $? >&3; } |"
                              " { trap '' TERM; exec tail -c 65536 3>&-; }";

static const char *const file_names[BACKUP_KINDS] = {"backup", "restore_test"};

static int open_state_file(const struct pg_backup_runner *r, const struct hand *h, const char *suffix,
                           int flags)
{
    char path[FILE_PATH_SIZE];
    if (!hand_path(path, h->config->state_dir, "%s.%s", file_names[r->kind], suffix))
        return -1;
    /* Create a new file, because a process left by an earlier command may still have the old one open. */
    if (flags & O_CREAT)
        unlink(path);
    return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

static void save_run(const struct pg_backup_runner *r, const struct hand *h)
{
    char path[FILE_PATH_SIZE], text[sizeof r->run + 16];
    int n = snprintf(text, sizeof text, "%d %s\n", (int)r->group, r->run);
    if (hand_path(path, h->config->state_dir, "%s.run", file_names[r->kind]))
        file_replace_at_once(path, text, (size_t)n, 0600, NULL);
}

static void load_run(struct pg_backup_runner *r, const struct hand *h)
{
    char text[sizeof r->run + 16] = "", *end;
    int fd = open_state_file(r, h, "run", O_RDONLY);
    long group = read(fd, text, sizeof text - 1) > 0 ? strtol(text, &end, 10) : 0;
    close(fd);
    r->loaded = true;
    r->group = group > 1 && *end == ' ' ? (pid_t)group : 0;
    if (r->group != 0)
        snprintf(r->run, sizeof r->run, "%.*s", (int)strcspn(end + 1, "\n"), end + 1);
}

static struct backup_damage parse_damage(const char *output)
{
    const char *line = strstr(output, PG_RESTORE_TEST_DAMAGE_KEY);
    unsigned long long after, until;
    unsigned high, low;
    int repository;

    if (line == NULL || sscanf(line, PG_RESTORE_TEST_DAMAGE, &repository, &after, &until, &high, &low) != 5)
        return (struct backup_damage){0};
    return (struct backup_damage){repository, after, until, (lsn_t)high << 32 | low};
}

static void read_error(const struct pg_backup_runner *r, const struct hand *h, struct backup_result *result)
{
    char text[LOG_END + 1];
    int fd = open_state_file(r, h, "log", O_RDONLY);
    off_t size = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
    off_t from = size > LOG_END ? size - LOG_END : 0;
    ssize_t n = size > 0 ? pread(fd, text, LOG_END, from) : 0;
    close(fd);
    while (n > 0 && text[n - 1] == '\n')
        n--;
    text[n > 0 ? n : 0] = '\0';
    const char *line = strcasestr(text, "error:"), *last = strrchr(text, '\n');
    if (line == NULL)
        line = last != NULL ? last + 1 : text;
    snprintf(result->error, sizeof result->error, "%.*s", (int)strcspn(line, "\n"), line);
    result->damage = parse_damage(text);
}

/* Reads the state of the backup command from backup.status.  Once that file is unlocked, r->group is cleared,
 * because after a reboot that process group ID may belong to another program. */
static void read_status(struct pg_backup_runner *r, const struct hand *h, struct backup_result *result)
{
    char text[8] = "";
    struct stat st;
    int fd = open_state_file(r, h, "status", O_RDONLY);
    bool alive = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0;
    bool exited = fd >= 0 && read(fd, text, sizeof text - 1) > 0 && strchr(text, '\n') && fstat(fd, &st) == 0;
    close(fd);
    if (!alive)
        r->group = 0;
    result->state = alive ? BACKUP_COMMAND_RUNS : BACKUP_COMMAND_ABSENT;
    /* After the command exits, wait only briefly for its output, which a daemon that it started could keep
     * open forever. */
    if (!exited || (alive && llabs(time(NULL) - st.st_mtime) < OUTPUT_WAIT_S))
        return;
    result->state = BACKUP_COMMAND_EXITED;
    result->exit_status = (uint8_t)strtoul(text, NULL, 10);
    result->finished_at = (uint64_t)st.st_mtime;
    if (result->exit_status != 0)
        read_error(r, h, result);
}

static void stop_command(struct pg_backup_runner *r, const struct hand *h)
{
    struct backup_result ignored;
    if (r->group != 0)
        read_status(r, h, &ignored);
    if (r->group == 0 || r->has_cleaned)
        return;
    if (r->stopping_ms == 0) {
        r->stopping_ms = clock_ms();
        r->run[0] = '\0';
        save_run(r, h);
        kill(-r->group, SIGTERM);
    } else if (clock_ms() - r->stopping_ms >= KILL_AFTER_MS) {
        kill(-r->group, SIGKILL);
    }
}

struct command_environment {
    struct pg_environment all;
    char own[VARIABLES][FILE_PATH_SIZE + 16];
};

static void make_environment(struct command_environment *e, const struct hand *h, const char *schedule,
                             bool keeps_older)
{
    const struct config *c = h->config;
    size_t n = 0;
    snprintf(e->own[0], sizeof e->own[0], "PGHOST=%s", c->socket_dir);
    snprintf(e->own[1], sizeof e->own[1], "PGPORT=%u", (unsigned)c->pg_port);
    snprintf(e->own[2], sizeof e->own[2], "PGDATA=%s", c->data_dir);
    snprintf(e->own[3], sizeof e->own[3], "PGMESH_MEMBER=%s", c->member);
    snprintf(e->own[4], sizeof e->own[4], "PGMESH_BACKUP=%s", schedule);
    snprintf(e->own[5], sizeof e->own[5], BACKUP_COMMAND_NO_EXPIRY);
    pg_environment_make(&e->all, environ, c->user, h->home);
    while (e->all.of[n] != NULL && n < PG_ENVIRONMENT_MAX - VARIABLES)
        n++;
    for (int i = 0; i < (keeps_older ? VARIABLES : VARIABLES - 1); i++)
        e->all.of[n++] = e->own[i];
    e->all.of[n] = NULL;
}

/* `argv` holds the arguments of WRAPPER.  A test restore needs the agent's own privileges. */
static void execute_command(const struct pg_backup_runner *r, const struct hand *h, const char *const *argv,
                            const char *const *environment, int log, int status)
{
    int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
    setpgid(0, 0);
    if (r->kind == BACKUP_TEST)
        run_become(NULL, 077, 0);
    else
        pg_run_become(h, -1, 0);
    if (input < 0 || dup2(input, STDIN_FILENO) < 0 || dup2(log, STDOUT_FILENO) < 0 ||
        dup2(log, STDERR_FILENO) < 0 || dup2(status, STATUS_FD) < 0 || fcntl(STATUS_FD, F_SETFD, 0) < 0 ||
        chdir("/") < 0)
        _exit(126);
    close_range(STATUS_FD + 1, ~0U, 0);
    execve("/bin/sh", (char *const *)argv, (char *const *)environment);
    _exit(127);
}

/* Returns the order for pg_restore_test_run() as a malloc'd string.  Without `o`, it only asks to clean up. */
static char *write_test_order(const struct backup_order *o)
{
    json_t *order = o == NULL ? json_pack("{s:b}", "test", true)
                              : json_pack("{s:b, s:s, s:I, s:I, s:I, s:I, s:I}", "test", true, "from",
                                          o->schedule->test_from, "rate", (json_int_t)o->schedule->test_rate,
                                          "finished_at", (json_int_t)o->backup->success.finished_at, "lsn",
                                          (json_int_t)o->backup->success_lsn, "timeline",
                                          (json_int_t)o->timeline, "primary", (json_int_t)o->primary);
    if (o != NULL) {
        json_object_set_new(order, "duration_s", json_integer(o->backup->success.duration_s));
        json_object_set_new(order, "unseen", json_boolean(o->backup->nature == BACKUP_UNSEEN));
    }
    char *text = json_dumps(order, JSON_COMPACT);
    json_decref(order);
    return text;
}

/* A retry can begin a minute later, long before anybody has read why the command failed. */
static void keep_failed_log(const struct pg_backup_runner *r, const struct hand *h)
{
    char log[FILE_PATH_SIZE], kept[FILE_PATH_SIZE], status;
    int fd = open_state_file(r, h, "status", O_RDONLY);
    bool has_failed = fd >= 0 && read(fd, &status, 1) == 1 && status != '0';

    close(fd);
    if (has_failed && hand_path(log, h->config->state_dir, "%s.log", file_names[r->kind]) &&
        hand_path(kept, h->config->state_dir, "%s.failed.log", file_names[r->kind]))
        (void)rename(log, kept);
}

static bool start_command(struct pg_backup_runner *r, const struct hand *h, const struct backup_order *order)
{
    static struct command_environment environment;
    char self[FILE_PATH_SIZE] = "", *test = r->kind == BACKUP_TEST ? write_test_order(order) : NULL;
    char command[4 * CONFIG_PARAMETER_SIZE] =
        ""; /* The options for one backup are under twice its shortest text. */
    const char *const backup_argv[] = {"sh", "-c", WRAPPER, "pgmesh-backup", "/bin/sh", "-c", command, NULL};
    const char *const test_argv[] = {
        "sh", "-c", WRAPPER, "pgmesh-restore-test", self, "--config", r->config, "--upgrade", test, NULL};

    bool keeps_older = order != NULL && order->must_keep_older;
    if (keeps_older)
        backup_command_rewrite(&(struct text){command, sizeof command, 0}, order->schedule->command,
                               order->must_be_full);
    else if (order != NULL)
        snprintf(command, sizeof command, "%s", order->schedule->command);

    reexec_find_sibling(self, "pgmesh-node");
    keep_failed_log(r, h);
    int log = open_state_file(r, h, "log", O_WRONLY | O_CREAT | O_EXCL);
    int status = log < 0 ? -1 : open_state_file(r, h, "status", O_WRONLY | O_CREAT | O_EXCL);
    make_environment(&environment, h, order ? order->schedule->name : "", keeps_older);

    pid_t pid = status >= 0 && flock(status, LOCK_EX | LOCK_NB) == 0 ? fork() : -1;
    if (pid == 0)
        execute_command(r, h, r->kind == BACKUP_TEST ? test_argv : backup_argv, environment.all.of, log,
                        status);
    int error = errno;
    if (pid > 0) {
        setpgid(pid, pid);
        r->group = r->child = pid;
        r->stopping_ms = 0;
    }

    close(log);
    close(status);
    free(test);
    errno = error;
    return pid > 0;
}

/* Starts to remove the copy of a test restore that was killed.  This is tried once after each test and each start. */
static void clean_up(struct pg_backup_runner *r, const struct hand *h)
{
    char mark[FILE_PATH_SIZE];
    if (r->kind != BACKUP_TEST || r->has_cleaned || r->group != 0 || r->child != 0)
        return;
    r->has_cleaned = true;
    if (hand_path(mark, h->config->state_dir, PG_RESTORE_TEST_MARK) && access(mark, F_OK) == 0 &&
        start_command(r, h, NULL))
        save_run(r, h);
}

static void watch_backup(struct pg_backup_runner *r, struct hand *h, const struct backup_order *order,
                         struct backup_result *result)
{
    if (result->state == BACKUP_COMMAND_RUNS)
        pg_backup_watch_look(&r->watch, h, order);
    else if (result->state == BACKUP_COMMAND_EXITED &&
             (result->exit_status == 0 || !backup_command_is_plain(order->schedule->command)))
        result->evidence = pg_backup_watch_judge(&r->watch, h, order, result);
}

void pg_backup_runner_drive(struct pg_backup_runner *r, struct hand *h, const struct backup_order *order,
                            struct backup_result *result)
{
    char run[sizeof r->run] = "";
    *result = (struct backup_result){.state = BACKUP_COMMAND_ABSENT};

    if (!r->loaded)
        load_run(r, h);
    if (r->child != 0 && waitpid(r->child, NULL, WNOHANG) != 0)
        r->child = 0;

    if (order != NULL)
        snprintf(run, sizeof run, "%u-%llu-%llu", (unsigned)order->run->schedule,
                 (unsigned long long)order->run->term, (unsigned long long)order->run->serial);
    if (order != NULL && strcmp(run, r->run) == 0) {
        read_status(r, h, result);
        if (r->kind == BACKUP_TAKE)
            watch_backup(r, h, order, result);
        return;
    }

    /* Whatever still runs belongs to another order, and must end before the next command starts. */
    pg_backup_watch_end(&r->watch);
    stop_command(r, h);
    /* No backup is wanted, so forget the last run's id.  A schedule that is removed and set again reuses those ids. */
    if (order == NULL && r->run[0] != '\0') {
        r->run[0] = '\0';
        save_run(r, h);
    }

    if (order == NULL)
        clean_up(r, h);
    result->is_idle = order == NULL && r->group == 0 && r->child == 0;
    if (order == NULL || !order->may_start || r->group != 0 || r->child != 0)
        return;

    r->has_cleaned = false;
    if (start_command(r, h, order)) {
        memcpy(r->run, run, sizeof run);
        save_run(r, h);
        result->state = BACKUP_COMMAND_RUNS;
        return;
    }
    *result = (struct backup_result){.state = BACKUP_COMMAND_EXITED, .exit_status = 126};
    snprintf(result->error, sizeof result->error, "could not start the command: %s", strerror(errno));
}
