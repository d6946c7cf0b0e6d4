#include "node/pg/archive/pg_archive.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>

#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_age.h"
#include "node/pg/archive/pg_archive_audit.h"
#include "node/pg/archive/pg_archive_check.h"
#include "node/pg/archive/pg_archive_proof.h"
#include "node/pg/archive/pg_archive_timeline.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/archive/pg_archive_gap.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/archive/pg_sandbox.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/wal/pg_wal_reader.h"

enum {
    /* Each search for a history file runs restore_command, so it is not made in every turn. */
    TIMELINES_MS = 10000,
    TURN_MS = 1000,
    ASK_MS = 1000,
    REST_MAX_MS = 10000, /* the longest pause between queries while the archive is stuck */
    STUCK_MS = 2000,     /* we retain WAL if the primary's archiver is stuck this long */
    FAR = 8,             /* we also retain WAL if the archiver is this many segments behind */
    DOUBT_MS = 15000,    /* how long a new primary waits to ask the former one what it had archived */
    /* EARLY_S in pg_archive_age.c must match this interval. */
    WATCH_MS = 5000,
    FAILS_S = 3,     /* an archiving delay that counts as failure; PostgreSQL has tried three times by then */
    LATE_S = 60,     /* PostgreSQL's archiver and Barman's cron job both try again once a minute. */
    KEPT_MARGIN = 2, /* segments by which fetch_older() stays below the slot's limit, as WAL keeps arriving */
};

/* The state of the archive thread, which no other thread touches. */
struct archive {
    struct hand *h;
    instant timelines_at; /* when to search the archive for later timelines again */
    struct wal_folder wal;
    enum pg_phase phase;
    instant since; /* when this phase began */
    bool known;    /* the local server's archive settings have been read */
    bool any;      /* archive_mode is "on" or "always" */
    bool archives; /* archive_mode is "on", so only the primary archives */
    uint32_t segment_bytes;
    uint64_t kept_bytes; /* the most WAL that a slot retains; 0 means no limit */
    instant asked;
    int64_t rest_ms;
    instant moved;    /* when the primary's archive was last seen to advance */
    bool holds;       /* our slot retains WAL */
    uint64_t held_to; /* the slot is dropped when the primary has archived up to here */
    bool unsaved;     /* the last answer could not be written to state_dir */
    bool tenured;     /* since our promotion, our tenure has been noted */
    bool settled;     /* since our promotion, every complete WAL file has been marked .ready or .done */
    member_id former; /* our most recent primary, whether or not it has answered */
    uint32_t former_timeline;
    uint32_t unfilled; /* the first timeline for which the archive may need a placeholder */
    instant filled;
    bool told_unfilled;
    instant watched;
    char idle_slot[PG_SLOT_SIZE]; /* a slot of the option `slots` that has no reader, or "" */
    instant idle_since;
    struct archive_age age;
    struct archive_audit audit;
};

#define SLOT "pgmesh_archive"
static const char OWN_SQL[] =
    "SELECT current_setting('archive_mode') = 'on' AS archives,"
    " EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '" SLOT "') AS holds,"
    " current_setting('archive_mode') <> 'off' AS any, pg_size_bytes(current_setting('wal_segment_size')) AS bytes,"
    " " PG_ARCHIVE_KEPT_SQL " AS kept";

/* Creates or drops the slot that retains WAL for the archive.  A standby removes the WAL that it has
 * replayed, and what its primary has not archived would then be lost with the primary.  An unused slot
 * retains all WAL from the last restartpoint on, up to max_slot_wal_keep_size. */
static void hold_wal(struct archive *a, bool wanted)
{
    if (a->holds == wanted)
        return;
    PGconn *c = pg_conn_open(a->h, PG_CONN_WALSENDER, NULL, ASK_MS, false, NULL, NULL, 0);
    if (c && pg_conn_command(a->h, c,
                             wanted ? "CREATE_REPLICATION_SLOT " SLOT " PHYSICAL RESERVE_WAL"
                                    : "DROP_REPLICATION_SLOT " SLOT,
                             ASK_MS, false))
        a->holds = wanted;
    PQfinish(c);
}

/* Retains WAL while the primary's archive is stuck or far behind.  The primary has archived everything before
 * `open`, and our WAL reaches `end`. */
