#include "node/pg/archive/pg_archive_proof.h"

#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_restore_filter.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    FETCH_MS = 20000,   /* The archive thread does nothing else meanwhile. */
    UNPROVEN_MS = 5000, /* Until it has succeeded, the loss of this server could stop writes. */
    FAILED_MS = 60000,  /* A command that hangs must leave the thread time for its other work. */
    PROVEN_MS = 300000  /* Each proof costs a segment from a repository that may be paid for by the byte. */
};

static instant reading_due, retention_due;
static struct {
    lsn_t from, to;
    lsn_t missed;  /* the last position whose failure was logged */
    lsn_t missing; /* the last position whose segment the archive lacked, although it had later ones */
    instant due;
} fetched; /* A primary has fetched back the segments in this range. */

/* A position whose segment a primary could not fetch.  The backups need it even when the log no longer does, so we keep
 * asking until the archive answers. */
static struct doubt {
    lsn_t lsn;      /* 0: there is none */
    bool is_missed; /* The archive has lacked it once. */
    instant due;
} doubt;

static instant plan_retry(instant began)
{
    return instant_add(fence_now(), span_ms(hand_ms_since(began) >= FETCH_MS ? FAILED_MS : UNPROVEN_MS));
}

/* ---- on every server ---- */

/* Names the last segment that is archived, and returns false unless we have it too. */
static bool name_segment(struct hand *h, const struct pg_sample *s, struct wal_file *file)
{
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    bool is_here = r && wal_reader_has_segment(r, s->archived_lsn - 1);

    if (is_here)
        *file = wal_reader_find_file(r, s->archived_lsn - 1);
    wal_reader_close(r);
    return is_here;
}

static void publish_result(struct hand *h, bool reads)
{
    hand_edit(h);
    bool has_changed = h->sample.reads_archive != reads;
    h->sample.reads_archive = reads;
    hand_post_if(h, has_changed);

    if (has_changed && !pg_process_note(h, "reads_archive", reads ? "yes\n" : NULL))
        pg_archive_mark_fail("hand.reads_archive");

    if (has_changed && reads)
        log_event(
            LOG_LEVEL_INFO, "archive_readable",
            "restore_command reads the archive, so the witness log may rely on it while this server is away");
    else if (has_changed)
        log_event(
            LOG_LEVEL_WARNING, "archive_unreadable",
            "restore_command no longer reads the archive, so the witness log can fill while this server is away");
}

void pg_archive_proof_recall(struct hand *h)
{
    char text[8];

    if (pg_process_noted(h, "reads_archive", text, sizeof text))
        publish_result(h, true);
}

static void prove_reading(struct hand *h)
{
    struct wal_file file;

    /* A primary is the next standby.  But while its commits depend on the log, this thread must be free to trim it. */
    pthread_mutex_lock(&h->lock);
    const struct pg_sample s = h->sample;
    bool is_wanted =
        h->goal.log_witness != MEMBER_NONE && h->conf_known && !h->conf.sealed && s.upstream != MEMBER_NONE;
    if (s.phase == PG_PRIMARY)
        is_wanted = h->sender_order.is_archive_shared && h->sender_order.run == 0;
    pthread_mutex_unlock(&h->lock);

    if (!is_wanted || s.archived_lsn == 0 || !instant_due_any(fence_now(), reading_due) ||
        !name_segment(h, &s, &file))
        return;

    /* A standby's answer counts only while it streams, because a seal clears the setting. */
    const instant began = fence_now();
    PGresult *r =
        pg_archive_ask(h, NULL,
                       "SELECT current_setting('restore_command') AS command"
                       " WHERE current_setting('primary_conninfo') <> '' OR NOT pg_is_in_recovery()");
    const char *command = pg_restore_filter_skip(pg_conn_text(r, 0, "command"));
    struct archive_source source = {.h = h, .command = command, .limit_ms = FETCH_MS};
    bool reads = pg_archive_get_compare(&source, file.name) == ARCHIVE_PRESENT;

    if (PQntuples(r) == 1 && !hand_ends(h))
        publish_result(h, reads);
    PQclear(r);

    reading_due = reads ? instant_add(fence_now(), span_ms(PROVEN_MS)) : plan_retry(began);
}

/* ---- on the primary ---- */

static lsn_t find_segment_end(const struct wal_reader *r, lsn_t lsn)
{
    return lsn - lsn % r->segment_bytes + r->segment_bytes;
}

/* Asks for the segment that contains `lsn`.  One that a working archive cannot deliver is as lost as a missing one. */
static enum archive_found fetch_segment(struct hand *h, const struct wal_reader *r, const char *command,
                                        lsn_t lsn, const char *known)
{
    struct archive_source source = {
        .h = h, .command = command, .limit_ms = FETCH_MS, .segment_bytes = r->segment_bytes};
    enum archive_found found = pg_archive_get_check(&source, wal_reader_find_file(r, lsn).name, known);

    return found == ARCHIVE_ERROR && source.is_working ? ARCHIVE_ABSENT : found;
}

/* Advances fetched.to toward the archive's end, but leaves the thread time for its other work.  Returns false if a
 * segment could not be fetched. */
static bool fetch_back(struct hand *h, const struct pg_sample *s, const char *command)
{
    const instant began = fence_now();
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    if (r == NULL)
        return false;

    bool is_found = true;
    while (is_found && fetched.to < s->archived_lsn && hand_ms_since(began) < UNPROVEN_MS) {
        is_found = fetch_segment(h, r, command, fetched.to, NULL) == ARCHIVE_PRESENT;
        if (is_found)
            fetched.to = find_segment_end(r, fetched.to);
    }

    if (!is_found && fetched.missed != fetched.to && !hand_ends(h)) {
        fetched.missed = fetched.to;
        log_event(
            LOG_LEVEL_WARNING, "archive_unreadable",
            "could not fetch segment %s back from the archive, so the witness log keeps it and can fill",
            wal_reader_find_file(r, fetched.to).name);
    }
    wal_reader_close(r);
    return is_found;
}

