#include "mesh/io/backup/backup_ledger.h"

#include <inttypes.h>
#include <stdlib.h>

#include "mesh/io/util/text.h"
#include "policy/lineage.h"

/* A backup is overdue START_GRACE_S after it was due, or RUN_GRACE_S if a run is in progress, which can take
 * hours.  find_retry() explains why the pauses grow. */
enum {
    START_GRACE_S = 600,
    RUN_GRACE_S = 86400,
    RETRY_FIRST_S = 60,
    RETRY_FACTOR = 5,
    COLUMNS = 13,
    LISTED_COLUMNS = 15
};

void backup_ledger_align(struct backup_runs *runs, const struct backup_schedules *schedules)
{
    struct backup_runs before = *runs;
    runs->n = (uint8_t)schedules->n;
    for (int i = 0; i < schedules->n; i++) {
        runs->of[i] = (struct backup_run){.schedule = schedules->of[i].id};
        for (int k = 0; k < before.n; k++)
            if (before.of[k].schedule == schedules->of[i].id)
                runs->of[i] = before.of[k];
    }
}

static bool is_newer_run(const struct backup_run *a, const struct backup_run *b)
{
    if (a->term != b->term)
        return a->term > b->term;
    return a->serial != b->serial ? a->serial > b->serial : a->state > b->state;
}

static bool has_newer_success(const struct backup_run *a, const struct backup_run *b)
{
    if (a->success.serial != b->success.serial)
        return a->success.serial > b->success.serial;
    if (a->success.finished_at != b->success.finished_at)
        return a->success.finished_at > b->success.finished_at;

    /* A later term means that version 0.6 has judged the success anew after a restore. */
    if (a->success_term != b->success_term)
        return a->success_term > b->success_term;
    if (a->verdict != b->verdict)
        return a->verdict > b->verdict;

    /* Older versions pass a success on without some of its fields. */
    return a->success_timeline > b->success_timeline || a->substitute_at > b->substitute_at;
}

static void copy_success(struct backup_run *to, const struct backup_run *from)
{
    to->success = from->success;
    to->success_timeline = from->success_timeline;
    to->success_lsn = from->success_lsn;
    to->success_term = from->success_term;
    to->success_system_id = from->success_system_id;
    to->verdict = from->verdict;
    to->nature = from->nature;
    to->substitute_at = from->substitute_at;
}

/* Any member may learn that a backup is physical, whatever else it knows of it. */
static struct backup_run merge_success(const struct backup_run *a, const struct backup_run *b)
{
    struct backup_run latest = has_newer_success(a, b) ? *a : *b;

    if (a->success.serial == b->success.serial && a->success.finished_at == b->success.finished_at)
        latest.nature = a->nature > b->nature ? a->nature : b->nature;
    return latest;
}

/* Times beyond the year 2106 are refused, so that arithmetic on them cannot overflow. */
static bool is_plausible(const struct backup_run *run)
{
    return run->state <= BACKUP_SUCCEEDED && run->assigned_at <= UINT32_MAX &&
           run->success.finished_at <= UINT32_MAX && run->verdict <= BACKUP_UNRESTORABLE &&
           run->nature <= BACKUP_PHYSICAL && run->substitute_at <= UINT32_MAX &&
           run->listed.standing <= BACKUP_OWN && run->listed.at <= UINT32_MAX &&
           run->listed.backup_at <= UINT32_MAX && run->listed.newest_at <= UINT32_MAX;
}

/* An older primary would not end the verdict of a listing when it finds a gap, so under it there is none. */
static struct backup_listed merge_listed(struct backup_listed own, const struct backup_listed *other,
                                         bool from_primary, uint64_t term)
{
    bool is_newer = other->term != own.term ? other->term > own.term : other->serial > own.serial;

    if (is_newer && other->term <= term)
        return *other;
    if (!from_primary || other->term != 0 || (own.at == 0 && !own.has_failed))
        return own;
    return (struct backup_listed){.term = own.term,
                                  .serial = own.serial + 1,
                                  .distrusted_until = own.distrusted_until,
                                  .lost_end = own.lost_end,
                                  .command = own.command};
}

