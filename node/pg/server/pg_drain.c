/* pg_drain.c: see pg_drain.h. */
#include "node/pg/server/pg_drain.h"

#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/state/hand_state.h"

#include <poll.h>
#include <stdio.h>

enum { DRAIN_MS = 2000, LOOK_MS = 10, ASK_MS = 1000 };

/* A transaction that has run for five seconds is unlikely to end in two more, and clients in a pooler would
 * wait for it in vain. */
#define COUNT_SQL \
    "SELECT count(*) AS n" PG_DRAIN_CLIENTS \
    " AND xact_start BETWEEN now() - interval '%lld ms' - interval '5 s' AND now() - interval '%lld ms'"

void pg_drain_transactions(struct hand *h)
{
    int64_t quarter = h->config->core.switchover_timeout_ms / 4,
            most = quarter < DRAIN_MS ? quarter : DRAIN_MS;
    instant began = fence_now();
    while (hand_ms_since(h->checkpointed) < most && !atomic_load(&h->interrupt) && pg_conn_cache_control(h)) {
        char sql[512];
        long long waited = hand_ms_since(began);
        snprintf(sql, sizeof sql, COUNT_SQL, waited, waited);
        PGresult *r = pg_conn_query(h, h->control, sql, ASK_MS, true);
        bool running = PQresultStatus(r) == PGRES_TUPLES_OK && pg_conn_number(r, 0, "n") > 0;
        PQclear(r);
        if (!running)
            return;
        poll(NULL, 0, LOOK_MS);
    }
}
