#include "node/pg/server/pg_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/port_owner.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/procfs.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/text.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_exit.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_drain.h"
#include "node/pg/server/pg_environment.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/server/pg_origin.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_version.h"
#include "node/pg/plan/data_plan.h"
#include "node/pg/state/pg_note.h"
#include "node/pg/state/pg_record.h"
#include "node/pg/state/pg_recall.h"

enum { KILL_WAIT_MS = 5000 };
#define DAMAGED_TEXT PG_RECORD_FILE " in state_dir is damaged: see docs/runbooks/troubleshooting.md"

/* ---- files ------------------------------------------------------------------------------------------------------ */

bool pg_process_remove_tree(const char *path)
{
    return file_tree_remove(AT_FDCWD, path);
}

bool pg_process_note(struct hand *h, const char *name, const char *text)
{
    return pg_note_write(h->config->state_dir, name, text);
}

bool pg_process_noted(struct hand *h, const char *name, char *text, size_t size)
{
    return pg_note_read(h->config->state_dir, name, text, size);
}

bool pg_process_has_file(const struct hand *h, const char *name)
{
    return access(hand_data_file(h, "%s", name).path, F_OK) == 0;
}

bool pg_process_has_signal_file(struct hand *h)
{
    return pg_process_has_file(h, "standby.signal");
}

bool pg_process_signal_file(struct hand *h, bool present, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    bool ok =
        hand_path(path, h->config->data_dir, "recovery.signal") && (unlink(path) == 0 || errno == ENOENT);
    ok = ok && hand_path(path, h->config->data_dir, "standby.signal");
    if (ok && present) {
        int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
        ok = fd >= 0 && (!h->drop || fchown(fd, h->uid, h->gid) == 0) && fsync(fd) == 0;
        file_close(fd);
    } else if (ok) {
        ok = unlink(path) == 0 || errno == ENOENT;
    }
    ok = ok && file_tree_sync_directory(h->config->data_dir);
    return ok ||
           problem_fact(err, "could not %s \"%s\": %s", present ? "write" : "remove", path, strerror(errno));
}

bool pg_process_timeline_max(struct hand *h, uint32_t *top)
{
    struct wal_file file;
    uint32_t highest = 0;
    struct listing wal = listing_open(h->config->data_dir, "pg_wal");
    for (const char *name; (name = listing_next(&wal));)
        if (wal_file_parse(&file, name) && file.history && file.timeline > highest)
            highest = file.timeline;
    if (!listing_close(&wal))
        return false;

    *top = highest;
    return true;
}

/* ---- who runs --------------------------------------------------------------------------------------------------- */

static bool works_here(struct hand *h, pid_t pid)
{
    struct stat data;
    return pid > 1 && kill(pid, 0) == 0 && stat(h->config->data_dir, &data) == 0 && procfs_works_in(pid, &data);
}

pid_t pg_process_server(struct hand *h)
{
    struct postmaster_pid file;
    return postmaster_pid_read(h->config->data_dir, &file) && works_here(h, file.pid) ? file.pid : 0;
}

bool pg_process_is_ready(struct hand *h)
{
    struct postmaster_pid file;
    return h->postmaster && pg_process_server(h) == h->postmaster &&
           postmaster_pid_read(h->config->data_dir, &file) && file.ready;
}

void pg_process_observe(struct hand *h, pid_t postmaster, struct pg_sight *sight)
{
    struct postmaster_pid file;
    postmaster_pid_read(h->config->data_dir, &file);
    if (file.single_user == postmaster) /* It writes no status. */
        sight->status = STATUS_READY;
    else if (file.pid != postmaster || !file.has_status)
        sight->status = STATUS_NONE;
    else if (file.stopping)
        sight->status = STATUS_STOPPING;
    else
        sight->status = file.ready ? STATUS_READY : STATUS_STARTING;
    sight->has_standby_signal = pg_process_has_signal_file(h);
    sight->has_promote_file = sight->is_foreign && pg_process_has_file(h, "promote");
}

/* Held from the fork of a postmaster until h->postmaster names it, so that no other thread takes it for a foreign one. */
static pthread_mutex_t forking = PTHREAD_MUTEX_INITIALIZER;

static bool is_ours(struct hand *h, pid_t pid)
{
    char noted[PG_ORIGIN_NOTE_SIZE], text[PG_ORIGIN_NOTE_SIZE];
    return pg_origin_is_agent(&h->setup.fence, pid) || (pg_process_noted(h, "postmaster", noted, sizeof noted) &&
                                                        strcmp(noted, pg_origin_format_note(text, pid)) == 0);
}

