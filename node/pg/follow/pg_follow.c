#include "node/pg/follow/pg_follow.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/config/config_quote.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/clock.h"
#include "node/pg/clone/pg_copy.h"
#include "node/pg/restore/pg_restore_backup.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/follow/pg_cutover.h"
#include "node/pg/follow/pg_source_settings.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/settings/pg_commit_library.h"
#include "node/pg/settings/pg_file_findings.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/settings/pg_standby_limits.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/state/pg_record.h"

enum {
    TICK_MS = 100,
    /* This replaces TICK_MS during the promotion, when no server accepts writes. */
    QUICK_MS = 5,
    PROBE_MS = 1000,
    EAGER_MS = 10000, /* after replay stops, we probe the source at every tick for this long */
    ASK_MS = 3000,
    /* Replay must stand still this long before we ask whether it can ever continue. */
    STALLED_MS = 3000,
    RETRY_MS = 2000,
    JOIN_MS = 60000, /* how long join_cluster() waits without replay progress */
    STOP_MS = 50000,
    KILL_MS = 5000
};

static struct follower follower;

/* Publishes our state in h->sample.  This runs at every tick, so it wakes the consensus core only on a change. */
static void report_state(struct follower *f, enum follow_state state, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void report_state(struct follower *f, enum follow_state state, const char *format, ...)
{
    struct hand *h = f->h;
    char detail[PG_DETAIL_SIZE];
    va_list args;

    va_start(args, format);
    vsnprintf(detail, sizeof detail, format, args);
    va_end(args);

    /* Only a new state, or a new reason to wait, is logged. */
    if (state != FOLLOW_NONE &&
        (state != f->report.state || (state == FOLLOW_WAITING && strcmp(detail, hand_sample(h).detail) != 0)))
        log_event(LOG_LEVEL_INFO, "following", "%s%s%s", follow_state_name(state), *detail ? ": " : "",
                  detail);
    f->report.state = (uint8_t)state;
    f->report.flags = (f->patroni ? FOLLOW_PATRONI : 0) | (pg_cutover_find_bar(f) ? FOLLOW_BARRED : 0);
    snprintf(f->report.source, sizeof f->report.source, "%s", f->source.name);

    hand_edit(h);
    struct pg_sample *s = &h->sample;
    bool changed = s->following.state != state || s->following.refused != f->report.refused;
    s->following = f->report;
    snprintf(s->detail, sizeof s->detail, "%s", detail);
    if (f->local.known && f->local.in_recovery) {
        s->timeline = f->local.timeline;
        s->timeline_max = s->timeline_max > s->timeline ? s->timeline_max : s->timeline;
        s->lsn = s->replay_lsn = f->local.replayed;
    }
    hand_post_if(h, changed);
}

static void postpone_retry(struct follower *f, int64_t ms)
{
    f->retry_at = instant_add(fence_now(), span_ms(ms));
}

/* ---- the source ---- */

static bool probe_source(struct follower *f, bool now)
{
    bool eager = f->watched && !f->local.streaming && hand_ms_since(f->moved) < EAGER_MS;
    if (!f->h->config->follow_from[0] || !(now || eager || hand_ms_since(f->probed) >= PROBE_MS))
        return false;
    pg_source_probe(f->h, &f->source, &f->others);
    f->probed = fence_now();
    pg_cutover_watch(f);
    return true;
}

/* Returns why we must not stream from the source that was found, or NULL if we may. */
static const char *find_problem(const struct follower *f)
{
    if (f->source.counts_us)
        return "the source's synchronous_standby_names would make this server synchronous: change it to "
               "list only the source's own standbys by name";
    uint64_t own = hand_sample(f->h).system_id;
    if (f->source.system_id && own && f->source.system_id != own)
        return "the source's system identifier differs from that of the local data directory";
    return NULL;
}

/* ---- the copy ---- */

static int show_copy(struct hand *h, const char *line)
{
    (void)h;
    report_state(&follower, FOLLOW_COPYING, "%s", line + strspn(line, " "));
    return 0;
}

static bool clone_source(struct follower *f, char why[static PG_DETAIL_SIZE])
{
    static const char *const no_more[] = {NULL};
    static struct pg_source source;
    static struct pg_dir_copy copy;
    static struct pg_run run;
    struct hand *h = f->h;
    struct problem problem = {0};
    bool is_first = f->copy == COPY_NOT_NEEDED;
    dir_id places = is_first ? h->goal.dir : (dir_id)clock_wall_us();

    if (!pg_source_describe(h, &f->source, &source)) {
        snprintf(why, PG_DETAIL_SIZE, "could not copy the source server: %.200s", f->source.why);
        return false;
    }
    if (!pg_copy_prepare(h, &copy, &source, is_first ? 0 : PG_DIR_OURS, places, why))
        return false;

    /* `lasting` keeps changes of the primary's lease from interrupting the clone, which needs no lease. */
    run = (struct pg_run){.progress = show_copy, .environment = no_more, .lasting = true};
    if (pg_copy_fetch(h, &copy, &source, f->source.conninfo, &run) != 0) {
        problem_fact(&problem, "%s", pg_run_first_error(&run));
    } else if (pg_config_file_write(h, copy.fresh, "standby.signal", "", 0, &problem) &&
               pg_config_file_write(h, copy.fresh, PG_RESTORE_STANDBY_MARK, "", 0, &problem)) {
        if (pg_copy_finish(h, &copy) &&
            pg_data_install(h, &copy, f->copy == COPY_REPLACES ? ORIGIN_LATER_COPY : ORIGIN_COPY))
            return true;
        snprintf(why, PG_DETAIL_SIZE, "could not move the copy into place: %s", strerror(errno));
        if (!pg_dir_is_between(h))
            pg_dir_discard(&copy);
        return false;
    }

    pg_dir_discard(&copy);
    snprintf(why, PG_DETAIL_SIZE, "could not copy the source server: %.200s", problem.fact);
    return false;
}

static bool may_copy(struct follower *f, bool from_backup)
{
    char bin[FILE_PATH_SIZE];
    struct hand *h = f->h;

    probe_source(f, true);
    if (f->copy == COPY_NOT_NEEDED && !pg_dir_is_empty(h))
        report_state(f, FOLLOW_WAITING, "the data directory is not empty: move its contents elsewhere");
    else if (f->copy == COPY_KEEPS_OLD && pg_dir_is_fixed(h))
        report_state(f, FOLLOW_WAITING,
                     "the source must be copied again, but the data directory is a mount point and cannot be "
                     "replaced: empty the directory");
    else if (!from_backup && f->source.verdict != SOURCE_PRIMARY)
        report_state(f, FOLLOW_WAITING, "%s", f->source.why);
    else if (!from_backup && find_problem(f))
        report_state(f, FOLLOW_WAITING, "not copying %s: %s", f->source.name, find_problem(f));
    else if (!from_backup &&
             (f->source.major < INSTALLED_OLDEST || !pg_install_of(bin, h->config->bin_dir, f->source.major)))
        report_state(f, FOLLOW_WAITING, "the source runs PostgreSQL %d, which is not %s", f->source.major,
                     f->source.major < INSTALLED_OLDEST ? "supported" : "installed here");
    else
        return true;
    return false;
}

/* Clones the source or restores the backup.  To replace existing data we prefer a clone, as the backup may be bad. */
static void copy_source(struct follower *f)
{
    struct hand *h = f->h;
    char why[PG_DETAIL_SIZE];
    instant began = fence_now();
    f->copy = pg_dir_is_empty(h) ? COPY_NOT_NEEDED : f->copy;
    bool from_backup =
        h->config->restore_from[0] && (f->copy == COPY_NOT_NEEDED || !h->config->follow_from[0]);
    if (!may_copy(f, from_backup)) {
        postpone_retry(f, RETRY_MS);
        return;
    }

    if (from_backup)
        pg_source_disconnect(&f->source);
    report_state(f, FOLLOW_COPYING, "%s", "");
    hand_phase(h, PG_BUSY);

    if (from_backup ? pg_restore_backup_for_standby(h, f->copy != COPY_REPLACES, why)
                    : clone_source(f, why)) {
        f->copy = COPY_NOT_NEEDED;
        pg_source_settings_drop_unused_rules(h);
    } else {
        report_state(f, FOLLOW_WAITING, "%s", why);
        /* Wait longer after a long attempt, because each clone forces a checkpoint on the source. */
        postpone_retry(f, RETRY_MS + hand_ms_since(began));
    }
    pg_process_look(h);
}

static void discard_copy(struct follower *f, bool keep, const char *reason)
{
    log_event(LOG_LEVEL_WARNING, "follow_copy_again", "copying the source again, because %s%s", reason,
              keep ? "; the current data directory is kept next to the new one" : "");
    f->copy = keep ? COPY_KEEPS_OLD : COPY_REPLACES;
    f->local.known = false;
    pg_process_kill(f->h, KILL_MS);
}

/* ---- the standby ---- */

/* Builds our standby settings, which leave no permanent slot on the source and never touch the source's archive. */
static void write_lines(struct follower *f, char *out, size_t size)
{
    char mode[CONFIG_PARAMETER_SIZE];
    struct pg_config_state s = {.nobody = true};
    struct text t = {out, size, 0};
    bool streams = f->source.system_id != 0 && !find_problem(f);
    config_quote_put(&t, QUOTE_POSTGRESQL, "primary_conninfo", streams ? f->source.conninfo : "");
    text_put(&t, "wal_receiver_create_temp_slot = on\narchive_cleanup_command = ''\n");
    if (!f->h->config->follow_from[0])
        text_put(&t, "wal_retrieve_retry_interval = 1s\n");
    pg_config_read_own(f->h, &s);
    if (pg_config_find_archive_command(mode, f->h->config, &s) && !pg_config_archives(f->h->config, &s))
        text_put(&t, "archive_mode = on\n");
    pg_config_forget_own(&s);
}

static void start_standby(struct follower *f)
{
    struct hand *h = f->h;
    struct problem why = {0};
    struct pg_config_state s = {.nobody = true, .plain = true, .last_lines = f->lines};
    postpone_retry(f, RETRY_MS);
    probe_source(f, true);
    write_lines(f, f->lines, sizeof f->lines);
    pg_parameters_start(h, &s);
    pg_standby_limits_of_standby(h, &s);
    problem_fact(&why, "could not write to state_dir or read pg_wal; check their disks and permissions");
    f->lines_written =
        pg_process_signal_file(h, true, &why) && pg_cutover_abandon(h) && pg_config_write_all(h, &s, &why);
    pg_commit_library_prepare(h);
    f->lines_written = f->lines_written && pg_process_start(h, false, &why);
    f->patroni = pg_process_has_file(h, "patroni.dynamic.json");
    f->moved = fence_now();
    if (!f->lines_written)
        report_state(f, FOLLOW_WAITING, "%s", why.fact);
}

static void update_settings(struct follower *f)
{
    static char lines[sizeof f->lines];
    struct hand *h = f->h;
    struct pg_config_state s = {.nobody = true, .last_lines = f->lines};
    write_lines(f, lines, sizeof lines);
    if (!atomic_exchange(&h->conf_news, false) && f->lines_written && strcmp(lines, f->lines) == 0)
        return;
    memcpy(f->lines, lines, sizeof lines);
    f->lines_written = pg_config_write(h, &s, NULL) && pg_config_write_hba(h, NULL);
    int64_t told_us = clock_wall_us();
    pg_process_reload(h);
    if (f->lines_written)
        pg_parameters_note_reload(h, told_us);
}

static void close_session(struct follower *f)
{
    PQfinish(f->session);
    f->session = NULL;
    f->local.known = f->local.streaming = f->local.paused = false;
}

/* Queries our standby.  shares_archive tells whether it took over the source's archive command with the data. */
static const char POSITION_SQL[] =
    "SELECT pg_is_in_recovery() AS recovery, pg_last_wal_receive_lsn() AS received, pg_last_wal_replay_lsn() AS replayed,"
    " date_trunc('second', pg_last_xact_replay_timestamp()) AS replayed_at,"
    " CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END AS paused,"
    " current_setting('max_connections') AS c, current_setting('max_worker_processes') AS w,"
    " current_setting('max_wal_senders') AS s, current_setting('max_prepared_transactions') AS p,"
    " current_setting('max_locks_per_transaction') AS l,"
    " (SELECT received_tli FROM pg_stat_wal_receiver WHERE status = 'streaming') AS received_on,"
    " current_setting('archive_mode') <> 'off' AND EXISTS (SELECT FROM pg_settings WHERE name IN ('archive_command',"
    " 'archive_library') AND reset_val <> '' AND starts_with(sourcefile, current_setting('data_directory') || '/')"
    " AND sourcefile NOT LIKE '%/pgmesh.conf') AS shares_archive,"
    " (SELECT source = 'default' FROM pg_settings WHERE name = 'archive_mode') AS archiving_unset";

static bool read_position(struct follower *f)
{
    struct hand *h = f->h;
    char why[PG_DETAIL_SIZE / 2] = "no answer";

    if (!f->session)
        f->session = pg_conn_open(h, PG_CONN_SPARE, NULL, ASK_MS, false, NULL, why, sizeof why);
    PGresult *id = f->session ? pg_conn_query(h, f->session, "IDENTIFY_SYSTEM", ASK_MS, false) : NULL;
    PGresult *r = id ? pg_conn_query(h, f->session, POSITION_SQL, ASK_MS, false) : NULL;
    if (PQresultStatus(id) == PGRES_TUPLES_OK && PQresultStatus(r) == PGRES_TUPLES_OK) {
        lsn_t before = f->local.replayed;
        f->local = (struct follower_position){.known = true,
                                              .in_recovery = pg_conn_bool(r, 0, "recovery"),
                                              .streaming = pg_conn_number(r, 0, "received_on") != 0,
                                              .paused = pg_conn_bool(r, 0, "paused"),
                                              .shares_archive = pg_conn_bool(r, 0, "shares_archive"),
                                              .is_archiving_unset = pg_conn_bool(r, 0, "archiving_unset"),
                                              .connections = (uint32_t)pg_conn_number(r, 0, "c"),
                                              .worker_processes = (uint32_t)pg_conn_number(r, 0, "w"),
                                              .wal_senders = (uint32_t)pg_conn_number(r, 0, "s"),
                                              .prepared = (uint32_t)pg_conn_number(r, 0, "p"),
                                              .locks = (uint32_t)pg_conn_number(r, 0, "l"),
                                              .timeline = (uint32_t)pg_conn_number(id, 0, "timeline"),
                                              .received = pg_conn_lsn(r, 0, "received"),
                                              .replayed = pg_conn_lsn(r, 0, "replayed")};
        snprintf(f->local.replayed_at, sizeof f->local.replayed_at, "%s", pg_conn_text(r, 0, "replayed_at"));
        f->moved = f->local.replayed != before ? fence_now() : f->moved;
        h->start_failed = false;
        pg_parameters_started(h);

        hand_edit(h);
        h->sample.system_id = pg_conn_number(id, 0, "systemid");
        pthread_mutex_unlock(&h->lock);
    } else {
        close_session(f);
        if (!f->promoting && !h->start_failed && !pg_process_is_ready(h))
            report_state(f, FOLLOW_WAITING, "PostgreSQL is starting");
        else if (!f->promoting && pg_process_is_ready(h))
            report_state(f, FOLLOW_WAITING, "could not query the local server as superuser \"%s\": %s",
                         h->config->user, why);
    }

    PQclear(id);
    PQclear(r);
    return f->local.known;
}

/* Tells whether the source has raised a limit such as max_connections above ours, which pauses replay until a restart.
 * The restart takes the new value from the control file. */
static bool lacks_limits(struct follower *f)
{
    const struct follower_position *p = &f->local;
    struct pg_control needed;
    if (hand_ms_since(f->limits_checked) < PROBE_MS)
        return false;
    f->limits_checked = fence_now();
    return pg_process_control(f->h, &needed, NULL) &&
           (p->connections < needed.max_connections || p->worker_processes < needed.max_worker_processes ||
            p->wal_senders < needed.max_wal_senders || p->prepared < needed.max_prepared ||
            p->locks < needed.max_locks);
}

/* Discards the local copy if streaming can never resume.  The caller must have just probed the source. */
static void examine_stall(struct follower *f)
{
    const struct follower_position *p = &f->local;
    if (p->paused || p->streaming || f->source.verdict != SOURCE_PRIMARY || find_problem(f))
        return;
    const struct data_cutover note = pg_record_get(f->h->config->state_dir).stranded;
    if (note.is_set)
        discard_copy(f,
                     f->source.timeline < note.parent ||
                         pg_source_has_diverged(f->h, &f->source, note.parent, note.fork),
                     "a cutover was interrupted after this server had left the source's timeline");
    else if (pg_source_has_diverged(f->h, &f->source, p->timeline, p->replayed))
        discard_copy(f, true, "the source lacks WAL that this server has replayed");
    else if (f->source.timeline >= p->timeline &&
             pg_source_lacks_wal(f->h, &f->source, p->timeline, p->replayed))
        discard_copy(f, false, "the source has removed WAL that this server needs");
}

static const char *describe_loss(struct follower *f)
{
    static struct pg_file_findings files;
    static char loss[PG_DETAIL_SIZE];
    struct text t = {loss, sizeof loss, 0};
    const char *names = pg_source_settings_compare(f->h, f->source.link, f->session);

    loss[0] = '\0';
    if (pg_file_findings_find_unlogged(f->h, &files))
        text_put(&t, "the source has unlogged tables, which a cutover empties%s", *names ? "; " : "");
    if (*names)
        text_put(&t, "these settings differ from the source's: %s", names);
    return loss;
}

static void report_position(struct follower *f)
{
    const char *bar = pg_cutover_find_bar(f), *doubt = pg_cutover_find_doubt(f);
    const struct follower_position *p = &f->local;

    f->report.lag_bytes = f->source.flushed > p->replayed ? f->source.flushed - p->replayed : 0;
    bool follows_archive = !f->h->config->follow_from[0];
    if (follows_archive && bar)
        report_state(f, FOLLOW_ARCHIVE, "%s", bar);
    else if (follows_archive)
        report_state(f, FOLLOW_ARCHIVE, "%s%s", *p->replayed_at ? "last transaction at " : "",
                     p->replayed_at);
    else if (!doubt)
        report_state(f, FOLLOW_COMPLETE, "%s", bar ? bar : "");
    else if (f->source.verdict != SOURCE_PRIMARY)
        report_state(f, FOLLOW_UNPROVEN, "%s", bar ? bar : doubt);
    else if (find_problem(f))
        report_state(f, FOLLOW_WAITING, "not streaming from %s: %s", f->source.name, find_problem(f));
    else if (p->streaming)
        report_state(f, FOLLOW_STREAMING, "%s", bar ? bar : describe_loss(f));
    else if (p->paused)
        report_state(f, FOLLOW_WAITING, "%s", bar);
    else
        report_state(f, FOLLOW_WAITING, "not streaming from %s; see the PostgreSQL log if this persists",
                     f->source.name);
}

static void refuse_order(struct follower *f, const char *reason)
{
    f->promoting = false;
    f->report.refused = f->order;
    snprintf(f->report.refusal, sizeof f->report.refusal, "%s", reason);
    hand_edit(f->h);
    f->h->sample.following = f->report;
    hand_post(f->h);
}

static void follow_source(struct follower *f)
{
    struct hand *h = f->h;
    bool ordered = h->goal.cutover != 0 && h->goal.cutover != f->order;
    bool probed = probe_source(f, ordered);

    if (ordered) {
        f->order = h->goal.cutover;
        const char *refusal = pg_cutover_begin(f);
        if (refusal)
            refuse_order(f, refusal);
        return;
    }

    if (!h->config->follow_from[0] || (probed && f->source.system_id != 0))
        update_settings(f);
    if (!f->local.known)
        return;

    report_position(f);
    if (pg_applies_settings(PG_BUSY, f->report.state))
        pg_source_settings_watch(h, f->session);
    if (f->local.streaming)
        pg_dir_tidy(h);

    /* Replay may stand still for a reason that only a restart or a new copy removes. */
    if (f->local.paused && lacks_limits(f))
        pg_process_kill(h, KILL_MS);
    else if (probed && hand_ms_since(f->moved) >= STALLED_MS)
        examine_stall(f);
}

/* ---- leaving the source and joining the cluster ---- */

/* Makes this server an ordinary member of the cluster.  Returns false if a state file cannot be written. */
static bool finish_following(struct follower *f, bool promoted)
{
    struct hand *h = f->h;

    struct data_record r = pg_record_get(h->config->state_dir);
    r.has_followed = true;
    r.owes_roles = r.owes_roles || promoted;
    r.is_created = r.is_created || promoted;
    if (!pg_record_write(h->config->state_dir, &r)) {
        report_state(f, FOLLOW_WAITING, "could not write to state_dir; check its free space and permissions");
        return false;
    }

    unlink(hand_data_file(h, PG_RESTORE_STANDBY_MARK).path);
    f->report.cut_over = promoted && r.cutover.is_set;
    f->report.proven = f->report.cut_over && r.cutover.is_proven;
    report_state(f, FOLLOW_NONE, "%s", "");

    f->active = false;
    close_session(f);
    pg_source_disconnect(&f->source);

    if (h->conf_known) {
        struct pg_config_state s = h->conf;
        s.sealed = s.plain = false;
        s.last_lines = NULL;
        if (h->postmaster)
            pg_process_reconfigure(h, &s, NULL);
    }

    h->started_primary = promoted && h->postmaster;
    if (h->postmaster)
        hand_phase(h, PG_STARTING);
    else
        pg_process_look(h);
    return true;
}

/* Handles a server that has left recovery.  It must be cloned again unless our cutover promoted it. */
static void judge_promotion(struct follower *f)
{
    if (pg_record_get(f->h->config->state_dir).cutover.is_set)
        finish_following(f, true);
    else
        discard_copy(f, true, "this server was promoted outside pgmesh");
}

/* Streams from the cluster's first primary until we reach its timeline or replay stalls, as it does if we have replayed
 * past that timeline's start.  Commits do not wait for us, because our application_name has directory id 0. */
static void join_cluster(struct follower *f)
{
    struct hand *h = f->h;
    struct pg_config_state s = {
        .nobody = true, .reads_archive = true, .upstream = hand_member(h, h->goal.upstream)};
    uint32_t first = h->goal.lineage.timelines[0];
    if (instant_is_never(f->joining_since))
        f->joining_since = fence_now();
    if (s.upstream && (!h->conf_known || h->conf.upstream != s.upstream))
        pg_process_reconfigure(h, &s, NULL);
    report_state(f, FOLLOW_JOINING, "%s", "");
    lsn_t fork = wal_reader_find_fork(h->config->data_dir, first);
    bool arrived = f->local.known && f->local.timeline >= first;
    bool stalled = hand_ms_since(f->moved) > STALLED_MS && fork != 0 && f->local.replayed > fork;
    if (arrived || stalled ||
        (hand_ms_since(f->moved) > JOIN_MS && hand_ms_since(f->joining_since) > JOIN_MS))
        finish_following(f, false);
}

static void stop_standby(struct follower *f)
{
    struct hand *h = f->h;
    struct pollfd ended = {.fd = h->postmaster_fd, .events = POLLIN};
    close_session(f);
    pg_source_disconnect(&f->source);
    if (h->goal.kind == GOAL_SHUTDOWN && kill(h->postmaster, SIGINT) == 0)
        poll(&ended, 1, STOP_MS);
    pg_process_kill(h, KILL_MS);
}

static void handle_stopped(struct follower *f, bool decided)
{
    struct hand *h = f->h;
    struct pg_control control;
    char cause[PG_DETAIL_SIZE / 2];
    close_session(f);

    if (!pg_data_finish_install(h)) {
        report_state(f, FOLLOW_WAITING, "could not move the copy into place; check the volume and state_dir");
        return;
    }

    /* The server may have completed a promotion before it stopped. */
    bool ours = f->copy == COPY_NOT_NEEDED && pg_process_has_file(h, PG_RESTORE_STANDBY_MARK);
    if (ours && !pg_process_has_signal_file(h) && pg_process_control(h, &control, NULL) && !control.standby) {
        judge_promotion(f);
        return;
    }

    /* A cutover is refused rather than kept for later, because the source may be running again by then. */
    if (h->goal.cutover != 0 && (h->goal.cutover != f->order || f->promoting)) {
        f->order = h->goal.cutover;
        refuse_order(f, "PostgreSQL is not running on this member");
    }
    f->promoting = false;

    if (h->start_failed && ours) {
        pg_log_read_cause(h, cause, sizeof cause);
        report_state(f, FOLLOW_WAITING, "PostgreSQL does not start: %s",
                     *cause ? cause : "see the PostgreSQL log");
    }

    if (decided && (!ours || h->start_failed))
        finish_following(f, false);
    else if (!instant_due_any(fence_now(), f->retry_at))
        return;
    else if (ours)
        start_standby(f);
    else if (h->goal.may_follow)
        copy_source(f);
}

void pg_follow_resume(struct hand *h)
{
    struct follower *f = &follower;
    *f = (struct follower){.h = h, .joining_since = instant_never()};
    f->probed = f->moved = f->limits_checked = f->retry_at = fence_now();
    f->active =
        h->config->bootstrap == CONFIG_BOOTSTRAP_FOLLOW && !pg_record_get(h->config->state_dir).has_followed;
    if (f->active)
        report_state(f, FOLLOW_WAITING, "waiting for the cluster to start");
    if (!f->active || !pg_process_has_file(h, PG_RESTORE_STANDBY_MARK))
        return;
    f->patroni = pg_process_has_file(h, "patroni.dynamic.json");
    bool requested = pg_process_has_file(h, "promote") || !pg_process_has_signal_file(h);
    if (!requested) /* An earlier agent may have died just before it requested the promotion. */
        pg_cutover_abandon(h);
    f->promoting = h->postmaster && requested && pg_record_get(h->config->state_dir).cutover.is_set;
    hand_phase(h, PG_BUSY);
}

bool pg_follow_step(struct hand *h)
{
    struct follower *f = &follower;
    if (!f->active)
        return false;

    bool decided = h->goal.system_id != 0, stops = h->goal.kind == GOAL_DOWN || h->goal.kind == GOAL_SHUTDOWN;
    bool waits = h->goal.kind == GOAL_KEEP || h->goal.kind == GOAL_INIT;
    if (stops && h->postmaster) {
        stop_standby(f);
        return true;
    }
    if (stops && hand_phase_now(h) == PG_BUSY)
        pg_process_look(h);
    if (stops)
        return false;

    if (decided && !waits) { /* The cluster has accepted our data, or an operator requested a clone. */
        if (finish_following(f, false))
            return true;
    } else if (h->postmaster && !pg_process_has_file(h, PG_RESTORE_STANDBY_MARK)) {
        finish_following(f, false); /* The state files were lost after the cutover. */
    } else if (!h->postmaster) {
        handle_stopped(f, decided);
    } else if (read_position(f) && !f->local.in_recovery) {
        judge_promotion(f);
    } else if (decided) {
        join_cluster(f);
    } else if (!f->promoting) {
        follow_source(f);
    }

    if (f->active && hand_phase_now(h) != PG_BUSY && pg_process_has_file(h, PG_RESTORE_STANDBY_MARK))
        hand_phase(h, PG_BUSY);
    if (f->active)
        hand_wait(h, h->postmaster_fd, POLLIN, f->promoting ? QUICK_MS : TICK_MS);
    return true;
}
