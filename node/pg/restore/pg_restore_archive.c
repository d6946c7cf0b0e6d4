#include "node/pg/restore/pg_restore_archive.h"

#include <inttypes.h>
#include <limits.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "mesh/io/util/listing.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/restore/pg_restore_damage.h"
#include "node/pg/restore/pg_restore_segment.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/wal/pg_wal_reader.h"

/* A process runs one restore at a time, in one thread. */
static struct archive {
    struct pg_restore_job *job;
    struct pg_control backup;
    struct pg_run run;
    char command[PG_RESTORE_FETCH_COMMAND];
    struct wal_timeline history[WAL_TIMELINES_MAX];
    int n_timelines;
    uint32_t target; /* the last of them */
    bool is_noisy;   /* The command speaks of an outage even when it succeeds, or a file is merely missing. */
    bool has_failed; /* It has failed for another reason than a missing file, and is not run again. */
    bool is_alarmist;             /* It speaks of damage even when a file is merely missing. */
    bool has_damage;              /* The last file that it was asked for exists, but could not be unpacked. */
    char failure[PG_DETAIL_SIZE]; /* what it said about the last file that it did not deliver */

    /* The replay must reach `end`, which lies in the segment `last`.  0 means that nothing is known. */
    lsn_t end;
    uint64_t last;
    uint32_t last_timeline;
    bool is_from_old_data;
} archive;

static bool fail(const char *why)
{
    snprintf(archive.job->why, sizeof archive.job->why, "%s", why);
    return false;
}

/* ---- asking the archive ---- */

/* Returns false if there is no archive to ask. */
static bool open_archive(struct pg_restore_job *r)
{
    /* With one of these, the operator says that there is no archive. */
    static const char *const none[] = {"false", "/bin/false", "/usr/bin/false",
                                       "true",  "/bin/true",  "exit 1"};

    archive = (struct archive){.job = r, .n_timelines = 1};
    if (!pg_process_control_of(r->h, r->copy.fresh, &archive.backup, NULL) ||
        !pg_restore_timeline_ask_command(r, archive.command, &archive.run)) {
        archive.has_failed = !pg_run_ends_empty(&archive.run) || archive.backup.system_id == 0;
        snprintf(archive.failure, sizeof archive.failure, "could not read restore_command: %.200s",
                 pg_run_first_error(&archive.run));
        return false;
    }
    archive.history[0].id = archive.backup.timeline;

    for (size_t i = 0; i < sizeof none / sizeof *none; i++)
        if (strcmp(archive.command, none[i]) == 0)
            return false;
    return true;
}

static bool fetch_file(const char *name)
{
    /* PostgreSQL itself gives up at a higher exit status. */
    enum { STATUS_MAX = 125 };

    archive.has_damage = false;
    if (archive.has_failed)
        return false;

    int status = pg_restore_timeline_fetch(archive.job, archive.command, name, &archive.run);
    bool shows_outage = pg_restore_damage_is_outage(archive.run.output);
    if (status == 0) {
        archive.is_noisy = archive.is_noisy || shows_outage;
        return true;
    }

    archive.has_damage = pg_restore_damage_in_wal_file(archive.run.output) && !archive.is_alarmist;
    archive.has_failed = status < 0 || status > STATUS_MAX || (shows_outage && !archive.is_noisy);
    snprintf(archive.failure, sizeof archive.failure, "restore_command could not fetch %s: %.190s", name,
             archive.run.interrupted ? "it did not finish in time" : pg_run_first_error(&archive.run));
    return false;
}

static FILE *open_in_copy(const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", archive.job->copy.fresh, name);
    hand_files_as_postgres(archive.job->h, true);
    FILE *file = fopen(path, "re");
    hand_files_as_postgres(archive.job->h, false);
    return file;
}

