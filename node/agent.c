#include "node/agent.h"

#include <errno.h>
#include <linux/close_range.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "mesh/io/system/disk_tester.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop.h"
#include "mesh/io/system/mutex.h"
#include "mesh/io/system/process.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/util/clock.h"
#include "node/agent_address.h"
#include "node/agent_reload.h"
#include "node/guard/guard.h"
#include "node/pg/restore/pg_backup_runner.h"
#include "node/pg/archive/pg_checkpoint.h"
#include "node/pg/archive/pg_listing_exam.h"
#include "node/pg/hand.h"
#include "node/pg/replication/pg_sender.h"
#include "node/routing/observer.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/pg_revoked.h"
#include "node/pg/state/pg_witness.h"
#include "node/routing/promote_program.h"
#include "node/routing/route_hook.h"

enum { DEPART_MS = 25000 };
enum { RELEASE_MS = 300, STOP_TICK_MS = 20, STOP_MS = 60000, LEAVE_MS = 1000, HOOK_TICK_MS = 50 };
enum { LOAD_MS = 5000 }; /* for PostgreSQL to load the settings of a reload, which it cannot do in every state */

struct agent {
    struct folder *folder;
    const char *config_path;
    struct hand *hand;
    struct observer *observer;
    struct route_hook *hook;
    struct promote_program *permit;
    bool leads; /* the loop's: the hook was told that this database is ordered to be the primary */
    pthread_mutex_t gate;
    bool has_held;
    struct pg_goal held;         /* waits for a hook to end */
    _Atomic(struct loop *) loop; /* samples before it exists are lost; the next comes in 200 ms */
    struct fence fence;
    struct fence_page *page;
    int guard;   /* pidfd; -1: none */
    int address; /* pipe to the guard's keeper of the virtual address; -1: none */
    int signals; /* signalfd */
    struct hand_member_tally tracked; /* the loop's own */
    struct agent_reload reload;
    struct pg_backup_runner backup[BACKUP_KINDS];
    bool leaves;        /* the watcher's: as soon as no hook runs */
    _Atomic bool again; /* it ends so that another one begins */
};

/* ---- before ------------------------------------------------------------------------------------------------------------- */

bool agent_become_guard(const struct folder *f, const char *config_path, struct problem *err)
{
    char guard[FILE_PATH_SIZE], self[FILE_PATH_SIZE], lock[FILE_PATH_SIZE], name[2 * NAME_SIZE + 16],
        lease[16], stop[16];
    const struct config *c = &f->config;
    if (!reexec_find_sibling(guard, "pgmesh-guard") || !reexec_find_sibling(self, "pgmesh-node"))
        return problem_fact(err, "could not find the path of the running program");
    if (!file_path(lock, c->state_dir, "guard.lock"))
        return problem_fact(err, "the path of the state directory is too long");
    snprintf(name, sizeof name, "pgmesh-%s-%s", f->cluster.name, c->member);
    snprintf(lease, sizeof lease, "%u", c->core.lease_ms);
    snprintf(stop, sizeof stop, "%d", STOP_MS);
    const char *argv[32] = {guard,        "--name",    name,         "--cgroup", c->cgroup,
                            "--data-dir", c->data_dir, "--lease-ms", lease,      "--stop-ms",
                            stop,         "--lock",    lock};
    int n = 13;
    if (!c->realtime)
        argv[n++] = "--no-realtime";
    if (c->log_format == CONFIG_LOG_JSON)
        argv[n++] = "--log-json";
    if (c->watchdog[0]) {
        argv[n++] = "--watchdog";
        argv[n++] = c->watchdog;
    }
    if (agent_address_list(c)[0]) {
        argv[n++] = "--address";
        argv[n++] = c->virtual_address;
        argv[n++] = "--address-device";
        argv[n++] = c->virtual_address_device;
    }
    const char *agent[] = {"--", self, "--agent", "--config", config_path, NULL};
    for (int i = 0; agent[i]; i++)
        argv[n++] = agent[i];
    execv(guard, (char *const *)argv);
    problem_fact(err, "could not execute \"%s\": %s", guard, strerror(errno));
    return problem_hint(err, "Install pgmesh-guard in the same directory as pgmesh-node.");
}

