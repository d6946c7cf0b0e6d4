#include "node/pg/clone/pg_rewind.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/archive/pg_archive_keep.h"
#include "node/pg/archive/pg_archive_timeline.h"
#include "node/pg/clone/pg_clone.h"
#include "node/pg/clone/pg_clone_old.h"
#include "node/pg/clone/pg_clone_check.h"
#include "node/pg/clone/pg_wal_carry.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/wal/pg_diverged.h"
#include "node/pg/datadir/pg_host_only.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/datadir/pg_separate.h"
#include "node/pg/wal/pg_wal_end.h"
#include "node/pg/wal/pg_wal_trust.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/connect/pg_tls.h"
#include "node/pg/state/pg_network.h"
#include "node/pg/state/pg_recall.h"
#include "node/pg/state/pg_record.h"

enum {
    SOURCE_MS = 3000,
    /* The source may have to write all of its shared buffers. */
    CHECKPOINT_MS = 120000,
    /* Together, these let a switchover of the source finish before we fall back on a clone. */
    AGAIN_MS = 1000,
    TRIES = 8,
    ORDER_MS = 250, /* how long we wait for the consensus core to request a rewind */
    /* Each segment that is held takes a file descriptor. */
    HELD_MAX = 512,
    MARGIN_MB =
        512 /* A clone replaces a rewind only if it saves copying this much, as it needs more disk space. */
};

/* Only the worker thread uses these. */
static struct pg_run program;
static struct {
    struct pg_control control;
    struct pg_fork fork;
    uint64_t lost; /* The size of the saved WAL past the fork. */
    char *listing; /* the primary's pg_wal, or NULL */
} examined;

/* ---- before the server is started ---- */

static bool wait_ms(struct hand *h, int ms)
{
    for (instant began = fence_now(); hand_ms_since(began) < ms;)
        if (!hand_wait(h, -1, 0, (int)(ms - hand_ms_since(began))))
            return false;
    return true;
}

/* Returns the end of the last intact record, or 0 if there is none on the timeline of pg_control. */
static lsn_t find_wal_end(struct hand *h, const struct pg_sample *s)
{
    struct wal_header header;
    struct wal_reader *r = wal_reader_open(h->config->data_dir, s->timeline);
    if (!r)
        return 0;
    lsn_t last = wal_end_find_last_record(r, s->lsn, UINT64_MAX), end = 0;
    if (last != 0) {
        wal_reader_copy(r, last, &header, sizeof header);
        end = wal_reader_find_end(r, last, &header);
    }
    bool known = !r->failed && wal_reader_find_timeline(r, UINT64_MAX) == s->timeline;
    wal_reader_close(r);
    return known ? end : 0;
}

/* Saves the end of the WAL in state_dir.  Otherwise a restarted agent would report only the last checkpoint, and the
 * consensus core would turn the requested rewind into a clone. */
static bool record_wal_end(struct hand *h, const struct pg_sample *s, lsn_t end)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    r.wal_end = (struct data_wal_end){s->system_id, s->timeline, s->lsn, end};
    return pg_recall_store(h, &r);
}

bool pg_rewind_await_order(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    bool was_replaced = h->content.wrote_timeline == s.timeline && s.timeline < h->goal.timeline;
    bool awaits_seal = h->goal.kind == GOAL_SEAL && !s.sealed;
    if (!awaits_seal || !was_replaced || s.clean || h->start_failed)
        return false;
    lsn_t end = find_wal_end(h, &s);
    if (end <= s.lsn || !record_wal_end(h, &s, end))
        return false;
    hand_edit(h);
    /* Report the end of the WAL as the replay position too, because the consensus core uses that position for a delayed
     * standby.  This server was a primary, so it has applied all its WAL. */
    h->sample.lsn = h->sample.replay_lsn = end;
    hand_post(h);
    return !wait_ms(h, ORDER_MS);
}

/* ---- the source ---- */