/* Asks the archive for the segment of `needed`, if that ends by `limit`.  The newest one shows that the archive works. */
static enum archive_found find_needed(struct hand *h, const struct pg_sample *s, lsn_t needed, lsn_t limit)
{
    static struct archive_reader archive;

    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    if (r == NULL)
        return ARCHIVE_ERROR;

    lsn_t end = find_segment_end(r, needed);
    bool can_ask = end <= limit && end < s->archived_lsn && pg_archive_duplicate_find_reader(h, &archive) &&
                   archive.command[0];

    enum archive_found found = ARCHIVE_ERROR;
    if (can_ask)
        found =
            fetch_segment(h, r, archive.command, needed, wal_reader_find_file(r, s->archived_lsn - 1).name);
    wal_reader_close(r);
    return found;
}

static void publish_fetched(struct hand *h, bool fetches_back)
{
    hand_edit(h);
    bool has_changed = h->sample.fetches_back != fetches_back || h->sample.fetched_lsn != fetched.to;
    h->sample.fetches_back = fetches_back;
    h->sample.fetched_lsn = fetched.to;
    h->sample.missing_lsn = fetched.missing;
    hand_post_if(h, has_changed);
}

static void raise_doubt(lsn_t lsn)
{
    if (doubt.lsn == 0)
        doubt = (struct doubt){.lsn = lsn, .due = fence_now()};
}

/* Withdraws the backups that need the segment at `lsn`, so that they are repeated, and are no base for the log. */
static void report_loss(struct hand *h, const struct pg_sample *s, lsn_t lsn)
{
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    if (r == NULL)
        return;

    pg_archive_gap_set_lost(h, find_segment_end(r, lsn));
    log_event(LOG_LEVEL_WARNING, "archive_gap",
              "%s is missing in the archive, which has later WAL: older backups cannot be restored past it",
              wal_reader_find_file(r, lsn).name);
    wal_reader_close(r);

    if (lsn == fetched.to) {
        fetched.missing = lsn;
        publish_fetched(h, s->fetches_back);
    }
    doubt.lsn = 0;
}

/* A loss can cost the log its base, so it takes two inquiries, in case the archive fails now and then. */
static void settle_doubt(struct hand *h)
{
    const instant began = fence_now();
    if (doubt.lsn == 0 || !instant_due_any(began, doubt.due))
        return;

    const struct pg_sample s = hand_sample(h);
    enum archive_found found = find_needed(h, &s, doubt.lsn, s.archived_lsn);

    if (found == ARCHIVE_PRESENT)
        doubt.lsn = 0;
    else if (found == ARCHIVE_ABSENT && doubt.is_missed)
        report_loss(h, &s, doubt.lsn);
    doubt.is_missed = found == ARCHIVE_ABSENT;
    doubt.due = plan_retry(began);
}

static void prove_contents(struct hand *h)
{
    static struct archive_reader archive;
    const instant began = fence_now();

    pthread_mutex_lock(&h->lock);
    const lsn_t base = h->sender_order.base.lsn;
    const struct pg_sample s = h->sample;
    pthread_mutex_unlock(&h->lock);

    if (base < fetched.from || base > fetched.to) {
        fetched.from = fetched.to = base;
        publish_fetched(h, s.fetches_back);
    }
    if (base == 0 || fetched.to >= s.archived_lsn || !instant_due_any(began, fetched.due) ||
        !pg_archive_duplicate_find_reader(h, &archive))
        return;

    bool has_command = archive.command[0] != '\0';
    if (!has_command || !fetch_back(h, &s, archive.command)) {
        if (has_command && fetched.missing != fetched.to && hand_ms_since(began) < FETCH_MS)
            raise_doubt(fetched.to);
        fetched.due = plan_retry(began);
    }
    publish_fetched(h, has_command);
}

/* A backup tool expires WAL without regard to a standby that is away. */
static void prove_retention(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    const lsn_t needed = h->sender_order.archive_needed, base = h->sender_order.base.lsn;
    const struct pg_sample s = h->sample;
    pthread_mutex_unlock(&h->lock);

    if (needed == 0 || !instant_due_any(fence_now(), retention_due))
        return;

    /* A standby's last heartbeat can be behind its WAL, so only a segment that the log has left behind counts. */
    const instant began = fence_now();
    enum archive_found found = find_needed(h, &s, needed, base);
    retention_due = found == ARCHIVE_ERROR ? plan_retry(began) : instant_add(fence_now(), span_ms(PROVEN_MS));
    if (found == ARCHIVE_ERROR)
        return;

    if (found == ARCHIVE_ABSENT && s.expired_lsn != needed)
        raise_doubt(needed);

    hand_edit(h);
    h->sample.expired_lsn = found == ARCHIVE_ABSENT ? needed : 0;
    hand_post(h);
}

void pg_archive_proof_watch(struct hand *h)
{
    if (hand_phase_now(h) == PG_PRIMARY) {
        prove_contents(h);
        prove_retention(h);
        settle_doubt(h);
    }
    prove_reading(h);
}

void pg_archive_proof_forget(struct hand *h)
{
    fetched.from = fetched.to = fetched.missing = doubt.lsn = 0;
    fetched.due = reading_due = retention_due = fence_now();
    publish_fetched(h, true);
}
