#include "node/pg/replication/pg_sender_stream.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "mesh/io/util/lsn.h"
#include "node/pg/plan/pg_sender_start.h"
#include "node/pg/plan/pg_wal_framing.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    ASK_MS = 2000,
    /* PostgreSQL releases commits only when a report arrives, also after it has begun to count us. */
    REPORT_AGAIN_MS = 40,
    DATA_HEADER = 25, /* of an XLogData message: its type, two LSNs and a timestamp */
    REPORT_BYTES = 34
};

static const char UNDEFINED_FILE[] = "58P01", DUPLICATE_OBJECT[] = "42710";

struct sender_stream {
    struct hand *h;
    struct wal_client *client;
    PGconn *conn;
    char slot[PG_APPLICATION_SIZE]; /* "": none is used */
    struct sender_wal wal;

    struct wal_position from; /* Earlier bytes serve only to find the records, and to be compared. */
    bool must_reset;
    size_t n_expected; /* the log's last piece, which ends at `from` */
    uint8_t expected[WAL_PIECE_MAX];

    uint32_t timeline; /* that was requested; its file also has the earlier timelines' WAL */
    lsn_t received;    /* where the next message must begin */
    struct wal_framing framing;
    char *message; /* NULL, or one whose bytes from `taken` on are still to be passed on */
    size_t length, taken;

    lsn_t reported;
    instant reported_at;
};

static uint32_t get_current_timeline(const struct sender_stream *s)
{
    return s->wal.timelines[s->wal.n_timelines - 1].timeline;
}

/* ---- commands ---- */

/* Returns false if the result is not of the wanted kind.  Frees it in any case. */
static bool check_result(PGresult *r, ExecStatusType wanted, struct sender_failure *failure)
{
    const char *sqlstate = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    bool ok = PQresultStatus(r) == wanted;
    if (!ok)
        problem_fact(&failure->problem, "%s", message ? message : "PostgreSQL does not send WAL");
    if (sqlstate && strcmp(sqlstate, UNDEFINED_FILE) == 0)
        failure->state = SENDER_WAL_GONE;
    PQclear(r);
    return ok;
}

/* Requests the WAL from framing.at on. */
static bool start_replication(struct sender_stream *s, struct sender_failure *failure)
{
    char command[PG_APPLICATION_SIZE + 96];
    const struct sender_request request = sender_start_make_request(&s->wal, s->framing.at);

    s->timeline = request.timeline;
    s->received = request.from;
    snprintf(command, sizeof command, "START_REPLICATION %s%s PHYSICAL %X/%X TIMELINE %u",
             s->slot[0] ? "SLOT " : "", s->slot, LSN_ARGS(request.from), request.timeline);
    PGresult *r = PQsendQuery(s->conn, command)
                      ? pg_link_next_result(s->conn, pg_conn_within(s->h, ASK_MS, false))
                      : NULL;
    return check_result(r, PGRES_COPY_BOTH, failure);
}

/* PostgreSQL has ended the stream, which is right only in a segment that a later timeline's file has. */
static bool start_next_timeline(struct sender_stream *s, struct sender_failure *failure)
{
    PGresult *r = pg_link_next_result(s->conn, pg_conn_within(s->h, ASK_MS, false));
    if (r == NULL || sender_start_make_request(&s->wal, s->framing.at).timeline == s->timeline)
        return check_result(r, PGRES_COPY_IN, failure) &&
               problem_fact(&failure->problem, "timeline %u ends at %X/%X, contrary to its history file",
                            s->timeline, LSN_ARGS(s->framing.at));

    bool has_ended = PQresultStatus(r) != PGRES_COPY_IN || PQputCopyEnd(s->conn, NULL) == 1;
    PQclear(r);
    if (has_ended)
        PQclear(pg_conn_answer(s->h, s->conn, ASK_MS));
    return start_replication(s, failure);
}

/* ---- opening ---- */

static bool log_in(struct sender_stream *s, const struct sender_order *order, struct problem *err)
{
    char why[PG_DETAIL_SIZE];
    enum pg_conn_trouble trouble;
    pg_config_name_sender(s->h->sender_name, order->witness, order->dir);
    s->conn = pg_conn_open(s->h, PG_CONN_SENDER, NULL, ASK_MS, false, &trouble, why, sizeof why);
    if (trouble == PG_CONN_REFUSED)
        atomic_store(&s->h->refused_news, true);
    return s->conn || problem_fact(err, "could not connect to PostgreSQL: %s", why);
}

