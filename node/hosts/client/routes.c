/* routes.c: see routes.h. */
#include "node/hosts/client/routes.h"

#include "mesh/io/system/file_writer.h"
#include "mesh/io/system/log.h"
#include "node/routing/route_file.h"
#include "node/routing/route_hook.h"
#include "node/routing/route_pgbouncer.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

enum { UNKNOWN_MS = 100 }; /* Short, because clients wait while the roster lacks the new primary. */

/* What the connection files are written from. */
struct files_snapshot {
    struct routing route;
    unsigned list_version;
    int n_members;
    struct hand_member members[MEMBERS_MAX];
};

struct routes {
    const struct folder *folder;
    int bell;
    uint8_t n_members; /* databases */
    struct hand_member members[MEMBERS_MAX];
    unsigned list_version; /* counts the times that `members` was replaced instead of extended */
    struct route_hook *hook;
    struct route_pgbouncer *pooler; /* NULL: none is configured */
    _Atomic int pooler_state;
    struct routing next, now; /* the newest; acted upon */
    instant due;              /* never: `now` is the newest */
    struct file_writer *writer;

    /* These belong to the writer's thread. */
    struct route_file_state files;
    unsigned written_list_version;
};

static void on_pooler(void *arg, enum pooler_state state)
{
    struct routes *r = arg;

    /* An open pooler may have just been told to pause, for which the local port is waiting. */
    if (atomic_exchange(&r->pooler_state, (int)state) != (int)state || state == POOLER_OPEN)
        eventfd_write(r->bell, 1);
}

static bool open_pooler(struct routes *r, struct problem *err)
{
    const struct route_pgbouncer_setup pooler = {.config = &r->folder->config,
                                                 .n_members = &r->n_members,
                                                 .members = r->members,
                                                 .told = on_pooler,
                                                 .arg = r};
    return route_pgbouncer_open(&r->pooler, &pooler, err);
}

static bool write_files(void *arg, const void *snapshot, size_t size)
{
    struct routes *r = arg;
    const struct files_snapshot *s = snapshot;
    (void)size;

    if (s->list_version != r->written_list_version)
        r->files.written = 0;
    r->written_list_version = s->list_version;
    return route_file_update(&r->files, &r->folder->config, s->members, s->n_members, &s->route);
}

static void submit_files(struct routes *r)
{
    static struct files_snapshot s;
    size_t size = r->n_members * sizeof s.members[0];

    s.route = r->now;
    s.list_version = r->list_version;
    s.n_members = r->n_members;
    memcpy(s.members, r->members, size);
    file_writer_submit(r->writer, &s, offsetof(struct files_snapshot, members) + size);
}

/* A hook may read the connection files, so it waits for them. */
static bool open_files_and_hook(struct routes *r, struct problem *err)
{
    r->writer = file_writer_open(write_files, r, r->folder->cluster.name, r->folder->config.member);
    if (!r->writer)
        return problem_fact(err, "out of memory");

    r->hook = route_hook_open(r->folder, NULL, NULL, err);
    if (r->hook)
        route_hook_run_after(r->hook, r->writer);
    return r->hook != NULL;
}

struct routes *routes_open(const struct folder *f, int bell, struct problem *err)
{
    struct routes *r = calloc(1, sizeof *r);
    if (!r) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    r->folder = f;
    r->bell = bell;
    r->now.term = route_file_term(&f->config); /* of nobody yet: only a term as high is believed */
    routes_members(r);

    if (!open_files_and_hook(r, err) || !open_pooler(r, err))
        routes_close(&r);
    return r;
}

void routes_close(struct routes **routes)
{
    struct routes *r = *routes;
    *routes = NULL;
    if (!r)
        return;
    route_pgbouncer_close(&r->pooler);
    route_hook_close(&r->hook);
    file_writer_close(&r->writer);
    free(r);
}