/* Reads the history of `timeline` from pg_wal, or else from the archive.  Returns the number of entries. */
static int read_history(uint32_t timeline, struct wal_timeline history[static WAL_TIMELINES_MAX])
{
    char path[32];

    snprintf(path, sizeof path, "pg_wal/%08X.history", timeline);
    FILE *file = open_in_copy(path);
    if (!file && timeline > 1 && fetch_file(path + strlen("pg_wal/")))
        file = open_in_copy(PG_RESTORE_FETCHED);

    int n = wal_reader_parse_history(file, timeline, history);
    if (file)
        fclose(file);
    return n;
}

/* The segment in which a timeline begins is archived under that timeline. */
static uint32_t find_timeline(uint64_t segment)
{
    int i = archive.n_timelines - 1;

    while (i > 0 && archive.history[i].begin / archive.backup.segment_bytes > segment)
        i--;
    return archive.history[i].id;
}

static const char *name_segment(char name[static WAL_NAME_SIZE], uint32_t timeline, uint64_t segment)
{
    snprintf(name, WAL_NAME_SIZE, "%08X%016" PRIX64, timeline,
             wal_place_of(segment, archive.backup.segment_bytes));
    return name;
}

static bool fetch_segment(uint64_t segment)
{
    char name[WAL_NAME_SIZE];

    return fetch_file(name_segment(name, find_timeline(segment), segment));
}

static void require_replay(uint32_t timeline, uint64_t segment, lsn_t end)
{
    archive.last_timeline = timeline;
    archive.last = segment;
    archive.end = end;
}

/* Sets *end to the position that the fetched file requires, and tells whether it has the segment's header. */
static bool examine_fetched(uint64_t segment, lsn_t *end)
{
    struct stat st;
    FILE *file = open_in_copy(PG_RESTORE_FETCHED);
    void *bytes = MAP_FAILED;

    if (file && fstat(fileno(file), &st) == 0)
        bytes = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fileno(file), 0);
    if (file)
        fclose(file);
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
        end = is_genuine || archive.has_damage ? segment * archive.backup.segment_bytes + 1 : 0;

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

/* ---- what the previous primary has archived ---- */

/* Returns the last segment of its timeline that the server in the data directory has recorded as archived, or 0.  A damaged
 * directory must not prevent the restore that replaces it, so we take what can be read. */