pid_t pg_process_foreign(struct hand *h)
{
    struct postmaster_pid file;
    if (!postmaster_pid_read(h->config->data_dir, &file)) {
        pid_t single = file.single_user; /* pg_rewind starts one for us. */
        return single && !pg_origin_is_descendant(single) && works_here(h, single) ? single : 0;
    }

    pid_t pid = works_here(h, file.pid) ? file.pid : 0;
    pthread_mutex_lock(&forking);
    bool is_known = pid == h->postmaster;
    pthread_mutex_unlock(&forking);
    /* Our own may have exited meanwhile, and would then not be recognized. */
    return pid && !is_known && !is_ours(h, pid) && pg_process_server(h) == pid ? pid : 0;
}

bool pg_process_adopts(struct hand *h)
{
    if (h->config->bootstrap != CONFIG_BOOTSTRAP_ADOPT)
        return false;
    const struct data_record r = pg_record_get(h->config->state_dir);
    return !r.is_created && !r.is_adopted;
}

bool pg_process_check(struct hand *h, struct problem *err)
{
    static const char *const programs[] = {
        "postgres", "initdb", "pg_basebackup", "pg_rewind", "pg_controldata", "psql", NULL};
    if (h->config->data_dir[0] != '/') {
        problem_fact(err, "no data directory is configured");
        return problem_hint(err, "Set \"data_dir\" to the absolute path of the PostgreSQL data directory.");
    }
    char bin[FILE_PATH_SIZE];
    if (!pg_version_is_served(pg_install_version_of(h->config->data_dir), err))
        return false;
    pg_install_programs(bin, h->config->bin_dir, h->config->data_dir);
    for (const char *const *p = programs; *p; p++) {
        char path[FILE_PATH_SIZE];
        if (!hand_path(path, bin, "%s", *p) || access(path, X_OK) < 0) {
            int major = pg_install_version_of(h->config->data_dir);
            problem_fact(err, "could not find PostgreSQL program \"%s\": %s", *p, strerror(errno));
            if (major)
                problem_detail(
                    err, "It was expected in \"%s\", because data_dir was initialized by PostgreSQL %d.", bin,
                    major);
            else
                problem_detail(err, "It was expected in \"%s\".", bin);
            return problem_hint(err,
                                "Install it, or set \"bin_dir\" to the directory of PostgreSQL's programs.");
        }
    }
    char probe[FILE_PATH_SIZE];
    if (!hand_path(probe, h->config->data_dir, "pg_wal/00000000000000000000000000000000000000000000.history"))
        return problem_fact(err, "the path of the data directory is too long");
    return true;
}

static void take_over(struct hand *h, pid_t pid)
{
    h->postmaster = pid;
    h->postmaster_fd = (int)syscall(SYS_pidfd_open, pid, 0);
    struct pg_control control;
    bool is_known = pg_process_control(h, &control, NULL);
    struct pg_sight sight = {.is_in_production = is_known && !control.standby};
    pg_process_observe(h, pid, &sight);
    h->started_primary = pg_sight_may_write(&sight);
    if (h->started_primary)
        pg_drain_resume_sessions(h);
    if (is_known)
        h->segment_bytes = control.segment_bytes;
    struct pg_data_id id = h->data_id;
    pg_restores_read_id(h->config->data_dir, &id);
    pthread_mutex_lock(&h->lock);
    h->data_id = id;
    pthread_mutex_unlock(&h->lock);
    log_event(LOG_LEVEL_INFO, "postgres", "PostgreSQL (process %d) is still running from an earlier start of "
                                          "the agent",
              (int)pid);
    hand_phase(h, PG_STARTING);
}

void pg_process_find(struct hand *h)
{
    struct data_record record;
    if (pg_record_read(h->config->state_dir, &record) != RECORD_UNREADABLE)
        pg_recall_record(h, &record);
    pid_t pid = pg_process_server(h);
    if (pid && is_ours(h, pid)) {
        take_over(h, pid);
        return;
    }
    if (!pid && !fence_is_empty(&h->setup.fence)) /* a program of ours that the last agent left half-way */
        fence_kill(&h->setup.fence, KILL_WAIT_MS);
    pg_process_look(h);
}

lsn_t pg_process_recall_wal_end(struct hand *h, const struct pg_control *c)
{
    const struct data_wal_end e = pg_record_get(h->config->state_dir).wal_end;
    bool unchanged = e.system_id == c->system_id && e.timeline == c->timeline && e.control == c->lsn;
    return !c->clean && !c->standby && unchanged && e.end ? e.end : c->lsn;
}

