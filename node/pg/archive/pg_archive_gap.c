#include "node/pg/archive/pg_archive_gap.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    PIECE_BYTES = 1 << 20, /* the bytes read per query; no WAL segment is smaller */
    CONNECT_MS = 1000,
    LIST_MS = 5000,
    PIECE_MS = 10000,
    SPARE_BYTES = 512 << 20, /* disk space that is left free for the server's own WAL */
    FILES_MAX = 16384,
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

/* ---- fetching WAL from another server, over SQL as pgmesh_rewind ---- */

struct fetch {
    struct hand *h;
    const struct wal_folder *wal;
    enum pg_phase phase; /* our server's phase when the fetch began */
    uint32_t segment_bytes;
    PGconn *c;
};

static bool goes_on(const struct fetch *f)
{
    return !atomic_load(&f->h->closing) && hand_phase_now(f->h) == f->phase;
}

static bool has_room(const struct fetch *f)
{
    char path[FILE_PATH_SIZE];
    struct statvfs v;
    return hand_path(path, f->wal->data_dir, "pg_wal") && statvfs(path, &v) == 0 &&
           (uint64_t)v.f_bavail * v.f_frsize >= (uint64_t)SPARE_BYTES + f->segment_bytes;
}

static bool fetch_piece(struct fetch *f, const char *name, uint32_t offset, int fd)
{
    char sql[160];
    unsigned rate = f->h->config->copy_rate; /* in MB per second; 0 means no limit */
    snprintf(sql, sizeof sql, "SELECT pg_read_binary_file('pg_wal/%s', %u, %d, true)", name, offset,
             PIECE_BYTES);
    PGresult *r = pg_conn_query_bytes(f->h, f->c, sql, PIECE_MS, false);
    bool whole = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1 &&
                 PQgetlength(r, 0, 0) == PIECE_BYTES && file_write_all(fd, PQgetvalue(r, 0, 0), PIECE_BYTES);
    PQclear(r);
    if (whole && rate)
        poll(NULL, 0, (int)(1000 / rate));
    return whole;
}

/* Fetches one segment.  It is renamed into place only when it is complete and flushed, or the archiver could
 * archive a partial file. */
static bool fetch_file(struct fetch *f, const char *source, const char *name)
{
    char path[FILE_PATH_SIZE], tmp[FILE_PATH_SIZE];
    if (!has_room(f) || !hand_path(path, f->wal->data_dir, "pg_wal/%s", name) ||
        !hand_path(tmp, f->wal->data_dir, "pg_wal/pgmesh-fetched.tmp"))
        return false;
    hand_files_as_postgres(f->h, true);
    int fd = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    hand_files_as_postgres(f->h, false);
    bool whole = fd >= 0;
    for (uint32_t at = 0; whole && at < f->segment_bytes; at += PIECE_BYTES)
        whole = goes_on(f) && fetch_piece(f, source, at, fd);
    whole = whole && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    if (whole && rename(tmp, path) == 0)
        return wal_status_set(f->wal, name, WAL_STATUS_READY);
    unlink(tmp);
    return false;
}

/* Lists the source's segments in the range, the newest first.  A standby that has not replayed the whole
 * range returns no row, because its files of these names may be recycled ones that are yet to be written.  Any
 * other source returns at least one, which may lack a name. */
static PGresult *list_files(struct fetch *f, const struct wal_range *range)
{
    static const char format[] =
        "WITH noted AS (SELECT s FROM pg_ls_dir('pg_wal/archive_status', true, false) s)"
        " SELECT f AS source, left(f, 24) AS name, left(f, 24) || '.done' IN (SELECT s FROM noted) AS done,"
        " '" WAL_ARCHIVED_NONE "' IN (SELECT pg_ls_dir('pg_wal', true, false)) AS copied"
        " FROM (SELECT 1) one LEFT JOIN pg_ls_dir('pg_wal', true, false) f"
        " ON replace(f, '" WAL_PARKED "', '') ~ '^[0-9A-F]{24}$'"
        " AND substr(f, 9, 16) COLLATE \"C\" >= '%016" PRIX64 "'"
        " AND substr(f, 9, 16) COLLATE \"C\" < '%016" PRIX64 "'"
        " WHERE NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '%X/%X'"
        " ORDER BY substr(f, 9, 16) COLLATE \"C\" DESC, f COLLATE \"C\" DESC LIMIT %d";
    char sql[sizeof format + 80];
    uint64_t to = wal_place_of(range->to, range->segment_bytes);
    snprintf(sql, sizeof sql, format, wal_place_of(range->from, range->segment_bytes), to,
             (unsigned)(to >> 32), (unsigned)((uint32_t)to * range->segment_bytes), FILES_MAX);
    return pg_conn_query(f->h, f->c, sql, LIST_MS, false);
}

static bool is_here(const struct wal_folder *wal, const char *name)
{
    char path[FILE_PATH_SIZE];
    return hand_path(path, wal->data_dir, "pg_wal/%s", name) && access(path, F_OK) == 0;
}

enum gap_cause pg_archive_gap_fetch(struct hand *h, const struct wal_folder *wal,
                                    const struct hand_member *source, bool archived_it,
                                    struct wal_range *range)
{
    struct fetch f = {.h = h, .wal = wal, .phase = hand_phase_now(h), .segment_bytes = range->segment_bytes};
    struct wal_file file;
    uint64_t whole_from = range->to, last = UINT64_MAX;
    int n = 0;
    bool good = true;

    f.c = pg_conn_open(h, PG_CONN_REWIND, source, CONNECT_MS, false, NULL, NULL, 0);
    PGresult *r = f.c ? list_files(&f, range) : NULL;
    int rows = PQresultStatus(r) == PGRES_TUPLES_OK ? PQntuples(r) : 0;

    for (int i = 0; i < rows && good; i++) {
        if (!wal_file_parse(&file, pg_conn_text(r, i, "name")))
            continue;
        uint64_t number = wal_number(file.place, range->segment_bytes);
        /* At a timeline switch, the same segment exists on both timelines, and a standby may have only part of the
         * older file. */
        bool older_timeline = number == last;
        last = number;

        bool reliable = archived_it && !pg_conn_bool(r, i, "copied");
        bool wanted = reliable ? !pg_conn_bool(r, i, "done") : !older_timeline;
        if (wanted && !is_here(wal, file.name)) {
            good = fetch_file(&f, pg_conn_text(r, i, "source"), file.name);
            n += good;
        }

        /* The files come newest first, and the range shrinks only by those that adjoin its end. */
        if (good && number + 1 == whole_from)
            whole_from = number;
    }

    PQclear(r);
    PQfinish(f.c);
    if (n > 0)
        log_event(LOG_LEVEL_INFO, "archive_fetched", "fetched %d unarchived WAL files from %s", n,
                  source->name);

    range->to = whole_from;
    if (!good && !has_room(&f))
        return GAP_NO_ROOM;
    return good && rows > 0 ? GAP_NOT_FOUND : GAP_UNASKED;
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
        note_cause(&search, former, pg_archive_gap_fetch(h, wal, former, true, &range));
    for (unsigned i = 0; i < h->setup.n_members && range.to > range.from; i++) {
        const struct hand_member *m = &h->setup.members[i];
        if (m != former && m->id != h->setup.self && m->pg.host[0])
            note_cause(&search, m, pg_archive_gap_fetch(h, wal, m, false, &range));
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
