#include "node/pg/restore/pg_restore_archive.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/restore/pg_restore_segment.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

enum { FETCH_MS = 120000, COMMAND_SIZE = 4 * FILE_PATH_SIZE };

/* A process runs one restore at a time, in one thread. */
static struct archive {
    struct pg_restore_job *job;
    struct pg_control backup;
    char command[COMMAND_SIZE];
    struct wal_timeline history[WAL_TIMELINES_MAX];
    int n_timelines;
    bool has_failed; /* The command has reported an outage, and is not run again. */

    /* The replay must reach `end`, which lies in the segment `last`.  0 means that nothing is known. */
    lsn_t end;
    uint64_t last;
    uint32_t last_timeline;
    bool is_from_old_data;
} archive;

/* ---- asking the archive ---- */

/* A command must meet here whatever it would meet in the replay. */
static int run_behind_wall(void *job, struct pg_run *run)
{
    struct pg_restore_job *r = job;

    pg_restore_step_set_up(r, run);
    return pg_restore_run(r, run);
}

bool pg_restore_archive_open(struct pg_restore_job *r)
{
    static struct pg_run run;

    archive = (struct archive){.job = r, .n_timelines = 1};
    r->archive = (struct archive_source){.h = r->h,
                                         .command = archive.command,
                                         .limit_ms = FETCH_MS,
                                         .data_dir = r->copy.fresh,
                                         .launch = run_behind_wall,
                                         .launch_arg = r};
    if (!pg_restore_read_control(r, &archive.backup))
        return false;
    archive.history[0].id = archive.backup.timeline;

    if (pg_restore_step_ask_setting(r, "restore_command", &run) &&
        snprintf(archive.command, COMMAND_SIZE, "%s", run.output) < COMMAND_SIZE)
        return true;
    return pg_restore_fail(r, "could not read restore_command: %.200s", pg_run_first_error(&run));
}

/* With one of these commands, the operator says that there is no archive. */
static bool has_no_archive(void)
{
    return !archive.command[0] ||
           text_choice("false|/bin/false|/usr/bin/false|true|/bin/true|exit 1", archive.command) >= 0;
}

static struct wal_file name_segment(uint32_t timeline, uint64_t segment)
{
    return wal_file_segment(timeline, wal_place_of(segment, archive.backup.segment_bytes));
}

static uint64_t find_first_segment(void)
{
    return archive.backup.redo / archive.backup.segment_bytes;
}

/* Shows that the command works.  A backup that has its own WAL can be newer than all of the archive, which then ends with the
 * segment before it. */
static bool fetch_first_segment(struct archive_source *source)
{
    for (uint64_t segment = find_first_segment() - 1; segment <= find_first_segment(); segment++)
        if (pg_archive_get(source, name_segment(archive.backup.timeline, segment).name, NULL) ==
            ARCHIVE_PRESENT)
            return true;
    return false;
}

/* The errors of a command can be judged only after it has delivered something. */
static enum archive_found fetch_file(const char *name)
{
    struct archive_source *source = &archive.job->archive;
    enum archive_found found = pg_archive_get(source, name, NULL);

    if (found == ARCHIVE_ERROR && !source->has_hung && !source->delivered[0]) {
        fetch_first_segment(source);
        found = pg_archive_get(source, name, NULL);
    }
    return found;
}

enum archive_found pg_restore_archive_check(struct pg_restore_job *r, const char *name)
{
    enum archive_found found = fetch_file(name);

    pg_archive_get_drop(&r->archive);
    return found;
}

/* A history file may name a restore point in any encoding. */
static char *read_in_copy(const char *directory, const char *name)
{
    char path[PG_DIR_PATH + 64];

    snprintf(path, sizeof path, "%s/%s%s", archive.job->copy.fresh, directory, name);
    hand_files_as_postgres(archive.job->h, true);
    char *text = file_read(path, FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL);
    hand_files_as_postgres(archive.job->h, false);
    return text;
}

enum archive_found pg_restore_archive_read_history(struct pg_restore_job *r, uint32_t timeline, char **text)
{
    const struct wal_file file = wal_file_history(timeline);
    enum archive_found found = has_no_archive() ? ARCHIVE_ABSENT : fetch_file(file.name);

