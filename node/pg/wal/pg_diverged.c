#include "node/pg/wal/pg_diverged.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/wal/pg_wal_end.h"
#include "node/pg/wal/pg_wal_trust.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"

enum { SOURCE_MS = 3000, HEAD_SIZE = 160, HISTORY_BYTES = 256 * 1024 };

static struct pg_run run; /* used only by the worker */

/* ---- where the timeline histories diverge ---- */

/* Finds the timeline of the newest segment.  pg_control names an older one if a standby was stopped before
 * it flushed anything of the new timeline. */
static bool find_newest_timeline(struct hand *h, const struct pg_control *control, uint32_t *newest)
{
    struct wal_file file;
    struct listing wal = listing_open(h->config->data_dir, "pg_wal");

    *newest = control->timeline;
    for (const char *name; (name = listing_next(&wal));)
        if (wal_file_parse_start(&file, name) && !file.history && file.timeline > *newest)
            *newest = file.timeline;
    return listing_close(&wal);
}

/* Finds the newest timeline that both servers were on, and the position at which the first of them left it.
 * `our_history` is the history file of out->timeline, and `their_history` is that of timeline `theirs`. */
static void find_fork(struct pg_fork *out, const char *our_history, uint32_t theirs,
                      const char *their_history)
{
    out->began = 0;
    for (uint32_t t = out->timeline; t > 0; t--) {
        lsn_t we = t == out->timeline ? UINT64_MAX : wal_history_find_fork(our_history, t);
        lsn_t they = t == theirs ? UINT64_MAX : wal_history_find_fork(their_history, t);
        if (we && we != UINT64_MAX && !out->began)
            out->began = we;
        if (!we || !they)
            continue;
        out->ancestor = t;
        out->at = we < they ? we : they;
        return;
    }
}

/* Returns false if the source does not answer, which must not pass for an empty history. */
static bool compare_histories(struct hand *h, PGconn *source, uint32_t theirs, struct pg_fork *out)
{
    char sql[64], path[FILE_PATH_SIZE], *ours = calloc(1, HISTORY_BYTES + 1);
    /* A truncated history lacks the newest timelines and would mislead, so it is discarded. */
    if (ours && hand_path(path, h->config->data_dir, "pg_wal/%s", wal_file_history(out->timeline).name) &&
        file_tree_read_start(path, ours, HISTORY_BYTES + 1) == HISTORY_BYTES)
        ours[0] = '\0';
    snprintf(sql, sizeof sql, "TIMELINE_HISTORY %u", theirs);
    PGresult *r = pg_conn_query(h, source, sql, SOURCE_MS, true);
    find_fork(out, ours ? ours : "", theirs, pg_conn_text(r, 0, "content"));
    bool answered = r != NULL && PQstatus(source) == CONNECTION_OK;
    PQclear(r);
    free(ours);
    return answered;
}

bool pg_diverged_fork(struct hand *h, const struct hand_member *source, const struct pg_control *control,
                      struct pg_fork *out, char *why, size_t why_size)
{
    *out = (struct pg_fork){0};
    if (!find_newest_timeline(h, control, &out->timeline)) {
        snprintf(why, why_size, "could not read this server's directory \"pg_wal\": %s", strerror(errno));
        return false;
    }

    PGconn *c = pg_conn_open(h, PG_CONN_UPSTREAM, source, SOURCE_MS, true, NULL, why, why_size);
    if (!c)
        return false;
    PGresult *id = pg_conn_query(h, c, "IDENTIFY_SYSTEM", SOURCE_MS, true);
    bool known = PQresultStatus(id) == PGRES_TUPLES_OK;
    uint32_t theirs = (uint32_t)pg_conn_number(id, 0, "timeline");
    out->same_cluster = known && pg_conn_number(id, 0, "systemid") == control->system_id;
    out->theirs = theirs;
    out->same_timeline = known && theirs == out->timeline;
    PQclear(id);
    if (out->same_cluster && !out->same_timeline)
        known = compare_histories(h, c, theirs, out);
    if (!known)
        snprintf(why, why_size, "the server did not report its timeline and history");
    PQfinish(c);
    return known;
}

/* ---- where our WAL ends -------------------------------------------------------------------------------- */

