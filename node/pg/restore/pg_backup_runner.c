#include "node/pg/restore/pg_backup_runner.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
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
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_environment.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

enum {
    STATUS_FD = 3,
    KILL_AFTER_MS = 5000,
    /* A daemon that the command has started could keep its output open forever. */
    OUTPUT_WAIT_S = 3,
    LOOK_MS = 1000,   /* A command that must stop waits for this. */
    ASK_MS = 3000,    /* The history files are read only once, so a busy server gets more time. */
    REOPEN_MS = 5000, /* Each refused login is a line in the server's log. */
    SQL_SIZE = 1024,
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
    if (o == NULL)
        return strdup("{\"test\":true}");

    json_t *order =
        json_pack("{s:b, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:b}", "test", true, "from",
                  o->schedule->test_from, "rate", (json_int_t)o->schedule->test_rate, "finished_at",
                  (json_int_t)o->backup->success.finished_at, "lsn", (json_int_t)o->backup->success_lsn,
                  "timeline", (json_int_t)o->timeline, "primary", (json_int_t)o->primary, "duration_s",
                  (json_int_t)o->backup->success.duration_s, "unseen", o->backup->nature == BACKUP_UNSEEN);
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

/* ---- whether PostgreSQL took a base backup meanwhile ---- */

/* A primary records each base backup in a backup history file, but removes the earlier ones once they are archived.  A
 * standby records none.  So we also watch the sessions of our own server while the command runs.  A clone does not count,
 * because nobody can restore it later. */
static void watch_sessions(struct pg_backup_watch *w, struct hand *h, const struct backup_order *order)
{
    char sql[SQL_SIZE];

    if (w->has_seen_backup || (w->session == NULL && hand_ms_since(w->opened) < REOPEN_MS))
        return;
    if (w->session == NULL) {
        w->session = pg_conn_open(h, PG_CONN_LOCAL, NULL, LOOK_MS, false, NULL, NULL, 0);
        w->opened = fence_now();
    }
    if (w->session == NULL)
        return;

    /* A session shows its last statement until the next one, and so for most of a backup.  A backup command may borrow
     * our role, but only a clone does so from another host. */
    snprintf(sql, sizeof sql,
             "SELECT bool_or(NOT is_ours) AS backup, bool_or(is_ours) AS clone FROM"
             " (SELECT usename = 'pgmesh_replication' AND client_addr IS NOT NULL FROM pg_stat_activity"
             " WHERE pid <> pg_backend_pid() AND query_start >= to_timestamp(%" PRIu64 ")"
             " AND strpos(query, '" WAL_CLONE_LABEL "') = 0"
             " AND query ~* '^BASE_BACKUP|pg_backup_(start|stop) *[(]') s(is_ours)",
             order->run->assigned_at);
    PGresult *r = pg_conn_query(h, w->session, sql, LOOK_MS, false);
    bool is_answered = PQresultStatus(r) == PGRES_TUPLES_OK;

    w->has_seen_backup = is_answered && pg_conn_bool(r, 0, "backup");
    w->has_seen_clone = w->has_seen_clone || (is_answered && pg_conn_bool(r, 0, "clone"));
    PQclear(r);

    if (!is_answered || w->has_seen_backup) {
        PQfinish(w->session);
        w->session = NULL;
    }
}

/* Asks a server for the last base backup that ended in the given time.  The first second is left out, because the backup
 * of another schedule may have ended in it.  With `may_be_cloned`, pg_basebackup's default label does not count either. */
static struct backup_evidence ask_history(struct hand *h, member_id id, uint64_t after_s, uint64_t until_s,
                                          bool may_be_cloned)
{
    const struct hand_member *other = id != h->setup.self ? hand_member(h, id) : NULL;
    struct backup_evidence found = {.nature = BACKUP_UNEXAMINED};
    char sql[SQL_SIZE];

    snprintf(
        sql, sizeof sql,
        "WITH files AS MATERIALIZED (SELECT 'pg_wal/' || f AS path FROM pg_ls_dir('pg_wal', true, false) f"
        " WHERE f LIKE '%%.backup')"
        " SELECT substring(t FROM 'STOP WAL LOCATION: ([0-9A-F/]+)')::pg_lsn AS lsn,"
        " substring(t FROM 'STOP TIMELINE: ([0-9]+)') AS timeline"
        " FROM files, encode(pg_read_binary_file(path, 0, 4096, true), 'escape') t, pg_stat_file(path, true) s"
        " WHERE s.modification > to_timestamp(%" PRIu64 ") AND s.modification <= to_timestamp(%" PRIu64 ")"
        " AND t !~ 'LABEL: (" WAL_CLONE_LABEL "%s)' ORDER BY 1 DESC LIMIT 1",
        after_s, until_s, may_be_cloned ? "|pg_basebackup base backup" : "");
    PGresult *r = pg_conn_ask(h, other ? PG_CONN_REWIND : PG_CONN_SUPERUSER, other, sql, ASK_MS, false);

    if (PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 0)
        found.nature = BACKUP_UNSEEN;
    else if (PQresultStatus(r) == PGRES_TUPLES_OK)
        found = (struct backup_evidence){BACKUP_PHYSICAL, (uint32_t)pg_conn_number(r, 0, "timeline"),
                                         pg_conn_lsn(r, 0, "lsn")};

    PQclear(r);
    return found;
}

static struct backup_evidence judge_run(struct pg_backup_watch *w, struct hand *h,
                                        const struct backup_order *order, const struct backup_result *result)
{
    if (w->is_judged)
        return w->evidence;

    /* A command that runs on a standby may still start its backup on the primary, as pgBackRest does.  We have not
     * watched the primary's sessions for a clone then. */
    struct backup_evidence found =
        ask_history(h, order->primary, order->run->assigned_at, result->finished_at,
                    w->has_seen_clone || !order->run->on_primary);

    /* A backup of our standby may end later than one that somebody else has taken of the primary meanwhile. */
    if (!order->run->on_primary)
        found = (struct backup_evidence){.nature = found.nature};
    if (w->has_seen_backup && result->exit_status == 0)
        found.nature = BACKUP_PHYSICAL;

    PQfinish(w->session);
    *w = (struct pg_backup_watch){.is_judged = true, .evidence = found};
    return found;
}

bool pg_backup_runner_find_past(struct hand *h, const struct backup_success *success)
{
    uint64_t began = success->finished_at - success->duration_s;

    for (unsigned i = 0; i < h->setup.n_members; i++) {
        const struct hand_member *m = &h->setup.members[i];

        if (m->pg.host[0] &&
            ask_history(h, m->id, began, success->finished_at, false).nature == BACKUP_PHYSICAL)
            return true;
    }
    return false;
}

static void watch_backup(struct pg_backup_runner *r, struct hand *h, const struct backup_order *order,
                         struct backup_result *result)
{
    if (result->state == BACKUP_COMMAND_RUNS)
        watch_sessions(&r->watch, h, order);
    else if (result->state == BACKUP_COMMAND_EXITED &&
             (result->exit_status == 0 || !backup_command_is_plain(order->schedule->command)))
        result->evidence = judge_run(&r->watch, h, order, result);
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
    PQfinish(r->watch.session);
    r->watch = (struct pg_backup_watch){0};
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
