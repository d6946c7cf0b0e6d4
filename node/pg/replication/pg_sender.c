#include "node/pg/replication/pg_sender.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/replication/pg_sender_stream.h"
#include "node/pg/state/hand_state.h"

enum {
    STACK_BYTES = 256 * 1024,
    /* This exceeds REPORT_AGAIN_MS in pg_sender_stream.c, so an idle stream repeats its report at every tick. */
    STREAM_TICK_MS = 50,
    /* Sessions still commit when a shutdown begins, but the shutdown would wait for a stream that stayed open. */
    LAST_COMMITS_MS = 50,
    PROGRESS_FIRST_MS = 1000,
    PROGRESS_EVERY_MS = 10000,
    UPKEEP_MS = 1000,
    /* The witness may learn of an election a moment after us, so a new failure is retried quickly and not logged. */
    BRIEF_FAILURE_MS = 1000,
    RETRY_SOON_MS = 10,
    RETRY_MS = 200,
    /* A test costs the witness a handshake, and a firewall seldom changes. */
    TEST_EVERY_MS = 5000
};

struct pg_sender {
    struct hand *h;
    pthread_t thread;
    int cancel; /* eventfd: readable once the agent ends */

    /* Only the thread uses the others. */
    struct sender_order order;
    struct wal_access access;
    bool should_stream;
    bool is_unreadable; /* The log's last piece could not be read back. */
    bool was_full;      /* The last failure was a full log. */
    struct wal_client *client;
    struct sender_stream *stream;
    struct wal_position trimmed;
    instant tended, failing_since, progress_at;
    enum sender_state state;
    uint64_t differing_run; /* in which the log was found to have WAL that we lack */
    struct hand_told told;
};

/* ---- reporting ---- */

static void post_report(struct hand *h, enum sender_state state, const char *error)
{
    struct sender_report report = {.state = state};
    snprintf(report.error, sizeof report.error, "%.*s", (int)sizeof report.error - 1, error);

    hand_edit(h);
    bool has_changed = h->sample.sender.state != state || strcmp(h->sample.sender.error, report.error) != 0;
    h->sample.sender = report;
    hand_post_if(h, has_changed);
}

static void report_success(struct pg_sender *s, enum sender_state state)
{
    s->failing_since = instant_never();
    if (s->state == state)
        return;
    s->state = state;
    s->is_unreadable = false;
    post_report(s->h, state, "");

    if (state != SENDER_STREAMING)
        return;

    /* A log that a slow standby drains is full again every second, which is not news each time. */
    if (!s->was_full)
        hand_told_reached(&s->told);

    /* Applications may be locked out until the probe has seen our position. */
    eventfd_write(s->h->nudge[HAND_NUDGE_STATUS], 1);
}

static bool is_failure_brief(const struct pg_sender *s)
{
    return hand_ms_since(s->failing_since) < BRIEF_FAILURE_MS;
}

static void report_failure(struct pg_sender *s, const struct sender_failure *failure)
{
    enum wal_failure of_log = s->client ? wal_client_get_failure(s->client) : WAL_FAILURE_NONE;
    s->is_unreadable |= of_log == WAL_FAILURE_DAMAGED || of_log == WAL_FAILURE_KEY;
    s->was_full = of_log == WAL_FAILURE_FULL;
    s->state = s->was_full ? SENDER_FULL : failure->state;
    if (s->state == SENDER_DIFFERS)
        s->differing_run = s->order.run;
    if (instant_is_never(s->failing_since))
        s->failing_since = fence_now();
    post_report(s->h, s->state, failure->problem.fact);

    uint32_t times;
    bool matters = s->state != SENDER_FAILED || !is_failure_brief(s);
    if (matters && hand_told_failed(&s->told, GOAL_PRIMARY, failure->problem.fact, fence_now(), &times))
        log_event(LOG_LEVEL_WARNING, "witness_send_failed", "cannot send WAL to the witness: %s",
                  failure->problem.fact);
}

/* PostgreSQL counts a sender only once it has caught up, so commits may be waiting meanwhile. */
static void report_progress(struct pg_sender *s)
{
    uint64_t backlog = sender_stream_count_backlog(s->stream);
    if (backlog == 0 || !instant_due_any(fence_now(), s->progress_at))
        return;

    s->progress_at = instant_add(fence_now(), span_ms(PROGRESS_EVERY_MS));
    log_event(LOG_LEVEL_INFO, "witness_catching_up",
              "witness %s needs at least %llu more bytes of WAL before it can acknowledge commits",
              s->access.witness, (unsigned long long)backlog);
}

