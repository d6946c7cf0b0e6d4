/* station_verdict.c: decides for station_backup.c which backups are good, which are physical, and which one is repeated. */

#include <sys/param.h>

#include "mesh/core/state/log_view.h"
#include "mesh/io/backup/backup_listed.h"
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
        bool is_good = run->nature == BACKUP_PHYSICAL &&
                       backup_ledger_judge(run, &tests->of[i], decided(s->core), gap) == BACKUP_GOOD;

        /* A listing decides only whether there is a backup, and never how far the archive can be read. */
        if (is_good || backup_listed_has_good(run, &tests->of[i], decided(s->core), gap))
            sample->backup_reach = sample->archived_lsn;
        if (is_good && run->substitute_at == 0 && run->success_lsn > sample->backup_end)
            sample->backup_end = run->success_lsn;
    }
}

static void report_withdrawal(const struct station_backups *b, int index)
{
    const struct backup_run *run = &b->runs.of[index];

    log_event(LOG_LEVEL_WARNING, "backup_interrupted", "backup \"%s\" no longer counts: %s",
              b->schedules.of[index].name, backup_ledger_explain(run, run->verdict));
}

static void withdraw_backup(struct station_backups *b, int index, enum backup_verdict verdict)
{
    b->runs.of[index].verdict = (uint8_t)verdict;
    if (!backup_run_is_covered(&b->runs.of[index]))
        report_withdrawal(b, index);
}

/* Stores what speaks against a schedule's listed backups. */
static void review_listed(struct station *s, int index)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE];
    const struct pg_sample *sample = &s->core->sample;
    const struct backup_knowledge known = {decided(s->core), find_gap(s, sample), sample->lsn,
                                           MAX(sample->archive_gap_end, sample->archive_lost_end),
                                           b->lacks_archive};

    backup_listed_review(&b->runs, &s->backups[BACKUP_TEST].runs, &b->schedules, index, &known);
}

void station_take_examination(struct station *s, const struct backup_examination *exam, int index)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE];
    struct backup_run *run = &b->runs.of[index];
    const struct core *c = s->core;
    const char *missing = exam->of[index].own.missing;
    bool was_covered = run->verdict != BACKUP_GOOD && backup_run_is_covered(run);
    enum backup_verdict observed = backup_ledger_judge(run, &s->backups[BACKUP_TEST].runs.of[index],
                                                       decided(c), find_gap(s, &c->sample));

    /* What we have learned while the listing ran counts against it too. */
    review_listed(s, index);
    bool is_refuted = backup_listed_take(run, observed, decided(c), exam, index);
    review_listed(s, index);

    if (is_refuted && observed == BACKUP_GOOD && missing[0] != '\0' && !backup_run_is_covered(run))
        log_event(LOG_LEVEL_WARNING, "archive_gap",
                  "%s is missing in the repository, so backup \"%s\" cannot be restored past it", missing,
                  b->schedules.of[index].name);
    if (is_refuted && observed == BACKUP_GOOD)
        withdraw_backup(b, index, BACKUP_GAP);
    else if (was_covered && !backup_run_is_covered(run))
        report_withdrawal(b, index);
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

/* Only a primary that holds the lease stores verdicts, because any other member's record may be out of date. */
static void store_verdict(struct station *s, int index, bool is_archive_known)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE];
    const struct backup_run *run = &b->runs.of[index];
    const struct core *c = s->core;

    review_listed(s, index);
    enum backup_verdict verdict = backup_ledger_judge(run, &s->backups[BACKUP_TEST].runs.of[index],
                                                      decided(c), find_gap(s, &c->sample));

    const struct backup_damage lost = {.wal_end = run->listed.lost_end};
    if (verdict == BACKUP_GOOD && ((is_archive_known && b->lacks_archive) ||
                                   backup_ledger_is_affected(&b->schedules.of[index], run, &lost)))
        verdict = BACKUP_GAP;

    /* After a restore, the listing usually finds a good backup, and then there is nothing to warn of. */
    if (verdict != BACKUP_NONE && verdict != run->verdict &&
        !(verdict == BACKUP_REPLACED && b->awaits_listing[index]))
        withdraw_backup(b, index, verdict);
}

void station_judge_backups(struct station *s, bool is_archive_known)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE], *tests = &s->backups[BACKUP_TEST];
    const struct core *c = s->core;
    uint32_t gap = station_is_leading(c) ? find_gap(s, &c->sample) : 0;

    for (int i = 0; i < b->runs.n; i++) {
        const struct backup_run *run = &b->runs.of[i];

        if (station_is_leading(c))
            store_verdict(s, i, is_archive_known);

        /* A test could not tell the tool which backup a stand-in is. */
        tests->schedules.of[i].is_held =
            backup_listed_judge(run, &tests->runs.of[i], decided(c), gap) != BACKUP_GOOD ||
            backup_run_find_stand_in(run) != 0;
        tests->schedules.of[i].is_owed = false;
        if (!tests->schedules.of[i].is_held)
            judge_nature(s, i);
    }

    int owed = backup_ledger_find_owed(&b->runs, &tests->runs, &b->schedules, decided(c)->term,
                                       is_archive_known && !b->lacks_archive);
    for (int i = 0; i < b->runs.n; i++)
        b->schedules.of[i].is_owed = i == owed && !b->awaits_listing[i];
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

void station_take_findings(struct station_backups *b)
{
    const struct backup_call *call = &b->call;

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