/* An observer has no guard that would start the next one. */
static int begin_anew(const struct agent *a)
{
    char self[FILE_PATH_SIZE];
    if (reexec_find_sibling(self, "pgmesh-node")) {
        close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
        execv(self, (char *const[]){self, "--config", (char *)a->config_path, NULL});
    }
    log_event(LOG_LEVEL_ERROR, "reload", "could not execute \"%s\": %s", self, strerror(errno));
    return 1;
}

/* ---- the loop's calls ------------------------------------------------------------------------------------------------------ */

static void on_lease(void *arg, instant until, uint64_t term)
{
    struct agent *a = arg;
    hand_lease(a->hand, until, term);
}

static void on_stay_frozen(void *arg, instant until, uint64_t term)
{
    struct agent *a = arg;
    fence_page_stay_frozen(a->page, until, term);
}

/* Is this the order to be the primary, or the end of it?  GOAL_SHUTDOWN is neither: it may be undone. */
static bool leads(const struct pg_goal *g, bool before)
{
    switch (g->kind) {
    case GOAL_INIT:
    case GOAL_PRIMARY:
    case GOAL_PROMOTE: return true;
    case GOAL_SHUTDOWN:
    case GOAL_UPGRADE: return before;
    case GOAL_NONE:
    case GOAL_KEEP: /* without a lease: the guard kills it when its time is up */
    case GOAL_DOWN:
    case GOAL_FOLLOW:
    case GOAL_REWIND:
    case GOAL_CLONE:
    case GOAL_SEAL: break;
    }
    return false;
}

/* Nothing is started before the hooks that take a virtual address away have ended.  What stops it never waits, nor does
 * a promotion, whose server runs. */
static bool starts_something(const struct pg_goal *g)
{
    switch (g->kind) {
    case GOAL_INIT:
    case GOAL_PRIMARY:
    case GOAL_FOLLOW:
    case GOAL_REWIND:
    case GOAL_CLONE:
    case GOAL_SEAL: return true;
    case GOAL_PROMOTE:
    case GOAL_NONE:
    case GOAL_KEEP:
    case GOAL_DOWN:
    case GOAL_SHUTDOWN:
    case GOAL_UPGRADE: break;
    }
    return false;
}

static void on_goal(void *arg, const struct pg_goal *goal)
{
    struct agent *a = arg;
    /* A first primary may follow a foreign one for days, and no hook may send applications to it meanwhile. */
    bool follows = goal->kind == GOAL_INIT && a->folder->config.bootstrap == CONFIG_BOOTSTRAP_FOLLOW;
    bool may_be_vetoed = goal->kind == GOAL_PROMOTE && a->folder->config.promote_program[0] != '\0';
    bool lead = !follows && !may_be_vetoed && leads(goal, a->leads);
    if (lead != a->leads)
        route_hook_self(a->hook, lead ? HOOK_PROMOTE : HOOK_DEMOTE, goal->term);
    a->leads = lead;
    promote_program_follow(a->permit, goal->upstream);
    if (goal->kind != GOAL_PROMOTE &&
        goal->kind != GOAL_KEEP) /* KEEP: the lease is not here for the moment */
        promote_program_cancel(a->permit);
    pg_witness_update(a->hand, goal->kind == GOAL_FOLLOW ? goal->log_witness : goal->fetch_from, a->folder);
    pthread_mutex_lock(&a->gate);
    a->has_held = starts_something(goal) && route_hook_gated(a->hook);
    a->held = *goal;
    if (!a->has_held)
        hand_goal(a->hand, goal);
    pthread_mutex_unlock(&a->gate);
}

/* On the hook's thread: the last of them has ended. */
static void on_quiet(void *arg)
{
    struct agent *a = arg;
    pthread_mutex_lock(&a->gate);
    if (a->has_held)
        hand_goal(a->hand, &a->held);
    a->has_held = false;
    pthread_mutex_unlock(&a->gate);
}