/* Keeps the latest timelines of the history file whose terms the record knows. */
static void merge_history(struct sender_wal *wal, const struct wal_reader *reader,
                          const struct sender_order *order)
{
    for (int i = 0; i < reader->n_timelines; i++) {
        int row = 0;
        while (row < order->n_history && order->history[row].timeline != reader->timelines[i].id)
            row++;

        if (row == order->n_history || wal->n_timelines == HISTORY_MAX) {
            wal->n_timelines = 0;
            continue;
        }
        wal->timelines[wal->n_timelines] = order->history[row];
        wal->timelines[wal->n_timelines++].switch_lsn = reader->timelines[i].begin;
    }
}

static bool examine_wal(struct sender_stream *s, const struct sender_order *order,
                        struct sender_failure *failure)
{
    PGresult *identity = pg_conn_query(s->h, s->conn, "IDENTIFY_SYSTEM", ASK_MS, false);
    uint32_t timeline = (uint32_t)pg_conn_number(identity, 0, "timeline");
    s->wal.flushed = pg_conn_lsn(identity, 0, "xlogpos");
    if (!check_result(identity, PGRES_TUPLES_OK, failure))
        return false;

    struct wal_reader *reader = wal_reader_open(s->h->config->data_dir, timeline);
    if (!reader) {
        problem_fact(&failure->problem, "could not read directory \"pg_wal\"");
        return false;
    }
    s->wal.page_bytes = reader->page_bytes;
    s->wal.segment_bytes = reader->segment_bytes;
    merge_history(&s->wal, reader, order);
    wal_reader_close(reader);

    if (s->wal.n_timelines == 0 || get_current_timeline(s) != timeline ||
        order->history[order->n_history - 1].timeline != timeline)
        return problem_fact(&failure->problem, "PostgreSQL's timeline %u is not the cluster's", timeline);
    return true;
}

static bool read_last_piece(struct sender_stream *s, struct problem *err)
{
    struct wal_piece piece;
    struct wal_position last_byte = s->from;
    last_byte.lsn--;
    if (!wal_client_seek(s->client, last_byte, err))
        return false;

    enum wal_read result = wal_client_read(s->client, &piece, err);
    if (result == WAL_READ_FAILED)
        return false;
    if (result == WAL_READ_END || piece.to != s->from.lsn || piece.to - piece.from.lsn > sizeof s->expected)
        return problem_fact(err, "the witness log has no piece that ends at %X/%X", LSN_ARGS(s->from.lsn));

    s->n_expected = piece.to - piece.from.lsn;
    memcpy(s->expected, piece.bytes, s->n_expected);
    return true;
}

bool sender_stream_fail_as_different(struct sender_failure *failure)
{
    failure->state = SENDER_DIFFERS;
    return problem_fact(&failure->problem, "the witness log has WAL that this server lacks");
}

static bool choose_start(struct sender_stream *s, struct wal_position base, struct sender_failure *failure)
{
    struct wal_log_state log = *wal_client_get_state(s->client);
    log.is_damaged |= s->must_reset;

    switch (sender_start_choose(&s->wal, &log, base, &s->from)) {
    case START_RESET: s->must_reset = true; return true;
    case START_CONTINUE: return true;
    case START_COMPARE: return read_last_piece(s, &failure->problem);
    case START_DIFFERS: return sender_stream_fail_as_different(failure);
    case START_UNRELATED: break;
    }
    return problem_fact(&failure->problem, "the witness log or its base is not in this server's history");
}

/* Only logical clients need the slot, so commits do not wait for one that cannot be created. */
static void provide_slot(struct sender_stream *s, member_id witness)
{
    if (!hand_sample(s->h).copies_slots)
        return;

    char command[PG_APPLICATION_SIZE + 48];
    pg_config_slot(s->slot, witness);
    snprintf(command, sizeof command, "READ_REPLICATION_SLOT %s", s->slot);
    PGresult *r = pg_conn_query(s->h, s->conn, command, ASK_MS, false);
    bool exists = pg_conn_text(r, 0, "slot_type")[0] != '\0';
    PQclear(r);
    if (exists)
        return;

    /* The worker may create it at the same moment. */
    snprintf(command, sizeof command, "CREATE_REPLICATION_SLOT %s PHYSICAL", s->slot);
    r = pg_conn_query(s->h, s->conn, command, ASK_MS, false);
    const char *sqlstate = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    if (sqlstate && strcmp(sqlstate, DUPLICATE_OBJECT) != 0)
        s->slot[0] = '\0';
    PQclear(r);
}