struct source {
    uint32_t checkpointed; /* the timeline of its last checkpoint */
    uint64_t wal_bytes;    /* the size of its pg_wal */
};

/* Returns false unless the source answers and is a primary. */
static bool ask_source(struct hand *h, const struct hand_member *from, struct source *out, char *why,
                       size_t size)
{
    static const char sql[] =
        "SELECT pg_is_in_recovery() AS recovery, timeline_id, (SELECT sum((pg_stat_file('pg_wal/' || f, true)).size)"
        " FROM pg_ls_dir('pg_wal') f) AS wal_bytes FROM pg_control_checkpoint()";
    PGconn *c = pg_conn_open(h, PG_CONN_REWIND, from, SOURCE_MS, true, NULL, why, size);
    if (!c)
        return false;
    PGresult *r = pg_conn_query(h, c, sql, CHECKPOINT_MS, true);
    snprintf(why, size, "the server did not answer a query");
    bool answered = pg_conn_result(h, r, why, size) == PG_CONN_OK, standby = pg_conn_bool(r, 0, "recovery");
    *out = (struct source){(uint32_t)pg_conn_number(r, 0, "timeline_id"), pg_conn_number(r, 0, "wal_bytes")};
    if (standby)
        snprintf(why, size, "that server is not a primary");
    PQclear(r);
    PQfinish(c);
    return answered && !standby;
}

/* Runs a CHECKPOINT on the source, so that pg_rewind finds the current timeline in its pg_control. */
static bool checkpoint_source(struct hand *h, const struct hand_member *from, char *why, size_t size)
{
    hand_progress(h, PG_GOAL_RUNNING, "waiting to rewind from %s: it is writing a checkpoint", from->name);
    PGconn *c = pg_conn_open(h, PG_CONN_REWIND, from, SOURCE_MS, true, NULL, why, size);
    bool done = c && pg_conn_command(h, c, "CHECKPOINT", CHECKPOINT_MS, true);
    if (c && !done)
        snprintf(why, size, "CHECKPOINT failed");
    PQfinish(c);
    return done;
}

/* ---- rewind or clone ---- */

/* Estimates the cost of a rewind, as the size in MB of a clone that takes equally long.  pg_rewind copies the source's
 * whole pg_wal, and each block that has changed since the last common checkpoint; those blocks are about as large as
 * their images in the WAL.  It takes 1.5 times as long per byte as pg_basebackup.  The WAL since that checkpoint is
 * replayed after the rewind, and also before it unless the server was stopped cleanly. */
static uint64_t estimate_rewind_mb(const struct source *s, const struct pg_control *control,
                                   const struct pg_fork *fork)
{
    uint64_t since_checkpoint = fork->at > control->redo ? fork->at - control->redo : 0;
    uint64_t copied = s->wal_bytes + since_checkpoint, replayed = since_checkpoint * (control->clean ? 1 : 2);
    return (copied + copied / 2 + replayed) >> 20;
}

/* Tells whether a clone would be much faster than the rewind.  Returns false if the clone's speed is unknown, because
 * it is throttled or made by copy_command. */
static bool is_clone_faster(struct hand *h, const struct hand_member *from, uint64_t rewind_mb, char *why,
                            size_t size)
{
    static struct pg_source source; /* used only by the worker thread */
    bool is_cost_unknown = h->config->copy_rate || h->config->copy_command[0];
    if (rewind_mb <= MARGIN_MB || is_cost_unknown || !pg_clone_check_ask(h, from, NULL, &source, why, size) ||
        source.is_size_unknown)
        return false;
    uint64_t bytes = source.bytes;
    for (int i = 0; i < source.n_spaces; i++)
        bytes += source.space_bytes[i];
    snprintf(why, size,
             "the data has %" PRIu64 " MB, and a rewind would take as long as copying %" PRIu64 " MB",
             bytes >> 20, rewind_mb);
    return (bytes >> 20) + MARGIN_MB < rewind_mb;
}

