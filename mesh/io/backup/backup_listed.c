#include "mesh/io/backup/backup_listed.h"

#include <sys/param.h>

#include "mesh/io/util/text.h"
#include "policy/lineage.h"

/* The record does not show what came before its first timeline, but the listing has. */
static bool is_in_history(const struct backup_listed *listed, const struct record *record)
{
    if (record->n_history == 0)
        return true;
    return listed->term >= record->history[0].term &&
           (listed->timeline < record->history[0].timeline ||
            lineage_join(record, listed->timeline, listed->lsn) == JOIN_FOLLOW);
}

bool backup_listed_has_good(const struct backup_run *run, const struct backup_run *test,
                            const struct record *record, uint32_t gap)
{
    const struct backup_listed *listed = &run->listed;

    /* A new backup may have expired the listed one. */
    if (listed->standing == BACKUP_NOT_LISTED || listed->success != run->success.serial)
        return false;

    /* A standby learns of damage before the primary does. */
    if (backup_ledger_has_disproved(test) && listed->distrusted_until < test->assigned_at)
        return false;
    if (run->verdict == BACKUP_UNRESTORABLE && listed->standing != BACKUP_SPARE)
        return false;

    return listed->timeline >= gap && is_in_history(listed, record);
}

enum backup_verdict backup_listed_judge(const struct backup_run *run, const struct backup_run *test,
                                        const struct record *record, uint32_t gap)
{
    if (backup_run_is_covered(run) && backup_listed_has_good(run, test, record, gap))
        return BACKUP_GOOD;
    return backup_ledger_judge(run, test, record, gap);
}

static void count_change(struct backup_listed *listed, const struct record *record)
{
    listed->term = record->term;
    listed->serial++;
}

/* Returns the time up to which the backups in a schedule's repository may contain or need what a test has found damaged. */
static uint64_t find_distrust(const struct backup_runs *runs, const struct backup_runs *tests,
                              const struct backup_schedules *schedules, int index)
{
    uint64_t until = 0;

    for (int i = 0; i < runs->n; i++) {
        if (!backup_command_may_share(schedules->of[i].tool.repository, schedules->of[index].tool.repository))
            continue;
        if (backup_ledger_has_disproved(&tests->of[i]))
            until = MAX(until, tests->of[i].assigned_at);
        if (runs->of[i].verdict == BACKUP_UNRESTORABLE)
            until = MAX(until, runs->of[i].success.finished_at);
    }
    return until;
}

void backup_listed_review(struct backup_runs *runs, const struct backup_runs *tests,
                          const struct backup_schedules *schedules, int index,
                          const struct backup_knowledge *known)
{
    struct backup_run *run = &runs->of[index];
    struct backup_listed *listed = &run->listed;
    uint64_t until = MAX(listed->distrusted_until, find_distrust(runs, tests, schedules, index));

    /* A loss beyond our WAL was one in data that a restore has replaced. */
    lsn_t lost_end = MAX(listed->lost_end, known->lost_end);
    if (known->written != 0 && lost_end > known->written)
        lost_end = known->lost_end <= known->written ? known->lost_end : 0;

    /* For a schedule's own good backup, the test has told whether it shares the damage. */
    bool is_own = listed->standing == BACKUP_OWN && run->verdict == BACKUP_GOOD;
    bool has_ended =
        listed->standing != BACKUP_NOT_LISTED &&
        (!backup_listed_has_good(run, &tests->of[index], known->record, known->gap) ||
         (until > listed->distrusted_until && !is_own) || listed->lsn < lost_end || known->lacks_archive);

    if (has_ended || until != listed->distrusted_until || lost_end != listed->lost_end)
        count_change(listed, known->record);
    if (has_ended)
        listed->standing = BACKUP_NOT_LISTED;
    listed->distrusted_until = until;
    listed->lost_end = lost_end;
}

