#include "node/pg/archive/pg_archive_doubt.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/archive/pg_archive_reach.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { ASK_MS = 1000 };

/* The archive thread writes this, and the worker thread reads it before a promotion, both under answer_lock. */
static pthread_mutex_t answer_lock = PTHREAD_MUTEX_INITIALIZER;
static struct archived last_answer;

/* ---- the primary's last answer ------------------------------------------------------------------------- */

/* Saves the primary's answer in memory, and in a file that survives a restart of the agent.  The file is not
 * flushed, because an older answer only means that more files are checked again after a promotion. */
void pg_archive_doubt_save(struct hand *h, bool *is_unsaved, const struct archived *now)
{
    char path[FILE_PATH_SIZE], text[ARCHIVE_HISTORIES_SIZE + 64];
    pthread_mutex_lock(&answer_lock);
    bool news = last_answer.of != now->of || last_answer.said.timeline != now->said.timeline ||
                last_answer.said.open != now->said.open ||
                strcmp(last_answer.said.histories, now->said.histories) != 0;
    last_answer = *now;
    pthread_mutex_unlock(&answer_lock);
    int n = snprintf(text, sizeof text, "%u %u %016" PRIX64 " %s\n", (unsigned)now->of,
                     (unsigned)now->said.timeline, now->said.open, now->said.histories);
    if ((news || *is_unsaved) && hand_path(path, h->config->state_dir, "hand.archived"))
        *is_unsaved =
            !(file_replace_at_once(path, text, (size_t)n, 0600, NULL) || pg_archive_mark_fail(path));
}

/* An answer that cannot be read counts as none, which puts every file in doubt and is reported at a promotion. */
struct archived pg_archive_doubt_load(struct hand *h)
{
    char text[ARCHIVE_HISTORIES_SIZE + 64];
    unsigned of, timeline;
    int at = 0;
    pthread_mutex_lock(&answer_lock);
    struct archived a = last_answer;
    pthread_mutex_unlock(&answer_lock);
    if (a.of != MEMBER_NONE || !pg_process_noted(h, "archived", text, sizeof text) || !strchr(text, '\n') ||
        sscanf(text, "%u %u %" SCNx64 "%n", &of, &timeline, &a.said.open, &at) != 3)
        return a;
    a.of = (member_id)of;
    a.said.timeline = timeline;
    text[strcspn(text, "\n")] = '\0';
    snprintf(a.said.histories, sizeof a.said.histories, "%s", text + at + (text[at] == ' '));
    return a;
}

/* The note "tenure" ends with the timeline of which this server is the primary.  Its first number is for earlier
 * releases, which then trust no predecessor.  Without a readable note, we do not trust our own marks. */
static uint32_t read_tenure(struct hand *h)
{
    char text[32];
    const char *last = pg_process_noted(h, "tenure", text, sizeof text) ? strchr(text, ' ') : NULL;
    return last ? (uint32_t)strtoul(last, NULL, 10) : 0;
}

/* The marker tells a returning server which WAL it need not save.  Without it, that server merely saves more. */
bool pg_archive_doubt_begin_tenure(struct hand *h, const struct wal_folder *wal, uint32_t timeline,
                                   uint64_t end, uint32_t segment_bytes)
{
    char text[64];

    if (!pg_archive_mark_replace(h, WAL_ARCHIVED_NONE, NULL))
        return false;
    if (read_tenure(h) == timeline)
        return true;

    uint64_t first = wal_find_first(wal, end, segment_bytes);
    snprintf(text, sizeof text, PG_ARCHIVE_SINCE "%s", wal_file_segment(timeline, first).name);
    pg_archive_mark_replace(h, PG_ARCHIVE_SINCE, text);

    snprintf(text, sizeof text, "1 %u\n", (unsigned)timeline);
    return pg_process_note(h, "tenure", text) || pg_archive_mark_fail("hand.tenure");
}

bool pg_archive_doubt_end_tenure(struct hand *h)
{
    char text[32];
    bool absent = !pg_process_noted(h, "tenure", text, sizeof text) && errno == ENOENT;
    return absent || pg_process_note(h, "tenure", NULL) || pg_archive_mark_fail("hand.tenure");
}

bool pg_archive_forget(struct hand *h)
{
    hand_edit(h);
    h->sample.archived_lsn = 0;
    pthread_mutex_unlock(&h->lock);

    pthread_mutex_lock(&answer_lock);
    last_answer = (struct archived){.of = MEMBER_NONE};
    pthread_mutex_unlock(&answer_lock);
    return pg_archive_mark_replace(h, WAL_ARCHIVED, WAL_ARCHIVED_NONE) && pg_archive_doubt_end_tenure(h) &&
           (pg_process_note(h, "archived", NULL) || pg_archive_mark_fail("hand.archived"));
}

/* ---- marking files ---- */

static void mark_file(void *arg, const struct wal_file *f)
{
    struct archive_marking *m = arg;
    m->e.placeholder = f->history && wal_is_filler(m->wal->data_dir, f->timeline);
    enum wal_status now = wal_status(m->wal, f->name), next = pg_archive_rule_mark(f, now, &m->e);
    m->changed[next] += next != now;
    if (next != now && !m->dry && !wal_status_set(m->wal, f->name, next))
        m->failed = !pg_archive_mark_fail(f->name);
}