static void hold_for_archive(struct archive *a, uint64_t open, uint64_t end)
{
    uint64_t segments = wal_number(end, a->segment_bytes) - wal_number(open, a->segment_bytes);
    bool behind = open < end && (hand_ms_since(a->moved) >= STUCK_MS || segments >= FAR);
    if (!a->holds || a->held_to == 0)
        a->held_to = end;
    hold_wal(a, a->holds ? open < a->held_to : behind);
}

/* ---- a standby asks its primary ------------------------------------------------------------------------ */

static const char PRIMARY_SQL[] =
    "WITH now AS (SELECT pg_walfile_name(pg_current_wal_insert_lsn()) AS file),"
    " noted AS (SELECT s FROM pg_ls_dir('pg_wal/archive_status', true, false) s),"
    " open AS (SELECT f FROM pg_ls_dir('pg_wal', true, false) f"
    "  WHERE f ~ '^([0-9A-F]{24}|[0-9A-F]{8}[.]history)$' AND NOT EXISTS (SELECT FROM noted WHERE s = f || '.done'))"
    " SELECT current_setting('archive_mode') = 'on' AS archives, left(file, 8) AS timeline,"
    " (SELECT min(p COLLATE \"C\") FROM (SELECT right(f, 16) FROM open WHERE length(f) = 24"
    "  UNION ALL SELECT right(file, 16)) x(p)) AS place,"
    " (SELECT coalesce(string_agg(f, ' ' ORDER BY length(f) DESC, f), '') FROM (SELECT f FROM open"
    "  WHERE length(f) = 16 UNION ALL SELECT f FROM pg_ls_dir('pg_wal', true, false) f"
    "  WHERE f LIKE '" PG_ARCHIVE_LACKS "%') y) AS histories FROM now";

/* Asks the primary which files it has not archived.  Returns false if it does not answer, or does not
 * archive. */
static bool ask_primary(struct archive *a, const struct hand_member *up, struct archived *out)
{
    PGresult *r = pg_archive_ask(a->h, up, PRIMARY_SQL);
    bool told = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1 && pg_conn_bool(r, 0, "archives");
    memset(out, 0, sizeof *out);
    if (told) {
        out->of = up->id;
        out->said.timeline = (uint32_t)strtoul(pg_conn_text(r, 0, "timeline"), NULL, 16);
        out->said.open = strtoull(pg_conn_text(r, 0, "place"), NULL, 16);
        snprintf(out->said.histories, sizeof out->said.histories, "%s", pg_conn_text(r, 0, "histories"));
    }
    PQclear(r);
    return told;
}

/* Fetches from the primary the unarchived WAL that is older than our oldest segment.  A clone lacks that WAL,
 * which would be lost with the primary.  At most as much is fetched as a slot would retain. */
static void fetch_older(struct archive *a, const struct hand_member *up, uint64_t open, uint64_t end)
{
    uint64_t kept = a->kept_bytes / a->segment_bytes, first = wal_find_first(&a->wal, end, a->segment_bytes);
    struct wal_range range = {wal_number(open, a->segment_bytes), wal_number(end, a->segment_bytes),
                              a->segment_bytes};
    if (a->kept_bytes && range.to - range.from + KEPT_MARGIN > kept)
        range.from = range.to + KEPT_MARGIN - (kept < range.to ? kept : range.to);
    if (range.from < range.to && wal_number(first, a->segment_bytes) > range.from)
        pg_archive_gap_fetch(a->h, &a->wal, up, true, &range);
}