/* A script can succeed although its pgBackRest has failed, so it counts as pgBackRest once a backup of it has been found. */
struct backup_inquiry backup_listed_ask(const struct backup_schedule *s, const struct backup_run *run)
{
    uint32_t command = text_hash(TEXT_HASH_START, s->command);

    return (struct backup_inquiry){.is_asked = true,
                                   .runs_pgbackrest = s->tool.can_keep || s->tool.repository != 0 ||
                                                      run->listed.command == command,
                                   .command = command,
                                   .run = *run};
}

static bool is_trusted(const struct backup_listed *listed, const struct backup_found *found)
{
    return found->is_good && found->full_began_s > listed->distrusted_until && found->lsn >= listed->lost_end;
}

static void set_standing(struct backup_listed *listed, enum backup_standing standing,
                         const struct backup_found *found)
{
    listed->standing = (uint8_t)standing;
    listed->backup_at = found->ended_s;
    listed->timeline = found->timeline;
    listed->lsn = found->lsn;
}

/* A later backup is as good as the schedule's own, which it may well have expired.  An earlier one does only after a
 * restore, because a repetition would count towards the retention of the backups that an undo or another restore needs. */
static bool may_stand_in(const struct backup_run *run, enum backup_verdict observed,
                         const struct record *record, const struct backup_found *found)
{
    if (observed == BACKUP_NONE || observed == BACKUP_UNRESTORABLE)
        return false;
    return found->ended_s >= run->success.finished_at - run->success.duration_s || run->substitute_at != 0 ||
           (record->n_history > 0 && run->success_term < record->history[0].term);
}

bool backup_listed_take(struct backup_run *run, enum backup_verdict observed, const struct record *record,
                        const struct backup_examination *exam, int index)
{
    const struct backup_inquiry *inquiry = &exam->of[index];
    struct backup_listed *listed = &run->listed;
    bool is_first = listed->at == 0 || listed->success != run->success.serial;

    /* A backup that has been found stays listable, even if the command has changed since. */
    bool is_listable = inquiry->runs_pgbackrest || inquiry->own.ended_s != 0 || !is_first;

    if (exam->outcome == BACKUP_EXAM_POSTPONED || (!is_listable && listed->at == 0 && !listed->has_failed))
        return exam->outcome == BACKUP_EXAM_ANSWERED && inquiry->lacks_later_wal;

    count_change(listed, record);
    listed->has_failed = exam->outcome == BACKUP_EXAM_FAILED && is_listable;
    if (listed->has_failed)
        return false;

    listed->standing = BACKUP_NOT_LISTED;
    if (exam->outcome != BACKUP_EXAM_ANSWERED || !is_listable) {
        listed->at = 0;
        return exam->outcome == BACKUP_EXAM_ANSWERED && inquiry->lacks_later_wal;
    }

    listed->at = exam->at;
    listed->success = run->success.serial;
    listed->newest_at = exam->newest.is_good ? exam->newest.ended_s : 0;
    listed->is_missing = observed != BACKUP_NONE && !inquiry->own.has_files;
    if (inquiry->own.is_good)
        listed->never_good = 0;
    else if (is_first && observed == BACKUP_GOOD && listed->never_good < BACKUP_NEVER_GOOD_MAX)
        listed->never_good++;
    if (inquiry->own.ended_s != 0)
        run->nature = BACKUP_PHYSICAL;
    if (inquiry->own.ended_s != 0 && is_first)
        listed->command = inquiry->command;

    if (inquiry->own.is_good && (observed == BACKUP_GOOD || is_trusted(listed, &inquiry->own)))
        set_standing(listed, BACKUP_OWN, &inquiry->own);
    else if (is_trusted(listed, &exam->newest))
        set_standing(listed,
                     may_stand_in(run, observed, record, &exam->newest) ? BACKUP_STAND_IN : BACKUP_SPARE,
                     &exam->newest);
    return !inquiry->own.is_good;
}
