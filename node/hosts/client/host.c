/* host.c: see host.h.  A turn: wait; take all that has come; then judge what is due. */
#include "node/hosts/client/host.h"

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/config/config_port.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/process.h"
#include "node/hosts/client/relays.h"
#include "node/hosts/common/signals.h"

#include <malloc.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

/* Even an idle loop turns every IDLE_MS, because each turn answers systemd's watchdog. */
enum { READY_PER_TURN = 64, IDLE_MS = 1000, MAP_FROM = 128 * 1024 };

/* ---- host names ---- */

/* `owner` is MEMBER_NONE for a relay, which must be found when the name server is down even if it has not been needed yet. */
static void tend_name(struct address_book *book, member_id owner, const char *name, instant now)
{
    struct address_entry *e = address_book_use(book, owner, name);
    if (e == NULL)
        return;

    int every_ms = e->found.n ? LOOKUP_SELDOM_MS : LOOKUP_SOON_MS;
    if (address_entry_refresh(e, owner == MEMBER_NONE && e->reached[0] ? 0 : every_ms, now))
        book->changed = true;
}

/* Resolves the cluster's names in the background, and stores what has changed. */
static void tend_names(struct followed *f, instant now)
{
    struct address_book *book = f->folder.addresses;
    const struct cluster *c = &f->folder.cluster;
    if (book == NULL)
        return;

    for (int i = 0; i < f->n_relays; i++)
        tend_name(book, MEMBER_NONE, f->relays[i].at.host, now);

    /* The local port resolves names itself.  This answer only lets it start without a name server. */
    for (const struct cluster_member *m = c->members; f->port && m < c->members + c->n; m++)
        if (m->n_pg && !m->member.revoked)
            tend_name(book, m->member.id, m->app.host, now);

    /* Members are asked when relays are down, and the name server may be down with them. */
    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++)
        for (int k = 0; k < m->n_mesh && !m->member.revoked && m->member.role != ROLE_OBSERVER; k++)
            tend_name(book, m->member.id, m->mesh[k].host, now);

    address_book_save(book, now);
}

/* ---- a turn ---------------------------------------------------------------------------------------------------------------- */

static void take_reach(struct host *h)
{
    uint8_t contacts[HOST_CLUSTERS_MAX];
    int n = reachability_take(&h->reach, contacts);
    for (int i = 0; i < n && i < h->n; i++) {
        h->of[i]->contact = contacts[i];
        h->of[i]->contacted = h->of[i]->follow.route.primary;
    }
    if (n > 0)
        relays_report_evidence(h);
}

/* Control sockets that have something are looked at with those whose time has come. */
static void take_others(struct host *h, instant now)
{
    struct epoll_event ready[READY_PER_TURN];
    eventfd_t count;
    int n = epoll_wait(h->epoll, ready, READY_PER_TURN, 0);
    for (int i = 0; i < n; i++) {
        struct followed *f = ready[i].data.ptr;
        if (f) {
            f->wake = now;
        } else if (eventfd_read(h->bell, &count) == 0) {
            for (int k = 0; k < h->n; k++)
                followed_note_pooler(h->of[k], now);
            relays_report_evidence(h);
        }
    }
}

static int rest_ms(const struct host *h, instant now)
{
    instant due = instant_add(now, span_ms(IDLE_MS));
    for (int i = 0; i < h->n; i++) {
        due = instant_min(due, relay_choice_deadline(&h->of[i]->choice, now));
        if (!instant_is_never(h->of[i]->wake))
            due = instant_min(due, h->of[i]->wake);
    }
    for (int i = 0; i < h->n_links; i++)
        due = instant_min(due, session_deadline(&h->links[i]->session));
    int64_t ms = -span_to_ms(instant_elapsed_most(now, due));
    return ms <= 0 ? 1 : (int)ms + 1;
}

static void run_turn(struct host *h, bool *more)
{
    zpoller_wait(h->poller, *more ? 0 : rest_ms(h, clock_now()));
    *more = relays_take_messages(h);
    take_reach(h);
    instant now = clock_now();
    take_others(h, now);

    for (int i = 0; i < h->n; i++) {
        struct followed *f = h->of[i];
        if (instant_is_never(f->wake) || !instant_due_any(now, f->wake))
            continue;
        log_as(f->site_key.name, f->self.member.name);
        followed_drive(f, now);
    }
    log_as(NULL, NULL);

    /* Silence is judged only after the messages that had arrived were read. */
    relays_leave_silent(h, now);
    relays_choose(h, now);

    for (int i = 0; i < h->n; i++)
        tend_names(h->of[i], now);
    relays_drive_sessions(h, now);
}

/* ---- life ------------------------------------------------------------------------------------------------------------------- */

