#include "node/pg/replication/pg_wal_catchup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/wal_log/wal_client.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_witness.h"

enum {
    CONNECT_MS = 2000,
    PIECE_MS = 5000,
    PROGRESS_MS = 3000,
    PIECE_BYTES = 1 << 20, /* the smallest possible segment size */
    /* The copy from a witness log begins this far before the end of our WAL, so that the two can be compared. */
    OVERLAP_BYTES = 256 << 10
};

struct catchup {
    struct hand *h;
    const char *source; /* the member's name */
    struct wal_extension wal;
    bool has_written;
    instant logged;
    struct problem why;
};

static void withdraw_seal(void *arg)
{
    struct catchup *c = arg;

    c->has_written = true;
    if (c->h->goal.kind != GOAL_SEAL)
        return;

    hand_edit(c->h);
    c->h->sample.sealed = false;
    hand_post(c->h);
    hand_progress(c->h, PG_GOAL_RUNNING, "copying WAL from %s: %" PRIu64 " of %" PRIu64 " MB", c->source,
                  (c->wal.to - c->wal.start.lsn) >> 20, (c->wal.target.lsn - c->wal.start.lsn) >> 20);
}

static bool add_wal(struct catchup *c, struct wal_bytes wal)
{
    if (hand_ms_since(c->logged) >= PROGRESS_MS) {
        c->logged = fence_now();
        log_event(LOG_LEVEL_INFO, "wal_copying", "copying WAL from %s%s: %" PRIu64 " MB are left", c->source,
                  c->h->goal.kind == GOAL_SEAL ? " for the failover" : "",
                  (c->wal.target.lsn - c->wal.to) >> 20);
    }

    hand_files_as_postgres(c->h, true);
    bool is_added = !atomic_load(&c->h->interrupt) && wal_extend_add(&c->wal, wal, &c->why);
    hand_files_as_postgres(c->h, false);
    return is_added;
}

/* ---- from a standby ---- */

/* Reads up to *n bytes of a file in the source's pg_wal, and sets *n to their number. */
static uint8_t *fetch_file(struct catchup *c, PGconn *source, const char *name, uint32_t offset, size_t *n)
{
    char sql[160];

    snprintf(sql, sizeof sql, "SELECT pg_read_binary_file('pg_wal/%s', %u, %zu, true) AS wal", name, offset,
             *n);
    PGresult *r = pg_conn_query(c->h, source, sql, PIECE_MS, true);
    uint8_t *bytes = PQunescapeBytea((const unsigned char *)pg_conn_text(r, 0, "wal"), n);

    PQclear(r);
    if (!bytes)
        *n = 0;
    return bytes;
}

/* Returns the number of timelines that lead to the target, or 0 after a failure. */
static int fetch_history(struct catchup *c, PGconn *source, struct wal_timeline out[static WAL_TIMELINES_MAX])
{
    const struct wal_file file = wal_file_history(c->wal.target.timeline);
    size_t size = PIECE_BYTES;
    int n = 0;

    if (file.timeline == c->wal.start.timeline)
        return wal_history_parse(NULL, file.timeline, out);

    uint8_t *bytes = fetch_file(c, source, file.name, 0, &size);
    char *text = size > 0 ? strndup((const char *)bytes, size) : NULL;

    if (text)
        n = wal_history_parse(text, file.timeline, out);
    else
        problem_fact(&c->why, "could not read file %s on that server", file.name);
    free(text);
    PQfreemem(bytes);
    return n;
}

/* Fetches WAL within one segment. */
static bool fetch_piece(struct catchup *c, PGconn *source, const struct wal_timeline *history,
                        int n_timelines, struct wal_bytes wal)
{
    const uint32_t segment_bytes = c->wal.reader->segment_bytes;
    size_t n = wal.to - wal.from;

    uint32_t timeline = wal_history_choose_file(history, n_timelines, wal.from, segment_bytes);
    const struct wal_file file = wal_file_at(timeline, wal.from, segment_bytes);

    uint8_t *bytes = fetch_file(c, source, file.name, (uint32_t)(wal.from % segment_bytes), &n);
    wal.bytes = bytes;
    bool is_added = n == wal.to - wal.from
                        ? add_wal(c, wal)
                        : problem_fact(&c->why, "could not read segment %s on that server", file.name);
    PQfreemem(bytes);
    return is_added;
}

/* No overlap is fetched, because damage in the WAL that we have too may be the reason for the copy. */
static bool fetch_timelines(struct catchup *c, PGconn *source)
{
    struct wal_timeline history[WAL_TIMELINES_MAX];
    int n = fetch_history(c, source, history);

    for (int i = 0; i < n; i++) {
        struct wal_bytes wal = {.timeline = history[i].id, .from = history[i].begin};
        lsn_t end = i + 1 < n ? history[i + 1].begin : c->wal.target.lsn;

        if (wal.timeline < c->wal.start.timeline)
            continue;
        if (wal.timeline == c->wal.start.timeline && wal.from < c->wal.start.lsn)
            wal.from = c->wal.start.lsn;

        for (; wal.from < end; wal.from = wal.to) {
            wal.to = wal.from - wal.from % PIECE_BYTES + PIECE_BYTES;
            if (wal.to > end)
                wal.to = end;
            if (!fetch_piece(c, source, history, n, wal))
                return false;
        }
    }
    return n > 0;
}

