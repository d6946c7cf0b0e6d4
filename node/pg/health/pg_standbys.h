/* pg_standbys.h: reads what the primary's PostgreSQL reports about its standbys. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_STANDBYS_H
#define PGMESH_NODE_PG_HEALTH_PG_STANDBYS_H

#include "node/pg/plan/pg_commit_wait.h"
#include "node/pg/state/hand_setup.h"

struct hand;
#include "node/pg/server/pg_conn.h"

/* The names of the WAL senders.  Below, `r` has a row of pg_stat_get_wal_senders() for each sender. */
struct pg_senders {
    PGresult *named; /* the last such result that included application_name, or NULL */
    instant seen;    /* when the same senders were last seen */
};

/* Tells whether `r` lists the remembered senders, so that their names still apply. */
bool pg_standbys_recognize(struct pg_senders *senders, const PGresult *r);
/* Keeps a copy of `r`, which includes the names or is NULL. */
void pg_standbys_remember(struct pg_senders *senders, const PGresult *r);
void pg_standbys_forget(struct pg_senders *senders);

/* Copies the members among the senders to h->sample.  `r` must have been recognized or remembered, and the caller must
 * have called hand_edit(). */
void pg_standbys_read(struct hand *h, const struct pg_senders *senders, const PGresult *r);
/* Sets sample.flush_wait_ms after pg_standbys_read().  Returns false if no witness is listed, so that it stays 0. */
bool pg_standbys_time_flush(struct hand *h, struct pg_flush_wait *wait, uint32_t epoch);
/* Tells whether enough standbys have replayed WAL up to `lsn` to release every earlier commit, even with remote_apply. */
bool pg_standbys_have_replayed(const PGresult *r, lsn_t lsn);
/* Tells whether two samples have the same standbys, in the same streaming states. */
bool pg_standbys_same(const struct pg_sample *a, const struct pg_sample *b);

#endif
