#include "node/pg/archive/pg_archive_gap.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_wal_fetch.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    /* This is both the time between two searches, and the time after which one stops asking the archive. */
    LOOK_MS = 10000,
    TELL_MS = 15000, /* A former primary that has only restarted is back by then. */
    /* The search ends after a week, and the standbys may then remove what they have kept for it. */
    TOLD_S = 7 * 86400,
    ANSWER_MS =
        30000,      /* A restore from an archive that takes longer for one segment would be of little use. */
    HUNG_MS = 30000 /* the pause after that, in which the archive thread does its other work */
};

struct gap {
    uint32_t timeline;
    uint64_t from, to; /* the missing range of WAL positions; `to` is exclusive */
    int64_t since;     /* when the gap was found, in Unix time */
    bool inherited, is_unverified, is_passed;
};

/* The gap that could not be stored.  A failover must not wait for a full state_dir, so it is kept here. */
static pthread_mutex_t unsaved_lock = PTHREAD_MUTEX_INITIALIZER;
static struct gap unsaved;
static bool is_unsaved;

/* Writes the note in state_dir and the marker file that tells standbys, or removes both if the gap is empty. */
static void store_gap(struct hand *h, const struct gap *g)
{
    char text[96], name[64], old[96];
    bool some = g->to > g->from || g->is_unverified;
    int n = snprintf(name, sizeof name, PG_ARCHIVE_LACKS "%016" PRIX64 "-%016" PRIX64, g->from, g->to);

    if (g->is_passed)
        snprintf(name + n, sizeof name - (size_t)n, PG_ARCHIVE_PASSED "%08" PRIX32, (uint32_t)g->since);
    snprintf(text, sizeof text, "%u %016" PRIX64 " %016" PRIX64 " %" PRId64 "%s%s%s\n", (unsigned)g->timeline,
             g->from, g->to, g->since, g->inherited ? " inherited" : "",
             g->is_unverified ? " unverified" : "", g->is_passed ? " passed" : "");

    pthread_mutex_lock(&unsaved_lock);
    bool same = pg_process_noted(h, "archive_gap", old, sizeof old) ? strcmp(old, text) == 0
                                                                    : errno == ENOENT && !some;
    bool noted = same || pg_process_note(h, "archive_gap", some ? text : NULL) ||
                 pg_archive_mark_fail("hand.archive_gap");
    is_unsaved = !pg_archive_mark_replace(h, PG_ARCHIVE_LACKS, some ? name : NULL) || !noted;
    unsaved = *g;
    pthread_mutex_unlock(&unsaved_lock);
}

/* Reads the gap, which is empty if there is none.  Returns false if that is unknown. */
static bool load_gap(struct hand *h, struct gap *g)
{
    char text[96];
    pthread_mutex_lock(&unsaved_lock);
    bool known = is_unsaved;
    *g = known ? unsaved : (struct gap){0};
    pthread_mutex_unlock(&unsaved_lock);
    if (known || !pg_process_noted(h, "archive_gap", text, sizeof text))
        return known || errno == ENOENT || pg_archive_mark_fail("hand.archive_gap");
    g->inherited = strstr(text, " inherited") != NULL;
    g->is_unverified = strstr(text, " unverified") != NULL;
    g->is_passed = strstr(text, " passed") != NULL;
    errno = EBADMSG;
    return sscanf(text, "%" SCNu32 " %" SCNx64 " %" SCNx64 " %" SCNd64, &g->timeline, &g->from, &g->to,
                  &g->since) == 4 ||
           pg_archive_mark_fail("hand.archive_gap");
}

void pg_archive_gap_note(struct hand *h, uint32_t timeline, struct wal_gap gap)
{
    bool is_passed = gap.passed_since != 0;
    int64_t since = is_passed ? gap.passed_since : (int64_t)time(NULL);

    store_gap(h,
              &(struct gap){timeline, gap.from, gap.to, since, gap.inherited, gap.is_unverified, is_passed});
}