/* Runs pg_waldump from `start`, and returns its exit status.  Its output stays in `run`. */
static int run_waldump(struct hand *h, uint32_t timeline, lsn_t start, const char *option, bool steady)
{
    char from[32], number[16];
    const struct hand_file wal = hand_data_file(h, "pg_wal");
    snprintf(from, sizeof from, "%X/%X", LSN_ARGS(start));
    snprintf(number, sizeof number, "%u", timeline);
    run = (struct pg_run){.program = "pg_waldump",
                          .steady = steady,
                          .args = {"-p", wal.path, "-t", number, "-s", from, option, NULL}};
    return pg_run(h, &run);
}

bool pg_diverged_has_record(struct hand *h, uint32_t timeline, lsn_t at)
{
    return run_waldump(h, timeline, at, "-n1", true) != 1 ||
           !strstr(run.output, "could not find a valid record");
}

/* ---- how much was lost --------------------------------------------------------------------------------- */

enum {
    RM_LOGICAL_MESSAGE = 21,
    XACT_KIND = 0x70,
    XACT_COMMIT = 0x00,
    XACT_COMMIT_PREPARED = 0x30,
    PROBES = 8
};

struct lost_wal {
    uint32_t commits;
    /* Recent transaction ids of pgmesh's own test writes, which do not count as lost commits. */
    uint32_t probes[PROBES];
    unsigned n_probes;
};

static bool is_probe(struct wal_reader *r, lsn_t start, const struct wal_header *header)
{
    static const char prefix[] = "pgmesh";
    char record[128];
    if (header->rmid != RM_LOGICAL_MESSAGE || header->xid == 0 || header->length > sizeof record)
        return false;
    wal_reader_copy(r, start, record, header->length);
    return memmem(record, header->length, prefix, sizeof prefix) != NULL;
}

static void count_record(struct lost_wal *lost, struct wal_reader *r, lsn_t start)
{
    struct wal_header header;
    wal_reader_copy(r, start, &header, sizeof header);
    if (is_probe(r, start, &header))
        lost->probes[lost->n_probes++ % PROBES] = header.xid;
    unsigned kind = header.info & XACT_KIND;
    if (header.rmid != WAL_RM_XACT || (kind != XACT_COMMIT && kind != XACT_COMMIT_PREPARED))
        return;
    for (unsigned i = 0; i < PROBES && i < lost->n_probes; i++)
        if (lost->probes[i] == header.xid)
            return;
    lost->commits++;
}

/* Counts the commit records from `at` on, and returns the end of the last valid record. */
static lsn_t count_commits(struct hand *h, struct lost_wal *lost, struct wal_reader *r, lsn_t at)
{
    while (!atomic_load(&h->interrupt)) {
        lsn_t end = wal_reader_walk(r, at, at + 1);
        if (end <= at)
            break;
        count_record(lost, r, wal_reader_skip_header(r, at));
        at = end;
    }
    return at;
}

/* Tells whether the directory shows that more was written than the WAL up to `end`.  The control file, the last
 * known flush position and the later WAL files can each show that.  An unfinished clone or rewind has a position in its
 * control file that it has yet to reach. */
static bool has_more(struct hand *h, struct wal_reader *r, const struct pg_control *control,
                     uint32_t timeline, lsn_t end)
{
    struct wal_end found;
    bool lacks_checkpoint = !control->standby && end <= control->checkpoint;
    if ((lacks_checkpoint || end < control->lsn) && !control->in_backup)
        return true;
    if (!wal_end_is_reached(r, end, pg_wal_trust_recall_flushed(h, timeline)))
        return true;
    return !wal_end_find(r, end, 0, WAL_SEARCH_WRITER, &found) || found.complete > end;
}

enum pg_chain pg_diverged_read(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                               lsn_t *end)
{
    struct lost_wal lost = {0};
    struct wal_reader *r = fork->at ? wal_reader_open(h->config->data_dir, fork->timeline) : NULL;
    *end = fork->at;
    if (!r)
        return CHAIN_UNKNOWN;