/* ---- the thread ---- */

static void disconnect(struct pg_sender *s)
{
    sender_stream_close(&s->stream);
    wal_client_close(&s->client);
}

static bool is_same_log(const struct sender_order *a, const struct sender_order *b)
{
    return a->witness == b->witness && a->log_id == b->log_id && a->dir == b->dir && a->term == b->term;
}

/* Takes the newest order, and closes what it no longer allows. */
static void take_order(struct pg_sender *s)
{
    struct hand *h = s->h;
    pthread_mutex_lock(&h->lock);
    bool must_reconnect =
        !is_same_log(&s->order, &h->sender_order) ||
        memcmp((const void *)&s->access, (const void *)&h->witness.access, sizeof s->access) != 0;
    bool must_restart = s->order.run != h->sender_order.run;
    s->order = h->sender_order;

    /* Sessions commit until a shutdown has reached them, and their waits would be canceled. */
    bool has_last_commits = s->stream && s->order.is_alone && h->sample.phase == PG_STOPPING &&
                            hand_ms_since(h->phase_since) < LAST_COMMITS_MS;
    s->should_stream = s->order.run != 0 && (h->sample.phase == PG_PRIMARY || has_last_commits);
    pthread_mutex_unlock(&h->lock);

    if (must_reconnect)
        disconnect(s);
    if (must_restart || !s->should_stream)
        sender_stream_close(&s->stream);
}

static bool connect_to_log(struct pg_sender *s, struct problem *err)
{
    if (!pg_witness_get_access(s->h, s->order.witness, &s->access, err))
        return false;

    s->trimmed = (struct wal_position){0};
    s->tended = instant_never();
    s->client = wal_client_open(&s->access, (int)s->h->config->core.answer_timeout_ms, s->cancel, err);
    return s->client && wal_client_begin_writing(s->client, s->order.log_id, s->order.term, err);
}

static bool trim_log(struct pg_sender *s, struct problem *err)
{
    const struct wal_log_state *log = wal_client_get_state(s->client);
    if (wal_log_is_empty(log) || s->state == SENDER_DIFFERS)
        return true;

    /* The last piece must be there until it has been compared with our WAL. */
    if (s->should_stream && !(s->stream && sender_stream_has_succeeded(s->stream)))
        return true;

    /* A trim beyond the log's end would move that end away from the stream. */
    struct wal_position to = s->order.base;
    if (s->stream && wal_position_cmp(to, log->end) > 0)
        to = log->end;
    if (wal_position_cmp(to, log->begin) <= 0 || wal_position_cmp(to, s->trimmed) == 0)
        return true;

    s->trimmed = to;
    return wal_client_trim(s->client, to, err);
}

static bool tend_log(struct pg_sender *s, struct problem *err)
{
    if (hand_ms_since(s->tended) < UPKEEP_MS)
        return true;
    s->tended = fence_now();
    return trim_log(s, err) && (s->should_stream || wal_client_refresh(s->client, err));
}

/* Waits for an order or for input.  Returns false if the log has failed. */
static bool await_news(struct pg_sender *s, int timeout_ms, struct problem *err)
{
    struct pollfd fds[] = {{.fd = s->h->nudge[HAND_NUDGE_SENDER], .events = POLLIN},
                           {.fd = s->client ? wal_client_get_fd(s->client) : -1, .events = POLLIN},
                           {.fd = s->stream ? sender_stream_get_fd(s->stream) : -1, .events = POLLIN}};
    poll(fds, sizeof fds / sizeof *fds, timeout_ms);

    eventfd_t count;
    if (fds[0].revents)
        eventfd_read(fds[0].fd, &count);
    if (fds[2].revents)
        sender_stream_receive(s->stream);
    return !s->client || wal_client_collect(s->client, err);
}

static bool stream_wal(struct pg_sender *s, struct sender_failure *failure)
{
    /* Our WAL soon grows beyond the log's end, and the loss might then go unnoticed. */
    if (!s->stream && s->order.run == s->differing_run &&
        wal_position_cmp(s->order.base, wal_client_get_state(s->client)->complete) < 0)
        return sender_stream_fail_as_different(failure);

    if (!s->stream) {
        if (instant_is_never(s->failing_since))
            report_success(s, SENDER_STARTING);
        s->progress_at = instant_add(fence_now(), span_ms(PROGRESS_FIRST_MS));
        s->stream = sender_stream_open(s->h, s->client, &s->order, s->is_unreadable, failure);
    }
    if (!s->stream || !sender_stream_advance(s->stream, s->order.is_alone, failure))
        return false;

    if (sender_stream_has_succeeded(s->stream))
        report_success(s, SENDER_STREAMING);
    report_progress(s);
    return await_news(s, STREAM_TICK_MS, &failure->problem);
}