void backup_ledger_merge(struct backup_runs *runs, const struct backup_runs *heard, bool from_primary,
                         uint64_t term)
{
    for (int i = 0; i < runs->n; i++)
        for (int k = 0; k < heard->n; k++) {
            struct backup_run *own = &runs->of[i];
            const struct backup_run *other = &heard->of[k];
            if (other->schedule != own->schedule || other->term > term || !is_plausible(other))
                continue;
            struct backup_run latest = merge_success(other, own);
            struct backup_listed listed = merge_listed(own->listed, &other->listed, from_primary, term);
            bool starts = other->state == BACKUP_ASSIGNED && other->term == term;
            if (is_newer_run(other, own) && (from_primary || !starts))
                *own = *other;
            copy_success(own, &latest);
            own->listed = listed;
        }
}

int backup_ledger_find_active(const struct backup_runs *runs)
{
    for (int i = 0; i < runs->n; i++)
        if (runs->of[i].state == BACKUP_ASSIGNED || runs->of[i].state == BACKUP_RUNNING)
            return i;
    return -1;
}

/* When the run is attempted again; 0: never.  A command that failed by itself would fail again at once, so its pauses grow. */
static uint64_t find_retry(const struct backup_run *run, uint64_t now)
{
    uint64_t pause_s = RETRY_FIRST_S;
    if (run->attempt >= BACKUP_ATTEMPTS_MAX)
        return 0;
    if (run->state == BACKUP_INTERRUPTED)
        return run->assigned_at < now ? run->assigned_at : now;
    for (int i = 1; i < run->attempt; i++)
        pause_s *= RETRY_FACTOR;
    return run->state == BACKUP_FAILED ? run->assigned_at + pause_s : 0;
}

static uint64_t find_next_regular(const struct backup_schedule *s, uint64_t last, uint64_t now)
{
    return backup_schedule_find_next(s, last > now + BACKUP_CLOCK_SKEW_S ? 0 : last);
}

uint64_t backup_ledger_find_next(const struct backup_schedule *s, const struct backup_run *run, uint64_t now)
{
    uint64_t regular = find_next_regular(s, run->assigned_at, now), retry = find_retry(run, now);
    if (s->is_owed && regular > now)
        return now;
    return retry != 0 && retry < regular ? retry : regular;
}

int backup_ledger_find_due(const struct backup_runs *runs, const struct backup_schedules *schedules,
                           uint64_t now)
{
    int first = -1;
    uint64_t first_at = now + 1;
    if (backup_ledger_find_active(runs) >= 0)
        return -1;
    for (int i = 0; i < runs->n; i++) {
        uint64_t at = backup_ledger_find_next(&schedules->of[i], &runs->of[i], now);
        if (at != 0 && at < first_at && !schedules->of[i].is_held) {
            first = i;
            first_at = at;
        }
    }
    return first;
}

void backup_ledger_assign(const struct backup_schedule *s, struct backup_run *run, uint64_t term,
                          uint64_t now)
{
    const struct backup_run before = *run;
    bool is_early = find_next_regular(s, run->assigned_at, now) > now;
    bool repeats = !s->is_owed && find_retry(run, now) != 0 && is_early;

    /* A retry takes the place of the run that failed.  An interrupted one may have taken its backup all the same. */
    bool is_repeat = is_early && (s->is_owed || run->is_repeat || run->state == BACKUP_INTERRUPTED);

    *run = (struct backup_run){
        .schedule = run->schedule,
        .term = term,
        .serial = 1 + (run->serial > run->success.serial ? run->serial : run->success.serial),
        .assigned_at = now,
        .state = BACKUP_ASSIGNED,
        .attempt = repeats ? (uint8_t)(run->attempt + 1) : 1,
        .is_repeat = is_repeat,
        .tested = before.verdict == BACKUP_UNRESTORABLE ? before.success.serial : 0,
        .listed = before.listed};
    copy_success(run, &before);
}