    *end = count_commits(h, &lost, r, fork->at);
    bool is_broken = has_more(h, r, control, fork->timeline, *end);
    bool has_fork = *end > fork->at || wal_reader_has_segment(r, *end - 1);
    /* WAL that ends before the fork must at least include our last checkpoint, or its files were lost. */
    bool has_wal = has_fork || wal_reader_is_current(r, control->redo);
    bool is_known = has_wal && !r->failed && !atomic_load(&h->interrupt);
    wal_reader_close(r);

    if (!is_known)
        return CHAIN_UNKNOWN;
    if (is_broken)
        return CHAIN_BROKEN;

    if (has_fork) {
        hand_edit(h);
        h->sample.diverged_timeline = fork->timeline;
        h->sample.diverged_bytes = *end - fork->at;
        h->sample.diverged_commits = lost.commits;
        hand_post(h);
    }
    return *end > fork->at ? CHAIN_WHOLE : CHAIN_EMPTY;
}

/* ---- saving the diverged WAL --------------------------------------------------------------------------- */

static bool copy_file(const char *from, const char *to)
{
    int in = open(from, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int out = in >= 0 ? open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    bool ok = out >= 0 && file_tree_copy_file(in, out);
    file_close(in);
    return out >= 0 && close(out) == 0 && ok;
}

/* Copies the segments from `first` to `last`, of the timeline of `first` and later ones, and the history files that
 * lead to them.  Returns the number of segments, or -1 if a file could not be copied. */
static int copy_segments(struct hand *h, const char *to, struct wal_file first, struct wal_file last)
{
    char to_path[FILE_PATH_SIZE + 128];
    int copied = 0;

    struct listing files = listing_open_at(AT_FDCWD, hand_data_file(h, "pg_wal").path, 0);
    for (const char *name; copied >= 0 && (name = listing_next(&files));) {
        struct wal_file file;
        if (!wal_file_parse_start(&file, name) || file.timeline < first.timeline)
            continue;

        bool wanted = !file.history && file.place >= first.place && file.place <= last.place;
        bool is_history = file.history && strcmp(name, file.name) == 0 && file.timeline > first.timeline &&
                          file.timeline <= last.timeline;
        if (!wanted && !is_history)
            continue;
        snprintf(to_path, sizeof to_path, "%s/%.40s", to, name);
        copied = copy_file(hand_data_file(h, "pg_wal/%.40s", name).path, to_path) ? copied + wanted : -1;
    }
    return listing_close(&files) ? copied : -1;
}

/* Tells whether the files in `folder` hold every record from the fork to `end`. */
static bool holds_chain(const char *folder, const struct pg_fork *fork, lsn_t end)
{
    if (end == fork->at)
        return true;
    struct wal_reader *r = wal_reader_open_folder(folder, fork->timeline);
    bool holds = r && wal_reader_walk_from_redo(r, fork->at, end) == end && !r->failed;
    wal_reader_close(r);
    return holds;
}

/* Tells whether an earlier attempt has already saved the same WAL.  The first line of a summary identifies it. */
static bool kept_before(const char *base, const char *head, const struct pg_fork *fork, lsn_t end)
{
    char path[FILE_PATH_SIZE + 80], line[HEAD_SIZE];
    bool found = false;
    struct listing attempts = listing_open(base, "");
    for (const char *name; !found && (name = listing_next(&attempts));) {
        snprintf(path, sizeof path, "%s/%.40s/summary.txt", base, name);
        found = name[0] != '.' && file_tree_read_start(path, line, sizeof line) > 0 &&
                strncmp(line, head, strlen(head)) == 0;
        snprintf(path, sizeof path, "%s/%.40s", base, name);
        found = found && holds_chain(path, fork, end);
    }
    listing_abandon(&attempts); /* If one is missed, the WAL is merely saved again. */
    return found;
}

/* Creates the directory DATA.diverged/TIME, with a number appended if that name is taken. */
static bool make_folder(const char *base, char *folder, size_t size)
{
    char name[32];
    struct tm t;
    time_t now = time(NULL);
    gmtime_r(&now, &t);
    strftime(name, sizeof name, "%Y%m%dT%H%M%SZ", &t);
    if (mkdir(base, 0700) < 0 && errno != EEXIST)
        return false;
    snprintf(folder, size, "%s/%s", base, name);
    for (int i = 2; mkdir(folder, 0700) < 0; i++) {
        if (errno != EEXIST || i > 99) {
            folder[0] = '\0'; /* The caller must not remove a directory that we did not create. */
            return false;
        }
        snprintf(folder, size, "%s/%s-%d", base, name, i);
    }
    return true;
}

/* Writes the summary after the segments are flushed, so that its presence shows that the directory is
 * complete. */
static bool write_summary(const char *folder, const char *head, int segments)
{
    char path[FILE_PATH_SIZE + 80];
    snprintf(path, sizeof path, "%s/summary.txt", folder);
    if (!pg_dir_sync_file_system(folder))
        return false;
    FILE *f = fopen(path, "we");
    bool ok = f && fprintf(f, "%s%d segments kept\n\n%s\n", head, segments, run.output) > 0;
    if (f)
        ok = fclose(f) == 0 && ok;
    return ok && pg_dir_sync_file_system(folder);
}

/* Copies the WAL from the fork to `end` into DATA.diverged, and reads it back. */
static bool copy_chain(struct hand *h, const struct pg_fork *fork, lsn_t end, uint32_t segment_bytes)
{
    char folder[FILE_PATH_SIZE + 48] = "", base[FILE_PATH_SIZE + 16], head[HEAD_SIZE];

    snprintf(base, sizeof base, "%s.diverged", h->config->data_dir);
    snprintf(head, sizeof head, "timeline %u, left at %X/%X, ended at %X/%X: %" PRIu64 " bytes; ",
             fork->timeline, LSN_ARGS(fork->at), LSN_ARGS(end), end - fork->at);
    if (kept_before(base, head, fork, end))
        return true;

    /* The statistics are for the summary. */
    run_waldump(h, fork->timeline, fork->at > fork->began ? fork->at : fork->began, "--stats=record", false);

    const struct wal_file first = wal_file_at(fork->ancestor, fork->at, segment_bytes);
    const struct wal_file last = wal_file_at(fork->timeline, end, segment_bytes);
    int copied = make_folder(base, folder, sizeof folder) ? copy_segments(h, folder, first, last) : -1;
    bool is_incomplete = copied >= 0 && !holds_chain(folder, fork, end);
    if (copied < 0 || is_incomplete || !write_summary(folder, head, copied)) {
        log_event(LOG_LEVEL_WARNING, "diverged_not_kept",
                  "could not save the diverged WAL of timeline %u past %X/%X (%" PRIu64 " bytes) in %s: %s",
                  fork->timeline, LSN_ARGS(fork->at), end - fork->at, base,
                  is_incomplete ? "the copy cannot be read to its end" : strerror(errno));
        if (folder[0])
            pg_process_remove_tree(folder);
        return false;
    }

    log_event(LOG_LEVEL_WARNING, "diverged",
              "saved the diverged WAL of timeline %u past %X/%X (%" PRIu64 " bytes) in %s", fork->timeline,
              LSN_ARGS(fork->at), end - fork->at, folder);
    return true;
}

uint64_t pg_diverged_save(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                          struct pg_evidence *e)
{
    lsn_t end;
    e->chain = pg_diverged_read(h, control, fork, &end);
    bool is_readable = e->chain == CHAIN_WHOLE || e->chain == CHAIN_EMPTY;
    e->is_copy_read =
        is_readable && control->segment_bytes && copy_chain(h, fork, end, control->segment_bytes);
    if (!is_readable && !atomic_load(&h->interrupt))
        log_event(
            LOG_LEVEL_WARNING, "diverged_not_kept",
            "could not save the diverged WAL of timeline %u past %X/%X: it cannot be read beyond %X/%X, so "
            "the number of commits in it is unknown",
            fork->timeline, LSN_ARGS(fork->at), LSN_ARGS(end));
    return end - fork->at;
}

bool pg_diverged_keep(struct hand *h, const struct pg_control *control, const struct pg_fork *fork)
{
    /* The standby's own data, which have not been replayed past the fork, are the base. */
    struct pg_evidence e = {.holding = fork->same_cluster ? HOLDING_OURS : HOLDING_FOREIGN,
                            .base = control->lsn <= fork->at ? BASE_SHARED : BASE_UNKNOWN};
    pg_diverged_save(h, control, fork, &e);
    return pg_evidence_find_objection(&e) == NULL;
}
