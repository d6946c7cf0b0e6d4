/* A real guard over a dummy PostgreSQL, in a cgroup and by the ladder. */
// LINK: node/guard/guard.c node/guard/guard_judge.c
// LINK: node/guard/guard_address.c
// LINK: node/guard/guard_anchor.c
// LINK: node/guard/guard_log.c
// LINK: node/fence/virtual_address.c
// LINK: node/fence/watchdog.c
// LINK: node/fence/fence.c
// LINK: node/fence/fence_page.c
// LINK: node/fence/fence_shutdown.c
#define _GNU_SOURCE
#include "node/guard/guard.h"
#include "node/guard/guard_anchor.h"
#include "node/fence/watchdog.h"
#include "tests/unit/support/emulation.h"
#include "tests/unit/support/suite.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* A postmaster that needs a moment for its fast shutdown, or never ends: this program again. */
static int be_postmaster(const char *folder, bool hangs)
{
    char path[512];
    sigset_t set;
    int signal;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigprocmask(SIG_BLOCK, &set, NULL);
    snprintf(path, sizeof path, "%s/data/postmaster.pid", folder);
    FILE *f = fopen(path, "w");
    fprintf(f, "%d\n%s/data\n", (int)getpid(), folder);
    fclose(f);
    do
        sigwait(&set, &signal);
    while (hangs);
    poll(NULL, 0, 50);
    snprintf(path, sizeof path, "%s/stopped", folder);
    close(open(path, O_WRONLY | O_CREAT, 0600));
    return 0;
}

/* The agent: this program again.  Starts a "postgres" with two children in the fence, tells its pid, and waits. */
static int be_agent(const char *folder)
{
    char path[512], data[512];
    struct fence fence;
    const char *server = getenv("TEST_POSTMASTER");
    snprintf(path, sizeof path, "%s/broken", folder);
    int broken = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (broken >= 0)
        return write(broken, ".", 1) == 1;
    snprintf(path, sizeof path, "%s/misconfigured", folder);
    int misconfigured = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (misconfigured >= 0)
        return write(misconfigured, ".", 1) == 1 ? GUARD_EXIT_CONFIG : 1;
    snprintf(data, sizeof data, "%s/data", folder);
    fence_attach(&fence, getenv("PGMESH_CGROUP"), data);
    if (fence_is_empty(&fence)) {
        int entry = fence_entry_fd(&fence);
        if (fork() == 0) {
            if (entry >= 0 && write(entry, "0", 1) != 1)
                _exit(1);
            snprintf(path, sizeof path, "%s/postgres", folder);
            if (chdir(data) < 0)
                _exit(1);
            close_range(3, ~0U, 0); /* as the hand does */
            bool session = fork() == 0;
            if (session)
                setsid();
            if (server)
                execl(path, "postgres", session ? "--session" : "--postmaster", folder, server, (char *)NULL);
            execl(path, "postgres", "1000", (char *)NULL);
            _exit(1);
        }
    }
    snprintf(path, sizeof path, "%s/agent.tmp", folder);
    FILE *f = fopen(path, "w");
    fprintf(f, "%d %s %s\n%s\n", (int)getpid(), getenv("PGMESH_GUARD_PAGE"), getenv("PGMESH_GUARD_BELL"),
            getenv("PGMESH_CGROUP"));
    fclose(f);
    char to[512];
    snprintf(to, sizeof to, "%s/agent", folder);
    rename(path, to);
    for (;;)
        pause();
}

static struct trial {
    char folder[64], data[128];
    pid_t guard, agent;
    int bell, fed; /* fed: the other end of what stands for a watchdog device; -1: none */
    struct fence_page *page;
    struct fence fence;
} trial = {.fed = -1};