void pg_archive_gap_forget(struct hand *h)
{
    store_gap(h, &(struct gap){0}); /* A rewind may also have copied the primary's marker. */
}

bool pg_archive_gap_is_open(struct hand *h)
{
    struct gap g;
    return !load_gap(h, &g) || (g.to > g.from && !g.is_passed);
}

/* ---- on the primary ------------------------------------------------------------------------------------ */

/* Why the gap is still open, and the server to which that refers. */
struct search {
    enum gap_cause cause;
    const struct hand_member *source;
};

/* The end of the WAL that the former primary has left out.  Only the archive thread uses this. */
static lsn_t gap_end;

void pg_archive_gap_set_lost(struct hand *h, lsn_t end)
{
    pg_archive_gap_review_lost(h);
    hand_edit(h);
    h->sample.archive_lost_end = MAX(end, h->sample.archive_lost_end);
    pthread_mutex_unlock(&h->lock);
}

void pg_archive_gap_review_lost(struct hand *h)
{
    static uint64_t data_id; /* used only by the archive thread */

    hand_edit(h);
    if (h->goal.system_id != 0 && h->goal.system_id != data_id) {
        h->sample.archive_lost_end = 0;
        data_id = h->goal.system_id;
    }
    pthread_mutex_unlock(&h->lock);
}

/* Publishes the gap in the server's status (h->sample), and logs each new cause.  `g` is NULL if no WAL is missing. */
static void report_gap(struct hand *h, const struct gap *g, uint32_t segment_bytes, struct search search)
{
    char first[WAL_NAME_SIZE] = "", last[WAL_NAME_SIZE] = "";

    gap_end = g ? wal_number(g->to, segment_bytes) * segment_bytes : 0;

    /* After a later backup, the warning stays only if the WAL is known to exist, and waits for the operator. */
    if (g && g->is_passed && search.cause != GAP_NO_ROOM)
        g = NULL;
    if (g) {
        uint64_t end = wal_place_of(wal_number(g->to, segment_bytes) - 1, segment_bytes);
        strcpy(first, wal_file_segment(g->timeline, g->from).name);
        strcpy(last, wal_file_segment(g->timeline, end).name);
    }

    hand_edit(h);
    snprintf(h->sample.archive_lacks[0], sizeof h->sample.archive_lacks[0], "%s", first);
    snprintf(h->sample.archive_lacks[1], sizeof h->sample.archive_lacks[1], "%s", last);
    h->sample.archive_gap_end = gap_end;
    bool is_new = h->sample.gap_cause != search.cause;
    h->sample.gap_cause = (uint8_t)(g ? search.cause : GAP_UNEXPLAINED);
    pthread_mutex_unlock(&h->lock);
    hand_set_finding(h, PREFLIGHT_ARCHIVE_GAP, g != NULL);
    if (!g || !is_new)
        return;

    char why[NAME_SIZE + 96] = "no other server has it in pg_wal";
    if (search.cause == GAP_UNASKED)
        snprintf(why, sizeof why, "%s may have it, but could not be asked", search.source->name);
    if (search.cause == GAP_NO_ROOM)
        snprintf(why, sizeof why, "there is not enough disk space to fetch it from %s", search.source->name);
    log_event(
        LOG_LEVEL_WARNING, "archive_gap",
        "WAL from %s to %s is missing in the archive, and %s: older backups cannot be restored past the "
        "gap%s",
        first, last, why, g->is_passed ? "" : ", so take a base backup now");
}

/* Returns the number of the first segment that the former primary has not archived, or 0 if unknown.  Its
 * pg_stat_archiver survives a clean shutdown, and may show more progress than it last reported to us as the primary. */