/* On a standby, learns how far the primary has archived, and retains and marks our own WAL accordingly. */
static void follow_archiver(struct archive *a)
{
    struct hand *h = a->h;
    struct archived before = pg_archive_doubt_load(h), now;

    pthread_mutex_lock(&h->lock);
    /* If we stream from another standby (the feeder), ask the primary, because the feeder does not archive. */
    bool cascades = h->sample.upstream != MEMBER_NONE && h->sample.upstream == h->goal.feeder;
    const struct hand_member *up = hand_member(h, cascades ? h->goal.upstream : h->sample.upstream);
    lsn_t lsn = h->sample.lsn;
    pthread_mutex_unlock(&h->lock);

    bool same = up && before.of == up->id && !instant_is_never(a->asked);
    bool late = before.said.open < wal_place(lsn, a->segment_bytes);

    /* A former primary relies on its own marks a little longer, because its successor may be lost before it answers. */
    if (up && hand_ms_since(a->since) >= DOUBT_MS)
        pg_archive_doubt_end_tenure(h); /* If this fails, the next turn repeats it. */

    /* The same primary is asked again only while something is outstanding. */
    bool all_archived = !late && !before.said.histories[0] && !a->holds && !a->unsaved;
    if (!up || (same && (all_archived || hand_ms_since(a->asked) < a->rest_ms)))
        return;

    /* The questions become rarer while its archive does not advance. */
    a->asked = fence_now();
    bool told = ask_primary(a, up, &now);
    bool has_advanced = told && (now.said.open != before.said.open || !same);
    if (has_advanced)
        a->rest_ms = TURN_MS;
    else
        a->rest_ms = a->rest_ms < REST_MAX_MS / 2 ? 2 * a->rest_ms : REST_MAX_MS;
    if (!told || hand_phase_now(h) != PG_RECOVERY)
        return;

    pg_archive_doubt_end_tenure(h);
    if (has_advanced)
        a->moved = fence_now();
    a->former = now.of;
    a->former_timeline = now.said.timeline;

    hold_for_archive(a, now.said.open, wal_place(lsn, a->segment_bytes));
    pg_archive_doubt_save(h, &a->unsaved, &now);
    pg_archive_doubt_mark(
        &(struct archive_marking){.wal = &a->wal, .e = {.role = ARCHIVE_AS_STANDBY, .answer = &now.said}});
    fetch_older(a, up, now.said.open, wal_place(lsn, a->segment_bytes));
}

/* The last result stays true while the server is down, and cannot advance while it is in the current segment. */
static void watch_reach(struct archive *a)
{
    const struct pg_sample s = hand_sample(a->h);
    if (a->archives &&
        (s.replay_lsn == 0 || s.timeline == 0 || s.replay_lsn - s.archived_lsn <= a->segment_bytes))
        return;

    lsn_t reach = a->archives ? pg_archive_doubt_find_reach(a->h, &a->wal, hand_sample(a->h),
                                                            pg_archive_doubt_load(a->h).said)
                              : 0;
    hand_edit(a->h);
    a->h->sample.archived_lsn = reach;
    pthread_mutex_unlock(&a->h->lock);
}

/* ---- the new primary ----------------------------------------------------------------------------------- */

/* On a new primary, decides which of the files in doubt it has to archive. */
static void settle_doubts(struct archive *a, uint32_t timeline, lsn_t lsn)
{
    struct hand *h = a->h;
    const struct hand_member *former = hand_member(h, a->former);
    struct archive_marking m = {.wal = &a->wal,
                                .e = {.role = ARCHIVE_AS_PRIMARY,
                                      .timeline = timeline,
                                      .end = wal_place(lsn, a->segment_bytes),
                                      .former_timeline = a->former_timeline,
                                      .waited = hand_ms_since(a->since) >= DOUBT_MS}};
    m.e.fork = wal_place(wal_reader_find_fork(a->wal.data_dir, timeline), a->segment_bytes);

    /* A dry run shows whether any file is in doubt, before we connect to the former primary. */
    struct archive_marking doubts = m;
    doubts.dry = doubts.e.waited = true;
    a->settled = pg_archive_doubt_mark(&doubts) &&
                 doubts.changed[WAL_STATUS_READY] + doubts.changed[WAL_STATUS_DONE] == 0;
    if (a->settled)
        return;

    char *done = pg_archive_done_by(h, former);
    m.e.former = done;
    a->settled = pg_archive_doubt_mark(&m) && (done || m.e.waited);
    int here = m.changed[WAL_STATUS_READY];
    bool answered = done != NULL;
    free(done);

    if (here == 0)
        return;
    log_event(LOG_LEVEL_INFO, "archive_taken_over", "archiving %d WAL files that %s %s archived", here,
              former ? former->name : "the previous primary", answered ? "had not" : "may not have");
    /* A reload wakes the archiver, which would otherwise sleep for up to a minute. */
    atomic_store(&h->reload, true);
}