#define FOREIGN_TEXT "which pgmesh did not start, is using the data directory"

/* Call this with the lock held. */
static void describe_foreign(struct hand *h, pid_t pid, bool is_spared)
{
    char *detail = h->sample.detail;
    const char *text = atomic_load(&h->foreign.text);
    struct text t = {detail, sizeof h->sample.detail, 0};

    h->foreign.reported = pid;
    if (strstr(detail, FOREIGN_TEXT))
        detail[0] = '\0';

    /* A server that is to be adopted is expected, and must not hide why its adoption failed. */
    if (pid == 0 || (detail[0] != '\0' && pg_process_adopts(h)))
        return;

    text_put(&t, "process %d, " FOREIGN_TEXT, (int)pid);
    if (text && text[0])
        text_put(&t, ", and %s", text);
    if (text && text[0] && is_spared)
        text_put(&t, ": run \"pg_ctl stop -D %.110s\"", h->config->data_dir);
}

/* pg_resetwal erases every trace of a clean shutdown (pg_wal_trust.h).  A switchover must not wait for this file, and its
 * old primary does not resume. */
static void note_shutdown(struct hand *h, const struct pg_control *control)
{
    char text[32];
    if (hand_phase_now(h) != PG_STOPPING || h->goal.kind != GOAL_SHUTDOWN || h->goal.upstream != MEMBER_NONE)
        return;

    snprintf(text, sizeof text, "%llx\n", (unsigned long long)control->checkpoint);
    if (!pg_process_note(h, PG_PROCESS_SHUTDOWN_NOTE, text))
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "could not write \"%s/hand." PG_PROCESS_SHUTDOWN_NOTE "\"",
                  h->config->state_dir);
}

void pg_process_look(struct hand *h)
{
    char stamp[128];
    struct problem why = {0};
    struct pg_control control;
    /* one that we may not look into, or whose disk fails, is there: no copy may take its place */
    bool present = pg_process_has_file(h, "global/pg_control") || (errno != ENOENT && errno != ENOTDIR);
    bool known = present && pg_process_control(h, &control, &why);
    pid_t foreign = pg_process_foreign(h);
    uint32_t top = hand_sample(h).timeline_max;
    pg_process_timeline_max(h, &top);
    lsn_t end = known ? pg_process_recall_wal_end(h, &control) : 0;
    if (known && control.clean && !control.standby && !foreign && !pg_process_adopts(h)) { /* those are not ours yet */
        pg_archive_mark_write(h, control.timeline);
        note_shutdown(h, &control);
    }

    hand_edit(h);
    struct pg_sample *s = &h->sample;
    if (known) {
        h->segment_bytes = control.segment_bytes;
        s->system_id = control.system_id;
        h->data_id = (struct pg_data_id){control.system_id, control.data_id};
        s->timeline = control.timeline;
        s->timeline_max = top > control.timeline ? top : control.timeline;
        s->lsn = s->replay_lsn = end;
    } else if (!present) {
        s->timeline = s->timeline_max = 0;
        s->lsn = s->replay_lsn = s->system_id = 0;
    }
    s->answering = s->sealed = false;
    s->wal_end = s->wal_end_timeline = 0;
    hand_post(h);

    struct data_record record;
    bool is_damaged = pg_record_read(h->config->state_dir, &record) == RECORD_DAMAGED;
    bool torn = present && record.is_torn;
    /* A foreign server that is about to be ended (pg_server_watch.h) is no reason for a primary to give up its term. */
    bool is_spared =
        foreign && (foreign == atomic_load(&h->foreign.spared) || !pg_process_noted(h, "stamp", stamp, sizeof stamp));
    if (foreign && !pg_process_adopts(h))
        hand_phase(h, is_spared ? PG_BROKEN : PG_STOPPING);
    else
        hand_phase(h, torn ? PG_BROKEN : present ? PG_DOWN : PG_ABSENT);
    hand_edit(h);
    s->confirmed_dead = !foreign || pg_process_adopts(h); /* of ours */
    if (torn)
        snprintf(s->detail, sizeof s->detail, "%s", is_damaged ? DAMAGED_TEXT : DATA_TORN_TEXT);
    else if (present && !known)
        snprintf(s->detail, sizeof s->detail, "could not start PostgreSQL: %s", why.fact);
    s->clean = known && control.clean;
    describe_foreign(h, foreign, is_spared);
    hand_post(h);
}

/* ---- start ------------------------------------------------------------------------------------------------------ */

/* Once `parent` has ended we are the guard's child.  Then the kernel tells us to stop at once when that one ends: also if agent and anchor
 * were killed with it, and nobody else is left to fence. */