    *text = found == ARCHIVE_PRESENT ? read_in_copy("", PG_ARCHIVE_GET_FILE) : NULL;
    pg_archive_get_drop(&r->archive);
    if (found != ARCHIVE_PRESENT || *text != NULL)
        return found;

    snprintf(r->archive.why, sizeof r->archive.why, "could not read the fetched file %s", file.name);
    return ARCHIVE_ERROR;
}

/* Parses the history of `timeline` from pg_wal, or else from the archive.  Returns the number of entries, or 0 after an error. */
static int load_history(uint32_t timeline, struct wal_timeline history[static WAL_TIMELINES_MAX])
{
    char *text = read_in_copy("pg_wal/", wal_file_history(timeline).name);

    if (!text && timeline > 1 &&
        pg_restore_archive_read_history(archive.job, timeline, &text) == ARCHIVE_ERROR)
        return 0;

    int n = wal_history_parse(text, timeline, history);
    free(text);
    return n;
}

static uint32_t find_timeline(uint64_t segment)
{
    uint32_t bytes = archive.backup.segment_bytes;

    return wal_history_choose_file(archive.history, archive.n_timelines, segment * bytes, bytes);
}

static bool fetch_segment(uint64_t segment)
{
    if (archive.has_failed)
        return false;

    enum archive_found found = fetch_file(name_segment(find_timeline(segment), segment).name);
    archive.has_failed = found == ARCHIVE_ERROR && !archive.job->archive.is_damaged;
    return found == ARCHIVE_PRESENT;
}

/* ---- searching for its end ---- */

static void require_replay(uint32_t timeline, uint64_t segment, lsn_t end)
{
    archive.last_timeline = timeline;
    archive.last = segment;
    archive.end = end;
}

/* Sets *end to the position that the fetched file requires, and tells whether it has the segment's header. */
static bool examine_fetched(uint64_t segment, lsn_t *end)
{
    char path[PG_DIR_PATH + 64];
    struct stat st;
    void *bytes = MAP_FAILED;

    snprintf(path, sizeof path, "%s/" PG_ARCHIVE_GET_FILE, archive.job->copy.fresh);
    hand_files_as_postgres(archive.job->h, true);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    hand_files_as_postgres(archive.job->h, false);

    if (fd >= 0 && fstat(fd, &st) == 0)
        bytes = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    file_close(fd);
    if (bytes == MAP_FAILED)
        return false;

    const struct pg_restore_segment fetched = {.system_id = archive.backup.system_id,
                                               .start = segment * archive.backup.segment_bytes,
                                               .segment_bytes = archive.backup.segment_bytes,
                                               .bytes = bytes,
                                               .size = (size_t)st.st_size};
    bool is_genuine = pg_restore_segment_is_genuine(&fetched);

    *end = pg_restore_segment_find_end(&fetched);
    munmap(bytes, fetched.size);
    return is_genuine;
}

/* Notes how far a segment requires the replay to get, and tells whether the search can go on from it.  A damaged one
 * counts only for the former, because a broken command may make every name look like that. */
static bool probe_segment(uint64_t segment)
{
    lsn_t end = 0;
    bool is_delivered = fetch_segment(segment);

    /* A command that fails on a damaged file may have written its beginning. */
    bool is_genuine = !archive.has_failed && examine_fetched(segment, &end);
    if (!is_delivered)
        end = is_genuine || archive.job->archive.is_damaged ? segment * archive.backup.segment_bytes + 1 : 0;

    if (end > archive.end)
        require_replay(find_timeline(segment), segment, end);
    return is_delivered && is_genuine && end != 0;
}

uint64_t pg_restore_archive_search(uint64_t first, bool (*has)(uint64_t segment))
{
    enum { DENSE = 8, FAR = 256 };
    uint64_t last = first, ahead;

    do {
        /* Double the step until a segment is missing, and then halve it, to find one that has no successor. */
        uint64_t step = 1;
        for (; has(last + step); step *= 2)
            last += step;
        for (step /= 2; step > 0; step /= 2)
            if (has(last + step))
                last += step;

        /* That may be only a gap. */
        for (ahead = 2; ahead <= FAR && !has(last + ahead);)
            ahead = ahead < DENSE ? ahead + 1 : 2 * ahead;
        if (ahead <= FAR)
            last += ahead;
    } while (ahead <= FAR);

    return last;
}