bool backup_ledger_has_disproved(const struct backup_run *test)
{
    return test->state == BACKUP_FAILED && test->exit_status == BACKUP_EXIT_UNRESTORABLE;
}

/* Only a success ends this.  A test that is running, or has failed for another reason, proves nothing. */
static bool has_open_damage(const struct backup_run *test)
{
    return backup_ledger_has_disproved(test) || test->verdict == BACKUP_UNRESTORABLE;
}

void backup_ledger_assign_test(const struct backup_schedule *s, struct backup_run *test,
                               const struct backup_run *backup, uint64_t term, uint64_t now)
{
    if (has_open_damage(test))
        test->verdict = BACKUP_UNRESTORABLE;
    backup_ledger_assign(s, test, term, now);
    test->tested = backup->success.serial;
}

void backup_ledger_finish(struct backup_run *run, uint8_t exit_status, uint64_t now)
{
    run->state = exit_status == 0 ? BACKUP_SUCCEEDED : BACKUP_FAILED;
    run->exit_status = exit_status;
    uint32_t duration_s = now > run->assigned_at ? (uint32_t)(now - run->assigned_at) : 0;
    if (exit_status == 0)
        copy_success(run, &(struct backup_run){.success = {run->serial, now, duration_s, run->member},
                                               .success_term = run->term});
}

/* Returns the timeline that began with the first promotion after `lsn`, or 0 if the history does not show it. */
static uint32_t find_timeline_after(const struct record *record, lsn_t lsn)
{
    uint32_t timeline = 0;

    for (int i = record->n_history - 1; lsn != 0 && i >= 0 && record->history[i].switch_lsn >= lsn; i--)
        timeline = record->history[i].timeline;
    return timeline;
}

/* Returns the newest timeline that may follow a skipped one.  The history does not show what came before its first row. */
static uint32_t find_last_skip(const struct record *record)
{
    int i = record->n_history - 1;

    while (i > 0 && record->history[i].timeline == record->history[i - 1].timeline + 1)
        i--;
    return i >= 0 ? record->history[i].timeline : 0;
}

uint32_t backup_ledger_find_gap(const struct record *record, struct backup_archive archive)
{
    uint32_t gap = find_timeline_after(record, archive.gap_end);
    uint32_t skip = archive.lacks_history ? find_last_skip(record) : 0;

    if (archive.is_in_doubt || (archive.has_gap && gap == 0))
        return record->timeline;
    return gap > skip ? gap : skip;
}

/* Tells whether a primary of version 0.6 has found that the success leads to the first timeline of the history. */
static bool is_inherited(const struct backup_run *run, const struct record *record)
{
    return record->n_history > 0 && run->success_term == record->history[0].term &&
           run->success_system_id == record->system_id && run->success_timeline != 0 &&
           run->success_timeline < record->history[0].timeline;
}

enum backup_verdict backup_ledger_judge(const struct backup_run *run, const struct backup_run *test,
                                        const struct record *record, uint32_t gap)
{
    /* Older versions did not record the term, which is at most that of the last run. */
    uint64_t term = run->success_term != 0 ? run->success_term : run->term;
    bool is_before_timeline = term < record_term_of_timeline(record, record->timeline);

    if (run->success.serial == 0)
        return BACKUP_NONE;
    if (run->verdict != BACKUP_GOOD)
        return (enum backup_verdict)run->verdict;

    /* The history begins anew whenever the data are replaced, which may have happened while the backup ran. */
    if ((run->success_system_id != 0 && run->success_system_id != record->system_id) ||
        (record->n_history > 0 && term < record->history[0].term))
        return BACKUP_REPLACED;

    bool is_forked = run->success_timeline == 0
                         ? is_before_timeline
                         : lineage_join(record, run->success_timeline, run->success_lsn) != JOIN_FOLLOW;
    if (is_forked && !is_inherited(run, record))
        return BACKUP_FORKED;

    if (term < record_term_of_timeline(record, gap) || (gap != 0 && is_inherited(run, record)))
        return BACKUP_GAP;

    return backup_ledger_has_disproved(test) && test->tested == run->success.serial ? BACKUP_UNRESTORABLE
                                                                                    : BACKUP_GOOD;
}