static void on_taken(void *arg, const struct pg_sample *sample, bool may_scrub, uint16_t warm_list)
{
    struct agent *a = arg;
    hand_sample_taken(a->hand, sample, may_scrub, warm_list);
    pg_witness_update(a->hand, MEMBER_NONE, a->folder); /* Our own key changes without a call of on_roster(). */
}

static void on_sender(void *arg, const struct sender_order *order)
{
    struct agent *a = arg;
    pg_witness_update(a->hand, order->witness, a->folder);
    pg_sender_order(a->hand, order);
}

static void on_sync(void *arg, const struct pg_sync_order *order)
{
    struct agent *a = arg;
    hand_sync(a->hand, order);
}

/* A worker holds this while it uses the hand for a backup.  The agent takes it for good before it closes the hand. */
static pthread_mutex_t backup_lock = PTHREAD_MUTEX_INITIALIZER;

static void on_backup(void *arg, enum backup_kind kind, const struct backup_order *order,
                      struct backup_result *result)
{
    struct agent *a = arg;
    pthread_mutex_lock(&backup_lock);
    pg_backup_runner_drive(&a->backup[kind], a->hand, order, result);
    pthread_mutex_unlock(&backup_lock);
}

static uint32_t on_checkpoint_timeline(void *arg)
{
    const struct agent *a = arg;
    pthread_mutex_lock(&backup_lock);
    uint32_t timeline = pg_checkpoint_read_timeline(a->hand);
    pthread_mutex_unlock(&backup_lock);
    return timeline;
}

static void on_examine_backups(void *arg, struct backup_examination *exam)
{
    const struct agent *a = arg;

    pg_listing_examine(a->hand, exam);
}

static bool on_is_physical(void *arg, const struct backup_success *unexamined)
{
    const struct agent *a = arg;

    pthread_mutex_lock(&backup_lock);
    bool is_physical = pg_backup_runner_find_past(a->hand, unexamined);
    pthread_mutex_unlock(&backup_lock);

    return is_physical;
}

static void on_route(void *arg, const struct routing *route)
{
    struct agent *a = arg;
    route_hook_route(a->hook, route);
    promote_program_route(a->permit, route);
    if (a->observer)
        observer_route(a->observer, route);
}

static void on_confirmed(void *arg, uint64_t term, uint32_t outage_ms)
{
    struct agent *a = arg;
    route_hook_confirmed(a->hook, term, outage_ms);
}

/* Applications are sent here from the moment at which PostgreSQL takes writes until it has stopped: its last words to them still come
 * from the address.  An agent that was started anew beside a running server says nothing until it knows what that is. */
static void tell_address(const struct agent *a, enum pg_phase phase)
{
    bool silent = phase == PG_NONE || phase == PG_STARTING || phase == PG_STOPPING;
    char serves = phase == PG_PRIMARY ? 1 : 0;
    if (a->address >= 0 && !silent && write(a->address, &serves, 1) < 0)
        return; /* full: nobody has read for long, and the guard starts another keeper */
}

static bool on_can_permit(void *arg, struct problem *why)
{
    struct agent *a = arg;
    return promote_program_can_run(a->permit, why);
}

static enum hand_permit on_permit(void *arg, uint64_t term, char *why, size_t size)
{
    struct agent *a = arg;
    return promote_program_ask(a->permit, term, why, size);
}

static void on_post(void *arg, const struct pg_sample *sample)
{
    struct agent *a = arg;
    struct pg_sample completed = *sample;
    completed.virtual_address = agent_address_judge(sample);
    tell_address(a, sample->phase);
    struct loop *loop = atomic_load(&a->loop);
    if (loop)
        loop_post_sample(loop, 0, &completed);
}

/* ---- signals, and the guard's death ------------------------------------------------------------------------------------------ */

/* Tells whether the guard of a stopping member has given up waiting for the lease, and ends PostgreSQL itself. */
static bool is_lease_lost(const struct agent *a)
{
    struct fence_lease lease;
    return atomic_load(&a->page->frozen) && fence_page_read(a->page, &lease) &&
           instant_due_any(fence_now(), instant_add(lease.until, span_ms(a->folder->config.core.lease_ms)));
}