static void end_with_guard(pid_t parent)
{
    struct pollfd p = {.fd = (int)syscall(SYS_pidfd_open, parent, 0), .events = POLLIN};
    while (p.fd >= 0 && poll(&p, 1, -1) < 0 && errno == EINTR)
        continue;
    prctl(PR_SET_PDEATHSIG, SIGQUIT);
}

static void postmaster_child(struct hand *h, pid_t parent, int fence_fd, int log_fd)
{
    char bin[FILE_PATH_SIZE], program[FILE_PATH_SIZE + 16], conf[FILE_PATH_SIZE + 32], least[LEAST_COUNT][64];
    char data[PG_RUN_OPTION];
    setsid();
    /* SIGHUP waits for the postmaster's handler, which lets it in itself: a goal that changes while the server starts
     * is a reload, and without a handler that would be its end. */
    pg_run_become(h, fence_fd, SIGHUP);
    end_with_guard(parent); /* after the change of user, which would undo it */
    umask(077);
    int null = open("/dev/null", O_RDWR);
    dup2(null, STDIN_FILENO);
    dup2(log_fd >= 0 ? log_fd : null, STDOUT_FILENO);
    dup2(log_fd >= 0 ? log_fd : null, STDERR_FILENO);
    close_range(3, ~0U, 0);
    pg_install_programs(bin, h->config->bin_dir, h->config->data_dir);
    snprintf(program, sizeof program, "%s/postgres", bin);
    snprintf(conf, sizeof conf, "config_file=%s/pgmesh.conf", h->config->data_dir);
    pg_run_data_directory(data, h->config->data_dir);
    /* No file can override hot_standby here, not even one that postgresql.auto.conf includes. */
    char *argv[8 + 2 * LEAST_COUNT + 1] = {program, "-D", (char *)h->config->data_dir, data, "-c", conf,
                                           "--hot_standby=on", h->preload[0] ? h->preload : NULL};
    for (int i = 0, n = h->preload[0] ? 8 : 7; i < LEAST_COUNT; i++)
        if (pg_config_least(least[i], sizeof least[i], &h->conf, (enum pg_least)i)) {
            argv[n++] = "-c";
            argv[n++] = least[i];
        }
    static struct pg_environment env;
    pg_environment_make(&env, environ, h->config->user, h->home);
    if (chdir("/") == 0)
        execve(program, argv, (char *const *)env.of);
    dprintf(STDERR_FILENO, "could not execute \"%s\": %s\n", program, strerror(errno));
    _exit(127);
}

/* By a process between, which ends at once.  Returns the postmaster's id, or -1. */
static pid_t fork_postmaster(struct hand *h, int fence_fd, int log_fd)
{
    int ends[2], pid = -EPIPE;
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -1;
    pid_t between = fork();
    if (between == 0) {
        pid_t self = getpid();
        pid = fork();
        if (pid == 0)
            postmaster_child(h, self, fence_fd, log_fd);
        pid = pid < 0 ? -errno : pid;
        _exit(write(ends[1], &pid, sizeof pid) != sizeof pid);
    }
    if (between < 0)
        pid = -errno;
    close(ends[1]);
    while (between > 0 && read(ends[0], &pid, sizeof pid) < 0 && errno == EINTR)
        continue;
    close(ends[0]);
    while (between > 0 && waitpid(between, NULL, 0) < 0 && errno == EINTR)
        continue;
    errno = pid < 0 ? -pid : 0;
    return pid < 0 ? -1 : pid;
}

/* The same for the lock of its socket, whose second line names the data directory: PostgreSQL asks only whether some
 * process of its user bears the number in the first. */
static void stale_socket(struct hand *h)
{
    char path[FILE_PATH_SIZE], text[FILE_PATH_SIZE + 64];
    if (pg_process_server(h) || !hand_path(path, h->config->socket_dir, ".s.PGSQL.%u.lock", (unsigned)h->config->pg_port) ||
        file_tree_read_start_at(AT_FDCWD, path, text, sizeof text) <= 0)
        return;
    char *dir = text + strcspn(text, "\n");
    dir += *dir == '\n';
    dir[strcspn(dir, "\n")] = '\0';
    if (strcmp(dir, h->config->data_dir) == 0)
        unlink(path);
}