static void report_unfilled(struct archive *a, bool unfilled)
{
    hand_edit(a->h);
    a->h->sample.history_filled = unfilled ? UINT32_MAX : a->unfilled - 1;
    pthread_mutex_unlock(&a->h->lock);

    if (unfilled == a->told_unfilled)
        return;
    a->told_unfilled = unfilled;
    hand_set_finding(a->h, PREFLIGHT_ARCHIVE_HISTORY, unfilled);
    if (unfilled)
        log_event(LOG_LEVEL_WARNING, "archive_history",
                  "could not find out whether the archive has %s, without which a restore of an older "
                  "backup ends too early: set a restore_command that reads the archive",
                  wal_file_history(a->unfilled).name);
}

static void lead_archiver(struct archive *a)
{
    struct hand *h = a->h;
    pthread_mutex_lock(&h->lock);
    uint32_t timeline = h->sample.timeline, elected = h->goal.timeline;
    lsn_t lsn = h->sample.lsn;
    pthread_mutex_unlock(&h->lock);
    if (lsn == 0 || timeline == 0) /* The agent has just started, and has not queried PostgreSQL yet. */
        return;

    a->tenured =
        a->tenured || (timeline == elected &&
                       pg_archive_doubt_begin_tenure(h, &a->wal, timeline, wal_place(lsn, a->segment_bytes),
                                                     a->segment_bytes));

    /* A promoted server needs a moment to get its restore_command back. */
    if (hand_ms_since(a->since) < TURN_MS)
        return;
    if (a->archives && a->settled)
        pg_archive_gap_close(h, &a->wal, a->segment_bytes, hand_member(h, a->former));
    else if (a->archives)
        settle_doubts(a, timeline, lsn);

    if (a->unfilled < timeline && hand_ms_since(a->filled) >= (a->told_unfilled ? TIMELINES_MS : 0)) {
        struct archived last = pg_archive_doubt_load(h);
        a->unfilled = pg_archive_timeline_fill(h, &a->wal, a->unfilled, timeline, last.said.histories);
        a->filled = fence_now();
        report_unfilled(a, a->unfilled < timeline && hand_ms_since(a->since) >= DOUBT_MS);
    }
}

/* ---- the thread ---------------------------------------------------------------------------------------- */

static bool ask_own(struct archive *a)
{
    PGresult *r = pg_archive_ask(a->h, NULL, OWN_SQL);
    a->known = PQresultStatus(r) == PGRES_TUPLES_OK;
    a->archives = a->known && pg_conn_bool(r, 0, "archives");
    a->any = a->known && pg_conn_bool(r, 0, "any");
    a->holds = a->known && pg_conn_bool(r, 0, "holds");
    a->segment_bytes = (uint32_t)pg_conn_number(r, 0, "bytes");
    a->kept_bytes = pg_conn_number(r, 0, "kept");
    a->known = a->known && a->segment_bytes > 0;
    PQclear(r);
    return a->known;
}

/* Unlike the other settings, the limit can change while the server runs. */
static void refresh_limit(struct archive *a)
{
    PGresult *r = pg_archive_ask(a->h, NULL, OWN_SQL);

    if (PQresultStatus(r) == PGRES_TUPLES_OK)
        a->kept_bytes = pg_conn_number(r, 0, "kept");
    PQclear(r);
}

/* Warns when the unarchived WAL reaches half of what standbys retain, which leaves time to repair the
 * archive. */
static void tell_far(struct hand *h, uint64_t waits, uint64_t kept)
{
    bool far = kept > 0 && waits >= kept / 2;
    if (!hand_set_finding(h, PREFLIGHT_ARCHIVE_FAR, far) || !far)
        return;
    log_event(LOG_LEVEL_WARNING, "archive_far",
              "%llu MB of WAL is waiting to be archived, but standbys keep only %llu MB "
              "(max_slot_wal_keep_size): older WAL will be missing from the archive if this server is lost",
              (unsigned long long)(waits >> 20), (unsigned long long)(kept >> 20));
}