/* ---- listing its repositories ---- */

static int run_tool(void *job, struct pg_run *run)
{
    return pg_restore_run(job, run);
}

bool pg_restore_archive_find_repositories(struct pg_restore_job *r, const char *command, const char *word,
                                          struct listing_order *order)
{
    static struct pgbackrest found;
    static char tool[COMMAND_SIZE];
    int n = 0;

    /* pgbackrest_inspect() accepts only a command that archives. */
    snprintf(tool, sizeof tool, "%s", command);
    for (const char *at = strstr(command, word); at; at = strstr(at + 1, word))
        if (at > command && at[-1] == ' ' && strchr(" ", at[strlen(word)]))
            snprintf(tool, sizeof tool, "%.*sarchive-push%s", (int)(at - command), command,
                     at + strlen(word));
    if (!pgbackrest_inspect(&found, tool, (const char *const *)environ))
        return false;

    /* The listing sets --repo itself.  An option without "=" may have lost its value, and only archive_command has no
     * alternative to trying it. */
    *order = (struct listing_order){.pgbackrest = tool, .run = run_tool, .arg = r};
    for (int i = 0; i < found.n_arguments; i++) {
        const char *argument = found.arguments[i];

        if (!strchr(argument, '=') && !strstr(argument, "--no-") && strcmp(word, "archive-push") != 0)
            return false;
        if (strncmp(argument, "--repo=", strlen("--repo=")) == 0)
            order->repository = (int)strtol(argument + strlen("--repo="), NULL, 10);
        else
            memmove(found.arguments[n++], argument, FILE_PATH_SIZE);
    }
    found.n_arguments = n;
    return pgbackrest_put_command(&(struct text){tool, sizeof tool, 0}, &found);
}

static bool refuse_lost_history(const char *present, uint32_t lost)
{
    return pg_restore_fail(archive.job, "the archive has %s, but lacks %s", present,
                           wal_file_history(lost).name);
}

/* Raises *last to the last segment that the listing has for the replay.  Fails if it has a later timeline than `newest`. */
static bool examine_listing(const struct pg_listing *listing, uint32_t newest, uint64_t *last)
{
    const struct pg_control *control = &archive.backup;
    const struct listed_backup backup = {.system_id = control->system_id,
                                         .timeline = archive.history[archive.n_timelines - 1].id,
                                         .segment_bytes = control->segment_bytes,
                                         .start = control->redo,
                                         .end = UINT64_MAX,
                                         .has_directory = true};
    const struct listing_target target = {archive.history, archive.n_timelines, true};

    for (int i = 0; i < listing->n_wal; i++) {
        const struct listed_wal *wal = &listing->wal[i];
        const struct wal_file file =
            wal->is_history ? wal_file_history(wal->timeline) : wal_file_segment(wal->timeline, wal->first);

        if (wal->system_id == control->system_id && wal->timeline > newest)
            return refuse_lost_history(file.name, newest + 1);
    }

    uint64_t held = pg_listing_find_reach(listing, &backup, target).held / control->segment_bytes;
    if (held > *last + 1) {
        *last = held - 1;
        require_replay(find_timeline(*last), *last, *last * control->segment_bytes + 1);
    }
    return true;
}

/* A search cannot see behind a long gap, but a listing can.  One of several repositories may be lost for good. */
static bool consult_listing(uint32_t newest, uint64_t *last)
{
    struct listing_order order;
    struct pg_listing listing;
    struct problem why = {0};

    if (!pg_restore_archive_find_repositories(archive.job, archive.command, "archive-get", &order))
        return true;

    order.segment_bytes = archive.backup.segment_bytes;
    bool is_complete = pg_listing_take(&listing, &order, &why);
    bool ok = is_complete || listing.n_wal > 0 || pg_restore_fail(archive.job, "%s", why.fact);

    ok = ok && examine_listing(&listing, newest, last);
    pg_listing_free(&listing);
    if (ok && !is_complete)
        log_event(LOG_LEVEL_WARNING, "archive_unreadable",
                  "the restore ends where the other repositories end: %s", why.fact);
    return ok;
}

