#include "node/guard/guard.h"

#include "mesh/io/system/process.h"
#include "node/guard/guard_address.h"
#include "node/guard/guard_anchor.h"
#include "node/guard/guard_log.h"
#include "node/fence/fence_shutdown.h"
#include "node/fence/watchdog.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum {
    QUICK_DEATH_MS = 5000,
    QUICK_DEATHS_FREE = 3,
    PAUSE_MS = 100,
    PAUSE_MAX_MS = 5000,
    PAUSE_ARMED_MS = 20,
    LOCK_WAIT_MS = 2000,
    LOCK_TICK_MS = 5
};

/* ---- the process ----------------------------------------------------------------------------------------------- */

struct guard {
    const struct guard_options *o;
    struct fence fence;
    struct fence_page *page;
    struct guard_watch watch;
    int page_fd, bell, self, signals, timer, watchdog, life[2], told[2];
    timer_t resume_timer;
    int postmaster; /* from fence_shutdown_request(), or -1 */
    pid_t agent, anchor, address; /* address: who keeps the virtual addresses; 0: nobody */
    instant anchor_started, agent_started, agent_due; /* agent_due: when to start the next one */
    instant address_due;                              /* the same of who keeps the virtual addresses */
    int quick_deaths;
    bool has_run;      /* an agent did: the configuration was good then */
    bool unconfigured; /* and is not any more */
    bool stopping, unfed; /* unfed: the watchdog, and it has been told */
    instant stop_by;
    int64_t late_ns[2]; /* of the timer, at most: this hour, and the one before */
    instant late_since;
    int status; /* to exit with; -1: go on */
};

/* What the kernel refuses to freeze would go on acknowledging: it is killed.  (Without a cgroup a process that is held by the
 * kernel is not seen to stop, and does before it can answer anybody.) */
static void freeze(struct guard *g)
{
    bool frozen = fence_freeze(&g->fence) || !g->fence.cgroup[0];
    if (!frozen && !fence_kill(&g->fence, 0))
        fence_kill(&g->fence, 100);
    atomic_fetch_add(frozen ? &g->page->freezes : &g->page->kills, 1);
    guard_log("the primary's lease for term %llu expired: PostgreSQL %s", (unsigned long long)g->watch.term,
              frozen ? "is frozen (its processes are suspended)" : "cannot be frozen and is killed");
}

static void kill_postgres(struct guard *g)
{
    if (!fence_kill(&g->fence, 0))
        fence_kill(&g->fence, 100);
    g->watch.state = GUARD_KILLED;
    atomic_store(&g->page->frozen, 0);
    atomic_fetch_add(&g->page->kills, 1);
    guard_log("the primary's lease for term %llu was not renewed: PostgreSQL is killed",
              (unsigned long long)g->watch.term);
}

/* The page goes on saying "frozen", because the server can answer nobody and must not get the virtual address back. */
static void shut_down(struct guard *g)
{
    const char *failure = fence_shutdown_begin(&g->fence);
    if (!failure) {
        guard_log("shutting PostgreSQL down without a lease, after disconnecting all its clients");
        return;
    }
    guard_log("cannot shut PostgreSQL down cleanly without a lease: %s%s%s", failure, errno ? ": " : "",
              errno ? strerror(errno) : "");
    kill_postgres(g);
}

static void perform(struct guard *g, enum guard_order order)
{
    switch (order) {
    case GUARD_ORDER_NONE: return;
    case GUARD_ORDER_FREEZE:
        atomic_store(&g->page->frozen, 1); /* before: whoever sees PostgreSQL silent finds the reason */
        freeze(g);
        if (g->told[1] >= 0 &&
            write(g->told[1], "", 1) < 0) /* else it sees that when the deadline comes that it knows */
            guard_log("could not notify pgmesh-address that the lease expired: %s", strerror(errno));
        return;
    case GUARD_ORDER_THAW:
        fence_thaw(&g->fence);
        atomic_store(&g->page->thawed_boot_ns, fence_now().boot_ns);
        atomic_store(&g->page->frozen, 0);
        atomic_fetch_add(&g->page->thaws, 1);
        guard_log("resumed the frozen PostgreSQL processes");
        return;
    case GUARD_ORDER_SHUT_DOWN: shut_down(g); return;
    case GUARD_ORDER_KILL: kill_postgres(g); return;
    }
}

