/* service.c: see service.h. */
#include "witness/service.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/wal_log/wal_socket.h"

enum {
    SESSIONS_MAX = 32,
    TEST_EVERY_MS = 500,
    SCRUB_EVERY_MS = 10000,
    /* The search for damage shares its thread with the commits, so it reads little at a time. */
    SCRUB_BYTES_PER_TICK = 256 * 1024,
    RATE_WINDOW_MS = 30000,
};

struct service {
    int parent_fd;
    struct service_order order;
    struct session_log log;
    int listeners[ADDRESSES_MAX];
    struct session *sessions[SESSIONS_MAX];
    char listen_error[TEXT_SIZE], logged_error[TEXT_SIZE];

    long long tick_due_ms, test_due_ms, scrub_due_ms;
    uint32_t test_ms;
    uint64_t scrub_offset;
    struct rate_mark {
        long long at_ms;
        uint64_t n_bytes;
    } older, newer;
};

static bool is_ring_open(const struct service *s)
{
    return s->log.ring.file.fd >= 0 && s->log.ring.error[0] == '\0';
}

/* ---- connections ---- */

static void close_session(struct session **session)
{
    if (*session != NULL)
        wal_channel_close(&(*session)->channel);
    free(*session);
    *session = NULL;
}

/* Strangers displace each other, and so cannot end a member's connection. */
static struct session **choose_slot(struct service *s)
{
    struct session **weakest = &s->sessions[0];

    for (int i = 0; i < SESSIONS_MAX; i++) {
        const struct session *session = s->sessions[i];
        if (session == NULL)
            return &s->sessions[i];

        bool is_alike = session->is_trusted == (*weakest)->is_trusted;
        if (is_alike ? session->active_ms < (*weakest)->active_ms : !session->is_trusted)
            weakest = &s->sessions[i];
    }
    return weakest;
}

static void accept_session(struct service *s, int listener)
{
    int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

    if (fd < 0)
        return;

    struct session **slot = choose_slot(s);
    close_session(slot);
    *slot = calloc(1, sizeof **slot);
    if (*slot == NULL) {
        close(fd);
        return;
    }
    (*slot)->active_ms = clock_ms();
    wal_channel_open(&(*slot)->channel, fd, true);
}

static void open_listeners(struct service *s)
{
    s->listen_error[0] = '\0';
    for (int i = 0; i < s->order.n_listen; i++) {
        if (s->listeners[i] < 0)
            s->listeners[i] = wal_socket_listen(&s->order.listen[i]);
        if (s->listeners[i] < 0)
            snprintf(s->listen_error, sizeof s->listen_error, "could not listen on port %u: %s",
                     s->order.listen[i].port, strerror(errno));
    }
}

/* ---- the parent ---- */

static const char *find_error(const struct service *s)
{
    return s->log.ring.error[0] != '\0' ? s->log.ring.error : s->listen_error;
}

/* This is the growth in the last one or two windows, or since the log was last empty. */
static uint64_t measure_rate(struct service *s, const struct wal_log_state *state)
{
    struct rate_mark now = {clock_ms(), state->used_bytes};

    if (state->used_bytes == 0 || s->newer.at_ms == 0)
        s->older = s->newer = now;
    if (now.at_ms - s->newer.at_ms >= RATE_WINDOW_MS) {
        s->older = s->newer;
        s->newer = now;
    }

    uint64_t elapsed_ms = (uint64_t)(now.at_ms - s->older.at_ms);
    if (elapsed_ms < 1000 || now.n_bytes < s->older.n_bytes)
        return 0;
    return (now.n_bytes - s->older.n_bytes) * 1000 / elapsed_ms;
}

static void send_report(struct service *s)
{
    struct service_report report = {.gate = s->order.gate};

    if (is_ring_open(s)) {
        report.log.state = ring_get_state(&s->log.ring);
        report.log.base = s->log.ring.file.header.base;
        report.log.archive_reader = s->log.ring.file.header.archive_reader;
        report.log.base_end = s->log.ring.file.header.base_end;
        report.log.is_full = ring_is_full(&s->log.ring);
        report.log.bytes_per_s = measure_rate(s, &report.log.state);
    }
    report.log.permit = s->order.rules.permit.number;
    report.log.disk_ms = s->test_ms;
    strcpy(report.log.error, find_error(s));
    send(s->parent_fd, &report, sizeof report, MSG_NOSIGNAL);
}

static void adopt_base(struct service *s)
{
    const struct log_permit *permit = &s->order.rules.permit;
    struct ring_header *header = &s->log.ring.file.header;

    if (permit->base.term != 0)
        header->base = permit->base;

    /* The core names a writer only after it has read what is stored. */
    if (permit->writer != MEMBER_NONE) {
        header->archive_reader = permit->archive_reader;
        header->base_end = permit->base_end;
    }
}

