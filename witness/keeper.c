/* keeper.c: see keeper.h. */
#include "witness/keeper.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/mutex.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"
#include "witness/service.h"

/* The pause keeps a child that fails at once from being restarted in a tight loop. */
enum { RESTART_AFTER_MS = 500, STACK_BYTES = 256 * 1024 };

struct keeper {
    struct keeper *next;
    const struct folder *folder; /* for the loop's thread only */
    int wake_fd;

    pthread_mutex_t lock; /* protects the rest */
    struct loop *loop;
    struct service_order order;
    struct service_report report;
    bool has_new_report;
};

static struct keeper *keepers;

/* ---- on the loop's thread ---- */

static void pass_permit(void *arg, const struct log_permit *permit)
{
    struct keeper *k = arg;
    struct log_permit *current = &k->order.rules.permit;

    /* The numbers begin again when a halted cluster is restarted. */
    pthread_mutex_lock(&k->lock);
    if (permit->writer != current->writer || permit->term != current->term ||
        permit->number < current->number)
        k->order.gate++;
    *current = *permit;
    pthread_mutex_unlock(&k->lock);
    eventfd_write(k->wake_fd, 1);
}

static void pass_roster(void *arg)
{
    struct keeper *k = arg;

    pthread_mutex_lock(&k->lock);
    k->order.rules.key = k->folder->key;
    wal_access_list_readers(&k->order.rules.readers, &k->folder->cluster);
    pthread_mutex_unlock(&k->lock);
    eventfd_write(k->wake_fd, 1);
}

static bool take_report(void *arg, struct log_report *report)
{
    struct keeper *k = arg;

    pthread_mutex_lock(&k->lock);
    bool is_new = k->has_new_report;
    k->has_new_report = false;
    *report = k->report.log;

    /* A restarted core has given no permit yet, and so assumes that the log is closed. */
    if (k->report.gate != k->order.gate) {
        report->permit = 0;
        if (k->order.rules.permit.number == 0)
            report->state.id = 0;
    }
    pthread_mutex_unlock(&k->lock);
    return is_new;
}

/* ---- on the keeper's thread ---- */

/* A seal may be waiting for a new gate or id.  Anything else can wait for the loop's next turn. */
static void post_report(struct keeper *k, const struct service_report *report)
{
    pthread_mutex_lock(&k->lock);
    bool is_urgent = report->gate != k->report.gate || report->log.state.id != k->report.log.state.id;
    k->report = *report;
    k->has_new_report = true;
    if (is_urgent && k->loop != NULL)
        loop_wake(k->loop);
    pthread_mutex_unlock(&k->lock);
}