/* Awaits what another process brings about. */
#define AWAIT(condition) \
    do { \
        int tries_ = 10000; \
        while (!(condition) && --tries_) \
            poll(NULL, 0, 1); \
        ck_assert_msg(tries_, "never came: %s", #condition); \
    } while (0)

static bool read_agent(struct trial *t, pid_t not_this)
{
    char path[128], cgroup[FENCE_PATH] = "";
    int page, bell;
    snprintf(path, sizeof path, "%s/agent", t->folder);
    FILE *f = fopen(path, "r");
    if (!f)
        return false;
    bool ok = fscanf(f, "%d %d %d\n", &t->agent, &page, &bell) == 3;
    if (ok && fgets(cgroup, sizeof cgroup, f))
        cgroup[strcspn(cgroup, "\n")] = '\0';
    fclose(f);
    if (!ok || t->agent == not_this)
        return false;
    snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)t->agent, page);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    t->page = fd >= 0 ? fence_page_map(fd) : NULL;
    close(fd);
    int agent = (int)syscall(SYS_pidfd_open, t->agent, 0);
    t->bell = (int)syscall(SYS_pidfd_getfd, agent, bell, 0);
    close(agent);
    fence_attach(&t->fence, cgroup, t->data);
    return t->page && t->bell >= 0;
}

static void copy_program(const char *from, const char *to)
{
    char command[512];
    snprintf(command, sizeof command, "cp '%s' '%s'", from, to);
    ck_assert_int_eq(system(command), 0);
}

