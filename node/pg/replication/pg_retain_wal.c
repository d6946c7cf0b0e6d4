#include "node/pg/replication/pg_retain_wal.h"

#include <poll.h>
#include <stdio.h>

#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"

enum { ASK_MS = 2000, REPLY_BYTES = 34, FEEDBACK_BYTES = 25 };

/* Sends a standby status update, which moves the slot to `at`. The empty hot standby feedback message clears
 * the slot's xmin, which would hold VACUUM back while we do not stream through it. */
static bool send_position(PGconn *c, lsn_t at)
{
    char reply[REPLY_BYTES] = {'r'}, feedback[FEEDBACK_BYTES] = {'h'};
    for (int i = 0; i < 8; i++)
        reply[1 + i] = reply[9 + i] = (char)(at >> (56 - 8 * i));
    return PQputCopyData(c, reply, sizeof reply) == 1 && PQputCopyData(c, feedback, sizeof feedback) == 1 &&
           PQputCopyEnd(c, NULL) == 1 && PQflush(c) >= 0;
}

/* Waits until the server ends the stream.  It reads messages in order, so it has then applied our
 * position. */
static bool end_stream(PGconn *c, struct pg_link_wait wait)
{
    char *row;
    int n;

    while ((n = pg_link_read_copy(c, &row, wait)) > 0)
        PQfreemem(row);
    return n == -1;
}

/* Streams through the slot just long enough to move it to `from`. The stream begins at the primary's current
 * position, so that no WAL is sent. */
static bool stream_once(struct hand *h, PGconn *c, const char *slot, lsn_t from)
{
    char sql[160];
    const struct pg_link_wait wait = pg_conn_within(h, ASK_MS, true);
    PGresult *id = pg_conn_query(h, c, "IDENTIFY_SYSTEM", ASK_MS, true);
    snprintf(sql, sizeof sql, "START_REPLICATION SLOT %s PHYSICAL %s TIMELINE %s", slot,
             pg_conn_text(id, 0, "xlogpos"), pg_conn_text(id, 0, "timeline"));
    bool asked = PQresultStatus(id) == PGRES_TUPLES_OK && PQsendQuery(c, sql);
    PQclear(id);
    PGresult *r = asked ? pg_link_next_result(c, wait) : NULL;
    bool begun = PQresultStatus(r) == PGRES_COPY_BOTH;
    PQclear(r);
    return begun && send_position(c, from) && end_stream(c, wait);
}

bool pg_retain_wal(struct hand *h, lsn_t from, bool again)
{
    char slot[PG_APPLICATION_SIZE], sql[PG_APPLICATION_SIZE + 32];
    const struct hand_member *up = hand_member(h, h->goal.upstream);
    PGconn *c =
        up && up->pg.host[0] ? pg_conn_open(h, PG_CONN_UPSTREAM, up, ASK_MS, true, NULL, NULL, 0) : NULL;
    if (!c)
        return false;
    pg_config_slot(slot, h->setup.self);
    snprintf(sql, sizeof sql, "READ_REPLICATION_SLOT %s", slot);
    PGresult *r = pg_conn_query(h, c, sql, ASK_MS, true);
    bool there = PQresultStatus(r) == PGRES_TUPLES_OK && pg_conn_text(r, 0, "slot_type")[0];
    bool keeps = there && !again && pg_conn_text(r, 0, "restart_lsn")[0];
    PQclear(r);
    bool held = keeps || (there && stream_once(h, c, slot, from));
    PQfinish(c);
    return held;
}

void pg_retain_wal_of_leaf(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    bool cascades = h->goal.feeder != MEMBER_NONE && s.upstream == h->goal.feeder;
    if (cascades)
        pg_retain_wal(h, s.lsn, true);
}