/* Leaves most of the time that the guard allows for stopping PostgreSQL cleanly. */
static void switch_over(struct agent *a, struct loop *loop)
{
    struct pollfd guard = {.fd = a->guard, .events = POLLIN};
    for (int ms = 0; !is_lease_lost(a) && !loop_depart(loop) && ms < DEPART_MS; ms += STOP_TICK_MS)
        if (poll(&guard, 1, STOP_TICK_MS) > 0)
            return;
}

static void stop_in_order(struct agent *a)
{
    struct loop *loop = atomic_load(&a->loop);
    a->again = false;
    log_event(LOG_LEVEL_INFO, "stopping", "received a request to stop%s",
              a->hand ? ": stopping PostgreSQL first" : "");
    if (a->hand && loop && a->folder->config.switchover_on_stop)
        switch_over(a, loop);
    if (a->hand) {
        hand_stop(a->hand);
        for (int ms = 0; !hand_is_down(a->hand) && ms < STOP_MS; ms += STOP_TICK_MS)
            poll(NULL, 0, STOP_TICK_MS);
        poll(NULL, 0,
             RELEASE_MS); /* the mesh hears that the term is given up, and need not wait for the lease */
    }
    agent_reload_drop(&a->reload);
    if (loop)
        loop_stop(loop);
}

/* The configuration is read again by a new agent: PostgreSQL and its lease outlive the change.  They would not outlive a hook that takes
 * long, and is waited for at the end: it ends before. */
static void leave(struct agent *a)
{
    if (route_hook_busy(a->hook))
        return;
    log_event(LOG_LEVEL_INFO, "reload", "restarting the agent to apply the changed configuration");
    a->leaves = false;
    a->again = true;
    if (a->hand)
        hand_leave(a->hand, LEAVE_MS);
    struct loop *loop = atomic_load(&a->loop);
    if (loop)
        loop_stop_for_reload(loop);
}

static void reload(struct agent *a)
{
    struct problem why = {0};
    enum agent_reload_answer answer = agent_reload_take(&a->reload, &why);
    if (answer == AGENT_RELOAD_BAD) {
        log_problem(LOG_LEVEL_ERROR, "reload_refused", &why);
        agent_reload_tell(&a->folder->config, &why);
        loop_note_refused_reload(atomic_load(&a->loop));
    }
    a->leaves = answer == AGENT_RELOAD_GOOD;
    if (a->leaves && route_hook_busy(a->hook))
        log_event(LOG_LEVEL_INFO, "reload_waits", "the agent will restart to apply the changed "
            "configuration when the running hook has finished");
}

/* Nobody watches the deadline any more: fence, then begin again as the guard, in this very process. */
static void guard_lost(struct agent *a)
{
    struct problem why = {0};
    fence_kill(&a->fence, 5000);
    atomic_store(&a->page->dismissed, 1);
    agent_reload_drop(&a->reload);
    log_event(LOG_LEVEL_ERROR, "guard_lost",
              "the guard has exited: killing PostgreSQL and restarting the member");
    close_range(3, ~0U, CLOSE_RANGE_CLOEXEC); /* page, bell and pipe of the former guard */
    if (!agent_become_guard(a->folder, a->config_path, &why))
        log_problem(LOG_LEVEL_ERROR, "guard_lost", &why);
    _exit(1);
}

/* A reload ends when PostgreSQL has loaded the new settings, so that the next command knows what requires a restart.
 * Returns false if that is still to come. */
static bool confirm_reload(struct agent *a, long long began_ms)
{
    if (a->hand && hand_is_loading_settings(a->hand) && clock_ms() - began_ms < LOAD_MS)
        return false;
    agent_reload_tell(&a->folder->config, NULL);
    return true;
}

