#include "node/pg/archive/pg_archive_keep.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { LOOK_MS = 5000, ASK_MS = 3000 };

/* Which of our segments must stay.  The archive thread writes this, and the worker reads it. */
struct keep_verdict {
    bool is_answered;      /* Without the primary's answer, every segment that waits must stay. */
    struct wal_gap sought; /* the segments here that the primary is looking for */
    uint64_t expired;      /* Our server has no other use for the segments before this position. */
};
static pthread_mutex_t verdict_lock = PTHREAD_MUTEX_INITIALIZER;
static struct keep_verdict last_verdict;

static struct keep_verdict get_verdict(void)
{
    pthread_mutex_lock(&verdict_lock);
    struct keep_verdict verdict = last_verdict;
    pthread_mutex_unlock(&verdict_lock);

    return verdict;
}

static void set_verdict(struct keep_verdict verdict)
{
    pthread_mutex_lock(&verdict_lock);
    last_verdict = verdict;
    pthread_mutex_unlock(&verdict_lock);
}

char *pg_archive_keep_list_primary(struct hand *h, const struct hand_member *primary, bool is_worker)
{
    /* The marker of another timeline was copied from another server.  pg_walfile_name() fails on a standby. */
    static const char sql[] =
        "WITH now AS MATERIALIZED (SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) AS timeline)"
        " SELECT timeline, (SELECT ' ' || string_agg(f, ' ') || ' ' FROM pg_ls_dir('pg_wal', true, false) f"
        "  WHERE current_setting('archive_mode') = 'on'"
        "  AND (f NOT LIKE '" PG_ARCHIVE_SINCE "%' OR f LIKE '" PG_ARCHIVE_SINCE "' || timeline || '%'))"
        " AS listing FROM now";
    PGresult *r = primary ? pg_conn_ask(h, PG_CONN_REWIND, primary, sql, ASK_MS, is_worker) : NULL;
    char *listing = PQresultStatus(r) == PGRES_TUPLES_OK ? strdup(pg_conn_text(r, 0, "listing")) : NULL;

    PQclear(r);
    return listing;
}

struct survey {
    struct wal_folder wal;
    const char *listing;
    struct keep_verdict verdict;
    bool waits;      /* A segment waits for the archive. */
    bool is_exposed; /* A segment that must stay is not parked. */
};

static bool is_waiting(const struct survey *s, const struct wal_file *f)
{
    return !f->history && wal_status(&s->wal, f->name) == WAL_STATUS_READY;
}

static void survey_file(void *arg, const struct wal_file *f)
{
    struct survey *s = arg;
    struct wal_gap *sought = &s->verdict.sought;
    bool waits = is_waiting(s, f);

    if (waits)
        s->waits = true;
    if (pg_archive_rule_find_need(f->name, waits, s->listing) != WAL_NEED_GAP)
        return;

    sought->from = sought->to == 0 ? f->place : MIN(sought->from, f->place);
    sought->to = MAX(sought->to, f->place + 1);
}

static bool survey_files(struct survey *s)
{
    return wal_each(&s->wal, survey_file, s) && wal_each_parked(&s->wal, survey_file, s);
}

bool pg_archive_waits(struct hand *h)
{
    struct survey s = {.wal = pg_archive_wal_folder(h)};

    survey_files(&s);
    return s.waits;
}

void pg_archive_keep_forget(void)
{
    set_verdict((struct keep_verdict){0});
}

/* Returns the position before which a restartpoint would remove WAL even if a slot needed it, or 0. */
static uint64_t ask_expired(struct hand *h, uint32_t segment_bytes)
{
    static const char sql[] = "SELECT redo_lsn, " PG_ARCHIVE_KEPT_SQL " AS kept FROM pg_control_checkpoint()";
    PGresult *r = pg_archive_ask(h, NULL, sql);
    lsn_t redo = pg_conn_lsn(r, 0, "redo_lsn"), end = hand_sample(h).lsn;
    uint64_t kept = pg_conn_number(r, 0, "kept");

    PQclear(r);
    return kept > 0 && kept < end ? wal_place(MIN(redo, end - kept), segment_bytes) : 0;
}

void pg_archive_keep_ask(struct hand *h, uint32_t segment_bytes, bool has_gap)
{
    static instant asked;
    struct keep_verdict verdict = get_verdict();
    bool is_sought = has_gap || verdict.sought.to != 0;

    if ((verdict.is_answered && !is_sought) || hand_ms_since(asked) < LOOK_MS)
        return;
    asked = fence_now();

    if (!is_sought && !pg_archive_waits(h)) {
        set_verdict((struct keep_verdict){.is_answered = true});
        return;
    }

    pthread_mutex_lock(&h->lock);
    const struct hand_member *primary = hand_member(h, h->goal.upstream);
    pthread_mutex_unlock(&h->lock);

    char *listing = pg_archive_keep_list_primary(h, primary, false);
    struct survey s = {.wal = pg_archive_wal_folder(h), .listing = listing, .verdict.is_answered = true};
    if (listing && survey_files(&s))
        verdict = s.verdict;
    free(listing);

    verdict.expired = ask_expired(h, segment_bytes);
    set_verdict(verdict);
}

static bool must_stay(const struct survey *s, const struct wal_file *f)
{
    if (!s->verdict.is_answered)
        return is_waiting(s, f);
    return !f->history && f->place >= s->verdict.sought.from && f->place < s->verdict.sought.to;
}

static void park_file(void *arg, const struct wal_file *f)
{
    struct survey *s = arg;

    if (!must_stay(s, f))
        s->waits = s->waits || is_waiting(s, f);
    else if (f->place >= s->verdict.expired || !wal_set_parked(&s->wal, f->name, true))
        s->is_exposed = true;
}

/* The next restartpoint removes the segment. */
static void release_file(void *arg, const struct wal_file *f)
{
    struct survey *s = arg;

    if (s->verdict.is_answered && !must_stay(s, f))
        wal_set_parked(&s->wal, f->name, false);
}

void pg_archive_keep_wal(struct hand *h)
{
    static instant looked;

    if (!h->conf_known || hand_ms_since(looked) < LOOK_MS)
        return;
    looked = fence_now();
    pg_archive_gap_forget(h);

    struct survey survey = {.wal = pg_archive_wal_folder(h), .verdict = get_verdict()};
    if (!wal_each_parked(&survey.wal, release_file, &survey) || !wal_each(&survey.wal, park_file, &survey))
        return;

    bool keeps = survey.is_exposed || survey.waits;
    bool limits = keeps && !survey.is_exposed;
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
