#include "node/pg/wal/pg_wal_compare.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/util/lsn.h"
#include "node/pg/wal/pg_wal_end.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"

enum { DATA_HEADER = 25 }; /* the size of an XLogData header: its type, two LSNs and a timestamp */

struct comparison {
    struct hand *h;
    PGconn *conn;
    struct wal_reader *reader;
    uint64_t system_id;
    lsn_t at, to; /* what is left to compare */
    int timeout_ms;
};

/* Compares the next `n` bytes of the stream with our WAL.  Page headers are skipped, because no checksum protects
 * them. */
static bool compare_bytes(struct comparison *c, const char *theirs, size_t n)
{
    uint8_t ours[512];
    const lsn_t first = c->at, end = first + n < c->to ? first + n : c->to;
    for (lsn_t at = wal_reader_skip_header(c->reader, first); at < end;) {
        size_t piece = sizeof ours - at % sizeof ours;
        piece = piece < end - at ? piece : (size_t)(end - at);
        wal_reader_copy(c->reader, at, ours, piece);
        if (memcmp(ours, theirs + (at - first), piece) != 0)
            return false;
        at = wal_reader_skip_header(c->reader, at + piece);
    }
    c->at = end;
    return true;
}

/* Classifies the result `r` of a stream that the primary has ended or refused.  A normal end, or an error that
 * leaves the session open, means that it lacks the WAL.  Anything else counts as no answer. */
static enum wal_match judge_end(struct comparison *c, PGresult *r)
{
    const char *severity = PQresultErrorField(r, PG_DIAG_SEVERITY_NONLOCALIZED);
    bool answered = PQresultStatus(r) != PGRES_FATAL_ERROR || (severity && strcmp(severity, "ERROR") == 0);
    PQclear(r);
    return answered && PQstatus(c->conn) == CONNECTION_OK ? WAL_INCOMPARABLE : WAL_UNANSWERED;
}

static PGresult *await_result(struct comparison *c)
{
    return pg_link_next_result(c->conn, pg_conn_within(c->h, c->timeout_ms, true));
}

static enum wal_match compare_stream(struct comparison *c, uint32_t timeline)
{
    char command[80];
    snprintf(command, sizeof command, "START_REPLICATION PHYSICAL %X/%X TIMELINE %u", LSN_ARGS(c->at),
             timeline);
    PGresult *r = PQsendQuery(c->conn, command) ? await_result(c) : NULL;
    if (PQresultStatus(r) != PGRES_COPY_BOTH)
        return judge_end(c, r);
    PQclear(r);

    for (struct pg_link_wait wait = pg_conn_within(c->h, c->timeout_ms, true); c->at < c->to;) {
        char *message = NULL;
        int n = pg_link_read_copy(c->conn, &message, wait);
        if (n == -1)
            return judge_end(c, await_result(c));
        if (n < 0)
            return WAL_UNANSWERED;

        bool has_wal = n > DATA_HEADER && message[0] == 'w';
        bool same = !has_wal || compare_bytes(c, message + DATA_HEADER, (size_t)n - DATA_HEADER);
        PQfreemem(message);
        if (!same)
            return WAL_DIVERGED;
        if (has_wal)
            wait = pg_conn_within(c->h, c->timeout_ms, true);
    }
    return WAL_PREFIX;
}

/* Opens our WAL, and chooses the records to compare.  Leaves c->to at 0 if there is no intact record. */
static void read_own_wal(struct comparison *c, lsn_t limit)
{
    const struct pg_sample s = hand_sample(c->h);
    c->system_id = s.system_id;
    c->reader = wal_reader_open(c->h->config->data_dir, s.timeline);
    lsn_t last = c->reader ? wal_end_find_last_record(c->reader, s.lsn, limit) : 0;
    if (last == 0)
        return;
    struct wal_header header;
    wal_reader_copy(c->reader, last, &header, sizeof header);
    c->at = wal_end_find_tail(c->reader, last);
    c->to = wal_reader_advance(c->reader, last, header.length);
}

static enum wal_match compare_with(struct comparison *c, const PGresult *identity)
{
    if (c->to == 0 || pg_conn_number(identity, 0, "systemid") != c->system_id)
        return WAL_INCOMPARABLE;
    uint32_t timeline = wal_reader_find_timeline(c->reader, c->to);
    if (timeline == pg_conn_number(identity, 0, "timeline") && c->to > pg_conn_lsn(identity, 0, "xlogpos"))
        return WAL_DIVERGED;
    return compare_stream(c, timeline);
}

enum wal_match pg_wal_compare(struct hand *h, const struct hand_member *primary, lsn_t limit, int timeout_ms)
{
    enum wal_match match = WAL_UNANSWERED;
    struct comparison c = {.h = h, .timeout_ms = timeout_ms};
    c.conn = pg_conn_open(h, PG_CONN_UPSTREAM, primary, timeout_ms, true, NULL, NULL, 0);
    if (!c.conn)
        return WAL_UNANSWERED;

    const char *standby = PQparameterStatus(c.conn, "in_hot_standby");
    bool writable = standby && strcmp(standby, "off") == 0;
    /* Our WAL receiver may be running, so ask the primary for its position only after we have found ours. */
    read_own_wal(&c, limit);
    PGresult *identity = pg_conn_query(h, c.conn, "IDENTIFY_SYSTEM", timeout_ms, true);
    if (PQresultStatus(identity) == PGRES_TUPLES_OK)
        match = compare_with(&c, identity);

    /* A server that is about to be promoted can confirm our WAL, but may still be replaying its own. */
    if (match != WAL_PREFIX && !(writable && pg_conn_number(identity, 0, "timeline") == h->goal.timeline))
        match = WAL_UNANSWERED;
    if (c.reader && c.reader->failed)
        match = WAL_UNANSWERED;

    wal_reader_close(c.reader);
    PQclear(identity);
    PQfinish(c.conn);
    return match;
}