static uint64_t ask_archived(struct hand *h, const struct hand_member *former, uint32_t segment_bytes)
{
    struct wal_file file;
    char name[WAL_NAME_SIZE];
    PGresult *r = pg_archive_ask(h, former, "SELECT last_archived_wal AS last FROM pg_stat_archiver");
    const char *last = pg_conn_text(r, 0, "last");
    /* A name with a suffix, such as SEGMENT.partial, shows only that the segments before it are archived. */
    snprintf(name, sizeof name, "%s", last);
    bool known = wal_file_parse(&file, name) && !file.history, whole = last[strlen(name)] == '\0';
    uint64_t end = known ? wal_number(file.place, segment_bytes) + whole : 0;
    PQclear(r);
    return end;
}

static void note_cause(struct search *search, const struct hand_member *source, enum gap_cause cause)
{
    if (cause > search->cause)
        *search = (struct search){cause, source};
}

/* Fetches the missing WAL from the other servers, the former primary first, and shrinks the gap
 * accordingly. */
static struct search look_for(struct hand *h, const struct wal_folder *wal, uint32_t segment_bytes,
                              const struct hand_member *former, struct gap *g)
{
    struct wal_range range = {wal_number(g->from, segment_bytes), wal_number(g->to, segment_bytes),
                              segment_bytes};
    struct search search = {.cause = GAP_NOT_FOUND};
    uint64_t archived = former && !g->inherited ? ask_archived(h, former, segment_bytes) : 0;
    if (archived > range.from)
        range.from = archived < range.to ? archived : range.to;
    if (former && range.to > range.from)
        note_cause(&search, former, pg_wal_fetch(h, wal, former, true, &range));
    for (unsigned i = 0; i < h->setup.n_members && range.to > range.from; i++) {
        const struct hand_member *m = &h->setup.members[i];
        if (m != former && m->id != h->setup.self && m->pg.host[0])
            note_cause(&search, m, pg_wal_fetch(h, wal, m, false, &range));
    }
    g->from = wal_place_of(range.from, segment_bytes);
    g->to = wal_place_of(range.to, segment_bytes);
    return search;
}

/* The state of one round of questions to the archive. */
struct inquiry {
    struct hand *h;
    struct archive_reader archive;
    struct wal_reader *history;
    instant began;
    bool has_hung;
};

static bool is_in_archive(struct inquiry *q, uint64_t number)
{
    uint32_t bytes = q->history->segment_bytes;
    struct archive_source source = {
        .h = q->h, .command = q->archive.command, .limit_ms = ANSWER_MS, .segment_bytes = bytes};

    if (q->has_hung || hand_ms_since(q->began) >= LOOK_MS)
        return false;

    bool is_found = pg_archive_get_check(&source, wal_reader_find_file(q->history, number * bytes).name,
                                         NULL) == ARCHIVE_PRESENT;
    q->has_hung = source.has_hung;
    return is_found;
}

/* Shrinks the gap from both ends by what the archive has.  The former primary may have archived more than it told us, and
 * an operator may have archived the rest by hand.  Returns true if the archive was still delivering when our time was up. */
static bool ask_archive(struct hand *h, const struct wal_folder *wal, struct gap *g)
{
    static instant hung; /* used only by the archive thread */
    struct inquiry q = {.h = h, .began = fence_now()};

    if (hand_ms_since(hung) < HUNG_MS || !pg_archive_duplicate_find_reader(h, &q.archive) ||
        !q.archive.command[0])
        return false;
    q.history = wal_reader_open(wal->data_dir, hand_sample(h).timeline);
    if (!q.history)
        return false;

    uint32_t bytes = q.history->segment_bytes;
    uint64_t from = wal_number(g->from, bytes), to = wal_number(g->to, bytes), missing = to - from;
    while (from < to && is_in_archive(&q, from))
        from++;
    while (from + 1 < to && is_in_archive(&q, to - 1))
        to--;
    wal_reader_close(q.history);

    g->from = wal_place_of(from, bytes);
    g->to = wal_place_of(to, bytes);
    if (q.has_hung)
        hung = fence_now();
    return !q.has_hung && to - from < missing && hand_ms_since(q.began) >= LOOK_MS;
}