static bool fetch_from_standby(struct catchup *c, const struct hand_member *standby)
{
    PGconn *source =
        pg_conn_open(c->h, PG_CONN_REWIND, standby, CONNECT_MS, true, NULL, c->why.fact, sizeof c->why.fact);
    bool is_fetched = source && fetch_timelines(c, source);

    PQfinish(source);
    return is_fetched;
}

/* ---- from a witness log ---- */

/* Seeks to a little before the end of our WAL.  The log is ordered by terms, so we first find that of our timeline. */
static bool seek_overlap(struct catchup *c, struct wal_client *client)
{
    struct wal_piece piece = {.from = wal_client_get_state(client)->begin};

    for (int i = 0; i < WAL_TIMELINES_MAX && piece.from.timeline < c->wal.start.timeline; i++) {
        problem_fact(&c->why, "its log ends before timeline %u", c->wal.start.timeline);
        if (!wal_client_seek(client, (struct wal_position){.term = piece.from.term + 1}, &c->why) ||
            wal_client_read(client, &piece, &c->why) != WAL_READ_PIECE)
            return false;
    }

    if (piece.from.timeline == c->wal.start.timeline)
        piece.from.lsn = c->wal.start.lsn - OVERLAP_BYTES;
    return wal_client_seek(client, piece.from, &c->why);
}

static bool read_log(struct catchup *c, struct wal_client *client)
{
    struct wal_piece piece;

    while (!wal_extend_has_all(&c->wal)) {
        enum wal_read result = wal_client_read(client, &piece, &c->why);

        if (result != WAL_READ_PIECE)
            return result == WAL_READ_END;
        if (!add_wal(c, (struct wal_bytes){piece.from.timeline, piece.from.lsn, piece.to, piece.bytes}))
            return false;
    }
    return true;
}

static bool fetch_from_witness(struct catchup *c, const struct wal_access *access)
{
    struct wal_client *client = wal_client_open(access, PIECE_MS, c->h->end, &c->why);
    bool is_fetched = client && seek_overlap(c, client) && read_log(c, client);

    wal_client_close(&client);
    return is_fetched;
}

bool pg_wal_catchup_ask_log(struct hand *h, member_id witness, struct wal_log_state *state)
{
    struct wal_access access;
    struct problem why = {0};

    if (!pg_witness_get_access(h, witness, &access, NULL))
        return false;

    struct wal_client *client = wal_client_open(&access, CONNECT_MS, h->end, &why);
    bool has_answered = client != NULL;

    if (has_answered)
        *state = *wal_client_get_state(client);
    wal_client_close(&client);
    keys_wipe(&access, sizeof access);
    return has_answered;
}

/* ---- the copy ---- */

static bool copy_wal(struct catchup *c, const struct hand_member *standby, const struct wal_access *witness)
{
    if (!wal_extend_begin(&c->wal, &c->why))
        return false;

    bool is_fetched = witness ? fetch_from_witness(c, witness) : fetch_from_standby(c, standby);
    if (atomic_load(&c->h->interrupt))
        return false;

    hand_files_as_postgres(c->h, true);
    bool is_complete = wal_extend_finish(&c->wal, is_fetched ? &c->why : NULL);
    hand_files_as_postgres(c->h, false);
    return is_complete;
}

bool pg_wal_catchup(struct hand *h, member_id source, struct wal_point *end, struct wal_point target)
{
    struct wal_access access;
    const struct hand_member *standby = hand_member(h, source);
    bool is_witness = pg_witness_get_access(h, source, &access, NULL);

    if (!standby && !is_witness)
        return false;

    struct catchup c = {.h = h,
                        .logged = fence_now(),
                        .source = is_witness ? access.witness : standby->name,
                        .wal = {.data_dir = h->config->data_dir,
                                .lineage = &h->goal.lineage,
                                .start = *end,
                                .target = target,
                                .before_write = withdraw_seal,
                                .arg = &c}};

    if (copy_wal(&c, standby, is_witness ? &access : NULL))
        log_event(LOG_LEVEL_INFO, "wal_copied", "copied the last %" PRIu64 " bytes of WAL from %s",
                  target.lsn - end->lsn, c.source);
    else if (!atomic_load(&h->interrupt))
        log_event(LOG_LEVEL_WARNING, "wal_not_copied", "could not copy the last WAL from %s: %s", c.source,
                  c.why.fact);

    if (c.has_written)
        *end = c.wal.written;
    wal_extend_close(&c.wal);
    keys_wipe(&access, sizeof access);
    return c.has_written;
}
