#include "node/pg/failover/pg_candidate.h"

#include <poll.h>

#include "mesh/io/system/log.h"
#include "node/connect/port_test.h"
#include "node/pg/plan/pg_clone_backoff.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_network.h"
#include "node/pg/upgrade/pg_upgrade_settings.h"

enum {
    TURN_MS = 1000,
    POLL_MS = 20,
    LOGIN_MS = 5000,
    /* Each failed login costs the other server a line in its log, so the pauses grow. */
    LOGIN_RETRY_MS = 1000,
    LOGIN_RETRY_MAX_MS = 16000,
    LOGIN_EVERY_MS = 60000 /* A login costs both servers far more than a TCP connection. */
};

struct candidate_tests {
    struct port_test_series series;
    instant login_due;
    int failed_logins;
};

static bool is_interrupted(struct hand *h, bool is_worker)
{
    return atomic_load(&h->closing) || (is_worker && atomic_load(&h->interrupt));
}

static enum connect_result try_port(struct hand *h, const struct hand_member *to, bool is_worker)
{
    struct port_test test;

    port_test_begin(&test, to, pg_network_address(h, to));
    while (!port_test_poll(&test, POLL_MS))
        if (is_interrupted(h, is_worker))
            port_test_cancel(&test);
    return test.result;
}

static enum connect_result try_login(struct hand *h, const struct hand_member *to, bool is_worker, bool logs)
{
    enum pg_conn_trouble trouble;
    char why[PG_DETAIL_SIZE] = "";
    instant began = fence_now();

    PQfinish(pg_conn_open(h, PG_CONN_UPSTREAM, to, LOGIN_MS, is_worker, &trouble, why, sizeof why));
    if (trouble == PG_CONN_OK)
        return CONNECT_OK;

    /* A standby that admits no sessions yet will do so as the primary. */
    if (trouble == PG_CONN_STARTING || is_interrupted(h, is_worker))
        return CONNECT_UNKNOWN;

    /* A moment of overload must not change the choice in a failover.  Only a switchover insists on an answer. */
    if (!is_worker && hand_ms_since(began) >= LOGIN_MS)
        return CONNECT_UNKNOWN;

    if (logs)
        log_event(LOG_LEVEL_WARNING, "login_test_failed", "could not log in to %s for replication: %s",
                  to->name, why);
    return CONNECT_NO_LOGIN;
}

void pg_candidate_try_successor(struct hand *h)
{
    const struct hand_member *to = hand_member(h, h->goal.successor);
    instant began = fence_now();

    if (to == NULL)
        return;

    enum connect_result result = try_port(h, to, true);
    if (result == CONNECT_OK)
        result = try_login(h, to, true, true);

    hand_edit(h);
    connect_test_record(&h->sample.connect_failures, to->id, result, began);
    hand_post(h);
}

static void test_candidate(struct hand *h, const struct hand_member *to, struct candidate_tests *tests,
                           bool is_listed, bool is_primary)
{
    instant began = fence_now();
    enum connect_result result = try_port(h, to, false);

    /* The primary tests its logins itself, but cannot see its own port from outside. */
    if (result == CONNECT_OK && !is_primary && (is_listed || instant_due_any(began, tests->login_due))) {
        result = try_login(h, to, false, tests->failed_logins == 1);
        tests->login_due = instant_add(began, span_ms(LOGIN_EVERY_MS));
    }
    if (result > CONNECT_OK)
        tests->login_due = instant_never();

    /* During a switchover, only the worker's own test may decide about the target. */
    hand_edit(h);
    if (to->id != h->goal.successor)
        port_test_record(&tests->series, &h->sample.connect_failures, to->id, result, began);
    pthread_mutex_unlock(&h->lock);

    /* Each failed login costs the server a line in its log. */
    tests->failed_logins = result == CONNECT_NO_LOGIN ? tests->failed_logins + 1 : 0;
    if (tests->failed_logins > 0) {
        int ms = pg_backoff_double(LOGIN_RETRY_MS, tests->failed_logins - 1, LOGIN_RETRY_MAX_MS);

        tests->series.due = instant_add(fence_now(), span_ms(ms));
    }
}

static void visit_member(struct hand *h, unsigned i, struct candidate_tests *tests)
{
    const struct hand_member *to = &h->setup.members[i];
    bool is_removed = hand_member_is_removed(&h->setup.members[i]);

    hand_edit(h);
    bool is_in_service = h->sample.phase == PG_PRIMARY || h->sample.upstream != MEMBER_NONE;
    bool is_primary = to->id == h->goal.upstream;
    bool is_candidate =
        !is_removed && to->id != h->setup.self && (!is_primary || to->id == h->sample.upstream);
    bool is_listed = connect_test_find(&h->sample.connect_failures, to->id) != NULL;
    if (!is_candidate)
        connect_test_record(&h->sample.connect_failures, to->id, CONNECT_UNKNOWN, instant_never());
    pthread_mutex_unlock(&h->lock);

    bool is_found_by_worker = is_listed && instant_is_never(tests->series.failed);
    if (!is_candidate)
        *tests = (struct candidate_tests){0};
    else if (is_in_service && (is_found_by_worker || instant_due_any(fence_now(), tests->series.due)))
        test_candidate(h, to, tests, is_listed, is_primary);
}

void *pg_candidate_thread(void *hand)
{
    struct hand *h = hand;
    struct candidate_tests tests[MEMBERS_MAX] = {0};
    struct pollfd end = {.fd = h->end, .events = POLLIN};
    instant trial_asked = instant_never();

    do {
        pg_upgrade_settings_serve_trial(h, &trial_asked);
        for (unsigned i = 0; i < h->setup.n_members && !hand_ends(h); i++)
            visit_member(h, i, &tests[i]);
    } while (poll(&end, 1, TURN_MS) <= 0);
    return NULL;
}