static uint64_t find_last_archived(const char *data_dir, uint32_t timeline)
{
    char name[WAL_NAME_SIZE];
    struct wal_file file;
    uint64_t last = 0;

    struct listing statuses = listing_open(data_dir, "pg_wal/archive_status");
    for (const char *entry; (entry = listing_next(&statuses));) {
        snprintf(name, sizeof name, "%.*s", WAL_NAME_SIZE - 1, entry);
        if (wal_file_parse(&file, name) && !file.history && file.timeline == timeline &&
            strcmp(entry + strlen(name), ".done") == 0 &&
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

/* Asks for a segment that cannot exist, to learn how the command reports a missing file.  If it is failing altogether, the
 * survey notices that it delivers nothing. */
static void learn_wording(uint64_t segment)
{
    enum { UNUSED_TIMELINE = 0x7FFFFFFF };
    char name[WAL_NAME_SIZE];

    pg_restore_timeline_fetch(archive.job, archive.command, name_segment(name, UNUSED_TIMELINE, segment),
                              &archive.run);
    archive.is_noisy = pg_restore_damage_is_outage(archive.run.output);
    archive.is_alarmist = pg_restore_damage_in_wal_file(archive.run.output);
}

static bool find_last_segment(struct pg_restore_target target)
{
    char name[WAL_NAME_SIZE];
    uint64_t first = archive.backup.redo / archive.backup.segment_bytes;

    /* The first segment shows what the command prints when it works. */
    learn_wording(first);
    fetch_segment(first);
    archive.target = target.timeline;
    archive.n_timelines = read_history(target.timeline, archive.history);
    snprintf(name, sizeof name, "%08X.history", target.timeline + 1);
    bool seems_newest = target.is_latest && !fetch_file(name);
    if (seems_newest && archive.has_damage)
        return false;

    probe_segment(first);
    uint64_t last = pg_restore_archive_search(first, probe_segment);

    /* The next timeline would begin in the segment that this one has left incomplete. */
    if (seems_newest && fetch_file(name_segment(name, target.timeline + 1, last + 1))) {
        snprintf(archive.failure, sizeof archive.failure, "the archive has %s, but lacks %08X.history", name,
                 target.timeline + 1);
        return false;
    }

    /* The command must still work, or the search may have taken a silent failure for the end.  A backup that has its own
     * WAL can be newer than all of the archive, which then ends with the segment before it. */
    if (last > first)
        return fetch_segment(last);
    return fetch_segment(first - 1) || fetch_segment(first);
}

bool pg_restore_archive_survey(struct pg_restore_job *r, struct pg_restore_target target)
{
    if (!open_archive(r))
        return !archive.has_failed || fail(archive.failure);

    bool is_found = find_last_segment(target);
    pg_restore_timeline_drop_fetched(r);
    if (!is_found)
        return fail(archive.failure);

    if (r->timeline == 0)
        consult_old_data(target);
    return true;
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
    char name[WAL_NAME_SIZE];
    struct problem why = {0};

    if (archive.end == 0)
        return true;

    int n = read_history(timeline, history);
    const struct wal_timeline *missed = find_missed_timeline(history, n, restored, r->end);
    if (missed != NULL) {
        problem_fact(
            &why,
            "the replay went past %X/%X into discarded WAL, because the archive lacks %s: restore to a "
            "time before timeline %u began",
            LSN_ARGS(missed->begin),
            name_segment(name, missed->id, missed->begin / archive.backup.segment_bytes),
            (unsigned)missed->id);
        return fail(why.fact);
    }

    /* The new timeline's parent is the one that the replay was to follow, even if it has ended before that began.  One
     * that the survey did not know of may have left the archive's earlier. */
    uint32_t parent = n > 1 ? history[n - 2].id : 0;
    bool is_unsurveyed = parent > archive.target && parent > archive.last_timeline;
    if (is_unsurveyed || (parent >= archive.last_timeline && r->end >= archive.end && !has_strayed(restored)))
        return true;

    uint64_t segment = MIN(r->end / archive.backup.segment_bytes, archive.last);
    bool is_delivered = fetch_segment(segment) && (segment == archive.last || fetch_segment(segment + 1));
    name_segment(name, archive.last_timeline, archive.last);
    problem_fact(
        &why, "the replay ended at %X/%X, but %s %s: %s", LSN_ARGS(r->end),
        archive.is_from_old_data ? "the previous data directory has archived" : "the archive has", name,
        is_delivered ? "the WAL is damaged, or restore_command has failed for a while" : archive.failure);

    /* The time shows a target that can be reached, but must not crowd out the cause. */
    if (!r->commit[0] || snprintf(r->why, sizeof r->why, "%s; the last transaction was at %s", why.fact,
                                  r->commit) >= (int)sizeof r->why)
        return fail(why.fact);
    return false;
}

/* ---- after a failed replay ---- */

bool pg_restore_archive_blame_command(struct pg_restore_job *r, const char *restored)
{
    struct wal_file file;

    if (!open_archive(r))
        return false;

    bool has_delivered = wal_file_parse(&file, restored) && !file.history;
    uint64_t next = archive.backup.redo / archive.backup.segment_bytes;
    if (has_delivered) {
        archive.history[0].id = file.timeline;
        next = wal_number(file.place, archive.backup.segment_bytes) + 1;
    }

    bool is_fetched = fetch_segment(next);
    pg_restore_timeline_drop_fetched(r);

    /* If a command that has delivered WAL merely lacks the next segment, the archive does end there. */
    if (is_fetched || (has_delivered && !archive.has_failed && !archive.has_damage))
        return false;

    r->is_damaged = r->is_damaged && !archive.has_failed;
    fail(archive.failure);
    return true;
}