bool pg_archive_doubt_mark(struct archive_marking *m)
{
    /* A parked segment must not come back with an outdated status. */
    if (m->e.role == ARCHIVE_AS_STANDBY)
        wal_each_parked(m->wal, mark_file, m);
    return (wal_each(m->wal, mark_file, m) || pg_archive_mark_fail("pg_wal")) && !m->failed;
}

/* Our own marks are reliable from a promotion on, and stay so until another primary has told us of the archive. */
lsn_t pg_archive_doubt_find_reach(struct hand *h, const struct wal_folder *wal, struct pg_sample s,
                                  struct archive_answer answer)
{
    uint32_t own = s.phase == PG_PRIMARY ? s.timeline : read_tenure(h);
    if (own != 0 && pg_archive_gap_is_open(h))
        return 0;

    /* A promotion can remove the marks of archived files, but what we knew before it stays true. */
    lsn_t reach = pg_archive_reach_find(wal, s.timeline, s.replay_lsn, own, &answer);
    return s.phase == PG_PRIMARY && s.archived_lsn > reach ? s.archived_lsn : reach;
}

/* ---- before a promotion -------------------------------------------------------------------------------- */

/* Returns the WAL segment size if this server will archive once it is promoted, and otherwise 0. */
static uint32_t find_archived_bytes(struct hand *h)
{
    static const char sql[] = "SELECT current_setting('archive_mode') = 'on' AS archives,"
                              " pg_size_bytes(current_setting('wal_segment_size')) AS bytes";
    struct pg_config_state s = {.nobody = true};
    struct pg_control control;
    PGresult *r = h->seal.sessionless ? NULL : pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    bool known = PQresultStatus(r) == PGRES_TUPLES_OK;
    uint32_t bytes = pg_conn_bool(r, 0, "archives") ? (uint32_t)pg_conn_number(r, 0, "bytes") : 0;
    PQclear(r);
    if (known)
        return bytes;
    pg_config_read_own(h, &s);
    bool archives = pg_config_archives(h->config, &s);
    pg_config_forget_own(&s);
    return archives && pg_process_control(h, &control, NULL) ? control.segment_bytes : 0;
}

/* A standby that was away has an old answer or none, and may have replayed and removed the WAL that was archived since.
 * The witness has heard more.  Its word closes that apparent gap, but never marks one of our files as archived. */
static struct archive_answer update_from_witness(const struct hand *h, struct archive_answer answer,
                                                 uint32_t timeline, uint32_t segment_bytes)
{
    uint64_t open = wal_place(h->goal.archived, segment_bytes);

    if (h->goal.archived == 0 || h->goal.archived_timeline != timeline)
        return answer;

    if (answer.timeline != timeline || answer.open < open)
        answer.open = open;
    answer.timeline = timeline;
    return answer;
}

bool pg_archive_doubt(struct hand *h)
{
    char path[FILE_PATH_SIZE];
    struct wal_folder wal = pg_archive_wal_folder(h);
    struct archived last = pg_archive_doubt_load(h);
    uint32_t bytes = find_archived_bytes(h), timeline = hand_sample(h).timeline;

    if (!wal_unpark_all(&wal))
        pg_archive_mark_fail("pg_wal");
    if (!bytes)
        return true;

    struct archive_marking m = {.wal = &wal,
                                .e = {.role = ARCHIVE_AT_PROMOTION,
                                      .timeline = timeline,
                                      .end = wal_place(hand_sample(h).lsn, bytes),
                                      .reelected = timeline != 0 && read_tenure(h) == timeline,
                                      .answer = &last.said}};

    const struct archive_answer known = update_from_witness(h, last.said, timeline, bytes);
    lsn_t reach = pg_archive_doubt_find_reach(h, &wal, hand_sample(h), known);
    hand_edit(h);
    h->sample.archived_lsn = reach;
    h->sample.archive_unverified = reach == 0 && !m.e.reelected && known.timeline != timeline;
    pthread_mutex_unlock(&h->lock);

    /* The directory is flushed, or a power failure would bring the false marks back. */
    if (!pg_archive_doubt_mark(&m) || !hand_path(path, wal.data_dir, "pg_wal/archive_status") ||
        (m.changed[WAL_STATUS_NONE] > 0 && !file_tree_sync_directory(path)))
        return false;
    if (m.e.reelected)
        return true;

    uint64_t first = wal_find_first(&wal, m.e.end, bytes);
    struct wal_gap gap = {.from = first, .to = first, .is_unverified = wal_number(first, bytes) > 1};
    if (known.timeline == timeline)
        gap = pg_archive_rule_find_gap(&known, first);
    else
        log_event(LOG_LEVEL_WARNING, "archive_unverified",
                  "the previous primary did not report how far it had archived: if its archiving was behind, "
                  "WAL that this server lacks is missing in the archive, so take a base backup");

    /* We may be the server that has kept the WAL of the former primary's own gap. */
    struct wal_gap older = pg_archive_rule_find_gap(&known, known.open);
    if (gap.inherited && wal_find_first(&wal, older.to, bytes) <= older.from)
        gap = (struct wal_gap){.from = known.open, .to = first};
    pg_archive_gap_note(h, timeline, gap);
    return true;
}