/* Timers run on the boot clock, so that a suspended machine wakes into their deadline. */
static struct itimerspec convert_deadline(instant next)
{
    struct itimerspec t = {0};
    if (!instant_is_never(next)) {
        instant now = fence_now();
        int64_t left = next.boot_ns - now.boot_ns, raw = next.raw_ns - now.raw_ns;
        if (raw < left)
            left = raw;
        int64_t at = now.boot_ns + (left > 0 ? left : 0);
        t.it_value.tv_sec = at / 1000000000LL;
        t.it_value.tv_nsec = at % 1000000000LL;
    }
    return t;
}

static void set_timer(struct guard *g, instant next)
{
    struct itimerspec t = convert_deadline(next);
    timerfd_settime(g->timer, TFD_TIMER_ABSTIME, &t, NULL);
}

/* A guard that SIGSTOP has suspended would let PostgreSQL outlive its lease, so the kernel sends it SIGCONT in time. */
static void set_resume_timer(struct guard *g, instant deadline)
{
    struct itimerspec t = convert_deadline(deadline);
    timer_settime(g->resume_timer, TIMER_ABSTIME, &t, NULL);
}

static instant watch_lease(struct guard *g)
{
    for (;;) {
        struct fence_lease lease;
        bool whole = fence_page_read(g->page, &lease);
        uint64_t armed = atomic_load(&g->page->armed_term);
        g->watch.stay = fence_page_read_stay(g->page);
        g->watch.wants_shutdown = g->stopping || atomic_load(&g->page->shutdown_term) == armed;
        uint32_t wait_ms = g->stopping && !g->agent ? 0 : g->o->lease_ms; /* Only an agent can renew the lease. */
        instant next;
        enum guard_order order = guard_judge(&g->watch, armed, whole ? &lease : NULL, wait_ms, fence_now(), &next);
        perform(g, order);
        set_resume_timer(g, next);
        atomic_store(&g->page->seen_term, armed);
        if (order != GUARD_ORDER_NONE)
            continue;
        /* A process may have been started or resumed since, and must not run for the rest of a long wait. */
        if (g->watch.state == GUARD_FROZEN)
            fence_freeze(&g->fence);
        return next;
    }
}

/* ---- the agent -------------------------------------------------------------------------------------------------- */

static void put_env(const char *name, int fd)
{
    char text[16];
    snprintf(text, sizeof text, "%d", fd);
    setenv(name, text, 1);
}

static void start_agent(struct guard *g)
{
    g->agent_due = instant_never();
    g->agent_started = fence_now();
    g->agent = fork();
    if (g->agent < 0) {
        guard_log("could not start the agent: %s", strerror(errno));
        g->agent = 0;
        g->agent_due = instant_add(fence_now(), span_ms(PAUSE_MS));
        return;
    }
    if (g->agent > 0)
        return;
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    /* It takes this itself, later: linking thirty libraries on a busy machine costs an eighth of a lease. */
    struct sched_param p = {.sched_priority = 1};
    if (g->o->realtime)
        sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &p);
    execvp(g->o->agent[0], g->o->agent);
    guard_log("could not execute \"%s\": %s", g->o->agent[0], strerror(errno));
    _exit(GUARD_EXIT_CONFIG);
}

/* Somebody has broken the configuration of a member that runs: PostgreSQL goes on as long as its lease lets it (a standby has none),
 * and the next agent comes up once that is mended. */
static void wait_for_configuration(struct guard *g)
{
    if (!g->unconfigured)
        guard_log("the agent cannot start with the current configuration; retrying every %d s until the "
            "configuration is corrected",
                  PAUSE_MAX_MS / 1000);
    g->unconfigured = true;
    g->agent_due = instant_add(fence_now(), span_ms(PAUSE_MAX_MS));
    process_notify_refusal("the agent cannot start");
    process_notify("WATCHDOG=1"); /* nobody else does */
}