/* Tells whether pg_rewind would fail on one of the source's files, and leave the directory torn.  It fetches none unless
 * our data have passed the fork.  Crash recovery always takes them there, because it ends with a checkpoint. */
static bool is_source_unreadable(struct hand *h, const struct hand_member *from, char *why, size_t size)
{
    const struct pg_control *control = &examined.control;
    const struct pg_fork *fork = &examined.fork;
    bool has_passed_fork = !control->clean || control->checkpoint >= fork->at || control->lsn > fork->at;

    return !fork->same_timeline && has_passed_fork && !pg_clone_check_reads(h, from, true, why, size);
}

/* ---- the WAL that is replayed after a rewind ---- */

/* The WAL segments from our last redo point up to the fork, which we keep open during pg_rewind to copy them back
 * afterwards.  pg_rewind removes segments that the source no longer has, although recovery must begin in them. */
struct held_wal {
    int n;
    struct {
        int fd;
        struct wal_file file;
    } segments[HELD_MAX];
};

static void hold_wal(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                     struct held_wal *held)
{
    long spare = sysconf(_SC_OPEN_MAX) / 2;
    struct wal_reader *r = wal_reader_open(h->config->data_dir, fork->timeline);
    held->n = 0;
    if (!r)
        return;
    for (lsn_t end = control->redo - control->redo % r->segment_bytes + r->segment_bytes;
         end <= fork->at && held->n < HELD_MAX && held->n < spare; end += r->segment_bytes) {
        struct wal_file *file = &held->segments[held->n].file;
        *file = wal_reader_find_file(r, end - 1);
        int fd = openat(r->dir, file->name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
        if (fd >= 0)
            held->segments[held->n++].fd = fd;
    }
    wal_reader_close(r);
}

/* Copies a segment that we kept open back into pg_wal.  If that fails, recovery has to use restore_command. */
static void put_back_segment(struct hand *h, int from, const char *name)
{
    const struct hand_file file = hand_data_file(h, "pg_wal/%s", name);
    hand_files_as_postgres(h, true);
    int to = open(file.path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool copied = to >= 0 && file_tree_copy_file(from, to);
    if (to >= 0 && (close(to) != 0 || !copied))
        unlink(file.path);
    hand_files_as_postgres(h, false);
}

static void release_wal(struct hand *h, const struct held_wal *held, bool rewound)
{
    for (int i = 0; i < held->n; i++) {
        if (rewound)
            put_back_segment(h, held->segments[i].fd, held->segments[i].file.name);
        close(held->segments[i].fd);
    }
}

/* ---- the rewind ---- */

static int show_progress(struct hand *h, const char *line)
{
    const char *name = pg_clone_source(h)->name, *percent = strchr(line, '(');
    if (strstr(line, "crash recovery"))
        hand_progress(h, PG_GOAL_RUNNING, "rewinding from %s: crash recovery", name);
    else if (strstr(line, "pg_rewind: reading"))
        hand_progress(h, PG_GOAL_RUNNING, "rewinding from %s: finding the changed blocks", name);
    else if (percent && strstr(percent, "%) copied"))
        hand_progress(h, PG_GOAL_RUNNING, "rewinding from %s: %ld %% copied", name,
                      strtol(percent + 1, NULL, 10));
    return 0;
}

static int run_rewind(struct hand *h, const struct hand_member *from)
{
    char source[3 * FILE_PATH_SIZE + 512];
    struct text info = {source, sizeof source, 0};
    struct pg_tls to;
    const struct address *at = pg_network_address(h, from);

    /* Give pg_rewind our configuration file.  It begins with crash recovery, which under PostgreSQL's default
     * settings would remove WAL that the rewind needs. */
    const struct hand_file conf = hand_data_file(h, "pgmesh.conf");
    /* Crash recovery would refuse to run if another process now has the PID of the dead postmaster. */
    if (!pg_process_server(h))
        unlink(hand_data_file(h, "postmaster.pid").path);

    text_put(&info, "port=%u user=pgmesh_rewind dbname=postgres application_name=pgmesh connect_timeout=5",
             at->port);
    pg_tls_to(&to, h->config, from->name, at->host, hand_member_dial(from, at->host));
    pg_tls_put(&info, &to);

    program = (struct pg_run){.program = "pg_rewind",
                              .in_fence = true,
                              .progress = show_progress,
                              .args = {"--target-pgdata", h->config->data_dir, "--source-server", source,
                                       "--config-file", conf.path, "--no-sync", "--progress", NULL}};
    int status = pg_run(h, &program);
    pg_clone_take_back_passwords(h);
    return status;
}

/* Tells whether pg_rewind may have changed the data directory.  With --progress it prints "need to copy" just
 * before its first write.  Long output counts too, because its beginning may have been dropped from the buffer. */
static bool has_written(void)
{
    return strstr(program.output, "need to copy") || strstr(program.output, " copied") ||
           program.n_output >= PG_RUN_KEEP / 2;
}

static bool lost_source(void)
{
    return strstr(program.output, "connection to server") || strstr(program.output, "no connection to") ||
           pg_clone_backoff_classify(program.output) == PG_FAILED_LINK;
}

static struct data_saved_wal describe_saved(const struct pg_control *control)
{
    const struct pg_fork *fork = &examined.fork;
    return fork->same_timeline ? (struct data_saved_wal){0}
                               : (struct data_saved_wal){fork->timeline, fork->at, control->lsn};
}

/* Undoes our preparations after pg_rewind has failed without writing anything. */
static bool undo_preparations(struct hand *h, struct data_run *run)
{
    struct pg_control control;
    if (!pg_local_files_restore(h, h->config->data_dir) || !pg_process_signal_file(h, true, NULL) ||
        !pg_process_control(h, &control, NULL))
        return false;
    run->facts.saved = describe_saved(&control);
    return true;
}

/* Waits before the rewind is tried again, and fails only after TRIES attempts.  A failure leads to a full clone,
 * which would be wasted if the source is merely being replaced in a switchover. */
enum pg_outcome pg_rewind_await_source(struct hand *h, const char *why)
{
    const struct hand_member *from = pg_clone_source(h);
    static dir_id tried_for; /* used only by the worker thread */
    static int tries;
    tries = tried_for == h->goal.dir ? tries + 1 : 1;
    tried_for = h->goal.dir;
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    if (tries > TRIES)
        return hand_fail(h, "%s: %s", from->name, why);
    hand_progress(h, PG_GOAL_RUNNING, "waiting to rewind from %s: %s", from->name, why);
    wait_ms(h, AGAIN_MS);
    return OUTCOME_AGAIN;
}

static enum data_result postpone(struct data_run *run, const char *why)
{
    snprintf(run->why, sizeof run->why, "%s", why);
    return RESULT_LATER;
}

enum data_result pg_rewind_examine(struct hand *h, struct data_run *run)
{
    static dir_id clone_tried_for; /* used only by the worker thread */
    struct pg_control *control = &examined.control;
    struct pg_fork *fork = &examined.fork;
    struct pg_evidence *e = &run->facts.evidence;
    struct source source;
    char text[PG_DETAIL_SIZE / 2] = "";
    const struct hand_member *from = pg_clone_source(h);

    if (!pg_process_control(h, control, NULL) || control->segment_bytes == 0)
        return pg_data_fail(run, "pg_control cannot be read");
    if (!control->rewindable)
        return pg_data_fail(run, "wal_log_hints and data checksums were both off");
    if (!ask_source(h, from, &source, text, sizeof text) ||
        !pg_diverged_fork(h, from, control, fork, text, sizeof text))
        return postpone(run, text);

    /* pg_rewind assumes that both servers have the same WAL before the fork, so verify that first. */
    *e = (struct pg_evidence){
        .holding = fork->same_cluster ? HOLDING_OURS : HOLDING_FOREIGN,
        .base = pg_clone_old_compare(h, from, control, fork->at ? fork->at : UINT64_MAX, SOURCE_MS),
        .chain = fork->same_timeline ? CHAIN_EMPTY : CHAIN_UNKNOWN};
    if (e->base == BASE_UNKNOWN)
        return postpone(run, "the server did not send its WAL for comparison");
    if (e->base == BASE_DIFFERS)
        return RESULT_DONE;

    free(examined.listing);
    examined.listing = pg_archive_keep_list_primary(h, from, true);
    if (!examined.listing && pg_archive_waits(h))
        return postpone(run, "the server did not say which unarchived WAL it has");

    /* A clone may succeed where the rewind cannot, as it copies fewer files, and perhaps from a standby.  For its speed
     * alone it is preferred only once, so that the rewind is still tried if the clone fails. */
    run->is_source_unreadable = is_source_unreadable(h, from, run->why, sizeof run->why);
    bool clones = run->is_source_unreadable;
    if (!clones && !fork->same_timeline && clone_tried_for != h->goal.dir)
        clones =
            is_clone_faster(h, from, estimate_rewind_mb(&source, control, fork), run->why, sizeof run->why);
    if (!clones && source.checkpointed != fork->theirs && !checkpoint_source(h, from, text, sizeof text))
        return postpone(run, text);

    hand_phase(h, PG_BUSY);
    hand_progress(h, PG_GOAL_RUNNING, "rewinding from %s", from->name);
    examined.lost = fork->same_timeline ? UINT64_MAX : pg_diverged_save(h, control, fork, e);
    run->facts.saved = describe_saved(control);
    run->facts.prefers_clone = clones && !pg_evidence_find_objection(e) && !atomic_load(&h->interrupt);
    if (run->facts.prefers_clone)
        clone_tried_for = h->goal.dir;
    return RESULT_DONE;
}

enum data_result pg_rewind_prepare(struct hand *h, struct data_run *run)
{
    struct problem why = {0};
    /* Crash recovery ends with a checkpoint, which must not remove the WAL that pg_rewind reads next. */
    struct pg_config_state s = {.nobody = true, .dir = h->goal.dir, .last_lines = "wal_keep_size = 1TB\n"};
    run->facts.evidence.is_fixed = run->facts.is_fixed;
    bool has_logs = pg_clone_old_save_examined(h, &examined.control, &examined.fork, examined.listing);
    if (!pg_local_files_save(h))
        return pg_data_fail(run, "could not save this host's configuration files: %s", strerror(errno));
    run->facts.evidence.has_unsaved = !pg_local_files_save_rest(h, NULL) || !has_logs;
    if (pg_evidence_find_objection(&run->facts.evidence))
        return RESULT_DONE; /* The planner clones instead, and keeps the directory. */
    if (!pg_wal_trust_forget_role(h))
        return pg_data_fail(run, "could not prepare the rewind: %s", strerror(errno));
    bool prepared = pg_config_write_all(h, &s, &why);
    hand_edit(h);
    h->conf.last_lines = NULL;
    pthread_mutex_unlock(&h->lock);
    return prepared ? RESULT_DONE : pg_data_fail(run, "could not prepare the rewind: %s", why.fact);
}

static enum data_result finish_rewind(struct hand *h, struct data_run *run, const struct hand_member *from)
{
    if (strstr(program.output, "no rewind required") && examined.lost != 0) {
        pg_data_fail(run, "pg_rewind did not detect that the WAL has diverged");
        log_event(LOG_LEVEL_WARNING, "rewind_refused", "%s; taking a base backup instead", run->why);
        return RESULT_FAILED;
    }
    if (!pg_local_files_restore(h, h->config->data_dir))
        return pg_data_fail(run, "could not restore this host's configuration files: %s", strerror(errno));
    if (!strstr(program.output, "no rewind required"))
        pg_host_only_drop_copied_logs(h->config->data_dir);
    pg_archive_duplicate_restore(h);
    if (!pg_archive_timeline_set_aside_segments(h))
        return pg_data_fail(run, "the WAL of an abandoned timeline could not be set aside");
    h->stillborn = 0; /* Earlier failures to start say nothing about these data. */
    log_event(LOG_LEVEL_INFO, "rewound", "rewound the data directory from %s", from->name);
    hand_progress(h, PG_GOAL_RUNNING, "rewound from %s: replaying WAL", from->name);
    return RESULT_DONE;
}

enum data_result pg_rewind_run(struct hand *h, struct data_run *run)
{
    static struct held_wal held; /* used only by the worker thread */
    struct problem why = {0};
    const struct hand_member *from = pg_clone_source(h);

    if (!pg_separate_locations(h, &why)) {
        log_event(LOG_LEVEL_WARNING, "rewind_failed", "%s; taking a base backup instead", why.fact);
        return pg_data_fail(run, "%s", why.fact);
    }

    if (!pg_process_signal_file(h, false, &why) || !pg_clone_lend_passwords(h)) {
        pg_data_fail(run, "could not prepare the rewind: %s", why.fact[0] ? why.fact : strerror(errno));
        return RESULT_LATER;
    }

    /* pg_rewind replaces pg_wal with the source's, so hold on to what must survive that. */
    pg_local_files_make_plain(h);
    pg_archive_duplicate_save(h);
    hold_wal(h, &examined.control, &examined.fork, &held);
    pg_wal_carry_hold(h, examined.listing);
    int status = run_rewind(h, from);
    release_wal(h, &held, status == 0);
    pg_wal_carry_put_back(h);

    if (status == 0)
        return finish_rewind(h, run, from);

    /* A directory that pg_rewind has not changed can still be rewound later. */
    bool untouched = !has_written() && undo_preparations(h, run);
    if (untouched && (program.interrupted || lost_source()))
        return postpone(run, pg_run_first_error(&program));
    pg_data_fail(run, "pg_rewind: %s", pg_run_first_error(&program));
    if (!program.interrupted)
        log_event(LOG_LEVEL_WARNING, "rewind_failed", "%s; taking a base backup instead", run->why);
    return untouched ? RESULT_UNTOUCHED : RESULT_FAILED;
}

static bool is_label_of_rewind(struct hand *h, const char *name)
{
    char *label = pg_config_read_file(h, name, NULL);
    bool is_of_rewind = label && strstr(label, "BACKUP METHOD: pg_rewind");

    free(label);
    return is_of_rewind;
}

/* A restarted agent calls an unfinished rewind a clone, and a failover can make it any other goal.  The label that pg_rewind
 * wrote then shows it, which PostgreSQL renames once it has read the checkpoint. */
bool pg_rewind_is_unproven(struct hand *h)
{
    if (pg_process_has_file(h, "backup_label"))
        return is_label_of_rewind(h, "backup_label");
    return h->goal.kind == GOAL_REWIND ||
           (h->goal.kind == GOAL_CLONE && is_label_of_rewind(h, "backup_label.old"));
}

void pg_rewind_abandon(struct hand *h)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    r.id = 0;
    r.is_torn = true;
    if (!pg_recall_store(h, &r))
        return; /* The server is started again, and is found stalled again. */
    h->stillborn = 0;
    pg_recall_record(h, &r);

    /* The clone will have this ID without its stamp.  It would count as rolled back, and be cloned once more. */
    if (!pg_process_note(h, "stamp", NULL))
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "could not remove \"%s/hand.stamp\": %s",
                  h->config->state_dir, strerror(errno));
    pg_process_look(h);
}
