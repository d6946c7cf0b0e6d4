#include "node/routing/pg_observer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/connect/pg_sqlstate.h"
#include "node/connect/pg_tls.h"

static PGconn *dial(const struct pg_observer_question *q, const char *database)
{
    char port[8], why[300] = "", code[PG_SQLSTATE_SIZE];
    const char *keys[8 + PG_TLS_WORDS + 1] = {"port",    "user",       "dbname",           "passfile",
                                              "options", "gssencmode", "application_name", "tcp_user_timeout"};
    const char *values[8 + PG_TLS_WORDS + 1] = {
        port,      "pgmesh_observer", database, q->config->pg_pass_file, PG_LINK_OPTIONS,
        "disable", "pgmesh_observer", "2000"};
    struct pg_tls tls;
    snprintf(port, sizeof port, "%u", q->to->app.port);
    pg_tls_to(&tls, q->config, q->to->name, q->to->app.host, hand_member_dial(q->to, q->to->app.host));
    memcpy(&keys[8], tls.keys, (size_t)tls.n * sizeof *keys);
    memcpy(&values[8], tls.values, (size_t)tls.n * sizeof *values);
    PGconn *c = pg_link_begin(keys, values, false);
    if (c)
        PQsetErrorVerbosity(c, PQERRORS_VERBOSE);
    c = pg_link_finish(c, q->wait, why, sizeof why);
    pg_sqlstate_read(why, code, NULL, 0);
    bool no_database = !c && (strcmp(code, "3D000") == 0 || strcmp(code, "55000") == 0);
    return no_database && strcmp(database, "template1") != 0 ? dial(q, "template1") : c;
}

/* "pgmh".  With a member's ID, this is the key of an advisory lock. */
enum { WRITE_LOCK_CLASS = 0x70676d68 };

/* The row comes once its transaction is committed, which waits for synchronous standbys.  A session that waits for them
 * outlives its client.  The lock therefore allows each observer one such session, or they would use up
 * max_connections while commits are blocked. */
static enum pg_observer_answer ask(PGconn *c, const struct pg_observer_question *q, uint32_t *timeline)
{
    char sql[500], write[300] = "NULL";
    int64_t nonce = (int64_t)(q->nonce >> 1);
    if (q->write)
        snprintf(write, sizeof write,
                 "CASE WHEN pg_is_in_recovery() OR current_setting('transaction_read_only') = 'on' THEN NULL"
                 " WHEN pg_try_advisory_xact_lock(%d, %u) THEN pg_logical_emit_message(true, 'pgmesh', 'observer') END",
                 WRITE_LOCK_CLASS, (unsigned)q->self);
    snprintf(sql, sizeof sql,
             "SELECT %" PRId64 "::bigint, pg_is_in_recovery(), %s,"
             " CASE WHEN NOT pg_is_in_recovery() THEN pg_walfile_name(pg_current_wal_lsn()) END",
             nonce, write);
    PGresult *r = pg_link_query(c, sql, q->wait);
    enum pg_observer_answer answer = PG_OBSERVER_SILENT;
    if (PQresultStatus(r) == PGRES_TUPLES_OK && strtoll(PQgetvalue(r, 0, 0), NULL, 10) == nonce)
        answer = PQgetvalue(r, 0, 1)[0] == 't' ? PG_OBSERVER_STANDBY
                 : PQgetisnull(r, 0, 2)        ? PG_OBSERVER_PRIMARY
                                               : PG_OBSERVER_WRITTEN;
    if (answer == PG_OBSERVER_SILENT || sscanf(PQgetvalue(r, 0, 3), "%8" SCNx32, timeline) != 1)
        *timeline = 0;
    PQclear(r);
    return answer;
}

enum pg_observer_answer pg_observer_ask(void **conn, const struct pg_observer_question *q, uint32_t *timeline)
{
    *timeline = 0;
    enum pg_observer_answer answer = *conn ? ask(*conn, q, timeline) : PG_OBSERVER_SILENT;
    if (PQstatus(*conn) != CONNECTION_OK) { /* none yet, or one that has ended since the last question */
        pg_observer_hang_up(conn);
        *conn = dial(q, "postgres");
        answer = *conn ? ask(*conn, q, timeline) : PG_OBSERVER_SILENT;
    }
    if (answer == PG_OBSERVER_SILENT)
        pg_observer_hang_up(conn);
    return answer;
}

void pg_observer_hang_up(void **conn)
{
    PQfinish(*conn);
    *conn = NULL;
}