/* There is no agent that could, and none is started any more.  PostgreSQL has as long as its lease and `stop_ms` let it. */
static void stop_postgres(struct guard *g)
{
    g->agent_due = instant_never();
    if (g->postmaster >= 0)
        return;
    g->postmaster = fence_is_empty(&g->fence) ? -1 : fence_shutdown_request(&g->fence);
    if (g->postmaster < 0)
        g->status = 0;
    else
        guard_log("stopping PostgreSQL because no agent is running");
}

static void agent_died(struct guard *g, int wait_status)
{
    g->agent = 0;
    int code = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
    instant now = fence_now();
    bool quick = span_to_ms(instant_elapsed_least(now, g->agent_started)) < QUICK_DEATH_MS;
    g->has_run = g->has_run || !quick || code != GUARD_EXIT_CONFIG;
    if (g->stopping) {
        stop_postgres(g);
        return;
    }
    if ((code == GUARD_EXIT_CONFIG && !g->has_run) || code == GUARD_EXIT_FATAL) {
        g->status = code;
        return;
    }
    if (code == GUARD_EXIT_CONFIG) {
        wait_for_configuration(g);
        return;
    }
    g->unconfigured = false;
    g->quick_deaths = quick ? g->quick_deaths + 1 : 0;
    int64_t pause = 0;
    for (int i = QUICK_DEATHS_FREE; i < g->quick_deaths && pause < PAUSE_MAX_MS; i++)
        pause = pause ? 2 * pause : PAUSE_MS;
    /* A primary serves under a lease that only an agent renews: a pause must not cost it. */
    if (atomic_load(&g->page->armed_term) && pause > PAUSE_ARMED_MS)
        pause = PAUSE_ARMED_MS;
    guard_log("the agent exited with status %d; starting it again%s", code, pause ? " after a pause" : "");
    g->agent_due = instant_add(now, span_ms(pause));
}

static void start_anchor(struct guard *g)
{
    g->anchor_started = fence_now();
    g->anchor = guard_anchor_start(&g->fence, g->page, g->self, g->life, g->watchdog, g->o->agent);
    if (g->anchor < 0)
        guard_log("could not start the guard's fallback process: %s", strerror(errno));
}

static void anchor_died(struct guard *g)
{
    g->anchor = 0;
    if (span_to_ms(instant_elapsed_least(fence_now(), g->anchor_started)) >= QUICK_DEATH_MS)
        start_anchor(g);
    else
        guard_log("the guard's fallback process is not running: nothing will stop PostgreSQL if the guard "
            "and the agent both die; restart the member's service");
}

static void start_address(struct guard *g)
{
    g->address_due = instant_never();
    g->address = guard_address_start(&g->o->addresses, g->page, g->self, g->told[0], g->o->agent);
    if (g->address > 0)
        return;
    guard_log("could not start pgmesh-address, which manages the virtual address: %s", strerror(errno));
    g->address = 0;
    g->address_due = instant_add(fence_now(), span_ms(PAUSE_MS));
}

static void reap(struct guard *g)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
        if (pid == g->agent)
            agent_died(g, status);
        else if (pid == g->anchor)
            anchor_died(g);
        else if (pid == g->address) {
            g->address = 0;
            g->address_due = instant_add(fence_now(), span_ms(PAUSE_MS));
        }
}

/* ---- life -------------------------------------------------------------------------------------------------------- */

static void take_priority(const struct guard_options *o)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        if (write(fd, "-1000", 5) < 0)
            guard_log("could not protect the guard from the OOM killer: %s", strerror(errno));
        close(fd);
    }
    struct sched_param p = {.sched_priority = 10};
    if (o->realtime && sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &p) < 0)
        guard_log("could not set real-time priority: %s; continuing at normal priority", strerror(errno));
}