/* ---- after a withdrawal ---- */

static bool is_good(const struct backup_run *run)
{
    return run->success.serial != 0 && (run->verdict == BACKUP_GOOD || backup_run_is_covered(run));
}

static bool may_share_repository(const struct backup_schedules *schedules, int a, int b)
{
    return backup_command_may_share(schedules->of[a].tool.repository, schedules->of[b].tool.repository);
}

bool backup_ledger_is_affected(const struct backup_schedule *s, const struct backup_run *run,
                               const struct backup_damage *damage)
{
    uint64_t ended = run->substitute_at != 0 ? run->substitute_at : run->success.finished_at;
    lsn_t end = run->substitute_at != 0 ? 0 : run->success_lsn;

    if (run->success.serial == 0 || run->verdict != BACKUP_GOOD || run->nature == BACKUP_UNSEEN ||
        !backup_command_may_share(s->tool.repository, damage->repository))
        return false;
    return end < damage->wal_end || (ended > damage->after_s && ended <= damage->until_s);
}

/* There is one attempt in each term, with its usual retries, and none if the replacement for an unrestorable backup has
 * never passed a test either.  Nor is there one if the repository's listings keep refuting every new backup. */
static bool needs_repeat(const struct backup_run *run, const struct backup_run *test, uint64_t term)
{
    bool is_repeated = run->tested != 0 && test->success.finished_at < run->success.finished_at;
    bool is_futile = run->is_repeat && run->listed.never_good >= BACKUP_NEVER_GOOD_MAX;
    bool is_curable =
        (run->verdict == BACKUP_GAP && !is_futile) || (run->verdict == BACKUP_UNRESTORABLE && !is_repeated);

    return (is_curable && run->serial == run->success.serial) ||
           (run->verdict != BACKUP_GOOD && run->term < term);
}

/* A dump does not make up for a physical backup, nor does a later backup for a damaged one on which it may build. */
static bool has_alternative(const struct backup_runs *runs, const struct backup_run *withdrawn)
{
    for (const struct backup_run *run = runs->of; run < runs->of + runs->n; run++) {
        bool may_depend = withdrawn->verdict == BACKUP_UNRESTORABLE && withdrawn->nature != BACKUP_UNSEEN &&
                          run->success.finished_at > withdrawn->success.finished_at;

        if (is_good(run) && !may_depend &&
            (run->nature != BACKUP_UNSEEN || withdrawn->nature == BACKUP_UNSEEN))
            return true;
    }
    return false;
}

int backup_ledger_find_owed(const struct backup_runs *runs, const struct backup_runs *tests,
                            const struct backup_schedules *schedules, uint64_t term, bool has_archive)
{
    int owed = -1;

    for (int i = 0; i < runs->n; i++) {
        const struct backup_run *run = &runs->of[i];

        if (!schedules->of[i].valid || backup_run_is_covered(run) ||
            !needs_repeat(run, &tests->of[i], term) || (run->verdict == BACKUP_GAP && !has_archive))
            continue;

        /* An unknown tool may expire an older backup, which only the lack of any good one justifies. */
        if (!schedules->of[i].tool.can_keep && has_alternative(runs, run))
            continue;

        /* The oldest comes first, because a later one may be a differential backup that builds on it. */
        if (owed < 0 || run->success.finished_at < runs->of[owed].success.finished_at)
            owed = i;
    }
    return owed;
}

