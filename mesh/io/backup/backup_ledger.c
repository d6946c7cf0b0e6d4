#include "mesh/io/backup/backup_ledger.h"

#include <stdlib.h>

#include "mesh/io/util/text.h"
#include "policy/lineage.h"

enum { START_GRACE_S = 600, RUN_GRACE_S = 86400, RETRY_FIRST_S = 60, RETRY_FACTOR = 5, COLUMNS = 13 };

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
    /* Version 0.2 passes a success on without its position. */
    return a->success_timeline > b->success_timeline;
}

static void copy_success(struct backup_run *to, const struct backup_run *from)
{
    to->success = from->success;
    to->success_timeline = from->success_timeline;
    to->success_lsn = from->success_lsn;
}

/* Times beyond the year 2106 are refused, so that arithmetic on them cannot overflow. */
static bool is_plausible(const struct backup_run *run)
{
    return run->state <= BACKUP_SUCCEEDED && run->assigned_at <= UINT32_MAX &&
           run->success.finished_at <= UINT32_MAX;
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
            struct backup_run latest = has_newer_success(other, own) ? *other : *own;
            bool starts = other->state == BACKUP_ASSIGNED && other->term == term;
            if (is_newer_run(other, own) && (from_primary || !starts))
                *own = *other;
            copy_success(own, &latest);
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
        if (at != 0 && at < first_at) {
            first = i;
            first_at = at;
        }
    }
    return first;
}

void backup_ledger_assign(const struct backup_schedule *s, struct backup_run *run, uint64_t term,
                          uint64_t now)
{
    bool repeats = find_retry(run, now) != 0 && find_next_regular(s, run->assigned_at, now) > now;
    *run = (struct backup_run){
        .schedule = run->schedule,
        .term = term,
        .serial = 1 + (run->serial > run->success.serial ? run->serial : run->success.serial),
        .assigned_at = now,
        .state = BACKUP_ASSIGNED,
        .attempt = repeats ? (uint8_t)(run->attempt + 1) : 1,
        .success = run->success,
        .success_timeline = run->success_timeline,
        .success_lsn = run->success_lsn};
}

void backup_ledger_finish(struct backup_run *run, uint8_t exit_status, uint64_t now)
{
    run->state = exit_status == 0 ? BACKUP_SUCCEEDED : BACKUP_FAILED;
    run->exit_status = exit_status;
    if (exit_status == 0)
        run->success = (struct backup_success){
            .serial = run->serial,
            .finished_at = now,
            .duration_s = now > run->assigned_at ? (uint32_t)(now - run->assigned_at) : 0,
            .member = run->member};
}

bool backup_ledger_withdraw_discarded(struct backup_run *run, const struct record *record)
{
    /* A later timeline than the record's only means that this member has not learned of it yet. */
    if (run->success_timeline > record->timeline ||
        lineage_join(record, run->success_timeline, run->success_lsn) != JOIN_REWIND)
        return false;
    if (run->state == BACKUP_SUCCEEDED && run->serial == run->success.serial) {
        run->state = BACKUP_INTERRUPTED;
        run->attempt = 1;
    }
    copy_success(run, &(struct backup_run){0});
    return true;
}

/* A run that is in progress, of any schedule, is a reason to be late, but not for ever: it may hang. */
bool backup_ledger_is_overdue(const struct backup_runs *runs, const struct backup_schedules *schedules,
                              int index, uint64_t now)
{
    uint64_t due = find_next_regular(&schedules->of[index], runs->of[index].success.finished_at, now);
    return due == 0 || now > due + (backup_ledger_find_active(runs) >= 0 ? RUN_GRACE_S : START_GRACE_S);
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
        for (int k = 0; k < COLUMNS; k++)
            text_put(&t, "%llu%c", (unsigned long long)row[k], k + 1 < COLUMNS ? ' ' : '\n');
    }
    for (int i = 0; i < runs->n; i++)
        text_put(&t, "%u %llu\n", (unsigned)runs->of[i].success_timeline,
                 (unsigned long long)runs->of[i].success_lsn);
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
    uint64_t row[COLUMNS];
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
    for (int i = 0; i < runs->n && read_row(&text, row, 2); i++) {
        runs->of[i].success_timeline = (uint32_t)row[0];
        runs->of[i].success_lsn = row[1];
    }
}
