#include "mesh/io/member/station_verdict.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/log.h"

bool station_is_leading(const struct core *c)
{
    return is_primary(c) && lease_held(c) && c->sample.phase == PG_PRIMARY;
}

static bool has_witness_log(const struct core *c)
{
    return log_view_find_witness(c) != MEMBER_NONE;
}

/* Returns the newest timeline to which the archive may not lead, according to a primary's sample, or 0. */
static uint32_t find_gap(const struct station *s, const struct pg_sample *sample)
{
    const struct core *c = s->core;
    struct backup_archive archive = {.gap_end = sample->archive_gap_end,
                                     .has_gap = sample->preflight & PREFLIGHT_ARCHIVE_GAP};

    /* We cannot see what a streamed archive has missed in a failover, or give it the history files of skipped timelines. */
    bool is_planned = s->backups[BACKUP_TAKE].handed_timeline + 1 == decided(c)->timeline;
    archive.is_in_doubt = sample->archives_nothing && !is_planned;
    archive.lacks_history = sample->preflight & PREFLIGHT_ARCHIVE_HISTORY || sample->archives_nothing;

    /* With a witness log, commits are acknowledged on the strength of a backup, so a doubt counts as a gap. */
    if (sample->archive_unverified && has_witness_log(c))
        archive.is_in_doubt = true;
    return backup_ledger_find_gap(decided(c), archive);
}

void station_find_backup_reach(const struct station *s, struct pg_sample *sample)
{
    const struct backup_runs *runs = &s->backups[BACKUP_TAKE].runs, *tests = &s->backups[BACKUP_TEST].runs;
    uint32_t gap = is_primary(s->core) ? find_gap(s, sample) : 0;

    sample->backup_reach = sample->backup_end = 0;
    for (int i = 0; i < runs->n; i++) {
        const struct backup_run *run = &runs->of[i];
        if (run->nature != BACKUP_PHYSICAL ||
            backup_ledger_judge(run, &tests->of[i], decided(s->core), gap) != BACKUP_GOOD)
            continue;

        sample->backup_reach = sample->archived_lsn;
        if (run->substitute_at == 0 && run->success_lsn > sample->backup_end)
            sample->backup_end = run->success_lsn;
    }
}

static void withdraw_backup(struct station_backups *b, int index, enum backup_verdict verdict)
{
    b->runs.of[index].verdict = (uint8_t)verdict;
    log_event(LOG_LEVEL_WARNING, "backup_interrupted", "backup \"%s\" no longer counts: %s",
              b->schedules.of[index].name, backup_ledger_explain(verdict));
}

bool station_needs_origin(const struct core *c, const struct station_backups *b)
{
    return b->kind == BACKUP_TAKE && b->runs.n > 0 && station_is_leading(c) && decided(c)->n_history == 1 &&
           b->origin_term != decided(c)->term;
}

/* A witness log needs a physical backup.  If a good one is not known to be that, a test restore can still prove it. */
static void judge_nature(struct station *s, int index)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE], *tests = &s->backups[BACKUP_TEST];
    struct backup_run *run = &b->runs.of[index];
    const struct backup_run *test = &tests->runs.of[index];
    bool is_tested = test->tested == run->success.serial;

    if (is_tested && test->state == BACKUP_SUCCEEDED)
        run->nature = BACKUP_PHYSICAL;

    bool is_examined = run->nature != BACKUP_UNEXAMINED || b->examined_at[index] == run->success.finished_at;
    if (run->nature == BACKUP_PHYSICAL || !is_examined || !station_is_leading(s->core) ||
        !has_witness_log(s->core))
        return;

    tests->schedules.of[index].is_owed = !is_tested;
    if (b->doubted_at[index] != run->success.finished_at)
        log_event(
            LOG_LEVEL_WARNING, "backup_not_physical",
            "backup \"%s\" does not count as a base for the witness log, because it is not known to be a "
            "physical backup: take one that is, or prove it with a test restore",
            b->schedules.of[index].name);
    b->doubted_at[index] = run->success.finished_at;
}

