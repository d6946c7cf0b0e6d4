#include "node/agent_reload.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/cluster/folder.h"
#include "mesh/io/system/process.h"
#include "mesh/io/system/procfs.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/util/listing.h"
#include "node/agent_address.h"
#include "node/agent_check.h"
#include "node/guard/guard_service.h"

enum { DROP_MS = 1000 }; /* for what cannot be cut short, such as a directory service that does not answer */
/* Even on a busy disk, there is a moment within this time at which no thread is waiting. */
enum { IDLE_WITHIN_MS = 2000, IDLE_LOOK_MS = 10 };

bool agent_reload_open(struct agent_reload *r, const struct config *now, const char *path)
{
    *r = (struct agent_reload){.now = now, .path = path};
    r->answered = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    r->cut = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return r->answered >= 0 && r->cut >= 0;
}

static bool is_thread_blocked(void)
{
    struct listing threads = listing_open("/proc/self", "task");
    struct procfs_stat thread;
    bool is_blocked = false;

    for (const char *id; !is_blocked && (id = listing_next(&threads));)
        is_blocked = procfs_read_stat(atoi(id), &thread) && thread.state == 'D';
    listing_abandon(&threads);
    return is_blocked;
}

/* A thread that waits for a disk, as in a scrub, would keep the agent from exiting until its lease had expired. */
static bool check_can_exit(struct problem *err)
{
    for (int waited_ms = 0; waited_ms < IDLE_WITHIN_MS; waited_ms += IDLE_LOOK_MS) {
        if (!is_thread_blocked())
            return true;
        poll(NULL, 0, IDLE_LOOK_MS);
    }

    problem_fact(err, "the agent is waiting for a disk that does not respond");
    problem_detail(err, "It cannot be replaced until that read or write has ended.");
    return problem_hint(err, "Repair the disk, and reload again.");
}

/* Can a running member go over from one to the other without a restart of PostgreSQL? */
static bool check_unchanged(const struct config *now, const struct config *then, struct problem *err)
{
    const struct {
        const char *option;
        bool same;
    } kept[] = {
        {"data_dir", strcmp(now->data_dir, then->data_dir) == 0},
        {"state_dir", strcmp(now->state_dir, then->state_dir) == 0},
        {"socket_dir", strcmp(now->socket_dir, then->socket_dir) == 0},
        {"pg_listen", strcmp(now->pg_listen, then->pg_listen) == 0},
        {"pg_port", now->pg_port == then->pg_port},
        {"user", strcmp(now->user, then->user) == 0},
        {"virtual_address", strcmp(agent_address_list(now), agent_address_list(then)) == 0},
        {"virtual_address_device", strcmp(now->virtual_address_device, then->virtual_address_device) == 0}};

    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        if (!kept[i].same) {
            problem_fact(err, "%s was changed, which requires a restart of PostgreSQL", kept[i].option);
            return problem_hint(
                err, "If this is the primary, switch over first. Then restart the member's service.");
        }
    return true;
}

static void *check_reload(void *arg)
{
    struct agent_reload *r = arg;
    struct folder *f = folder_open(r->path, 1u << ROLE_DATABASE | 1u << ROLE_OBSERVER, &r->why);

    /* The other checks read the data directory, so they could wait for the same disk.  They can also take long. */
    r->good = f && check_can_exit(&r->why) && reexec_check_container(r->now->state_dir, &r->why) &&
              check_unchanged(r->now, &f->config, &r->why) && agent_check_whole(f, r->cut, &r->why) &&
              check_can_exit(&r->why);
    folder_close(&f);
    eventfd_write(r->answered, 1);
    return NULL;
}

void agent_reload_ask(struct agent_reload *r)
{
    r->again = r->runs;
    if (r->runs)
        return;
    r->why = (struct problem){0};
    int error = pthread_create(&r->thread, NULL, check_reload, r);
    r->runs = error == 0;
    if (r->runs)
        return;
    r->good = problem_fact(&r->why, "could not start a thread: %s", strerror(error));
    eventfd_write(r->answered, 1);
}

enum agent_reload_answer agent_reload_take(struct agent_reload *r, struct problem *why)
{
    eventfd_t count;
    eventfd_read(r->answered, &count);
    if (r->runs)
        pthread_join(r->thread, NULL);
    r->runs = false;
    *why = r->why;
    bool good = r->good, again = r->again;
    if (again)
        agent_reload_ask(r);

    if (!good)
        return AGENT_RELOAD_BAD;
    return again ? AGENT_RELOAD_LATER : AGENT_RELOAD_GOOD;
}

void agent_reload_tell(const struct config *c, const struct problem *why)
{
    char path[FILE_PATH_SIZE], answer[sizeof *why + 32] = GUARD_RELOAD_TAKEN "\n";
    if (why)
        snprintf(answer, sizeof answer, "%s\n%s%s%s%s%s%s", why->fact, why->detail[0] ? "DETAIL: " : "",
                 why->detail, why->detail[0] ? "\n" : "", why->hint[0] ? "HINT: " : "", why->hint,
                 why->hint[0] ? "\n" : "");
    process_notify_refusal(why ? why->fact : NULL);
    if (file_path(path, c->state_dir, GUARD_RELOAD_FILE))
        file_replace_at_once(path, answer, strlen(answer), 0600, NULL);
}

void agent_reload_drop(struct agent_reload *r)
{
    struct pollfd p = {.fd = r->answered, .events = POLLIN};
    eventfd_write(r->cut, 1);
    if (r->runs && poll(&p, 1, DROP_MS) > 0)
        pthread_join(r->thread, NULL);
    r->runs = false;
}