/* Returns false if the parent has gone. */
static bool take_orders(struct service *s)
{
    uint64_t gate = s->order.gate;

    ssize_t n = recv(s->parent_fd, &s->order, sizeof s->order, MSG_DONTWAIT);
    while (n == sizeof s->order) {
        adopt_base(s);
        n = recv(s->parent_fd, &s->order, sizeof s->order, MSG_DONTWAIT);
    }
    if (n >= 0 || errno != EAGAIN)
        return false;

    if (s->order.gate != gate)
        send_report(s);
    return true;
}

/* ---- periodic work ---- */

/* No session outlives its ring, because the next one may have another id or end. */
static void reopen_ring(struct service *s)
{
    for (int i = 0; i < SESSIONS_MAX; i++)
        close_session(&s->sessions[i]);
    ring_close(&s->log.ring);

    s->scrub_offset = 0;
    s->scrub_due_ms = 0;
    if (!ring_open(&s->log.ring, &s->order.ring))
        return;
    adopt_base(s);
    log_event(LOG_LEVEL_INFO, "wal_log_opened", "opened the witness log \"%s\"", s->order.ring.path);
}

static void test_disk(struct service *s)
{
    long long began_ms = clock_ms();

    if (is_ring_open(s)) {
        ring_test(&s->log.ring);
        s->test_ms = (uint32_t)(clock_ms() - began_ms);
    } else {
        reopen_ring(s);
    }
    s->test_due_ms = clock_ms() + TEST_EVERY_MS;
}

static void scrub_ring(struct service *s)
{
    s->scrub_offset = ring_scrub(&s->log.ring, s->scrub_offset, SCRUB_BYTES_PER_TICK);
    if (s->scrub_offset == 0)
        s->scrub_due_ms = clock_ms() + SCRUB_EVERY_MS;
}

static void log_new_error(struct service *s)
{
    const char *error = find_error(s);

    if (error[0] != '\0' && strcmp(error, s->logged_error) != 0)
        log_event(LOG_LEVEL_ERROR, "wal_log_failed", "cannot use the witness log \"%s\": %s",
                  s->order.ring.path, error);
    strcpy(s->logged_error, error);
}

static void run_tick(struct service *s)
{
    log_new_error(s);
    if (clock_ms() >= s->test_due_ms)
        test_disk(s);
    if (is_ring_open(s) && clock_ms() >= s->scrub_due_ms)
        scrub_ring(s);
    open_listeners(s);

    send_report(s);
    s->tick_due_ms = clock_ms() + SERVICE_TICK_MS;
}

/* ---- the loop ---- */

enum { POLL_LISTENERS = SESSIONS_MAX, POLL_PARENT = POLL_LISTENERS + ADDRESSES_MAX, POLL_COUNT };

static void await_work(const struct service *s, struct pollfd fds[static POLL_COUNT])
{
    long long wait_ms = s->tick_due_ms - clock_ms();

    for (int i = 0; i < SESSIONS_MAX; i++) {
        const struct session *session = s->sessions[i];
        fds[i] = (struct pollfd){.fd = -1};
        if (session == NULL)
            continue;

        fds[i].fd = session->channel.fd;
        fds[i].events = session->channel.out.begin < session->channel.out.end ? POLLOUT : POLLIN;
        if (session->has_more)
            wait_ms = 0;
    }
    for (int i = 0; i < ADDRESSES_MAX; i++)
        fds[POLL_LISTENERS + i] = (struct pollfd){.fd = s->listeners[i], .events = POLLIN};
    fds[POLL_PARENT] = (struct pollfd){.fd = s->parent_fd, .events = POLLIN};

    poll(fds, POLL_COUNT, wait_ms > 0 ? (int)wait_ms : 0);
}

static bool run_turn(struct service *s)
{
    struct pollfd fds[POLL_COUNT];

    await_work(s, fds);
    if (fds[POLL_PARENT].revents != 0 && !take_orders(s))
        return false;

    for (int i = 0; i < SESSIONS_MAX; i++) {
        struct session *session = s->sessions[i];
        if (session == NULL || (fds[i].revents == 0 && !session->has_more))
            continue;
        if (session->is_trusted)
            session->active_ms = clock_ms();
        if (!session_serve(session, &s->log, &s->order.rules))
            close_session(&s->sessions[i]);
    }

    for (int i = 0; i < ADDRESSES_MAX; i++)
        if (fds[POLL_LISTENERS + i].revents != 0)
            accept_session(s, s->listeners[i]);

    if (clock_ms() >= s->tick_due_ms)
        run_tick(s);
    return true;
}

int service_run(int parent_fd)
{
    struct service s = {.parent_fd = parent_fd, .log.ring = {.file.fd = -1, .stamp.fd = -1}};

    if (recv(parent_fd, &s.order, sizeof s.order, 0) != sizeof s.order)
        return 2;
    log_open("pgmesh-witness", s.order.log_level, s.order.log_format);
    log_as(s.order.cluster, s.order.member);
    for (int i = 0; i < ADDRESSES_MAX; i++)
        s.listeners[i] = -1;

    while (run_turn(&s)) {
    }

    for (int i = 0; i < SESSIONS_MAX; i++)
        close_session(&s.sessions[i]);
    ring_close(&s.log.ring);
    return 0;
}
