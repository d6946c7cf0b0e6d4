/* pg_write_test.c: see pg_write_test.h. */
#include "node/pg/health/pg_write_test.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"

static const char READ_ONLY[] = "default_transaction_read_only is on";

enum source { BY_TEST = 1, BY_DEFAULT = 2 };
/* One transaction that hangs must not hide the commits of the others for a whole answer_timeout. */
enum { FOLLOW_MS = 1500 };

/* Sets h->sample.write_error to `message`; "" clears it.  An existing error is replaced only if it came from one of
 * `sources`.  Returns true if the finding PREFLIGHT_CANNOT_WRITE has changed. */
static bool set_error(struct hand *h, unsigned sources, const char *message)
{
    hand_edit(h);
    bool failed = h->sample.write_error[0] != '\0';
    if (!failed || sources & (strcmp(h->sample.write_error, READ_ONLY) == 0 ? BY_DEFAULT : BY_TEST))
        snprintf(h->sample.write_error, sizeof h->sample.write_error, "%s", message);
    bool fails = h->sample.write_error[0] != '\0';
    pthread_mutex_unlock(&h->lock);
    hand_set_finding(h, PREFLIGHT_CANNOT_WRITE, fails);
    return fails != failed;
}

static void report(struct hand *h, enum source source, const char *error)
{
    if (!set_error(h, source, error))
        return;
    if (error[0] != '\0')
        log_event(LOG_LEVEL_ERROR, "writes_refused", "PostgreSQL refuses to write: %s", error);
    else
        log_event(LOG_LEVEL_INFO, "writes_accepted", "PostgreSQL accepts writes again");
}

/* Tells whether the test was prevented by a lock (class 55) or was canceled (57), which says nothing about writes. */
static bool was_prevented(const char *sqlstate)
{
    return strncmp(sqlstate, "55", 2) == 0 || strncmp(sqlstate, "57", 2) == 0;
}

const char *pg_write_test_compose(struct pg_write_test *t)
{
    snprintf(t->sql, sizeof t->sql,
             "SELECT pg_logical_emit_message(true, 'pgmesh', ''), pg_current_xact_id() AS own,"
             " pg_xact_status('%" PRIu64 "') AS followed",
             t->followed);
    return t->sql;
}

static void follow_other_sessions(struct hand *h, struct pg_write_test *t, const PGresult *r)
{
    /* A test that was abandoned would pass for another session. */
    if (PQresultStatus(r) != PGRES_TUPLES_OK) {
        t->own = t->followed = 0;
        return;
    }

    const char *status = pg_conn_text(r, 0, "followed");
    if (strcmp(status, "in progress") != 0)
        t->followed = 0;
    if (strcmp(status, "committed") == 0) {
        hand_edit(h);
        h->sample.commits_seen++;
        pthread_mutex_unlock(&h->lock);
    }

    uint64_t own = pg_conn_number(r, 0, "own");
    bool is_free = t->followed == 0 || hand_ms_since(t->followed_since) > FOLLOW_MS;
    if (is_free && t->own != 0 && own > t->own + 1) {
        t->followed = own - 1;
        t->followed_since = fence_now();
    }
    t->own = own;
}

void pg_write_test_judge(struct hand *h, struct pg_write_test *t, const PGresult *r)
{
    follow_other_sessions(h, t, r);

    const char *sqlstate = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    if (PQresultStatus(r) == PGRES_TUPLES_OK)
        report(h, BY_TEST, "");
    if (sqlstate == NULL || message == NULL || was_prevented(sqlstate))
        return;

    /* A missing privilege (class 42) concerns only our role, which is not repaired while this finding stands. */
    if (strncmp(sqlstate, "42", 2) == 0)
        set_error(h, BY_TEST, "");
    else
        report(h, BY_TEST, message);
}

void pg_write_test_observe_default(struct hand *h, bool read_only)
{
    report(h, BY_DEFAULT, read_only ? READ_ONLY : "");
}

void pg_write_test_forget(struct hand *h, struct pg_write_test *t)
{
    t->own = t->followed = 0;
    set_error(h, BY_TEST | BY_DEFAULT, "");
}

bool pg_write_test_fails(struct hand *h)
{
    return hand_sample(h).write_error[0] != '\0';
}
