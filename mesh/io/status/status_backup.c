#include "mesh/io/status/status_backup.h"

#include "mesh/core/state/core_state.h"
#include "mesh/io/backup/backup_listed.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/status/status_members.h"

static json_t *describe_time(uint64_t at)
{
    return time_or_null((int64_t)at * 1000000);
}

static json_t *describe_member(const struct core *c, member_id id)
{
    return id == MEMBER_NONE ? json_null() : json_string(member_name(c, id));
}

static json_t *describe_success(const struct core *c, const struct backup_schedule *s,
                                const struct backup_success *success, uint64_t now)
{
    if (success->serial == 0)
        return json_null();
    uint64_t age = now > success->finished_at ? now - success->finished_at : 0;
    return json_pack("{s:s, s:o, s:o, s:I, s:I}", KEY(schedule), s->name, KEY(member),
                     describe_member(c, success->member), KEY(finished_at),
                     describe_time(success->finished_at), KEY(age_s), (json_int_t)age, KEY(duration_s),
                     (json_int_t)success->duration_s);
}

static json_t *describe_run(const struct core *c, const struct backup_run *run)
{
    static const char *const states[] = {[BACKUP_ASSIGNED] = WORD(backup, starting),
                                         [BACKUP_RUNNING] = WORD(backup, running),
                                         [BACKUP_INTERRUPTED] = WORD(backup, interrupted),
                                         [BACKUP_FAILED] = WORD(backup, failed),
                                         [BACKUP_SUCCEEDED] = WORD(backup, succeeded)};
    if (run->state == BACKUP_NEVER)
        return json_null();
    return json_pack("{s:s, s:o, s:o, s:i, s:o}", KEY(state), states[run->state], KEY(member),
                     describe_member(c, run->member), KEY(started_at), describe_time(run->assigned_at),
                     KEY(attempt), (int)run->attempt, KEY(exit_status),
                     json_number_or_null(run->state >= BACKUP_FAILED ? run->exit_status : -1));
}

static json_t *list_unsupported(const struct core *c)
{
    json_t *list = json_array();
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && record_is_database(decided(c), c->members[i].id) && c->peers[i].heard &&
            !c->peers[i].beat.runs_backups)
            json_array_append_new(list, json_string(c->members[i].name));
    return list;
}

/* A test may take long, so it is overdue only when a whole further interval has passed.  A stand-in is not tested. */
static json_t *describe_test(const struct core *c, const struct backup_schedule *backup,
                             const struct backup_run *run, bool has_stand_in, uint64_t now)
{
    const struct backup_schedule s = backup_schedule_derive_test(backup);
    uint64_t from = run->success.serial != 0 ? run->success.finished_at : s.since;
    if (!s.valid)
        return json_null();
    return json_pack("{s:s, s:b, s:o, s:o}", KEY(every), s.when, KEY(overdue),
                     (int)(!has_stand_in && now > from + 2 * (uint64_t)s.every_s), KEY(last_run),
                     describe_run(c, run), KEY(last_success), describe_success(c, &s, &run->success, now));
}

static json_t *describe_nature(const struct backup_run *run)
{
    if (run->success.serial == 0 || run->nature == BACKUP_UNEXAMINED)
        return json_null();
    return json_boolean(run->nature == BACKUP_PHYSICAL);
}

/* Returns why the archive does not reach the present at the moment, or NULL.  The backup itself still counts as taken. */
static const char *explain_archive(const struct core *c, enum backup_verdict verdict)
{
    int primary = member_index(c, decided(c)->primary);
    uint32_t wait_s = EVIDENCE_NEVER;
    if (primary == c->self_index)
        wait_s = c->sample.archive_wait_s;
    else if (primary >= 0)
        wait_s = c->peers[primary].beat.archive_late - 1;

    if (wait_s == EVIDENCE_NEVER)
        return verdict == BACKUP_GAP ? "later WAL is not archived" : NULL;
    return verdict == BACKUP_GOOD && wait_s >= 600 ? "WAL archiving is more than ten minutes behind" : NULL;
}