/* Asks a standby for its oldest segment that waits for the archive, and extends the gap to it.  Returns false unless the
 * server streams our timeline, because only then is its WAL part of our history. */
static bool ask_waiting(struct hand *h, const struct hand_member *m, struct gap *g)
{
    static const char sql[] =
        "SELECT received_tli, (SELECT min(left(s, 24) COLLATE \"C\") FROM pg_ls_dir('pg_wal/archive_status', true, false) s"
        " WHERE s ~ '^[0-9A-F]{24}[.]ready$') AS oldest FROM pg_stat_wal_receiver";
    struct wal_file file;
    PGresult *r = pg_archive_ask(h, m, sql);
    bool follows = PQntuples(r) == 1 && pg_conn_number(r, 0, "received_tli") == hand_sample(h).timeline;

    if (follows && wal_file_parse(&file, pg_conn_text(r, 0, "oldest")) && file.place < g->from)
        *g = (struct gap){file.timeline,       file.place,        g->to,
                          (int64_t)time(NULL), .inherited = true, .is_passed = g->is_passed};

    PQclear(r);
    return follows;
}

/* Finds out whether there is a gap at all.  That stays unknown until a server has WAL for it, or all have answered. */
static void verify_gap(struct hand *h, struct gap *g)
{
    bool have_all_answered = true;

    for (unsigned i = 0; i < h->setup.n_members; i++) {
        const struct hand_member *m = &h->setup.members[i];
        if (m->id != h->setup.self && m->pg.host[0] && !ask_waiting(h, m, g))
            have_all_answered = false;
    }

    if (have_all_answered)
        g->is_unverified = false;
}

void pg_archive_gap_close(struct hand *h, const struct wal_folder *wal, uint32_t segment_bytes,
                          const struct hand_member *former)
{
    static instant looked; /* used only by the archive thread */
    struct gap g, before;
    struct search search = {0};
    if (hand_ms_since(looked) < LOOK_MS)
        return;
    looked = fence_now();
    if (!load_gap(h, &g))
        return;
    before = g;

    /* A restore has gone back to before the gap, whose positions the new timeline will use for other WAL. */
    lsn_t end = hand_sample(h).lsn;
    if (end != 0 && wal_place(end, segment_bytes) < g.to)
        g = (struct gap){0};

    /* The servers come first, because their WAL reaches every destination of archive_command. */
    if (g.is_unverified)
        verify_gap(h, &g);
    if (g.to > g.from)
        search = look_for(h, wal, segment_bytes, former, &g);
    if (g.to != before.to)
        atomic_store(&h->reload, true); /* A reload wakes the archiver. */
    bool is_shrinking = g.to > g.from && ask_archive(h, wal, &g);

    /* The worker forgets the gap when we become a standby, which may have happened while we waited. */
    if (hand_phase_now(h) != PG_PRIMARY)
        return;

    int64_t age_s = (int64_t)time(NULL) - g.since;
    bool is_empty = g.to <= g.from;
    bool is_over = (is_empty && !g.is_unverified) || age_s >= TOLD_S;
    bool is_certain = age_s * 1000 >= TELL_MS && !is_shrinking;

    if (is_empty && gap_end != 0)
        log_event(LOG_LEVEL_INFO, "archive_gap_closed", "the WAL archive no longer has a gap");

    /* The gap is reported before it is stored as passed, so that no older backup counts on the archive in between. */
    if (is_certain && !is_over && wal_last_backup(wal) >= g.to)
        g.is_passed = true;
    if (is_over || is_certain)
        report_gap(h, is_over || is_empty ? NULL : &g, segment_bytes, search);
    store_gap(h, is_over ? &(struct gap){0} : &g);
}
