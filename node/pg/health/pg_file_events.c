#include "node/pg/health/pg_file_events.h"

#include <poll.h>
#include <stdalign.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "node/pg/settings/pg_drift_watch.h"
#include "node/pg/state/hand_state.h"

int pg_file_events_open(struct hand *h)
{
    int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (fd >= 0 && inotify_add_watch(fd, h->config->data_dir, IN_CLOSE_WRITE | IN_MOVED_TO) < 0) {
        close(fd);
        fd = -1;
    }
    pg_drift_observe_auto(h); /* postgresql.auto.conf may have been written before the watch began. */
    return fd;
}

static void read_events(struct hand *h, int fd)
{
    alignas(struct inotify_event) char events[4096];
    bool altered = false, edited = false;
    ssize_t n = read(fd, events, sizeof events);
    for (ssize_t at = 0; at < n;) {
        struct inotify_event e;
        memcpy(&e, events + at, sizeof e);
        const char *name = e.len ? events + at + sizeof e : "";
        altered = altered || e.mask & IN_Q_OVERFLOW || strcmp(name, "postgresql.auto.conf") == 0;
        edited = edited || strcmp(name, "pgmesh.conf") == 0;
        at += (ssize_t)(sizeof e + e.len);
    }
    if (altered)
        pg_drift_observe_auto(h);
    if (edited) /* Only the worker knows whether it wrote pgmesh.conf itself. */
        eventfd_write(h->wake, 1);
}

bool pg_file_events_rest(struct hand *h, int fd, int ms)
{
    struct pollfd p[2] = {{.fd = h->nudge[HAND_NUDGE_STATUS], .events = POLLIN},
                          {.fd = fd, .events = POLLIN}};
    eventfd_t count;
    instant began = fence_now();
    for (int64_t left = ms; left > 0 && !atomic_load(&h->closing) && poll(p, 2, (int)left) > 0;
         left = ms - hand_ms_since(began)) {
        if (p[1].revents)
            read_events(h, fd);
        if (p[0].revents)
            return eventfd_read(p[0].fd, &count) == 0;
    }
    return false;
}
