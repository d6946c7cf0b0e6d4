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

void pg_archive_proof_watch(struct hand *h)
{
    static instant due; /* used only by the archive thread */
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

    int pause_ms = hand_ms_since(began) >= FETCH_MS ? FAILED_MS : UNPROVEN_MS;
    due = instant_add(fence_now(), span_ms(reads ? PROVEN_MS : pause_ms));
}