static bool needs_new_list(const struct routes *r, const struct hand_member *members, unsigned n)
{
    bool moved = false;
    unsigned needed = r->n_members;
    for (unsigned i = 0; i < n; i++) {
        const struct hand_member *m = hand_member_find(r->members, r->n_members, members[i].id);
        moved = moved || (m && !address_equal(&m->app, &members[i].app));
        needed += m == NULL;
    }
    return moved || needed > MEMBERS_MAX;
}

/* The thread that drives PgBouncer reads the list, in which nothing ever changes: where a database has another address, or the list is
 * full, the thread ends and begins anew with another list. */
void routes_members(struct routes *r)
{
    struct hand_member members[MEMBERS_MAX];
    struct problem problem = {0};
    unsigned n = hand_member_databases(&r->folder->cluster, members);
    bool moved = needs_new_list(r, members, n), had = r->pooler != NULL;

    if (moved) {
        route_pgbouncer_close(&r->pooler);
        r->n_members = 0;
        r->list_version++;
    }
    hand_member_add(r->members, &r->n_members, members, n);
    if (r->now.primary != MEMBER_NONE)
        submit_files(r);
    if (!moved)
        return;

    if (had && !open_pooler(r, &problem))
        log_problem(LOG_LEVEL_ERROR, "pooler_failed", &problem);
    if (r->now.primary != MEMBER_NONE)
        route_pgbouncer_route(r->pooler, &r->now);
}

bool routes_busy(const struct routes *r)
{
    return route_hook_busy(r->hook) || file_writer_is_busy(r->writer);
}

const struct routing *routes_now(const struct routes *r)
{
    return &r->now;
}

struct route_pgbouncer *routes_pgbouncer(const struct routes *r)
{
    return r->pooler;
}

enum pooler_state routes_pooler(const struct routes *r)
{
    return (enum pooler_state)atomic_load(&r->pooler_state);
}

/* ---- the newest -------------------------------------------------------------------------------------------------------- */

/* During a planned switchover clients wait in a pooler, which lets them go on to the former primary once it has taken too long: half of that time
 * is left for the switchover itself. */
static uint32_t delay_most_ms(const struct routes *r)
{
    uint32_t most = r->folder->config.hosts_delay_ms, left = r->now.hold_ms / 2;
    return r->now.successor != MEMBER_NONE && left < most ? left : most;
}

void routes_set(struct routes *r, const struct routing *to, instant now)
{
    uint32_t delay = delay_most_ms(r);
    if (to->primary == MEMBER_NONE || to->term < r->now.term)
        return;
    bool first = r->now.primary == MEMBER_NONE; /* this host has just begun: no herd begins with it */
    bool waits = !instant_is_never(r->due) && to->term > r->now.term && to->successor == MEMBER_NONE;
    r->next = *to;
    if (!waits)
        r->due = to->term > r->now.term && delay > 0 && !first && to->successor == MEMBER_NONE
                     ? instant_add(now, span_ms((int64_t)(keys_random_u64() % delay)))
                     : now;
}

uint32_t routes_delay_left_ms(const struct routes *r, instant now)
{
    int64_t ms = instant_is_never(r->due) ? 0 : -span_to_ms(instant_elapsed_most(now, r->due));
    return ms > 0 ? (uint32_t)ms : 0;
}

instant routes_drive(struct routes *r, instant now)
{
    if (instant_is_never(r->due) || !instant_due_any(now, r->due))
        return r->due;

    /* Of a database that has just been added the record may tell before the roster does: a hook is told once, and should hear where it is. */
    if (!hand_member_find(r->members, r->n_members, r->next.primary)) {
        r->due = instant_add(now, span_ms(UNKNOWN_MS));
        return r->due;
    }

    r->due = instant_never();
    r->now = r->next;
    route_pgbouncer_route(r->pooler, &r->now); /* clients wait in it */
    submit_files(r);
    route_hook_route(r->hook, &r->now);
    return r->due;
}