/* Never closed: it ends with us, and with the anchor, whose last deed must not meet the next guard's first. */
static bool lock(const char *path)
{
    int fd = path ? open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    if (path && fd < 0)
        return guard_log("could not open \"%s\": %s", path, strerror(errno)), false;
    for (int ms = 0; path && flock(fd, LOCK_EX | LOCK_NB) < 0; ms += LOCK_TICK_MS) {
        if (ms >= LOCK_WAIT_MS) {
            guard_log("this member is already running\n"
                      "DETAIL:  Another guard holds \"%s\".\n"
                      "HINT:  Stop the other process first; \"fuser %s\" shows its PID.",
                      path, path);
            return false;
        }
        poll(NULL, 0, LOCK_TICK_MS); /* a blocking lock would have no time limit */
    }
    return true;
}

static bool open_all(struct guard *g)
{
    char note[640];
    if (!fence_open(&g->fence, g->o->cgroup, g->o->name, g->o->data_dir, note, sizeof note)) {
        guard_log("%s", note);
        return false;
    }
    if (note[0])
        guard_log("%s; the guard will use signals instead of a cgroup to stop PostgreSQL", note);
    g->page = fence_page_make(&g->page_fd);
    g->bell = eventfd(0, EFD_NONBLOCK);
    g->self = (int)syscall(SYS_pidfd_open, getpid(), 0);
    fcntl(g->self, F_SETFD, 0);
    g->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    sigset_t set;
    sigemptyset(&set);
    for (const int *s = (const int[]){SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGABRT, 0}; *s; s++)
        sigaddset(&set, *s);
    sigprocmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
    g->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    if (g->o->watchdog) {
        g->watchdog = watchdog_open(g->o->watchdog, note, sizeof note);
        guard_log("%s", note);
    }
    struct sigevent resume = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGCONT};
    bool has_timers = g->timer >= 0 && timer_create(CLOCK_BOOTTIME, &resume, &g->resume_timer) == 0;
    if (!g->page || g->bell < 0 || g->self < 0 || !has_timers || g->signals < 0) {
        guard_log("could not initialize the guard: %s", strerror(errno));
        return false;
    }
    put_env("PGMESH_GUARD_PAGE", g->page_fd);
    put_env("PGMESH_GUARD_BELL", g->bell);
    put_env("PGMESH_GUARD_SELF", g->self);
    setenv("PGMESH_CGROUP", g->fence.cgroup, 1);
    if (g->o->addresses.n) {
        if (pipe2(g->told, O_NONBLOCK) < 0)
            return guard_log("could not create a pipe: %s", strerror(errno)), false;
        fcntl(g->told[0], F_SETFD, FD_CLOEXEC);
        put_env("PGMESH_GUARD_ADDRESS", g->told[1]);
    }
    return true;
}

static void on_signals(struct guard *g)
{
    struct signalfd_siginfo s;
    while (read(g->signals, &s, sizeof s) == (ssize_t)sizeof s)
        switch (s.ssi_signo) {
        case SIGCHLD: reap(g); break;
        case SIGHUP:
            if (g->agent)
                kill(g->agent, SIGHUP);
            else if (!g->stopping)
                g->agent_due = fence_now();
            break;
        case SIGABRT:                       /* from systemd's watchdog, which hears nothing from the agent */
        case SIGQUIT: g->status = 1; break; /* at once: everything is killed on the way out */
        case SIGTERM:
        case SIGINT:
            if (!g->stopping)
                g->stop_by = instant_add(fence_now(), span_ms(g->o->stop_ms));
            g->stopping = true;
            if (g->agent)
                kill(g->agent, SIGTERM);
            else
                stop_postgres(g);
            break;
        }
}

static void feed(struct guard *g)
{
    bool fed = watchdog_feed(g->watchdog);
    if (!fed && !g->unfed)
        guard_log("could not send a keepalive to watchdog \"%s\": %s", g->o->watchdog, strerror(errno));
    g->unfed = !fed;
}