static json_t *describe_repository(const struct backup_listed *listed, uint64_t now)
{
    int64_t age = now > listed->at ? (int64_t)(now - listed->at) : 0;

    if (listed->at == 0 && !listed->has_failed)
        return json_null();
    return json_pack("{s:o, s:o, s:o, s:b}", KEY(listed_at), describe_time(listed->at), KEY(age_s),
                     json_number_or_null(listed->at != 0 ? age : -1), KEY(newest_backup_at),
                     describe_time(listed->at != 0 ? listed->newest_at : 0), KEY(fails),
                     (int)listed->has_failed);
}

/* Nothing but the time is known of a backup that only the repository has shown. */
static struct backup_success make_found(uint64_t at)
{
    return (struct backup_success){.serial = 1, .finished_at = at, .member = MEMBER_NONE};
}

/* What the schedules add up to. */
struct overview {
    struct backup_success last;
    int last_index;
    bool has_good, is_expected;
};

/* A stand-in is usually the backup of another schedule, of which more is known. */
static void note_backup(struct overview *o, int index, struct backup_success success)
{
    if (success.finished_at > o->last.finished_at ||
        (success.finished_at == o->last.finished_at && o->last.member == MEMBER_NONE)) {
        o->last = success;
        o->last_index = index;
    }
}

static json_t *describe_schedule(const struct core *c, const struct backup_schedules *schedules,
                                 struct backup_runs runs, const struct backup_run *test, int index,
                                 uint64_t now, struct overview *o)
{
    const struct backup_schedule *s = &schedules->of[index];
    struct backup_run *run = &runs.of[index];
    enum backup_verdict verdict = backup_listed_judge(run, test, decided(c), 0);
    bool has_spare = verdict != BACKUP_GOOD && backup_listed_has_good(run, test, decided(c), 0);
    uint64_t stand_in = verdict == BACKUP_GOOD ? backup_run_find_stand_in(run) : 0;

    const char *problem = explain_archive(c, verdict);
    if (problem == NULL) {
        problem = backup_ledger_explain(run, verdict);
        if (problem != NULL)
            run->success = (struct backup_success){0};
    }

    bool is_overdue = backup_ledger_is_overdue(&runs, schedules, index, now);
    o->has_good =
        o->has_good || ((verdict == BACKUP_GOOD || has_spare) && explain_archive(c, BACKUP_GOOD) == NULL);
    o->is_expected = o->is_expected || problem != NULL || is_overdue;

    /* The schedule has run on time, but what counts now is another backup. */
    if (stand_in != 0)
        run->success = make_found(stand_in);
    note_backup(o, index, has_spare ? make_found(run->listed.backup_at) : run->success);

    return json_pack("{s:s, s:b, s:o, s:o, s:s, s:o, s:b, s:o, s:o, s:s?, s:o, s:o, s:o}", KEY(name), s->name,
                     KEY(valid), (int)s->valid, KEY(cron),
                     json_text_or_null(s->valid && !s->every_s ? s->when : ""), KEY(every),
                     json_text_or_null(s->valid && s->every_s ? s->when : ""), KEY(on),
                     s->on_standby ? "standby" : "primary", KEY(next_at),
                     describe_time(backup_ledger_find_next(s, run, now)), KEY(overdue), (int)is_overdue,
                     KEY(last_run), describe_run(c, run), KEY(last_success),
                     describe_success(c, s, &run->success, now), KEY(withdrawn), problem, KEY(physical),
                     describe_nature(run), KEY(restore_test), describe_test(c, s, test, stand_in != 0, now),
                     KEY(repository), describe_repository(&run->listed, now));
}

json_t *status_backup_describe(const struct core *c, const struct backup_schedules *schedules,
                               const struct backup_runs *all, const struct backup_runs *tests, uint64_t now)
{
    struct overview o = {0};

    if (schedules->n == 0)
        return json_null();

    json_t *list = json_array();
    for (int i = 0; i < schedules->n; i++)
        json_array_append_new(list, describe_schedule(c, schedules, *all, &tests->of[i], i, now, &o));

    return json_pack("{s:o, s:b, s:o, s:o}", KEY(last_success),
                     describe_success(c, &schedules->of[o.last_index], &o.last, now), KEY(none_good),
                     (int)(!o.has_good && o.is_expected), KEY(schedules), list, KEY(unsupported),
                     list_unsupported(c));
}
