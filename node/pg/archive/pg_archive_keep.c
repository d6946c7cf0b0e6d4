#include "node/pg/archive/pg_archive_keep.h"

#include <stdlib.h>
#include <string.h>

#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { LOOK_MS = 5000, ASK_MS = 3000 };

/* What the primary has last said about our WAL as a whole.  The archive thread writes it, and the worker reads it. */
static _Atomic enum wal_need answered;

char *pg_archive_keep_list_primary(struct hand *h, const struct hand_member *primary, bool is_worker)
{
    /* The marker of another timeline was copied from another server.  pg_walfile_name() fails on a standby. */
    static const char sql[] =
        "WITH now AS MATERIALIZED (SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) AS timeline)"
        " SELECT timeline, (SELECT ' ' || string_agg(f, ' ') || ' ' FROM pg_ls_dir('pg_wal', true, false) f"
        "  WHERE current_setting('archive_mode') = 'on'"
        "  AND (f NOT LIKE '" PG_ARCHIVE_SINCE "%' OR f LIKE '" PG_ARCHIVE_SINCE "' || timeline || '%'))"
        " AS listing FROM now";
    PGconn *c = primary ? pg_conn_open(h, PG_CONN_REWIND, primary, ASK_MS, is_worker, NULL, NULL, 0) : NULL;
    PGresult *r = c ? pg_conn_query(h, c, sql, ASK_MS, is_worker) : NULL;
    char *listing = PQresultStatus(r) == PGRES_TUPLES_OK ? strdup(pg_conn_text(r, 0, "listing")) : NULL;

    PQclear(r);
    PQfinish(c);
    return listing;
}

struct survey {
    struct wal_folder wal;
    const char *listing;
    uint32_t segment_bytes;
    bool waits, is_wanted;
};

/* The primary may never fetch a file that is marked as done, so that one counts only if the gap ends with it. */
static void survey_file(void *arg, const struct wal_file *f)
{
    struct survey *s = arg;
    bool waits = !f->history && wal_status(&s->wal, f->name) == WAL_STATUS_READY;
    enum wal_need need = pg_archive_rule_find_need(f->name, s->listing, s->segment_bytes);

    if (waits)
        s->waits = true;
    if (need == WAL_NEED_NEWEST || (need == WAL_NEED_GAP && waits))
        s->is_wanted = true;
}

bool pg_archive_waits(struct hand *h)
{
    struct survey s = {.wal = pg_archive_wal_folder(h)};

    wal_each(&s.wal, survey_file, &s);
    return s.waits;
}

void pg_archive_keep_forget(void)
{
    answered = WAL_NEED_UNKNOWN;
}

void pg_archive_keep_ask(struct hand *h, uint32_t segment_bytes, bool has_gap)
{
    static instant asked;

    if ((answered == WAL_NEED_NONE && !has_gap) || hand_ms_since(asked) < LOOK_MS)
        return;
    asked = fence_now();

    if (!has_gap && !pg_archive_waits(h)) {
        answered = WAL_NEED_NONE;
        return;
    }

    pthread_mutex_lock(&h->lock);
    const struct hand_member *primary = hand_member(h, h->goal.upstream);
    pthread_mutex_unlock(&h->lock);

    char *listing = pg_archive_keep_list_primary(h, primary, false);
    struct survey s = {.wal = pg_archive_wal_folder(h), .listing = listing, .segment_bytes = segment_bytes};
    if (listing && wal_each(&s.wal, survey_file, &s))
        answered = s.is_wanted ? WAL_NEED_GAP : WAL_NEED_NONE;
    free(listing);
}

void pg_archive_keep_wal(struct hand *h)
{
    static instant looked;

    if (!h->conf_known || hand_ms_since(looked) < LOOK_MS)
        return;
    looked = fence_now();
    pg_archive_gap_forget(h);

    enum wal_need need = answered;
    bool keeps = need == WAL_NEED_GAP || pg_archive_waits(h);
    bool limits = keeps && need == WAL_NEED_NONE;
    if (keeps == h->conf.keeps_wal && limits == h->conf.limits_wal)
        return;

    hand_edit(h);
    h->conf.keeps_wal = keeps;
    h->conf.limits_wal = limits;
    struct pg_config_state s = h->conf;
    pthread_mutex_unlock(&h->lock);

    if (pg_config_write(h, &s, NULL))
        pg_process_reload(h);
    else
        atomic_store(&h->conf_news, true); /* That write is logged if it fails, and is repeated. */
}