static void *watch(void *arg)
{
    struct agent *a = arg;
    struct signalfd_siginfo signal;
    struct pollfd p[3] = {{.fd = a->signals, .events = POLLIN},
                          {.fd = a->guard, .events = POLLIN},
                          {.fd = a->reload.answered, .events = POLLIN}};
    long long began_ms = clock_ms();
    for (bool is_answered = false;;) {
        is_answered = is_answered || confirm_reload(a, began_ms);
        if (poll(p, 3, a->leaves || !is_answered ? HOOK_TICK_MS : -1) < 0)
            continue;
        if (p[1].revents)
            guard_lost(a);
        if (p[2].revents)
            reload(a);
        if (a->leaves)
            leave(a);
        if (!p[0].revents || read(a->signals, &signal, sizeof signal) != (ssize_t)sizeof signal)
            continue;
        if (signal.ssi_signo != SIGHUP)
            break;
        is_answered = true; /* A late answer would be taken for that of this reload. */
        agent_reload_ask(&a->reload);
    }
    stop_in_order(a);
    return NULL;
}

/* ---- life --------------------------------------------------------------------------------------------------------------------- */

static int inherited(const char *name)
{
    const char *text = getenv(name);
    int fd = text ? atoi(text) : -1;
    unsetenv(name);
    return fd;
}

static void on_roster(void *arg)
{
    struct agent *a = arg;
    struct hand_member members[MEMBERS_MAX];
    unsigned n = hand_member_resolved(a->folder, members);
    route_hook_members(a->hook);
    promote_program_members(a->permit);
    if (!hand_member_count(&a->tracked, members, n)) {
        log_event(LOG_LEVEL_INFO, "reload", "reloading the configuration because database servers were "
                                            "removed from the cluster");
        kill(getpid(), SIGHUP);
    }
    if (a->hand) {
        static struct parameters parameters;
        parameters_of_roster(&parameters, &a->folder->roster);
        hand_members(a->hand, members, n, pg_revoked_update(&a->folder->cluster, a->folder->addresses));
        hand_parameters(a->hand, &parameters);
    }
    if (a->observer)
        observer_members(a->observer, members, n);
}

static bool open_hand(struct agent *a, struct loop_hand *calls, struct problem *err)
{
    struct hand_setup setup = {.config = &a->folder->config,
                               .cluster = a->folder->cluster.id,
                               .self = a->folder->self->member.id,
                               .post = on_post,
                               .post_arg = a,
                               .permit = on_permit,
                               .can_permit = on_can_permit,
                               .permit_arg = a};
    int page = inherited("PGMESH_GUARD_PAGE");
    setup.bell = inherited("PGMESH_GUARD_BELL");
    a->page = setup.page = page >= 0 ? fence_page_map(page) : NULL;
    a->address = inherited("PGMESH_GUARD_ADDRESS");
    const char *cgroup = getenv("PGMESH_CGROUP");
    a->guard = inherited("PGMESH_GUARD_SELF");
    if (!setup.page || setup.bell < 0 || a->guard < 0 || !cgroup) {
        problem_fact(err, "the agent of a database server must be started by pgmesh-guard");
        return problem_hint(err, "Start pgmesh-node without --agent.");
    }
    if (!fence_page_known(setup.page)) {
        problem_fact(err, "the running pgmesh-guard belongs to a different version of pgmesh");
        problem_detail(err, "Its shared memory has layout version %u, but this program requires %d.",
                       (unsigned)atomic_load(&setup.page->layout), FENCE_PAGE_LAYOUT);
        return problem_hint(err, "Restart the member's service. PostgreSQL will be shut down cleanly first.");
    }
    disk_tester_set_lock_file(page);
    if (!agent_address_start(&a->folder->config))
        return problem_fact(err, "could not start a thread: %s", strerror(errno));
    fence_attach(&a->fence, cgroup, a->folder->config.data_dir);
    setup.fence = a->fence;
    setup.n_members = (uint8_t)hand_member_resolved(a->folder, setup.members);
    hand_member_count(&a->tracked, setup.members, setup.n_members);
    static struct parameters parameters;
    parameters_of_roster(&parameters, &a->folder->roster);
    setup.parameters = &parameters;
    pg_revoked_update(&a->folder->cluster, a->folder->addresses);
    a->hand = hand_open(&setup, err);
    *calls = (struct loop_hand){.arg = a,
                                .lease = on_lease,
                                .stay_frozen = on_stay_frozen,
                                .goal = on_goal,
                                .sync = on_sync,
                                .sender = on_sender,
                                .taken = on_taken,
                                .backup = on_backup,
                                .checkpoint_timeline = on_checkpoint_timeline,
                                .examine_backups = on_examine_backups,
                                .is_physical = on_is_physical,
                                .roster = on_roster,
                                .route = on_route};
    if (a->hand && !hand_runs(a->hand))
        route_hook_self(a->hook, HOOK_START, 0);
    return a->hand != NULL;
}

