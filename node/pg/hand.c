#include "node/pg/hand.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/io/system/mutex.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/failover/pg_candidate.h"
#include "node/pg/restore/pg_restore.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/health/pg_scrub.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/pg_act.h"
#include "node/pg/pg_datadir_watch.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/restore/pg_restore_test.h"
#include "node/pg/pg_data_goal.h"
#include "node/pg/bootstrap/pg_initdb.h"
#include "node/pg/follow/pg_follow.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/health/pg_probe.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/bootstrap/pg_roles.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/settings/pg_tls_watch.h"
#include "node/pg/datadir/pg_old_data.h"
#include "node/pg/pg_upgrade.h"
#include "node/pg/upgrade/pg_upgrade_program.h"
#include "node/pg/server/pg_version.h"
#include "node/pg/settings/pg_config_watch.h"
#include "node/pg/upgrade/pg_upgrade_settings.h"
#include "node/pg/replication/pg_sender.h"
#include "node/pg/warm/pg_warm.h"

enum { STACK_BYTES = 256 * 1024, LEAVE_TICK_MS = 5 };

/* ---- orders -------------------------------------------------------------------------------------------------------- */

void hand_members(struct hand *h, const struct hand_member *members, unsigned n, bool revoked)
{
    uint8_t known = h->setup.n_members;
    if (hand_member_add(h->setup.members, &known, members, n)) {
        h->setup.n_members = known;
        atomic_store(&h->members_news, true);
    }
    if (hand_member_update(h->setup.members, h->setup.n_members, members, n)) {
        atomic_store(&h->members_news, true);
        atomic_store(&h->conf_news, true); /* primary_conninfo */
        eventfd_write(h->wake, 1);
    }
    if (revoked)
        atomic_store(&h->members_news, true);
}

void hand_parameters(struct hand *h, const struct parameters *parameters)
{
    pg_parameters_ask(h, parameters);
}

void hand_goal(struct hand *h, const struct pg_goal *goal)
{
    fence_page_shut_down(h->setup.page, h->setup.bell, goal->kind == GOAL_DOWN && goal->gently ? goal->term : 0);
    pthread_mutex_lock(&h->lock);
    const struct pg_goal *last = h->has_wanted ? &h->wanted : &h->goal;
    bool same = pg_step_same(last, goal);
    /* An order that waited for the vote file can arrive after its server was stopped, and is void in a later term. */
    if (goal->term != last->term)
        h->has_order = false;
    h->wanted = *goal;
    h->has_wanted = true;
    if (!same)
        atomic_store(&h->interrupt, true);
    pthread_mutex_unlock(&h->lock);
    eventfd_write(h->wake, 1);
    if (!same)
        eventfd_write(h->nudge[HAND_NUDGE_STATUS], 1);
}

void hand_sample_taken(struct hand *h, const struct pg_sample *sample, bool may_scrub, uint16_t warm_list)
{
    atomic_store(&h->has_scrub_turn, may_scrub);
    pg_warm_note_offer(warm_list);
    atomic_store(&h->cancels_taken, sample->cancelled_waits);
}

void hand_sync(struct hand *h, const struct pg_sync_order *order)
{
    pthread_mutex_lock(&h->lock);
    h->order = *order;
    h->has_order = true;
    pthread_mutex_unlock(&h->lock);
    eventfd_write(h->wake, 1);
    eventfd_write(h->nudge[HAND_NUDGE_STATUS], 1);
}

void hand_lease(struct hand *h, instant until, uint64_t term)
{
    fence_page_lease(h->setup.page, h->setup.bell, until, term);
}

void hand_stop(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    h->stop = true;
    atomic_store(&h->interrupt, true);
    pthread_mutex_unlock(&h->lock);
    eventfd_write(h->end, 1);
    eventfd_write(h->wake, 1);
}

bool hand_runs(struct hand *h)
{
    switch (hand_phase_now(h)) {
    case PG_NONE:
    case PG_ABSENT:
    case PG_DOWN:
    case PG_BUSY:
    case PG_BROKEN: break;
    case PG_STARTING:
    case PG_RECOVERY:
    case PG_PROMOTING:
    case PG_PRIMARY:
    case PG_STOPPING: return true;
    }
    return false;
}

bool hand_is_loading_settings(struct hand *h)
{
    return h->postmaster != 0 && hand_sample(h).verified_us == 0;
}

bool hand_is_down(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    bool down = h->shut_down;
    pthread_mutex_unlock(&h->lock);
    return down;
}

void hand_leave(struct hand *h, int ms)
{
    struct fence_lease lease = {0};
    hand_edit(h);
    h->sample.leaving = true;
    hand_post(h);
    instant end = instant_add(fence_now(), span_ms(ms)), enough;
    do {
        if (!atomic_load(&h->setup.page->armed_term))
            return; /* no primary: there is no lease to keep */
        poll(NULL, 0, LEAVE_TICK_MS);
        enough = instant_add(fence_now(), span_ms(2 * (int64_t)h->config->core.lease_ms));
    } while (!instant_due_any(fence_now(), end) &&
             (!fence_page_read(h->setup.page, &lease) || instant_due_any(enough, lease.until)));
}