/* News are taken by the cluster: a second folder would hear nothing. */
static bool is_new(const struct host *h, const struct followed *f, struct problem *err)
{
    for (int i = 0; i < h->n; i++)
        if (memcmp(&h->of[i]->site_key.cluster, &f->site_key.cluster, sizeof f->site_key.cluster) == 0) {
            problem_fact(err, "cluster \"%s\" is already configured in \"%s\"", f->site_key.name,
                         h->of[i]->folder.config.folder);
            return problem_hint(err, "\"%s\" is for the same cluster. Use only one of the two directories.",
                                f->folder.config.folder);
        }
    for (int i = 0; i < h->n; i++)
        if (!config_check_ports_differ(&f->folder.config, &h->of[i]->folder.config, err))
            return false;
    return true;
}

/* One folder that is not right must not cost the applications of other clusters their routes; a check fails by it. */
static bool read_all(struct host *h, bool check)
{
    struct problem problem = {0};
    char good[FILE_PATH_SIZE + 2 * NAME_SIZE + 64];

    for (int i = 0; i < h->n_files; i++) {
        signals_alive();
        struct followed *f = followed_read(h->files[i], &problem);
        if (f && !is_new(h, f, &problem))
            followed_close(&f);
        if (!f) {
            log_refusal(program_name, h->files[i], check, &problem);
            continue;
        }

        h->of[h->n++] = f;
        if (check) {
            snprintf(good, sizeof good, "%s: host \"%s\" follows cluster \"%s\": ok", h->files[i],
                     f->self.member.name, f->site_key.name);
            log_checked(program_name, h->files[i], good);
        }
    }

    return h->n > 0 && (h->n == h->n_files || !check);
}

static void close_all(struct host *h)
{
    for (int i = 0; i < h->n; i++)
        followed_close(&h->of[i]);
    for (int i = 0; i < h->n_links; i++)
        link_close(&h->links[i]);
    zpoller_destroy(&h->poller);
    reachability_close(&h->reach);
    free(h->of);
    free(h);
}

static struct host *new_host(const char *const *files, int n)
{
    struct host *h = zmalloc(sizeof *h);
    h->files = files;
    h->n_files = n;
    h->of = zmalloc((size_t)n * sizeof(struct followed *));
    return h;
}

static bool check_files(void *arg, struct problem *err)
{
    const struct host *running = arg;
    struct host *h = new_host(running->files, running->n_files);
    bool good = read_all(h, true);
    close_all(h);
    return good || problem_fact(err, "reload failed: keeping the previous configuration");
}

static bool watch_descriptor(const struct host *h, int fd, void *mark)
{
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = mark};
    return epoll_ctl(h->epoll, EPOLL_CTL_ADD, fd, &e) == 0;
}

static bool open_all(struct host *h)
{
    struct problem problem = {0};
    uint64_t seed = keys_random_u64();
    int n_started = 0;

    h->epoll = epoll_create1(EPOLL_CLOEXEC);
    h->bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (h->epoll < 0 || h->bell < 0 || !watch_descriptor(h, h->bell, NULL))
        return false;

    /* A cluster that cannot start is dropped, so that the others still get their routes. */
    for (int i = 0; i < h->n; i++) {
        struct followed *f = h->of[i];
        signals_alive();
        log_as(f->site_key.name, f->self.member.name);
        if (followed_start(f, seed, h->bell, h->epoll, clock_now(), &problem) &&
            watch_descriptor(h, control_fd(f->control), f)) {
            h->of[n_started++] = f;
            continue;
        }
        log_problem(LOG_LEVEL_ERROR, "start", &problem);
        followed_close(&f);
    }
    log_as(NULL, NULL);
    h->n = n_started;

    reachability_open(&h->reach);
    h->poller = zpoller_new(zactor_sock(h->reach.actor), &h->epoll, signals_get_descriptor(), NULL);
    relays_gather_evidence(h);
    return n_started > 0;
}

/* Closing waits for hooks and for the disk, and meanwhile nobody follows the clusters or answers the watchdog.  A reload
 * is therefore put off until they are done. */
static bool is_over(struct host *h)
{
    bool busy = false;
    if (!signals_ends(check_files, h))
        return false;
    for (int i = 0; i < h->n; i++)
        busy = busy || routes_busy(h->of[i]->routes) || state_files_are_busy(&h->of[i]->state_files);
    return !busy || !signals_goes_on();
}

int host_run(const char *const *files, int n, bool check)
{
    struct host *h = new_host(files, n);
    mallopt(M_MMAP_THRESHOLD, MAP_FROM); /* what of a cluster's large structs is never used takes no memory */
    bool good = read_all(h, check), more = false;
    if (good && !check) {
        const struct config *c = &h->of[0]->folder.config;
        log_open(program_name, c->log_level, c->log_format);
        process_harden(false);
        good = open_all(h);
        if (good)
            process_notify("READY=1");
        while (good && !is_over(h))
            run_turn(h, &more);
    }
    close_all(h);
    return good ? 0 : 1;
}