void station_judge_backups(struct station *s, bool is_archive_known)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE], *tests = &s->backups[BACKUP_TEST];
    const struct core *c = s->core;
    uint32_t gap = station_is_leading(c) ? find_gap(s, &c->sample) : 0;

    /* A gap beyond our WAL was one in the data that a restore has replaced. */
    struct backup_damage lost = {0};
    if (c->sample.archive_gap_end <= c->sample.lsn)
        lost.wal_end = c->sample.archive_gap_end;

    /* Only a primary that holds the lease stores these verdicts, because any other member's record may be out of date. */
    bool stores = station_is_leading(c) && !station_needs_origin(c, b);
    for (int i = 0; i < b->runs.n; i++) {
        const struct backup_run *run = &b->runs.of[i];
        enum backup_verdict verdict = backup_ledger_judge(run, &tests->runs.of[i], decided(c), gap);

        if (verdict == BACKUP_GOOD && is_archive_known &&
            (b->lacks_archive || backup_ledger_is_affected(&b->schedules.of[i], run, &lost)))
            verdict = BACKUP_GAP;
        if (stores && verdict != BACKUP_NONE && verdict != run->verdict)
            withdraw_backup(b, i, verdict);

        /* A test could not tell the tool which backup a substitute is, and its restore has just proven it. */
        tests->schedules.of[i].is_held = verdict != BACKUP_GOOD || run->substitute_at != 0;
        tests->schedules.of[i].is_owed = false;
        if (!tests->schedules.of[i].is_held)
            judge_nature(s, i);
    }

    int owed = backup_ledger_find_owed(&b->runs, &tests->runs, &b->schedules, decided(c)->term,
                                       is_archive_known && !b->lacks_archive);
    for (int i = 0; i < b->runs.n; i++)
        b->schedules.of[i].is_owed = i == owed && !station_needs_origin(c, b);
}

void station_withdraw_affected(struct station *s, int tested, struct backup_damage damage)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE];
    bool is_current = s->backups[BACKUP_TEST].runs.of[tested].tested == b->runs.of[tested].success.serial;

    if (damage.repository == 0)
        damage.repository = b->schedules.of[tested].tool.repository;
    for (int i = 0; i < b->runs.n; i++)
        if ((i != tested || !is_current) &&
            backup_ledger_is_affected(&b->schedules.of[i], &b->runs.of[i], &damage))
            withdraw_backup(b, i, BACKUP_UNRESTORABLE);
}

int station_find_unexamined(const struct core *c, const struct station_backups *b)
{
    if (b->kind != BACKUP_TAKE || (c->sample.phase != PG_PRIMARY && c->sample.phase != PG_RECOVERY))
        return -1;

    for (int i = 0; i < b->runs.n; i++) {
        const struct backup_run *run = &b->runs.of[i];

        if (run->success.serial != 0 && run->verdict == BACKUP_GOOD && run->nature == BACKUP_UNEXAMINED &&
            b->examined_at[i] != run->success.finished_at)
            return i;
    }
    return -1;
}

void station_take_findings(const struct core *c, struct station_backups *b)
{
    const struct backup_call *call = &b->call;

    if (station_needs_origin(c, b) && call->origin_term == decided(c)->term) {
        backup_ledger_inherit(&b->runs, &b->schedules, decided(c), &call->origin);
        b->origin_term = call->origin_term;
    }

    for (int i = 0; call->examined.success.serial != 0 && i < b->runs.n; i++) {
        struct backup_run *run = &b->runs.of[i];

        if (run->schedule != call->examined.schedule ||
            run->success.finished_at != call->examined.success.finished_at)
            continue;
        b->examined_at[i] = run->success.finished_at;
        if (call->is_physical)
            run->nature = BACKUP_PHYSICAL;
    }
}