/* A firewall may let an established connection pass, so each test opens a new one, as a failover would.  A single
 * failure is usual while the witness restarts. */
static bool test_connection(struct pg_sender *s)
{
    struct problem why = {0};
    if (pg_witness_get_access(s->h, s->order.witness, &s->access, &why))
        s->client = wal_client_open(&s->access, (int)s->h->config->core.answer_timeout_ms, s->cancel, &why);

    bool is_connected = s->client != NULL;
    disconnect(s);
    if (is_connected) {
        report_success(s, SENDER_IDLE);
    } else if (instant_is_never(s->failing_since)) {
        s->failing_since = fence_now();
    } else if (!is_failure_brief(s) && s->state != SENDER_FAILED) {
        s->state = SENDER_FAILED;
        post_report(s->h, s->state, why.fact);
        log_event(LOG_LEVEL_WARNING, "witness_test_failed", "cannot connect to the witness log: %s",
                  why.fact);
    }
    return await_news(s, is_connected ? TEST_EVERY_MS : UPKEEP_MS, NULL);
}

static bool follow_order(struct pg_sender *s, struct sender_failure *failure)
{
    struct problem *err = &failure->problem;
    if (s->order.log_id == 0) {
        report_success(s, SENDER_IDLE);
        return await_news(s, -1, err);
    }

    if (s->order.term == 0)
        return test_connection(s);

    if ((!s->client && !connect_to_log(s, err)) || !tend_log(s, err))
        return false;
    if (s->should_stream)
        return stream_wal(s, failure);

    report_success(s, SENDER_IDLE);
    return await_news(s, UPKEEP_MS, err);
}

static void *run_sender(void *sender)
{
    struct pg_sender *s = sender;
    while (!atomic_load(&s->h->closing)) {
        struct sender_failure failure = {.state = SENDER_FAILED};
        take_order(s);
        if (follow_order(s, &failure) || atomic_load(&s->h->closing))
            continue;

        report_failure(s, &failure);
        disconnect(s);
        bool is_urgent = s->order.run != 0 && s->state == SENDER_FAILED && is_failure_brief(s);
        await_news(s, is_urgent ? RETRY_SOON_MS : RETRY_MS, NULL);
    }
    disconnect(s);
    return NULL;
}

/* ---- the event loop's side ---- */

static void free_sender(struct pg_sender *s)
{
    file_close(s->cancel);
    explicit_bzero(s, sizeof *s);
    free(s);
}

static struct pg_sender *start_sender(struct hand *h)
{
    struct pg_sender *s = calloc(1, sizeof *s);
    if (!s)
        return NULL;

    s->h = h;
    s->cancel = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (s->cancel >= 0 && workers_start_joinable(&s->thread, run_sender, s, STACK_BYTES))
        return s;

    free_sender(s);
    return NULL;
}

void pg_sender_order(struct hand *h, const struct sender_order *order)
{
    /* The base rises with every sample, and can wait for the thread's next turn. */
    const struct sender_order *last = &h->sender_order;
    bool is_urgent =
        !is_same_log(last, order) || last->run != order->run || last->is_alone != order->is_alone;

    pthread_mutex_lock(&h->lock);
    h->sender_order = *order;
    pthread_mutex_unlock(&h->lock);

    if (is_urgent)
        eventfd_write(h->nudge[HAND_NUDGE_SENDER], 1);
    if (h->sender || order->witness == MEMBER_NONE)
        return;

    post_report(h, SENDER_IDLE, "");
    h->sender = start_sender(h);
    if (!h->sender)
        post_report(h, SENDER_FAILED, "could not start a thread");
}

void pg_sender_close(struct hand *h)
{
    if (!h->sender)
        return;
    eventfd_write(h->sender->cancel, 1);
    eventfd_write(h->nudge[HAND_NUDGE_SENDER], 1);
    pthread_join(h->sender->thread, NULL);
    free_sender(h->sender);
    h->sender = NULL;
}
