#include "node/pg/archive/pg_checkpoint.h"

#include "mesh/io/util/file_tree.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"

enum {
    DELAY_MS = 1000, /* Let clients reconnect after the promotion before the checkpoint begins. */
    /* Standbys that never connect must not put the checkpoint off forever. */
    LATEST_MS = 30000,
    RETRY_MS = 5000,
    CONNECT_MS = 500
};

uint32_t pg_checkpoint_read_timeline(const struct hand *h)
{
    char path[FILE_PATH_SIZE];
    uint32_t words[14]; /* Since version 11, checkPointCopy.ThisTimeLineID is at byte 48 of pg_control. */
    bool whole = hand_path(path, h->config->data_dir, "global/pg_control") &&
                 file_tree_read_start(path, (char *)words, sizeof words) == sizeof words - 1;
    return whole ? words[48 / sizeof *words] : 0;
}

/* Tells whether commits may be waiting for a sync set that is about to be given up. */
static bool lacks_standbys(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    unsigned n = 0;
    for (unsigned i = 0; i < s.n_standbys; i++)
        n += s.standbys[i].streaming && sync_set_find(&h->conf.sync, s.standbys[i].id);
    return n < h->conf.sync.k;
}

/* The checkpointer releases waiting commits when it reads that no standby is needed, but it reads nothing during an
 * immediate checkpoint.  So we wait for the set, and if that is empty, a commit of ours shows that it was read. */
void pg_checkpoint_request_first(struct hand *h)
{
    static const char after_commit[] =
        "BEGIN; SET LOCAL synchronous_commit = on;"
        " SELECT pg_logical_emit_message(true, 'pgmesh', ''); COMMIT; CHECKPOINT";
    static uint64_t requested_in; /* Only the worker thread uses these two. */
    static instant retry_at;

    if (requested_in == h->goal.term || hand_ms_since(h->phase_since) < DELAY_MS ||
        !instant_due_any(fence_now(), retry_at) ||
        (hand_ms_since(h->phase_since) < LATEST_MS && lacks_standbys(h)))
        return;
    requested_in = h->goal.term;
    if (pg_checkpoint_read_timeline(h) >= h->goal.timeline)
        return;

    PGconn *c = pg_conn_open(h, PG_CONN_LOCAL, NULL, CONNECT_MS, true, NULL, NULL, 0);
    /* We disconnect without waiting for the result.  The server runs CHECKPOINT before it notices that. */
    if (!c || !PQsendQuery(c, h->conf.sync.k == 0 ? after_commit : "CHECKPOINT") || PQflush(c) != 0) {
        requested_in = 0;
        retry_at = instant_add(fence_now(), span_ms(RETRY_MS));
    }
    PQfinish(c);
}
