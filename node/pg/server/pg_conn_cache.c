#include "node/pg/server/pg_conn_cache.h"

#include <string.h>

#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"

enum { OPEN_MS = 1000 };

static void close_kept(void **kept)
{
    PQfinish(*kept);
    *kept = NULL;
}

/* Closes a connection that is broken, or still waits for the result of a query that a new goal or a timeout
 * interrupted. */
static void drop_if_broken(void **kept)
{
    if (*kept && (PQstatus(*kept) == CONNECTION_BAD || PQtransactionStatus(*kept) == PQTRANS_ACTIVE))
        close_kept(kept);
}

void *pg_conn_cache_control(struct hand *h)
{
    drop_if_broken(&h->control);
    if (!h->control)
        h->control = pg_conn_open(h, PG_CONN_DUTY, NULL, OPEN_MS, true, NULL, NULL, 0);
    return h->control;
}

void pg_conn_cache_begin_walsender(struct hand *h)
{
    drop_if_broken(&h->walsender);
    if (!h->walsender)
        h->walsender = pg_conn_begin(h, PG_CONN_WALSENDER, NULL);
}

void *pg_conn_cache_walsender(struct hand *h)
{
    enum pg_conn_trouble trouble;
    pg_conn_cache_begin_walsender(h);
    if (!h->walsender || PQstatus(h->walsender) == CONNECTION_OK)
        return h->walsender;
    h->walsender = pg_conn_finish(h, h->walsender, OPEN_MS, true, &trouble, NULL, 0);
    if (trouble == PG_CONN_REFUSED) /* Retry with pg_conn_open(), which falls back to the superuser. */
        h->walsender = pg_conn_open(h, PG_CONN_WALSENDER, NULL, OPEN_MS, true, &trouble, NULL, 0);
    return h->walsender;
}

void pg_conn_cache_check(struct hand *h)
{
    if (h->control &&
        (strcmp(PQuser(h->control), "pgmesh") != 0 || !pg_conn_may(h, h->control, OPEN_MS, true)))
        close_kept(&h->control);
}

void pg_conn_cache_forget(struct hand *h)
{
    close_kept(&h->control);
    close_kept(&h->walsender);
}
