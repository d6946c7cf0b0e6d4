/* pg_link.h: libpq with a deadline: the one place that waits for a server's answer.  No call waits longer than it was told,
 * whatever the other end does. */
#ifndef PGMESH_NODE_CONNECT_PG_LINK_H
#define PGMESH_NODE_CONNECT_PG_LINK_H

#include <libpq-fe.h>
#include <stdbool.h>

#include "policy/instant.h"

/* What a session of ours rests on, as `options` of a connection: no setting of the server, of a database or of a role counts
 * more.  PostgreSQL lets every role set these. */
#define PG_LINK_OPTIONS PG_LINK_READ_OPTIONS " -c default_transaction_read_only=off"
#define PG_LINK_READ_OPTIONS \
    "-c default_transaction_isolation=read\\ committed" \
    " -c default_transaction_deferrable=off -c statement_timeout=0 -c lock_timeout=0" \
    " -c idle_in_transaction_session_timeout=0 -c idle_session_timeout=0 -c search_path=pg_catalog -c role=none" \
    " -c row_security=off -c local_preload_libraries="

struct pg_link_wait {
    instant end;
    int wake; /* an eventfd that ends every wait early, and is left for its owner to read; -1: none */
    /* Waits in another way than by poll(): until `fd` may be ready, or for a while.  false: give up.  NULL: by poll(). */
    bool (*rest)(void *arg, int fd, short events, int ms);
    void *arg;
    int step_ms; /* the longest wait for each reply of the server, without `rest`; 0: only `end` counts */
};
/* Until `fd` is ready; false: the time is up, or the caller has something else to do. */
bool pg_link_await(int fd, short events, const struct pg_link_wait *wait);
/* PQconnectStartParams(), with a passfile as it is meant: that may begin with a byte-order mark. */
PGconn *pg_link_begin(const char *const *keys, const char *const *values, bool expand_dbname);
/* A connection as PQconnectStartParams() describes it, expand_dbname included; NULL when there is none within the
 * time, with libpq's reason in `why` (may be NULL). */
PGconn *pg_link_open(const char *const *keys, const char *const *values, struct pg_link_wait wait, char *why,
                     size_t why_size);
/* Its second half, for one that was begun (NULL: out of memory).  `why` gets all that libpq says. */
PGconn *pg_link_finish(PGconn *begun, struct pg_link_wait wait, char *why, size_t why_size);
/* The last result of one statement, by the simple protocol, to be PQclear'ed; NULL when the time was up or the
 * connection broke: then it is of no more use. */
PGresult *pg_link_query(PGconn *c, const char *sql, struct pg_link_wait wait);
/* The same, with its values in binary: contents of files. */
PGresult *pg_link_query_bytes(PGconn *c, const char *sql, struct pg_link_wait wait);
/* Waits on for the answer to a statement whose time was up. */
PGresult *pg_link_answer(PGconn *c, struct pg_link_wait wait);
/* For a stream, which has no last result: like PQgetResult() and PQgetCopyData().  A timeout counts as an error. */
PGresult *pg_link_next_result(PGconn *c, struct pg_link_wait wait);
int pg_link_read_copy(PGconn *c, char **data, struct pg_link_wait wait);

#endif