/* `server`: how the postmaster stops, "orderly" or "never"; NULL: nobody asks it to. */
static void start_with(const char *cgroup, bool watched, const char *server)
{
    struct trial *t = &trial;
    char path[128], self[512], name[64], device[128];
    strcpy(t->folder, "/tmp/pgmesh-guard-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(t->folder));
    snprintf(t->data, sizeof t->data, "%s/data", t->folder);
    mkdir(t->data, 0700);
    snprintf(path, sizeof path, "%s/postgres", t->folder);
    ssize_t n = readlink("/proc/self/exe", self, sizeof self - 1);
    ck_assert_int_gt((int)n, 0);
    self[n] = '\0';
    copy_program(server ? self : "/bin/sleep", path);
    if (server)
        setenv("TEST_POSTMASTER", server, 1);
    snprintf(name, sizeof name, "pgmesh-unit-%d", (int)getpid());
    snprintf(device, sizeof device, "%s/watchdog", t->folder);
    ck_assert_int_eq(mkfifo(device, 0600), 0);
    t->fed = watched ? open(device, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    t->guard = fork();
    if (t->guard == 0) {
        signal(SIGTERM, SIG_DFL); /* libcheck's handler ends the whole test, and an agent has it until it is executed */
        char *const agent[] = {self, (char[]){"--agent"}, t->folder, NULL};
        struct guard_options o = {.cgroup = cgroup,
                                  .name = name,
                                  .data_dir = t->data,
                                  .lease_ms = 1000, /* as long a test has between freeze and kill */
                                  .stop_ms = server && strcmp(server, "orderly") == 0 ? 10000 : 200,
                                  .realtime = false,
                                  .watchdog = watched ? device : NULL,
                                  .agent = agent};
        _exit(guard_run(&o));
    }
    AWAIT(read_agent(t, 0));
    AWAIT(!fence_is_empty(&t->fence));
}

static void start(const char *cgroup)
{
    start_with(cgroup, false, NULL);
}

static void stop(void)
{
    struct trial *t = &trial;
    int status;
    if (t->guard > 0) {
        kill(t->guard, SIGTERM);
        waitpid(t->guard, &status, 0);
        ck_assert(fence_is_empty(&t->fence));
        ck_assert(t->fence.cgroup[0] == '\0' || access(t->fence.cgroup, F_OK) < 0);
    }
    char command[256];
    snprintf(command, sizeof command, "rm -rf '%s'", t->folder);
    ck_assert_int_eq(system(command), 0);
}

static void lease_for(int ms, uint64_t term)
{
    fence_page_lease(trial.page, trial.bell, instant_add(fence_now(), span_ms(ms)), term);
}

/* "auto" where a cgroup can be had, else the test says nothing new over the ladder and is passed. */
static const char *const kinds[] = {"auto", "none"};

START_TEST(freezes_thaws_and_kills)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    poll(NULL, 0, 30);
    ck_assert_uint_eq(t->page->freezes, 0); /* not armed */
    instant begun = fence_now();
    lease_for(100, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    AWAIT(t->page->freezes == 1);
    ck_assert_int_ge(span_to_ms(instant_elapsed_most(fence_now(), begun)), 100); /* not before its time */
    AWAIT(fence_is_frozen(&t->fence));
    lease_for(150, 2); /* another term's */
    poll(NULL, 0, 20);
    ck_assert(fence_is_frozen(&t->fence));
    lease_for(1000, 1); /* The thaw must be seen before this lease ends. */
    AWAIT(t->page->thaws == 1);
    AWAIT(!fence_is_frozen(&t->fence));
    AWAIT(t->page->freezes == 2);
    AWAIT(t->page->kills == 1);
    AWAIT(fence_is_empty(&t->fence));
    stop();
}
END_TEST

START_TEST(freezes_again_what_is_resumed_without_a_lease)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    lease_for(100, 1);
    fence_page_stay_frozen(t->page, instant_add(fence_now(), span_ms(20000)), 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    AWAIT(t->page->freezes == 1 && fence_is_frozen(&t->fence));
    ck_assert(fence_thaw(&t->fence));
    lease_for(100, 2); /* This wakes the guard, and is of no use in term 1. */
    AWAIT(fence_is_frozen(&t->fence));
    ck_assert_uint_eq(t->page->kills, 0);
    stop();
}
END_TEST

START_TEST(fences_although_it_is_suspended)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    lease_for(1000, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    kill(t->guard, SIGSTOP);
    AWAIT(t->page->freezes == 1);
    AWAIT(fence_is_empty(&t->fence));
    stop();
}
END_TEST

START_TEST(takes_the_lease_back_at_once)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    lease_for(3600000, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    ck_assert_uint_eq(t->page->freezes, 0);
    fence_page_lease(t->page, t->bell, instant_never(), 1);
    AWAIT(t->page->freezes == 1);
    stop();
}
END_TEST

START_TEST(holds_the_deadline_for_a_dead_agent_and_starts_another)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    lease_for(3600000, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    pid_t first = t->agent;
    kill(first, SIGKILL);
    AWAIT(read_agent(t, first));
    ck_assert(!fence_is_empty(&t->fence)); /* PostgreSQL never noticed */
    ck_assert_uint_eq(t->page->freezes, 0);
    ck_assert_uint_eq(t->page->armed_term, 1);
    fence_page_lease(t->page, t->bell, instant_never(), 1);
    AWAIT(t->page->kills == 1);
    AWAIT(fence_is_empty(&t->fence));
    stop();
}
END_TEST

/* The guard is gone: whatever it held is left to agent and anchor. */
static void kill_guard(bool agent_too)
{
    struct trial *t = &trial;
    if (agent_too) { /* which the guard has no time to start anew */
        kill(t->guard, SIGSTOP);
        waitpid(t->guard, NULL, WUNTRACED);
        kill(t->agent, SIGKILL);
    }
    kill(t->guard, SIGKILL);
    waitpid(t->guard, NULL, 0);
    t->guard = 0;
}

static void clean_up(void)
{
    kill(trial.agent, SIGKILL);
    fence_kill(&trial.fence, 5000);
    fence_close(&trial.fence);
    stop();
}

START_TEST(guard_and_agent_killed_at_once)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    lease_for(3600000, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    kill_guard(true);
    AWAIT(fence_is_empty(&t->fence));
    clean_up();
}
END_TEST

START_TEST(guard_killed_while_the_agent_hangs)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    instant begun = fence_now();
    lease_for(300, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    kill_guard(false); /* this agent does nothing about it */
    AWAIT(fence_is_empty(&t->fence));
    ck_assert_int_ge(span_to_ms(instant_elapsed_least(fence_now(), begun)), 290);
    clean_up();
}
END_TEST

START_TEST(guard_killed_and_the_agent_takes_over)
{
    struct trial *t = &trial;
    start(kinds[_i]);
    lease_for(3600000, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    atomic_store(&t->page->dismissed, 1);
    kill_guard(true);
    lease_for(0, 1);
    poll(NULL, 0, 150);                    /* nothing comes that could be awaited */
    ck_assert(!fence_is_empty(&t->fence)); /* what runs now belongs to the next guard */
    clean_up();
}
END_TEST

/* The last byte that the device got since the last call; 0: none. */
static char last_fed(void)
{
    char bytes[64], last = 0;
    for (ssize_t n; (n = read(trial.fed, bytes, sizeof bytes)) > 0;)
        last = bytes[n - 1];
    return last;
}

static bool is_shut(void)
{
    struct pollfd p = {.fd = trial.fed};
    return poll(&p, 1, 0) > 0 && (p.revents & POLLHUP);
}

static off_t size_of(const char *name)
{
    char path[128];
    struct stat st;
    snprintf(path, sizeof path, "%s/%s", trial.folder, name);
    return stat(path, &st) == 0 ? st.st_size : -1;
}

/* From now on every agent ends at once; the guard is told to stop, and its exit status returned. */
static int stop_without_agent(int tries)
{
    struct trial *t = &trial;
    char path[128];
    int status;
    snprintf(path, sizeof path, "%s/broken", t->folder);
    close(open(path, O_WRONLY | O_CREAT, 0600));
    kill(t->agent, SIGKILL);
    AWAIT(size_of("broken") >= tries); /* with pauses between them */
    kill(t->guard, SIGTERM);
    waitpid(t->guard, &status, 0);
    t->guard = 0;
    ck_assert(WIFEXITED(status));
    ck_assert(fence_is_empty(&t->fence));
    return WEXITSTATUS(status);
}

START_TEST(stops_postgres_in_order_without_an_agent)
{
    start_with(kinds[_i], false, "orderly");
    AWAIT(size_of("data/postmaster.pid") > 0);
    ck_assert_int_eq(stop_without_agent(5), 0);
    ck_assert_int_eq(size_of("stopped"), 0);
    stop();
}
END_TEST

/* The first agent has run for only a moment.  A reload makes the guard try again without its pause. */
START_TEST(postgres_outlives_a_configuration_that_was_broken_after_the_start)
{
    char path[128];

    start_with(kinds[_i], false, "orderly");
    AWAIT(size_of("data/postmaster.pid") > 0);
    snprintf(path, sizeof path, "%s/misconfigured", trial.folder);
    close(open(path, O_WRONLY | O_CREAT, 0600));
    kill(trial.agent, SIGKILL);

    AWAIT(size_of("misconfigured") >= 1);

    /* The guard passes the signal on, so an agent needs time to start before the next one. */
    int looks = 0;
    AWAIT(size_of("misconfigured") >= 2 || (looks++ % 1000 == 0 && kill(trial.guard, SIGHUP) != 0));
    ck_assert_int_ge(size_of("misconfigured"), 2);
    ck_assert(!fence_is_empty(&trial.fence));
    stop();
}
END_TEST

START_TEST(a_stop_without_an_agent_has_its_time)
{
    start_with(kinds[_i], false, "never");
    AWAIT(size_of("data/postmaster.pid") > 0);
    ck_assert_int_eq(stop_without_agent(5), 1);
    stop();
}
END_TEST

START_TEST(a_stop_without_an_agent_ends_with_the_lease)
{
    struct trial *t = &trial;
    start_with(kinds[_i], false, "never");
    AWAIT(size_of("data/postmaster.pid") > 0);
    lease_for(150, 1); /* less than a stop may take */
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    ck_assert_int_eq(stop_without_agent(1), 0);
    ck_assert_uint_eq(t->page->freezes, 1);
    stop();
}
END_TEST

START_TEST(the_watchdog_is_fed_by_a_guard_that_runs)
{
    struct trial *t = &trial;
    start_with(kinds[_i], true, NULL);
    for (int i = 0; i < 3; i++)
        AWAIT(last_fed() == 'k');
    kill(t->guard, SIGSTOP);
    waitpid(t->guard, NULL, WUNTRACED);
    last_fed();
    poll(NULL, 0, 3 * WATCHDOG_TICK_MS / 2); /* nothing comes that could be awaited */
    ck_assert_int_eq(last_fed(), 0);
    ck_assert(!is_shut()); /* and not stopped: the host is reset */
    kill(t->guard, SIGCONT);
    AWAIT(last_fed() == 'k');
    stop();
    ck_assert_int_eq(last_fed(), 'V');
    ck_assert(is_shut());
}
END_TEST

START_TEST(the_watchdog_of_a_killed_guard_waits_for_the_next)
{
    struct trial *t = &trial;
    start_with(kinds[_i], true, NULL);
    AWAIT(last_fed() == 'k');
    lease_for(3600000, 1);
    ck_assert(fence_page_arm(t->page, t->bell, 1, 1000));
    kill_guard(false); /* its anchor holds the deadline for this agent */
    AWAIT(is_shut());  /* only one process may have it open */
    ck_assert_int_ne(last_fed(), 'V');
    ck_assert(!fence_is_empty(&t->fence));
    clean_up();
}
END_TEST

START_TEST(no_watchdog_no_harm)
{
    char note[640];
    ck_assert_int_eq(watchdog_open("/nowhere/watchdog", note, sizeof note), -1);
    ck_assert_ptr_nonnull(strstr(note, "could not open watchdog \"/nowhere/watchdog\": No such file"));
    ck_assert_ptr_nonnull(strstr(note, "HINT:  Load the watchdog driver"));
}
END_TEST

START_TEST(a_file_is_no_watchdog)
{
    char path[] = "/tmp/pgmesh-watchdog-XXXXXX", note[640];
    struct stat st;
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(watchdog_open(path, note, sizeof note), -1);
    ck_assert_ptr_nonnull(strstr(note, "not a character device"));
    ck_assert_int_eq(fstat(fd, &st), 0);
    ck_assert_int_eq(st.st_size, 0);
    close(fd);
    unlink(path);
}
END_TEST

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "--agent") == 0)
        return be_agent(argv[2]);
    if (argc == 4 && strcmp(argv[1], "--postmaster") == 0)
        return be_postmaster(argv[2], strcmp(argv[3], "never") == 0);
    if (argc == 4 && strcmp(argv[1], "--session") == 0)
        return pause();
    Suite *suite = suite_create("guard");
    TCase *real = suite_case(suite, "real");
    tcase_add_loop_test(real, freezes_thaws_and_kills, 0, 2);
    tcase_add_loop_test(real, freezes_again_what_is_resumed_without_a_lease, 0, 2);
    tcase_add_loop_test(real, fences_although_it_is_suspended, 0, 2);
    tcase_add_loop_test(real, takes_the_lease_back_at_once, 0, 2);
    tcase_add_loop_test(real, holds_the_deadline_for_a_dead_agent_and_starts_another, 0, 2);
    tcase_add_loop_test(real, guard_and_agent_killed_at_once, 0, 2);
    tcase_add_loop_test(real, guard_killed_while_the_agent_hangs, 0, 2);
    tcase_add_loop_test(real, guard_killed_and_the_agent_takes_over, 0, 2);
    if (!skip_if_emulated("stops without an agent", "an emulated postmaster looks like QEMU to the fence")) {
        tcase_add_loop_test(real, stops_postgres_in_order_without_an_agent, 0, 2);
        tcase_add_loop_test(real, postgres_outlives_a_configuration_that_was_broken_after_the_start, 0, 2);
        tcase_add_loop_test(real, a_stop_without_an_agent_has_its_time, 0, 2);
        tcase_add_loop_test(real, a_stop_without_an_agent_ends_with_the_lease, 0, 2);
    }
    tcase_add_loop_test(real, the_watchdog_is_fed_by_a_guard_that_runs, 0, 2);
    tcase_add_loop_test(real, the_watchdog_of_a_killed_guard_waits_for_the_next, 0, 2);
    tcase_add_test(real, no_watchdog_no_harm);
    tcase_add_test(real, a_file_is_no_watchdog);
    return suite_run(suite);
}