/* ---- life ----------------------------------------------------------------------------------------------------------- */

struct found_user {
    bool exists;
    unsigned uid, gid;
    int n_groups;
    unsigned groups[HAND_GROUPS];
    char home[HAND_HOME_SIZE];
};

static void look_up(struct found_user *u, const char *name)
{
    const struct passwd *p = getpwnam(name);
    u->exists = p != NULL;
    if (!p)
        return;
    u->uid = p->pw_uid;
    u->gid = p->pw_gid;
    snprintf(u->home, sizeof u->home, "%s", p->pw_dir);
    u->n_groups = HAND_GROUPS;
    if (getgrouplist(name, u->gid, u->groups, &u->n_groups) < 0)
        u->n_groups = HAND_GROUPS;
}

/* In a child: the name services load libraries that would stay in this process, locked, for ever. */
static bool look_up_apart(struct found_user *u, const char *name)
{
    int ends[2];
    *u = (struct found_user){.exists = false};
    if (pipe2(ends, O_CLOEXEC) < 0)
        return false;
    pid_t pid = fork();
    if (pid == 0) {
        look_up(u, name);
        _exit(write(ends[1], u, sizeof *u) == (ssize_t)sizeof *u ? 0 : 1);
    }
    close(ends[1]);
    bool whole =
        pid > 0 && read(ends[0], u, sizeof *u) == (ssize_t)sizeof *u; /* less than PIPE_BUF: at once */
    close(ends[0]);
    while (pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
    return whole;
}

static bool find_user(struct hand *h, struct problem *err)
{
    struct found_user u;
    if (!look_up_apart(&u, h->config->user))
        return problem_fact(err, "could not look up user \"%s\": %s", h->config->user, strerror(errno));
    if (!u.exists) {
        problem_fact(err, "user \"%s\" does not exist", h->config->user);
        return problem_hint(err, "Set \"user\" to the system user that runs PostgreSQL.");
    }
    h->uid = u.uid;
    h->gid = u.gid;
    h->n_groups = u.n_groups;
    memcpy(h->home, u.home, sizeof h->home);
    memcpy(h->groups, u.groups, sizeof h->groups);
    h->drop = geteuid() == 0;
    if (h->uid == 0)
        return problem_fact(err, "PostgreSQL cannot run as user \"%s\", which has root privileges: set "
                                 "\"user\" to an unprivileged system user", h->config->user);
    if (!h->drop && geteuid() != h->uid) {
        problem_fact(err, "pgmesh-node is not running as user \"%s\"", h->config->user);
        return problem_hint(err, "Run it as root, or as \"%s\".", h->config->user);
    }
    return true;
}

static bool start_thread(struct hand *h, void *(*body)(void *))
{
    bool ok = workers_start_joinable(&h->threads[h->n_threads], body, h, STACK_BYTES);
    h->n_threads += ok;
    return ok;
}

/* Returns a hand without threads, goals or descriptors. */
static struct hand *create_hand(const struct hand_setup *setup, struct problem *err)
{
    struct hand *h = calloc(1, sizeof *h);
    if (!h) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    h->setup = *setup;
    h->config = setup->config;
    h->wake = h->end = -1;
    mutex_init_inheriting(&h->lock);
    return h;
}

bool hand_check(const struct hand_setup *setup, int cut, struct problem *err)
{
    struct hand *h = create_hand(setup, err);
    struct pg_config_state s = {.nobody = true};
    if (!h)
        return false;
    h->end = cut;
    pg_parameters_open(h, NULL);
    bool ok = find_user(h, err) && pg_process_check(h, err) && pg_dry_run_start(h, &s, err) &&
              pg_roles_try(h, err) &&
              (pg_install_version_of(h->config->data_dir) != 0 || pg_initdb_check(h, err));
    free(h);
    return ok;
}

/* An interrupt then ends the backup tool, and leaves this process to remove what it has written. */
static int catch_interrupts(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGPIPE);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

static struct pg_upgrade_wish read_wish(const char *what, json_t *restore)
{
    if (restore)
        return (struct pg_upgrade_wish){.how = PG_UPGRADE_RESTORE,
                                        .forget = json_flag(restore, "check"),
                                        .restore = {.to = json_text(restore, "to"),
                                                    .from = json_text(restore, "from"),
                                                    .beside = json_flag(restore, "beside"),
                                                    .timeline = (uint32_t)json_number(restore, "timeline", 0)}};
    struct pg_upgrade_wish w = {
        .major = atoi(what), .forget = strstr(what, "-check") != NULL, .undo = strncmp(what, "undo", 4) == 0};
    w.how = w.undo || strncmp(what, "back", 4) == 0 ? PG_UPGRADE_BACK : strstr(what, "-link") ? PG_UPGRADE_LINK : PG_UPGRADE_COPY;
    w.no_rollback = strstr(what, "-norollback") != NULL;
    return w;
}

bool hand_upgrade(const struct hand_setup *setup, const char *what, struct json_t **found, struct problem *err)
{
    char kept[PG_DIR_PATH];
    uint64_t unused;
    struct hand *h = create_hand(setup, err);
    if (!h)
        return false;
    json_t *restore = json_loads(what, 0, NULL);
    struct pg_upgrade_wish w = read_wish(what, restore);
    h->end = restore ? catch_interrupts() : -1;
    pg_parameters_open(h, NULL);
    bool ok = find_user(h, err) && pg_process_check(h, err);
    if (ok && strcmp(what, "forget") == 0)
        pg_upgrade_forget(h);
    else if (ok && json_flag(restore, "test"))
        *found = json_pack("{s:i}", "exit", pg_restore_test_run(h, restore));
    else if (ok && strcmp(what, "analyze") == 0)
        ok = pg_upgrade_analyze(h, err);
    else if (ok && strcmp(what, "remove-beside") == 0)
        ok = pg_restore_beside_remove(h, *found = json_object(), err);
    else if (ok && strcmp(what, "kept") == 0)
        ok = pg_old_data_find(h, PG_OLD_DATA_ANY, kept, &unused, *found = json_object(), err);
    else if (ok)
        ok = pg_upgrade_prepare(h, &w, found, err);
    if (ok && w.how == PG_UPGRADE_BACK && !w.undo)
        w.major = (int)json_number(*found, "to", 0);
    if (ok && w.major > 0)
        ok = pg_upgrade_settings_request_trial(h, w.major, *found, err);
    json_decref(restore);
    pthread_mutex_destroy(&h->lock);
    free(h);
    return ok;
}

bool hand_check_settings(const struct config *c, struct problem *err)
{
    struct hand *h = create_hand(&(struct hand_setup){.config = c}, err);
    struct found_user u = {.exists = false};
    struct pg_config_state s = {.nobody = true};
    if (!h)
        return false;
    h->drop = geteuid() == 0;
    if (h->drop && (!look_up_apart(&u, c->user) || !u.exists || u.uid == 0))
        look_up_apart(&u, "nobody"); /* PostgreSQL refuses to run as root */
    h->uid = u.uid;
    h->gid = u.gid;
    bool ok = pg_version_fits(h, err) && pg_dry_run(h, &s, TRIAL_ELSEWHERE, err);
    free(h);
    return ok;
}

struct hand *hand_open(const struct hand_setup *setup, struct problem *err)
{
    struct hand *h = create_hand(setup, err);
    if (!h)
        return NULL;
    atomic_store(&h->members_news,
                 true); /* a PostgreSQL that runs already may have been started before they came */
    h->postmaster_fd = h->pid_file = -1;
    h->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    h->end = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    for (int i = 0; i < HAND_NUDGES; i++)
        h->nudge[i] = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    h->goal.kind = GOAL_KEEP;
    pg_parameters_open(h, setup->parameters);
    h->setup.parameters = NULL;
    bool ok = find_user(h, err) && pg_process_check(h, err);
    if (ok) {
        pg_data_resume(h);
        pg_datadir_check_volume(h);
        pg_process_find(h);
        pg_parameters_resume(h);
        pg_tls_watch_resume(h);
        pg_follow_resume(h);
        h->sample.installed = pg_install_all(h->config->bin_dir);
        ok = (start_thread(h, pg_act_thread) && start_thread(h, pg_probe_writer) &&
              start_thread(h, pg_probe_fresh) && start_thread(h, pg_probe_status) &&
              start_thread(h, pg_archive_thread) && start_thread(h, pg_config_watch_thread) &&
              start_thread(h, pg_warm_thread) && start_thread(h, pg_scrub_thread) && start_thread(h, pg_candidate_thread)) ||
             problem_fact(err, "could not start a thread: %s", strerror(errno));
    }
    if (!ok)
        hand_close(&h);
    return h;
}

void hand_close(struct hand **hand)
{
    struct hand *h = *hand;
    *hand = NULL;
    if (!h)
        return;
    atomic_store(&h->closing, true);
    atomic_store(&h->interrupt, true);
    eventfd_write(h->end, 1);
    eventfd_write(h->wake, 1);
    for (int i = 0; i < HAND_NUDGES; i++)
        eventfd_write(h->nudge[i], 1);
    pg_sender_close(h);
    for (int i = 0; i < h->n_threads; i++)
        pthread_join(h->threads[i], NULL);
    pg_conn_cache_forget(h);
    file_close(h->postmaster_fd);
    file_close(h->pid_file);
    close(h->wake);
    close(h->end);
    for (int i = 0; i < HAND_NUDGES; i++)
        close(h->nudge[i]);
    pthread_mutex_destroy(&h->lock);
    free(h);
}