/* A slot that was idle before comes first, so that its time goes on.  The names were checked with the configuration. */
static void find_idle_slot(struct archive *a)
{
    char sql[CONFIG_TEXT_SIZE + PG_SLOT_SIZE + 400];

    snprintf(
        sql, sizeof sql,
        "SELECT name FROM regexp_split_to_table('%s', '[^a-z0-9_]+') name WHERE name <> '' AND NOT EXISTS"
        " (SELECT FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid"
        " WHERE slot_name = name AND state IN ('catchup', 'streaming')) ORDER BY name <> '%s', name LIMIT 1",
        a->h->config->slots, a->idle_slot);
    PGresult *r = pg_archive_ask(a->h, NULL, sql);
    const char *name = pg_conn_text(r, 0, "name");

    if (PQresultStatus(r) == PGRES_TUPLES_OK && strcmp(name, a->idle_slot) != 0) {
        snprintf(a->idle_slot, sizeof a->idle_slot, "%s", name);
        a->idle_since = fence_now();
    }
    PQclear(r);
}

/* Reports for how long the oldest of `n` files has waited, which is unknown unless they could be listed.  An archive that is
 * only streamed leaves no marks in pg_wal, and is late if nobody reads its slot. */
static void report_delay(struct archive *a, bool primary, uint32_t n, int64_t wait_s, bool is_listed)
{
    struct hand *h = a->h;
    bool has_archiver = a->any && !a->audit.discards;

    if (primary && !has_archiver && h->config->slots[0])
        find_idle_slot(a);
    else
        a->idle_slot[0] = '\0';
    if (a->idle_slot[0])
        wait_s = hand_ms_since(a->idle_since) / 1000;

    /* We do not know how far a streamed archive is behind while its slot is read. */
    bool is_late = wait_s >= LATE_S;
    bool is_known = primary && is_listed && (has_archiver || is_late);

    hand_edit(h);
    h->sample.archive_wait_s = is_known ? (uint32_t)wait_s : EVIDENCE_NEVER;
    snprintf(h->sample.idle_slot, sizeof h->sample.idle_slot, "%s", is_late ? a->idle_slot : "");
    pthread_mutex_unlock(&h->lock);

    if (!is_listed || !hand_set_finding(h, PREFLIGHT_ARCHIVE_LATE, is_late))
        return;
    if (is_late && a->idle_slot[0])
        log_event(
            LOG_LEVEL_WARNING, "archive_late",
            "nothing has read replication slot \"%s\" for %lld s, so WAL is not archived: check the program "
            "that streams it",
            a->idle_slot, (long long)wait_s);
    else if (is_late)
        log_event(LOG_LEVEL_WARNING, "archive_late",
                  "%u WAL files are waiting to be archived, the oldest for %lld s: archive_command fails or "
                  "hangs; see the PostgreSQL log",
                  (unsigned)n, (long long)wait_s);
    else if (primary)
        log_event(LOG_LEVEL_INFO, "archive_current", "WAL archiving has caught up");
}

/* Reports how much WAL is waiting to be archived.  We count the files instead of reading pg_stat_archiver, because
 * PostgreSQL records no failure while archive_command hangs. */
static void watch_backlog(struct archive *a, bool primary)
{
    struct hand *h = a->h;
    int64_t since = 0, now = (int64_t)time(NULL);
    uint32_t n = primary && a->any ? wal_waiting(&a->wal, &since) : 0;
    int64_t wait_s = since > 0 && now > since ? now - since : 0;
    bool keeps = a->any && !a->audit.discards;

    a->watched = fence_now();
    if (n > 1 || (a->known && a->holds))
        refresh_limit(a);

    hand_edit(h);
    h->sample.archive_files = n;
    h->sample.archives_nothing = primary && a->known && !keeps;
    h->sample.archive_bytes = (uint64_t)n * a->segment_bytes;
    h->sample.archive_kept_bytes = a->kept_bytes;
    pthread_mutex_unlock(&h->lock);

    report_delay(a, primary, n, wait_s, since >= 0);
    if (primary && keeps)
        pg_archive_age_watch(h, &a->age, &a->wal);
    else if (a->audit.discards)
        pg_archive_age_forget(h, &a->age);
    if (primary && a->any) {
        pg_archive_audit_watch(h, &a->audit, a->age.archived, a->segment_bytes, wait_s >= FAILS_S);
        pg_archive_duplicate_retry(h, &a->wal);
    }

    /* Archiving seems to fail, so look for the causes that we can name or remove. */
    if (wait_s >= FAILS_S)
        pg_sandbox_watch(h);
    if (wait_s >= FAILS_S && a->archives && a->settled)
        pg_archive_duplicate_look(h, &a->wal, hand_member(h, a->former), a->former_timeline);
    tell_far(h, (uint64_t)n * a->segment_bytes, a->archives ? a->kept_bytes : 0);
}