/* A deadline is met that much later: `fence` must leave room for it. */
static void note_late(struct guard *g, instant due)
{
    enum { HOUR_MS = 3600000 };
    instant now = fence_now();
    int64_t late = now.boot_ns - due.boot_ns;
    if (span_to_ms(instant_elapsed_least(now, g->late_since)) >= HOUR_MS) {
        g->late_ns[1] = g->late_ns[0];
        g->late_ns[0] = 0;
        g->late_since = now;
    }
    if (late > g->late_ns[0])
        g->late_ns[0] = late;
    atomic_store(&g->page->late_ns, g->late_ns[0] > g->late_ns[1] ? g->late_ns[0] : g->late_ns[1]);
}

static void live(struct guard *g)
{
    reap(g);         /* what an agent left that became this guard: their SIGCHLD came before we listened */
    start_anchor(g); /* first: agents inherit the pipe, not the other way round */
    if (g->o->addresses.n)
        start_address(g);
    start_agent(g);
    while (g->status < 0) {
        instant next = watch_lease(g), now = fence_now();
        if (!instant_is_never(g->address_due) && instant_due_any(now, g->address_due))
            start_address(g);
        if (!instant_is_never(g->agent_due) && instant_due_any(now, g->agent_due))
            start_agent(g);
        if (g->stopping && !g->agent && g->watch.state == GUARD_KILLED) {
            g->status = 0;
            break;
        }
        if (g->stopping && instant_due_any(now, g->stop_by)) {
            guard_log("%s did not stop in time", g->agent ? "the agent" : "PostgreSQL");
            break;
        }
        next = instant_sooner(instant_sooner(next, g->address_due),
                              instant_sooner(g->agent_due, g->stopping ? g->stop_by : instant_never()));
        if (g->watchdog >= 0) {
            feed(g);
            next = instant_sooner(next, instant_add(now, span_ms(WATCHDOG_TICK_MS)));
        }
        set_timer(g, next);
        struct pollfd p[4] = {{.fd = g->signals, .events = POLLIN},
                              {.fd = g->bell, .events = POLLIN},
                              {.fd = g->timer, .events = POLLIN},
                              {.fd = g->postmaster, .events = POLLIN}};
        poll(p, 4, -1);
        uint64_t count;
        if (p[2].revents)
            note_late(g, instant_due_any(now, next) ? now : next);
        if (p[1].revents)
            eventfd_read(g->bell, &count);
        if (p[0].revents)
            on_signals(g);
        if (p[3].revents)
            g->status = 0;
    }
}

/* An agent that became the guard is not the process that systemd started. */
static void tell_manager(void)
{
    char text[32];
    snprintf(text, sizeof text, "MAINPID=%d", (int)getpid());
    process_notify(text);
}

static void end_child(pid_t pid)
{
    if (pid <= 0)
        return;
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

int guard_run(const struct guard_options *o)
{
    struct guard g = {.o = o, .watchdog = -1, .life = {-1, -1}, .told = {-1, -1}, .postmaster = -1, .late_since = fence_now(), .status = -1};
    if (!lock(o->lock))
        return 1;
    tell_manager();
    take_priority(o);
    if (!open_all(&g))
        return GUARD_EXIT_CONFIG;
    if (!fence_is_empty(&g.fence)) {
        guard_log("killing a PostgreSQL server that is still running from an earlier start and has no lease");
        fence_kill(&g.fence, 5000);
    }
    guard_address_clear(&o->addresses); /* before any PostgreSQL starts: this host may come back with them */
    live(&g);
    /* Nothing may serve when nobody watches the deadline. */
    bool dead = fence_kill(&g.fence, 5000);
    if (g.agent) {
        end_child(g.agent);
        dead = fence_kill(&g.fence, 5000) && dead; /* what it may have started last */
    }
    if (g.watchdog >= 0 && !watchdog_close(g.watchdog, dead))
        guard_log("could not stop watchdog \"%s\": %s", o->watchdog, strerror(errno));
    end_child(g.anchor);
    end_child(g.address);
    guard_address_clear(&o->addresses);
    fence_close(&g.fence);
    return g.status < 0 ? 1 : g.status;
}