/* ---- what the previous primary has archived ---- */

/* Returns the last segment of its timeline that the server in the data directory has recorded as archived, or 0.  A damaged
 * directory must not prevent the restore that replaces it, so we take what can be read. */
static uint64_t find_last_archived(const char *data_dir, uint32_t timeline)
{
    struct wal_file file;
    uint64_t last = 0;

    struct listing statuses = listing_open(data_dir, "pg_wal/archive_status");
    for (const char *entry; (entry = listing_next(&statuses));) {
        const char *suffix = wal_file_parse_start(&file, entry);

        if (suffix && strcmp(suffix, ".done") == 0 && !file.history && file.timeline == timeline &&
            wal_number(file.place, archive.backup.segment_bytes) > last)
            last = wal_number(file.place, archive.backup.segment_bytes);
    }
    listing_abandon(&statuses);

    /* A clean shutdown removes those status files, and leaves a marker with the first segment that was not archived. */
    struct listing wal = listing_open(data_dir, "pg_wal");
    for (const char *entry; (entry = listing_next(&wal));)
        if (strncmp(entry, WAL_ARCHIVED, strlen(WAL_ARCHIVED)) == 0 &&
            wal_file_parse(&file, entry + strlen(WAL_ARCHIVED)) && file.timeline == timeline &&
            wal_number(file.place, archive.backup.segment_bytes) > last + 1)
            last = wal_number(file.place, archive.backup.segment_bytes) - 1;
    listing_abandon(&wal);

    return last;
}

/* This notices a command that reads an outdated archive.  A standby's status files prove nothing. */
static void consult_old_data(struct pg_restore_target target)
{
    const char *data_dir = archive.job->copy.root;
    struct pg_control old;

    if (!pg_process_control_of(archive.job->h, data_dir, &old, NULL) || old.standby ||
        old.system_id != archive.backup.system_id)
        return;

    uint64_t last = find_last_archived(data_dir, old.timeline);
    bool is_later = old.timeline == target.timeline
                        ? last > archive.last
                        : last > 0 && target.is_latest && old.timeline > target.timeline;
    if (!is_later)
        return;

    require_replay(old.timeline, last, last * archive.backup.segment_bytes + 1);
    archive.is_from_old_data = true;
}

/* ---- before and after a replay to the end ---- */

static bool find_last_segment(struct pg_restore_job *r)
{
    const uint32_t timeline = r->followed.timeline;
    uint64_t last = find_first_segment();

    /* The next history file exists if a major upgrade has begun that timeline.  Saved WAL brings its own history. */
    bool seems_newest =
        r->followed.is_latest && fetch_file(wal_file_history(timeline + 1).name) != ARCHIVE_PRESENT;
    archive.n_timelines = load_history(timeline, archive.history);
    if (archive.n_timelines == 0)
        return pg_restore_fail(r, "%s", r->archive.why);
    if (!consult_listing(seems_newest && !r->saved_wal ? timeline : UINT32_MAX, &last))
        return false;

    bool is_delivered = probe_segment(last);
    uint64_t found = pg_restore_archive_search(last, probe_segment);

    /* The next timeline would begin in the segment that this one has left incomplete. */
    const struct wal_file next = name_segment(timeline + 1, found + 1);
    if (seems_newest && !archive.has_failed && fetch_file(next.name) == ARCHIVE_PRESENT)
        return refuse_lost_history(next.name, timeline + 1);

    /* The command must still work, or the search may have taken a silent failure for the end. */
    bool works = is_delivered || found > last ? fetch_segment(found)
                                              : !archive.has_failed && fetch_first_segment(&r->archive);
    return works || pg_restore_fail(r, "%s", r->archive.why);
}

bool pg_restore_archive_survey(struct pg_restore_job *r)
{
    if (!pg_restore_archive_open(r))
        return false;
    if (has_no_archive())
        return true;

    bool is_found = find_last_segment(r);
    pg_archive_get_drop(&r->archive);
    if (is_found && r->timeline == 0)
        consult_old_data(r->followed);
    return is_found;
}