/* Notes whom to ask about the archive after our promotion.  That primary may be lost before we have streamed from it.
 * But until we are on its timeline, it may still be a standby. */
static void note_former(struct archive *a)
{
    struct hand *h = a->h;

    pthread_mutex_lock(&h->lock);
    bool is_standby = h->goal.kind == GOAL_FOLLOW || h->goal.kind == GOAL_SEAL;
    bool is_on_timeline =
        h->goal.kind == GOAL_CLONE || (is_standby && h->sample.timeline == h->goal.timeline);
    if (is_on_timeline && h->goal.upstream != MEMBER_NONE) {
        a->former = h->goal.upstream;
        a->former_timeline = h->goal.timeline;
    }
    pthread_mutex_unlock(&h->lock);
}

static void run_turn(struct archive *a)
{
    enum pg_phase phase = hand_phase_now(a->h);

    note_former(a);

    /* What was learned in one role does not hold in the next.  The settings hold until the server stops. */
    if (phase != a->phase) {
        a->phase = phase;
        a->since = fence_now();
        a->known = a->known && (phase == PG_PRIMARY || phase == PG_PROMOTING || phase == PG_RECOVERY);
        a->settled = a->tenured = false;
        /* Timeline 1 has no history file. */
        a->unfilled = 2;
        pg_archive_age_forget(a->h, &a->age);
        a->audit = (struct archive_audit){0};
        pg_archive_gap_review_lost(a->h);
        pg_archive_keep_forget();
        pg_archive_proof_forget(a->h);
        report_unfilled(a, false);
        a->asked = a->watched = a->filled = instant_never();
        a->rest_ms = TURN_MS;
        a->timelines_at = instant_add(a->since, span_ms(TIMELINES_MS));
        hand_set_finding(a->h, PREFLIGHT_ARCHIVE_FOREIGN, false);
    }

    bool asked = (phase == PG_PRIMARY || phase == PG_RECOVERY) && (a->known || ask_own(a));
    if (hand_ms_since(a->watched) >= WATCH_MS)
        watch_backlog(a, asked && phase == PG_PRIMARY);
    if (!asked)
        return;

    watch_reach(a);
    pg_archive_check_watch(a->h, a->any);
    if (instant_due_any(fence_now(), a->timelines_at)) {
        pg_archive_timeline_look(a->h, phase == PG_PRIMARY);
        a->timelines_at = instant_add(fence_now(), span_ms(TIMELINES_MS));
    }

    /* A primary needs no slot to retain WAL for the archive, because it never removes unarchived WAL. */
    if (phase == PG_PRIMARY || !a->archives)
        hold_wal(a, false);
    if (phase == PG_RECOVERY)
        pg_archive_keep_ask(a->h, a->segment_bytes,
                            a->archives &&
                                strstr(pg_archive_doubt_load(a->h).said.histories, PG_ARCHIVE_LACKS));
    pg_archive_proof_watch(a->h);

    if (phase == PG_RECOVERY && a->archives)
        follow_archiver(a);
    else if (phase == PG_PRIMARY && a->any)
        lead_archiver(a);
}

void *pg_archive_thread(void *hand)
{
    struct hand *h = hand;
    struct archived last = pg_archive_doubt_load(h);
    struct archive a = {.h = h,
                        .wal = pg_archive_wal_folder(h),
                        .phase = PG_NONE,
                        .former = last.of,
                        .former_timeline = last.said.timeline};
    struct pollfd nudge = {.fd = h->nudge[HAND_NUDGE_ARCHIVE], .events = POLLIN};

    pg_archive_proof_recall(h);
    while (!atomic_load(&h->closing)) {
        eventfd_t count;
        run_turn(&a);
        if (poll(&nudge, 1, TURN_MS) > 0)
            eventfd_read(nudge.fd, &count);
    }
    return NULL;
}