static bool begin_stream(struct sender_stream *s, const struct sender_order *order,
                         struct sender_failure *failure)
{
    if (!wal_client_refresh(s->client, &failure->problem) || !log_in(s, order, &failure->problem) ||
        !examine_wal(s, order, failure) || !choose_start(s, order->base, failure))
        return false;
    provide_slot(s, order->witness);

    /* Only a page header says where the next record begins. */
    lsn_t first = s->from.lsn - s->n_expected;
    s->framing = (struct wal_framing){.page_bytes = s->wal.page_bytes,
                                      .segment_bytes = s->wal.segment_bytes,
                                      .at = first - first % s->wal.page_bytes};
    return start_replication(s, failure);
}

struct sender_stream *sender_stream_open(struct hand *h, struct wal_client *client,
                                         const struct sender_order *order, bool is_unreadable,
                                         struct sender_failure *failure)
{
    struct sender_stream *s = calloc(1, sizeof *s);
    if (!s) {
        problem_fact(&failure->problem, "out of memory");
        return NULL;
    }

    s->h = h;
    s->client = client;
    s->must_reset = is_unreadable;
    if (!begin_stream(s, order, failure))
        sender_stream_close(&s);
    return s;
}

void sender_stream_close(struct sender_stream **stream)
{
    if (!*stream)
        return;
    PQfreemem((*stream)->message);
    PQfinish((*stream)->conn);
    free(*stream);
    *stream = NULL;
}

/* ---- from PostgreSQL to the log ---- */

int sender_stream_get_fd(const struct sender_stream *s)
{
    return s->message ? -1 : PQsocket(s->conn);
}

void sender_stream_receive(struct sender_stream *s)
{
    PQconsumeInput(s->conn); /* fetch_message() notices a failure. */
}

static void drop_message(struct sender_stream *s)
{
    PQfreemem(s->message);
    s->message = NULL;
}

/* Leaves s->message NULL if no more WAL has arrived.  Keepalives need no answer besides our regular reports. */
static bool fetch_message(struct sender_stream *s, struct sender_failure *failure)
{
    for (;; drop_message(s)) {
        int n = PQgetCopyData(s->conn, &s->message, 1);
        if (n == 0 && PQstatus(s->conn) == CONNECTION_OK)
            return true;
        if (n == 0 || n < -1)
            return problem_fact(&failure->problem, "PostgreSQL closed the replication connection");
        if (n == -1 && !start_next_timeline(s, failure))
            return false;
        if (n <= DATA_HEADER || s->message[0] != 'w')
            continue;

        uint64_t start;
        memcpy(&start, s->message + 1, sizeof start);
        lsn_t end = s->received + (size_t)n - DATA_HEADER;
        if (be64toh(start) != s->received || end > sender_start_find_end(&s->wal, s->timeline))
            return problem_fact(&failure->problem, "PostgreSQL sent unexpected WAL at %X/%X",
                                LSN_ARGS(be64toh(start)));

        /* The stream can begin before the WAL that we need. */
        s->received = end;
        if (end > s->framing.at) {
            s->length = (size_t)n;
            s->taken = s->length - (end - s->framing.at);
            return true;
        }
    }
}

/* Returns where the next part of the message ends.  A piece is cut only at a fork, or between pages as a flush is. */
static lsn_t find_end_of_part(const struct sender_stream *s)
{
    lsn_t at = s->framing.at, end = at + s->length - s->taken;
    if (at < s->from.lsn - s->n_expected)
        return MIN(end, s->from.lsn - s->n_expected);
    if (at < s->from.lsn)
        return MIN(end, s->from.lsn);

    lsn_t fork = sender_start_find_end(&s->wal, sender_start_locate(&s->wal, at).timeline);
    return MIN(MIN(end, fork), at - at % WAL_PIECE_MAX + WAL_PIECE_MAX);
}

