#include "node/pg/archive/pg_archive_proof.h"

#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_restore_filter.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    FETCH_MS = 20000,   /* The archive thread does nothing else meanwhile. */
    UNPROVEN_MS = 5000, /* Until it has succeeded, the loss of this standby could stop writes. */
    FAILED_MS = 60000,  /* A command that hangs must leave the thread time for its other work. */
    PROVEN_MS = 300000  /* Each proof costs a segment from a repository that may be paid for by the byte. */
};

static instant due; /* of the next fetch */
static struct {
    lsn_t from, to;
} fetched; /* A primary has fetched back the segments in this range. */

static void postpone_after_failure(instant began)
{
    due = instant_add(fence_now(), span_ms(hand_ms_since(began) >= FETCH_MS ? FAILED_MS : UNPROVEN_MS));
}

/* ---- on a standby ---- */

/* Names the last segment that is archived, and returns false unless we have it too. */
static bool name_segment(struct hand *h, const struct pg_sample *s, char name[static WAL_SEGMENT_NAME_SIZE])
{
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    bool is_here = r && wal_reader_has_segment(r, s->archived_lsn - 1);

    if (is_here)
        wal_reader_name_segment(r, name, wal_reader_find_timeline(r, s->archived_lsn), s->archived_lsn - 1);
    wal_reader_close(r);
    return is_here;
}

static void publish_result(struct hand *h, bool reads)
{
    hand_edit(h);
    bool has_changed = h->sample.reads_archive != reads;
    h->sample.reads_archive = reads;
    hand_post_if(h, has_changed);

    if (has_changed && reads)
        log_event(
            LOG_LEVEL_INFO, "archive_readable",
            "restore_command reads the archive, so the witness log may rely on it while this standby is away");
    else if (has_changed)
        log_event(
            LOG_LEVEL_WARNING, "archive_unreadable",
            "restore_command no longer reads the archive, so the witness log can fill while this standby is away");
}

static void prove_reading(struct hand *h)
{
    char name[WAL_SEGMENT_NAME_SIZE];

    pthread_mutex_lock(&h->lock);
    bool is_wanted = h->goal.log_witness != MEMBER_NONE && h->conf_known && !h->conf.sealed;
    const struct pg_sample s = h->sample;
    pthread_mutex_unlock(&h->lock);

    if (!is_wanted || s.upstream == MEMBER_NONE || s.archived_lsn == 0 ||
        !instant_due_any(fence_now(), due) || !name_segment(h, &s, name))
        return;

    /* An answer counts only while the standby streams, because a seal clears the setting. */
    const instant began = fence_now();
    PGresult *r = pg_archive_ask(h, NULL,
                                 "SELECT current_setting('restore_command') AS command"
                                 " WHERE current_setting('primary_conninfo') <> ''");
    const char *command = pg_restore_filter_skip(pg_conn_text(r, 0, "command"));
    bool reads = command[0] && pg_archive_duplicate_fetch(h, command, name, FETCH_MS) == ARCHIVE_HAS_IT;

    if (PQntuples(r) == 1 && !hand_ends(h))
        publish_result(h, reads);
    PQclear(r);

    if (reads)
        due = instant_add(fence_now(), span_ms(PROVEN_MS));
    else
        postpone_after_failure(began);
}

/* ---- on the primary ---- */

/* Advances fetched.to toward the archive's end, but leaves the thread time for its other work. */
static void fetch_back(struct hand *h, const struct pg_sample *s)
{
    static struct archive_reader archive;
    char name[WAL_SEGMENT_NAME_SIZE];
    const instant began = fence_now();
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    bool is_found = r && pg_archive_duplicate_find_reader(h, &archive) && archive.command[0];

    while (is_found && fetched.to < s->archived_lsn && hand_ms_since(began) < UNPROVEN_MS) {
        lsn_t end = fetched.to - fetched.to % r->segment_bytes + r->segment_bytes;

        wal_reader_name_segment(r, name, wal_reader_find_timeline(r, end), fetched.to);
        is_found = pg_archive_duplicate_has_whole(h, archive.command, name, r->segment_bytes, FETCH_MS);
        if (is_found)
            fetched.to = end;
    }

    wal_reader_close(r);
    if (!is_found)
        postpone_after_failure(began);
}

static void prove_contents(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    const lsn_t base = h->sender_order.base.lsn;
    const struct pg_sample s = h->sample;
    pthread_mutex_unlock(&h->lock);

    if (base < fetched.from || base > fetched.to)
        fetched.from = fetched.to = base;

    /* Without a restore_command, no standby could use the result. */
    bool is_wanted = base != 0 && base < s.archived_lsn && (s.preflight & PREFLIGHT_RESTORE_SLOW);
    if (is_wanted && fetched.to < s.archived_lsn && instant_due_any(fence_now(), due))
        fetch_back(h, &s);

    hand_edit(h);
    bool is_proven = is_wanted && fetched.to >= h->sample.archived_lsn;
    bool has_changed = h->sample.reads_archive != is_proven;
    h->sample.reads_archive = is_proven;
    hand_post_if(h, has_changed);
}

void pg_archive_proof_watch(struct hand *h)
{
    enum pg_phase phase = hand_phase_now(h);

    if (phase == PG_PRIMARY)
        prove_contents(h);
    else if (phase == PG_RECOVERY)
        prove_reading(h);
}

void pg_archive_proof_forget(struct hand *h)
{
    fetched.from = fetched.to = 0;
    due = fence_now();

    hand_edit(h);
    h->sample.reads_archive = false;
    pthread_mutex_unlock(&h->lock);
}