static bool send_order(struct keeper *k, int fd)
{
    pthread_mutex_lock(&k->lock);
    struct service_order order = k->order;
    pthread_mutex_unlock(&k->lock);

    return send(fd, &order, sizeof order, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof order;
}

/* Returns when the child has ended.  Its silence is counted in ticks, so that a pause of the whole host is not taken
 * for a slow disk. */
static void relay_messages(struct keeper *k, int fd)
{
    struct service_report report = {0};
    long long tick_ms = clock_ms();
    uint32_t silent_ms = 0;
    bool must_send = true;
    eventfd_t count;

    for (;;) {
        must_send = must_send && !send_order(k, fd);

        struct pollfd fds[] = {{.fd = fd, .events = must_send ? POLLIN | POLLOUT : POLLIN},
                               {.fd = k->wake_fd, .events = POLLIN}};
        poll(fds, 2, SERVICE_TICK_MS);
        if (fds[1].revents != 0 && eventfd_read(k->wake_fd, &count) == 0)
            must_send = true;

        if (fds[0].revents & ~POLLOUT) {
            if (recv(fd, &report, sizeof report, 0) != sizeof report)
                return;
            silent_ms = 0;
        } else if (clock_ms() - tick_ms >= SERVICE_TICK_MS) {
            if (silent_ms > report.log.disk_ms)
                report.log.disk_ms = silent_ms;
            if (silent_ms < INT32_MAX)
                silent_ms += SERVICE_TICK_MS;
        } else {
            continue;
        }
        tick_ms = clock_ms();
        post_report(k, &report);
    }
}

/* /proc/self/exe is this very version, even after the package was upgraded.  Returns an error number. */
static int spawn_child(struct keeper *k, int fd, pid_t *pid)
{
    char *argv[] = {"pgmesh-witness", KEEPER_CHILD_OPTION, k->order.cluster, NULL};
    posix_spawn_file_actions_t actions;

    posix_spawn_file_actions_init(&actions);
    int error = posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
    if (error == 0)
        error = posix_spawn(pid, "/proc/self/exe", &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

/* Returns why there is no child any more. */
static const char *attend_child(struct keeper *k)
{
    int fds[2];
    pid_t pid;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
        return strerror(errno);

    int error = spawn_child(k, fds[1], &pid);
    close(fds[1]);
    if (error == 0)
        relay_messages(k, fds[0]);
    close(fds[0]);
    if (error != 0)
        return strerror(error);

    int status = 0;
    post_report(k, &(struct service_report){0});
    waitpid(pid, &status, 0);
    return WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it has exited";
}

static void *keep_child_running(void *arg)
{
    struct keeper *k = arg;

    log_as(k->order.cluster, k->order.member);
    for (;;) {
        struct service_report report = {0};
        snprintf(report.log.error, sizeof report.log.error, "the log's process is not running: %s",
                 attend_child(k));
        post_report(k, &report);
        log_event(LOG_LEVEL_ERROR, "wal_log_failed", "%s", report.log.error);
        poll(NULL, 0, RESTART_AFTER_MS);
    }
    return NULL;
}

/* ---- starting and stopping ---- */

/* A socket on [::] accepts IPv4 too, so another address with its port could not be bound. */
static void list_addresses(struct service_order *order, const struct folder *folder)
{
    struct address mesh[ADDRESSES_MAX];
    int n = listen_check_list(folder, mesh);

    for (int i = 0; i < n; i++) {
        bool is_covered = false;
        for (int j = 0; j < n; j++)
            is_covered |= j != i && mesh[j].port == mesh[i].port && strcmp(mesh[j].host, "::") == 0;
        if (is_covered)
            continue;
        order->listen[order->n_listen] = mesh[i];
        order->listen[order->n_listen++].port = wal_log_port(mesh[i].port);
    }
}

/* The file is named after the cluster's id, so that several clusters can share a directory. */
static bool fill_order(struct service_order *order, const struct folder *folder)
{
    const struct config *config = &folder->config;
    char id[2 * CLUSTER_ID_SIZE + 1], name[FILE_PATH_SIZE];

    strcpy(order->cluster, folder->cluster.name);
    strcpy(order->member, config->member);
    order->log_level = config->log_level;
    order->log_format = config->log_format;
    order->rules.cluster = folder->cluster.id;
    order->ring.capacity = (uint64_t)config->keep_wal_mb * 1024 * 1024;
    list_addresses(order, folder);

    hex_put(id, &folder->cluster.id, CLUSTER_ID_SIZE);
    snprintf(name, sizeof name, "%s-%.16s.wal", config->member, id);
    return file_path(order->ring.path, config->wal_dir[0] != '\0' ? config->wal_dir : config->state_dir,
                     name) &&
           file_path(order->ring.stamp_path, config->state_dir, "wal.stamp");
}

static bool prepare_keeper(const struct folder *folder, struct loop_hand *hand, struct problem *err)
{
    struct keeper *k = malloc(sizeof *k);

    if (k == NULL)
        return problem_fact(err, "out of memory");
    *k = (struct keeper){.next = keepers, .folder = folder, .has_new_report = true};
    keepers = k;
    mutex_init_inheriting(&k->lock);

    k->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (k->wake_fd < 0)
        return problem_fact(err, "could not start: %s", strerror(errno));
    if (!fill_order(&k->order, folder))
        return problem_fact(err, "the path of the witness log is too long");

    pass_roster(k);
    *hand = (struct loop_hand){
        .arg = k, .permit = pass_permit, .roster = pass_roster, .take_log_report = take_report};
    return true;
}

bool keeper_prepare_all(struct loop_options *options, struct problem *err)
{
    /* A reload leaves the children of the previous program behind. */
    while (waitpid(-1, NULL, WNOHANG) > 0) {
    }

    for (int i = 0; i < options->n; i++)
        if (options->folders[i]->config.keep_wal_mb > 0 &&
            !prepare_keeper(options->folders[i], &options->hands[i], err))
            return false;
    return true;
}

bool keeper_start_all(struct loop *loop)
{
    for (struct keeper *k = keepers; k != NULL; k = k->next) {
        k->loop = loop;
        if (!workers_start_without_signals(keep_child_running, k, STACK_BYTES))
            return false;
    }
    return true;
}

void keeper_detach_all(void)
{
    for (struct keeper *k = keepers; k != NULL; k = k->next) {
        pthread_mutex_lock(&k->lock);
        k->loop = NULL;
        pthread_mutex_unlock(&k->lock);
    }
}

int keeper_run_child(void)
{
    /* The signal comes when the keeper's thread ends, and so also at a reload. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_NAME, "pgmesh-wal-log");
    close_range(STDERR_FILENO + 1, ~0U, 0);

    keys_begin();
    return service_run(STDIN_FILENO);
}