static bool append_piece(struct sender_stream *s, lsn_t at, const uint8_t *bytes, struct problem *err)
{
    /* The log is emptied only now that PostgreSQL has shown that it still has the WAL to refill it. */
    if (s->must_reset && !wal_client_reset(s->client, s->from, err))
        return false;
    s->must_reset = false;

    const struct wal_piece piece = {.from = sender_start_locate(&s->wal, at),
                                    .to = s->framing.at,
                                    .record_end = s->framing.record_end > at ? s->framing.record_end : 0,
                                    .bytes = bytes};
    return wal_client_append(s->client, &piece, err);
}

static bool pass_part(struct sender_stream *s, struct sender_failure *failure)
{
    const uint8_t *bytes = (const uint8_t *)s->message + s->taken;
    lsn_t at = s->framing.at, expected_from = s->from.lsn - s->n_expected;
    size_t n = find_end_of_part(s) - at;
    wal_framing_feed(&s->framing, bytes, n);
    s->taken += n;

    if (at >= s->from.lsn)
        return append_piece(s, at, bytes, &failure->problem);
    if (at >= expected_from && memcmp(bytes, s->expected + (at - expected_from), n) != 0)
        return sender_stream_fail_as_different(failure);
    return true;
}

static bool pass_wal(struct sender_stream *s, struct sender_failure *failure)
{
    for (;;) {
        if (!s->message && !fetch_message(s, failure))
            return false;
        if (!s->message || wal_client_get_room(s->client) < WAL_PIECE_MAX)
            return true;

        if (!pass_part(s, failure))
            return false;
        if (s->taken == s->length)
            drop_message(s);
    }
}

/* ---- from the log to PostgreSQL ---- */

/* Until this is true, the log's positions say nothing about our WAL. */
static bool has_joined_log(const struct sender_stream *s)
{
    return !s->must_reset && s->framing.at >= s->from.lsn;
}

static bool report_position(struct sender_stream *s, bool is_alone, struct problem *err)
{
    if (!has_joined_log(s))
        return true;
    if (wal_client_get_state(s->client)->is_damaged)
        return problem_fact(err, "the witness log is damaged");

    /* An earlier timeline can reach beyond its fork, where our WAL has other commits. */
    struct wal_position flushed = wal_client_get_flushed(s->client);
    if (flushed.timeline != get_current_timeline(s) || flushed.lsn < s->from.lsn)
        return true;
    lsn_t lsn = MIN(flushed.lsn, s->framing.at);
    if (lsn == s->reported && hand_ms_since(s->reported_at) < REPORT_AGAIN_MS)
        return true;

    /* While a standby is listed, remote_apply promises that its readers see the commit. */
    const uint64_t positions[] = {htobe64(lsn), htobe64(lsn), htobe64(is_alone ? lsn : 0)};
    char report[REPORT_BYTES] = {'r'};
    memcpy(report + 1, positions, sizeof positions);
    s->reported = lsn;
    s->reported_at = fence_now();

    /* A frozen server reads nothing, and must not block this thread. */
    bool is_sent = PQsetnonblocking(s->conn, 1) == 0 && PQputCopyData(s->conn, report, sizeof report) >= 0 &&
                   PQflush(s->conn) >= 0;
    return is_sent || problem_fact(err, "PostgreSQL closed the replication connection");
}

bool sender_stream_advance(struct sender_stream *s, bool is_alone, struct sender_failure *failure)
{
    /* Appending can take in further acknowledgments, for which no descriptor would wake us. */
    return report_position(s, is_alone, &failure->problem) && pass_wal(s, failure) &&
           report_position(s, is_alone, &failure->problem);
}

bool sender_stream_has_succeeded(const struct sender_stream *s)
{
    struct wal_position end = wal_client_get_state(s->client)->end;
    bool is_ours = end.lsn <= sender_start_find_end(&s->wal, end.timeline);
    return has_joined_log(s) && is_ours && (end.lsn > s->from.lsn || end.lsn >= s->wal.flushed);
}

uint64_t sender_stream_count_backlog(const struct sender_stream *s)
{
    lsn_t end = has_joined_log(s) ? wal_client_get_state(s->client)->end.lsn : s->from.lsn;
    return s->wal.flushed - MIN(end, s->wal.flushed);
}
