#include "node/guard/guard_address.h"

#include "node/guard/guard_anchor.h"
#include "node/guard/guard_log.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
    RENEW_MS = 1000,  /* Below VIRTUAL_ADDRESS_LIFE_S, after which the kernel removes an address. */
    AGAIN_MS = 100,   /* after a failure to add or remove one */
    ANNOUNCE_MS = 50, /* The pause between announcements doubles from this to ANNOUNCE_MAX_MS. */
    ANNOUNCE_MAX_MS = 30000,
    FIRST_FD = 64
};

bool guard_address_may(bool serves, uint64_t armed_term, bool frozen, const struct fence_lease *lease,
                       instant now)
{
    return serves && armed_term != 0 && !frozen && lease->term == armed_term &&
           !instant_due_any(now, lease->until);
}

span guard_address_pause(span since_first)
{
    int64_t ms = span_to_ms(since_first);
    if (ms < ANNOUNCE_MS)
        return span_ms(ANNOUNCE_MS);
    return span_ms(ms > ANNOUNCE_MAX_MS ? ANNOUNCE_MAX_MS : ms);
}

/* ---- the process ------------------------------------------------------------------------------------------------------- */

struct keeper {
    const struct virtual_addresses *v;
    struct fence_page *page;
    struct fence_lease lease; /* the last whole one */
    bool serves;
    bool here;                   /* they were added, and not taken away since */
    int add_error, remove_error; /* the errno that was logged last */
    instant since, renew, announce;
};

static void take_away(struct keeper *k)
{
    char text[VIRTUAL_TEXT_SIZE];
    int failed = 0;
    for (unsigned i = 0; i < k->v->n && k->here; i++)
        virtual_address_disconnect(&k->v->of[i]);
    for (unsigned i = 0; i < k->v->n; i++)
        if (!virtual_address_drop(&k->v->of[i])) {
            failed = errno;
            if (k->remove_error != failed)
                guard_log(
                    "could not remove virtual address %s: %s", virtual_address_print(text, &k->v->of[i]),
                    failed == EADDRINUSE ? "it is permanently assigned to this host" : strerror(failed));
        }
    k->remove_error = failed;
    if (!failed && k->here)
        guard_log("removed the virtual address");
    k->here = failed != 0;
}

static void add_addresses(struct keeper *k, instant now)
{
    char text[VIRTUAL_TEXT_SIZE];
    int failed = 0;

    for (unsigned i = 0; i < k->v->n; i++) {
        const struct virtual_address *a = &k->v->of[i];
        int device = virtual_address_device(k->v, a);
        if (device && virtual_address_add(a, device))
            continue;

        failed = device ? errno : ENODEV;
        const char *no_device = k->v->device[0]
                                    ? "its network device does not exist"
                                    : "no network device is in its subnet; set virtual_address_device";
        if (k->add_error != failed)
            guard_log("could not add virtual address %s: %s", virtual_address_print(text, a),
                      device ? strerror(failed) : no_device);
    }
    k->add_error = failed;
    k->renew = instant_add(now, span_ms(failed ? AGAIN_MS : RENEW_MS));

    if (k->here)
        return;
    k->here = true; /* one of them at least may be */
    k->since = k->announce = now;
    if (!failed)
        guard_log("added the virtual address");
}

static void announce_addresses(struct keeper *k, instant now)
{
    for (unsigned i = 0; i < k->v->n; i++)
        virtual_address_announce(&k->v->of[i], virtual_address_device(k->v, &k->v->of[i]));
    k->announce = instant_add(now, guard_address_pause(instant_elapsed_most(now, k->since)));
}

/* What is due now; when to look again. */
static instant run_due_work(struct keeper *k)
{
    instant now = fence_now();
    fence_page_read(k->page, &k->lease);
    if (!guard_address_may(k->serves, atomic_load(&k->page->armed_term), atomic_load(&k->page->frozen),
                           &k->lease, now)) {
        if (k->here)
            take_away(k);
        return k->here ? instant_add(now, span_ms(AGAIN_MS)) : instant_never();
    }
    if (!k->here || instant_due_any(now, k->renew))
        add_addresses(k, now);
    if (instant_due_any(now, k->announce))
        announce_addresses(k, now);
    return instant_min(k->lease.until, instant_min(k->renew, k->announce));
}

static int ms_until(instant when)
{
    if (instant_is_never(when))
        return -1;
    int64_t ms = span_to_ms(instant_elapsed_least(when, fence_now()));
    return ms < 0 ? 0 : (int)ms + 1;
}

/* false: nobody can tell us any more. */
static bool read_orders(struct keeper *k, int told)
{
    char said[64];
    ssize_t n = read(told, said, sizeof said);
    if (n > 0)
        k->serves = said[n - 1];
    return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

static void keep_addresses(struct keeper *k, int guard, int told)
{
    struct pollfd p[2] = {{.fd = guard, .events = POLLIN}, {.fd = told, .events = POLLIN}};
    do
        poll(p, 2, ms_until(run_due_work(k)));
    while (!p[0].revents && (!p[1].revents || read_orders(k, told)));
    take_away(k);
}

void guard_address_clear(const struct virtual_addresses *v)
{
    struct keeper k = {.v = v};
    take_away(&k);
}

/* The guard's lock, the anchor's pipe, the watchdog and the other end of ours must be held by nobody but those whom they tell of. */
static void close_others(int *guard, int *told)
{
    int first = fcntl(*guard, F_DUPFD, FIRST_FD), second = fcntl(*told, F_DUPFD, first + 1);
    if (first < 0 || second < 0)
        _exit(1);
    close_range(STDERR_FILENO + 1, (unsigned)first - 1, 0);
    for (int fd = first + 1; fd < second; fd++)
        close(fd);
    close_range((unsigned)second + 1, ~0U, 0);
    *guard = first;
    *told = second;
}

pid_t guard_address_start(const struct virtual_addresses *v, struct fence_page *page, int guard, int told,
                          char *const *agent)
{
    bool realtime = sched_getscheduler(0) & SCHED_RR; /* a fork resets it */
    pid_t pid = fork();
    if (pid != 0)
        return pid;

    struct keeper k = {.v = v, .page = page};
    struct sched_param priority = {.sched_priority = 1};
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    guard_child_rename(agent, "pgmesh-address", "--addresses");
    if (realtime)
        sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority);

    close_others(&guard, &told);
    keep_addresses(&k, guard, told);
    _exit(0);
}