static bool open_observer(struct agent *a, struct loop_hand *calls, struct problem *err)
{
    struct observer_setup setup = {
        .config = &a->folder->config, .folder = a->folder, .post = on_post, .confirmed = on_confirmed, .post_arg = a};
    setup.n_members = (uint8_t)hand_member_resolved(a->folder, setup.members);
    hand_member_count(&a->tracked, setup.members, setup.n_members);
    a->observer = observer_open(&setup, err);
    *calls = (struct loop_hand){.arg = a, .roster = on_roster, .route = on_route};
    return a->observer != NULL;
}

int agent_run(struct folder *f, const char *config_path)
{
    static struct agent a;
    struct problem why = {0};
    struct loop_options options = {.n = 1, .folders = {f}};
    a = (struct agent){.folder = f, .config_path = config_path, .guard = -1, .address = -1};
    a.backup[BACKUP_TEST] = (struct pg_backup_runner){.kind = BACKUP_TEST, .config = realpath(config_path, NULL)};
    sigset_t signals = process_block_signals();
    a.signals = signalfd(-1, &signals, SFD_CLOEXEC);
    bool heard = a.signals >= 0 && agent_reload_open(&a.reload, &f->config, config_path);
    log_open("pgmesh-node", f->config.log_level, f->config.log_format);
    log_as(f->cluster.name, f->config.member);
    if (!heard) {
        log_event(LOG_LEVEL_ERROR, "start", "could not listen for signals: %s", strerror(errno));
        return 1;
    }
    options.realtime = process_harden(f->config.realtime);
    bool database = f->self->member.role == ROLE_DATABASE;
    mutex_init_inheriting(&a.gate);
    a.hook = route_hook_open(f, on_quiet, &a, &why);
    a.permit = a.hook ? promote_program_open(f, &why) : NULL;
    if (!a.permit ||
        !(database ? open_hand(&a, &options.hands[0], &why) : open_observer(&a, &options.hands[0], &why))) {
        log_problem(LOG_LEVEL_ERROR, "start", &why);
        return GUARD_EXIT_CONFIG;
    }
    struct loop *loop = loop_open(&options, &why);
    if (!loop) {
        log_problem(LOG_LEVEL_ERROR, "start", &why);
        hand_close(&a.hand);
        observer_close(&a.observer);
        return 1;
    }
    atomic_store(&a.loop, loop);
    pthread_t watcher;
    if (pthread_create(&watcher, NULL, watch, &a) != 0)
        return 1;
    enum loop_end end = loop_run(loop);
    /* Whatever ended it: PostgreSQL lives on under the guard's deadline, unless it was stopped on the way. */
    if (a.leads && hand_is_down(a.hand))
        route_hook_self(a.hook, HOOK_DEMOTE, 0);
    if (database)
        pthread_mutex_lock(&backup_lock);
    for (int kind = 0; database && hand_is_down(a.hand) && kind < BACKUP_KINDS; kind++)
        pg_backup_runner_drive(&a.backup[kind], a.hand, NULL, &(struct backup_result){0});
    /* The observer before the hooks, which it feeds; and a PgBouncer that it holds paused must wait for none of them. */
    observer_close(&a.observer);
    route_hook_close(&a.hook);
    pg_listing_exam_close();
    hand_close(&a.hand);
    promote_program_close(&a.permit);
    if (a.again && !database)
        return begin_anew(&a);
    return end == LOOP_STOPPED ? 0 : end == LOOP_FATAL ? GUARD_EXIT_FATAL : 1;
}