bool backup_ledger_must_be_full(const struct backup_runs *runs, const struct backup_schedules *schedules,
                                int index)
{
    bool has_damage = runs->of[index].verdict == BACKUP_UNRESTORABLE;

    for (int i = 0; i < runs->n; i++) {
        if (runs->of[i].nature == BACKUP_UNSEEN || !may_share_repository(schedules, i, index))
            continue;
        if (is_good(&runs->of[i]))
            return false;
        has_damage = has_damage || runs->of[i].verdict == BACKUP_UNRESTORABLE;
    }
    return has_damage;
}

bool backup_ledger_must_keep_older(const struct backup_runs *runs, const struct backup_runs *tests,
                                   const struct backup_schedules *schedules, int index, bool is_rebuilt)
{
    const struct backup_run *run = &runs->of[index];

    /* A backup that the operator has not asked for in this form must not cost an older one. */
    if (run->is_repeat || backup_ledger_must_be_full(runs, schedules, index))
        return true;

    /* The target of a rebuild may turn out to be too late, and the next attempt then needs the same backup. */
    if (is_rebuilt && run->success.serial == 0)
        return true;

    /* A bad page is in every later backup too, and the tool counts each of them towards its retention.  A schedule
     * without tests is passed over, because nothing could end its doubt. */
    for (int i = 0; i < tests->n; i++)
        if (has_open_damage(&tests->of[i]) && schedules->of[i].test_when[0] != '\0' &&
            may_share_repository(schedules, i, index))
            return true;
    return false;
}

const char *backup_ledger_explain(const struct backup_run *run, enum backup_verdict verdict)
{
    static const char *const reasons[BACKUP_UNRESTORABLE + 1] = {
        [BACKUP_REPLACED] =
            "it is of data that a restore or upgrade has replaced, or older than the recorded history",
        [BACKUP_FORKED] = "it may end in WAL that the present primary does not have",
        [BACKUP_GAP] = "the archive may have a gap after it",
        [BACKUP_UNRESTORABLE] =
            "it failed a test restore, or needs what another backup's test found damaged"};

    /* Older versions would refuse a further verdict, so this one is stored as a gap. */
    if (verdict == BACKUP_GAP && run->listed.is_missing && run->listed.success == run->success.serial)
        return "it is not in the repository, or builds on a backup that is not";
    return reasons[verdict];
}

/* A run that is in progress, of any schedule, is a reason to be late, but not for ever: it may hang. */
bool backup_ledger_is_overdue(const struct backup_runs *runs, const struct backup_schedules *schedules,
                              int index, uint64_t now)
{
    uint64_t due = find_next_regular(&schedules->of[index], runs->of[index].success.finished_at, now);
    return due == 0 || now > due + (backup_ledger_find_active(runs) >= 0 ? RUN_GRACE_S : START_GRACE_S);
}

static void print_row(struct text *t, const uint64_t *row, int columns)
{
    for (int k = 0; k < columns; k++)
        text_put(t, "%" PRIu64 "%c", row[k], k + 1 < columns ? ' ' : '\n');
}