bool pg_process_start(struct hand *h, bool primary, struct problem *err)
{
    char text[PG_ORIGIN_NOTE_SIZE], other[LISTENER_NAME_SIZE];
    if (!pg_version_fits(h, err))
        return false;
    if (port_owner_bars(h->config->socket_dir, h->config->pg_listen, h->config->pg_port, other))
        return problem_fact(err, "port %u is used by %s", h->config->pg_port, other);
    int fence_fd = fence_entry_fd(&h->setup.fence);
    if (h->setup.fence.cgroup[0] && fence_fd < 0)
        return problem_fact(err, "could not enter cgroup \"%s\": %s", h->setup.fence.cgroup, strerror(errno));
    /* A pid file of a dead server whose number another process bears now would bar the start for ever. */
    if (!pg_process_server(h))
        unlink(hand_data_file(h, "postmaster.pid").path);
    stale_socket(h);
    /* A primary has adopted its directory once its roles are made: until then a start that failed is repeated. */
    if (!primary && pg_process_adopts(h)) {
        struct data_record record = pg_record_get(h->config->state_dir);
        record.is_adopted = true;
        if (!pg_record_write(h->config->state_dir, &record))
            return problem_fact(err, "could not write to \"%s\"", h->config->state_dir);
    }
    if (!primary || !h->setup.page || !atomic_load(&h->setup.page->frozen)) /* Only a lease may undo the guard's freeze. */
        fence_thaw(&h->setup.fence);
    int log_fd = pg_log_open(h); /* what its parameters do not send elsewhere */
    pthread_mutex_lock(&forking);
    pid_t pid = fork_postmaster(h, fence_fd, log_fd);
    int failure = errno;
    if (pid > 0)
        h->postmaster = pid;
    pthread_mutex_unlock(&forking);
    h->preload[0] = '\0';
    /* The child enters the cgroup by itself, but a kill that came before it did would find the cgroup empty and miss it. */
    if (fence_fd >= 0 && pid > 0)
        dprintf(fence_fd, "%d", (int)pid);
    file_close(fence_fd);
    file_close(log_fd);
    if (pid < 0)
        return problem_fact(err, "could not fork: %s", strerror(failure));
    h->postmaster_fd = (int)syscall(SYS_pidfd_open, pid, 0);
    h->started_primary = primary;
    if (!pg_process_note(h, "postmaster", pg_origin_format_note(text, pid)))
        log_event(LOG_LEVEL_WARNING, "postgres", "could not write \"%s/hand.postmaster\"", h->config->state_dir);
    hand_phase(h, PG_STARTING);
    return true;
}

void pg_process_reload(struct hand *h)
{
    if (h->postmaster)
        kill(h->postmaster, SIGHUP);
}

bool pg_process_reconfigure(struct hand *h, const struct pg_config_state *s, struct problem *err)
{
    if (!pg_config_write(h, s, err))
        return false;
    pg_process_reload(h);
    return true;
}

/* ---- end -------------------------------------------------------------------------------------------------------- */

/* Nothing of it is left: only now may the guard look away. */
static void buried(struct hand *h)
{
    file_close(h->postmaster_fd);
    h->postmaster_fd = -1;
    pg_exit_forget(h);
    h->ended = h->ended || h->postmaster;
    h->barred = false;
    h->postmaster = 0;
    h->started_primary = false;
    h->promote_asked = 0;
    pg_conn_cache_forget(h);
    fence_page_disarm(h->setup.page, h->setup.bell);
    if (!pg_process_note(h, "postmaster", NULL)) /* It names the process by its start time too, so it misleads nobody. */
        log_event(LOG_LEVEL_WARNING, "postgres", "could not remove \"%s/hand.postmaster\"", h->config->state_dir);
    pg_process_look(h);
}

bool pg_process_ended(struct hand *h)
{
    if (!h->postmaster)
        return false;
    struct pollfd p = {.fd = h->postmaster_fd, .events = POLLIN};
    bool over = h->postmaster_fd >= 0 ? poll(&p, 1, 0) > 0 : kill(h->postmaster, 0) < 0;
    if (!over) {
        pg_exit_watch(h);
        return false;
    }
    bool by_child = pg_exit_blames_child(h);
    hand_edit(h);
    h->sample.child_crashed = by_child;
    pthread_mutex_unlock(&h->lock);
    return pg_process_kill(
        h, KILL_WAIT_MS); /* a postmaster that dies leaves backends that go on acknowledging */
}

bool pg_process_kill(struct hand *h, int wait_ms)
{
    bool ran = h->postmaster != 0;
    if (!fence_kill_started(&h->setup.fence, h->postmaster_fd, wait_ms)) {
        hand_phase(h, PG_STOPPING);
        return false;
    }
    if (ran)
        buried(h);
    else
        pg_process_look(h);
    return true;
}