/* If PostgreSQL cannot get a segment, it takes that of an earlier timeline, and so replays WAL that was discarded. */
static bool has_strayed(const char *restored)
{
    struct wal_file file;

    return wal_file_parse(&file, restored) && file.timeline < archive.last_timeline &&
           wal_number(file.place, archive.backup.segment_bytes) >= archive.last;
}

/* The same happens if the archive has a timeline's history but none of its segments.  Returns the timeline that the
 * replay has missed, or NULL.  The last entry of `history` is the one that the replay itself has created. */
static const struct wal_timeline *find_missed_timeline(const struct wal_timeline *history, int n,
                                                       const char *restored, lsn_t end)
{
    uint32_t bytes = archive.backup.segment_bytes;
    struct wal_file file;

    if (!wal_file_parse(&file, restored) || file.history)
        return NULL;

    for (int i = 1; i < n - 1; i++)
        if (history[i - 1].id == file.timeline && history[i].id > archive.last_timeline &&
            wal_number(file.place, bytes) >= history[i].begin / bytes && end > history[i].begin)
            return &history[i];
    return NULL;
}

bool pg_restore_archive_check_end(struct pg_restore_job *r, uint32_t timeline, const char *restored)
{
    struct wal_timeline history[WAL_TIMELINES_MAX];
    struct problem why = {0};

    if (archive.end == 0)
        return true;

    int n = load_history(timeline, history);
    const struct wal_timeline *missed = find_missed_timeline(history, n, restored, r->end);
    if (missed != NULL)
        return pg_restore_fail(
            r,
            "the replay went past %X/%X into discarded WAL, because the archive lacks %s: restore to a "
            "time before timeline %u began",
            LSN_ARGS(missed->begin),
            wal_file_at(missed->id, missed->begin, archive.backup.segment_bytes).name, (unsigned)missed->id);

    /* The new timeline's parent is the one that the replay was to follow, even if it has ended before that began.  One
     * that the survey did not know of may have left the archive's earlier. */
    uint32_t parent = n > 1 ? history[n - 2].id : 0;
    bool is_unsurveyed = parent > r->followed.timeline && parent > archive.last_timeline;
    if (is_unsurveyed || (parent >= archive.last_timeline && r->end >= archive.end && !has_strayed(restored)))
        return true;

    uint64_t segment = MIN(r->end / archive.backup.segment_bytes, archive.last);
    bool is_delivered = fetch_segment(segment) && (segment == archive.last || fetch_segment(segment + 1));
    problem_fact(&why, "the replay ended at %X/%X, but %s %s: %s", LSN_ARGS(r->end),
                 archive.is_from_old_data ? "the previous data directory has archived" : "the archive has",
                 name_segment(archive.last_timeline, archive.last).name,
                 is_delivered ? "the WAL is damaged, or restore_command has failed for a while"
                              : r->archive.why);

    /* The time shows a target that can be reached, but must not crowd out the cause. */
    if (!r->commit[0] || snprintf(r->why, sizeof r->why, "%s; the last transaction was at %s", why.fact,
                                  r->commit) >= (int)sizeof r->why)
        return pg_restore_fail(r, "%s", why.fact);
    return false;
}

/* ---- after a failed replay ---- */

bool pg_restore_archive_blame_command(struct pg_restore_job *r, const char *restored)
{
    struct wal_file file;

    if (!pg_restore_archive_open(r) || has_no_archive())
        return false;

    bool has_delivered = wal_file_parse(&file, restored) && !file.history;
    uint64_t next = find_first_segment();
    if (has_delivered) {
        archive.history[0].id = file.timeline;
        next = wal_number(file.place, archive.backup.segment_bytes) + 1;
    }

    bool is_fetched = fetch_segment(next);
    pg_archive_get_drop(&r->archive);

    /* If a command that has delivered WAL merely lacks the next segment, the archive does end there. */
    if (is_fetched || (has_delivered && !archive.has_failed && !r->archive.is_damaged))
        return false;

    r->is_damaged = r->is_damaged && !archive.has_failed;
    pg_restore_fail(r, "%s", r->archive.why);
    return true;
}