void backup_ledger_print(char out[static BACKUP_LEDGER_TEXT], const struct backup_runs *runs)
{
    struct text t = {out, BACKUP_LEDGER_TEXT, 0};
    out[0] = '\0';
    for (int i = 0; i < runs->n; i++) {
        const struct backup_run *r = &runs->of[i];
        const struct backup_success *s = &r->success;
        const uint64_t row[COLUMNS] = {r->schedule,    r->term,       r->serial,  r->assigned_at, r->member,
                                       r->on_primary,  r->state,      r->attempt, r->exit_status, s->serial,
                                       s->finished_at, s->duration_s, s->member};
        print_row(&t, row, COLUMNS);
    }

    /* Further fields follow in blocks of their own, because a reader stops at a row of unexpected length. */
    for (int i = 0; i < runs->n; i++)
        text_put(&t, "%u %llu\n", (unsigned)runs->of[i].success_timeline,
                 (unsigned long long)runs->of[i].success_lsn);
    for (const struct backup_run *r = runs->of; r < runs->of + runs->n; r++)
        text_put(&t, "%" PRIu64 " %" PRIu64 " %d %" PRIu64 "\n", r->success_term, r->success_system_id,
                 r->verdict, r->tested);
    for (const struct backup_run *r = runs->of; r < runs->of + runs->n; r++)
        text_put(&t, "%d %d %" PRIu64 "\n", r->nature, r->is_repeat, r->substitute_at);
    for (int i = 0; i < runs->n; i++) {
        const struct backup_listed *l = &runs->of[i].listed;
        const uint64_t row[LISTED_COLUMNS] = {l->term,
                                              l->serial,
                                              l->at,
                                              l->success,
                                              l->standing,
                                              l->backup_at,
                                              l->timeline,
                                              l->lsn,
                                              l->newest_at,
                                              l->is_missing,
                                              l->never_good,
                                              l->has_failed,
                                              l->distrusted_until,
                                              l->lost_end,
                                              l->command};
        print_row(&t, row, LISTED_COLUMNS);
    }
}

/* Advances `*text` only if its first line has exactly so many numbers. */
static bool read_row(const char **text, uint64_t *row, int columns)
{
    const char *at = *text;
    for (int k = 0; k < columns; k++) {
        char *end;
        row[k] = strtoull(at, &end, 10);
        if (end == at || *end != (k + 1 < columns ? ' ' : '\n'))
            return false;
        at = end + 1;
    }
    *text = at;
    return true;
}

void backup_ledger_parse(struct backup_runs *runs, const char *text)
{
    uint64_t row[LISTED_COLUMNS];
    for (runs->n = 0; runs->n < BACKUP_SCHEDULES_MAX && read_row(&text, row, COLUMNS); runs->n++) {
        runs->of[runs->n] =
            (struct backup_run){.schedule = (uint32_t)row[0],
                                .term = row[1],
                                .serial = row[2],
                                .assigned_at = row[3],
                                .member = (member_id)row[4],
                                .on_primary = row[5] != 0,
                                .state = (uint8_t)row[6],
                                .attempt = (uint8_t)row[7],
                                .exit_status = (uint8_t)row[8],
                                .success = {row[9], row[10], (uint32_t)row[11], (member_id)row[12]}};
        if (!is_plausible(&runs->of[runs->n]))
            return;
    }

    /* The file of an older version ends before any of these blocks. */
    for (int i = 0; i < runs->n && read_row(&text, row, 2); i++) {
        runs->of[i].success_timeline = (uint32_t)row[0];
        runs->of[i].success_lsn = row[1];
    }

    for (int i = 0; i < runs->n && read_row(&text, row, 4) && row[2] <= BACKUP_UNRESTORABLE; i++) {
        runs->of[i].success_term = row[0];
        runs->of[i].success_system_id = row[1];
        runs->of[i].verdict = (uint8_t)row[2];
        runs->of[i].tested = row[3];
    }

    for (int i = 0;
         i < runs->n && read_row(&text, row, 3) && row[0] <= BACKUP_PHYSICAL && row[2] <= UINT32_MAX; i++) {
        runs->of[i].nature = (uint8_t)row[0];
        runs->of[i].is_repeat = row[1] != 0;
        runs->of[i].substitute_at = row[2];
    }

    for (int i = 0; i < runs->n && read_row(&text, row, LISTED_COLUMNS); i++) {
        runs->of[i].listed =
            (struct backup_listed){row[0],           row[1],           row[2],  row[3],  (uint8_t)row[4],
                                   row[5],           (uint32_t)row[6], row[7],  row[8],  row[9] != 0,
                                   (uint8_t)row[10], row[11] != 0,     row[12], row[13], (uint32_t)row[14]};
        if (!is_plausible(&runs->of[i]))
            runs->of[i].listed = (struct backup_listed){0};
    }
}
