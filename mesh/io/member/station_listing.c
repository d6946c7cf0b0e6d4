/* station_listing.c: has the primary list each repository after a backup, in each new term, and regularly.
 *
 * Each repository has a job of its own, so one that hangs delays neither another nor anything else. */

#include <string.h>

#include "mesh/core/state/members.h"
#include "mesh/io/backup/backup_listed.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/log.h"

/* After a backup or in a new term, no backup is repeated until the listing has told whether that is needed.  We wait so long
 * for one that cannot begin, and for one that runs. */
enum { AWAIT_START_MS = 15000, AWAIT_END_MS = 120000 };

static void call_examiner(void *arg)
{
    struct station_listing *l = arg;

    l->station->hand.examine_backups(l->station->hand.arg, &l->exam);
}

/* Returns the first schedule with the same repository, whose job lists it. */
static int find_lister(const struct backup_schedules *schedules, int index)
{
    int first = 0;

    while (schedules->of[first].tool.repository != schedules->of[index].tool.repository)
        first++;
    return first;
}

static struct listing_occasion find_occasion(const struct station *s, int lister)
{
    const struct station_backups *b = &s->backups[BACKUP_TAKE];
    struct listing_occasion occasion = {.term = decided(s->core)->term};

    for (int i = 0; i < b->runs.n; i++) {
        if (find_lister(&b->schedules, i) != lister)
            continue;
        occasion.schedules[i] = b->runs.of[i].schedule;
        occasion.successes[i] = b->runs.of[i].success.serial;
        occasion.repository = b->schedules.of[i].tool.repository;
    }
    return occasion;
}

static bool is_same_occasion(const struct listing_occasion *a, const struct listing_occasion *b)
{
    return a->term == b->term && a->repository == b->repository &&
           memcmp(a->schedules, b->schedules, sizeof a->schedules) == 0 &&
           memcmp(a->successes, b->successes, sizeof a->successes) == 0;
}

static void submit_listing(struct station *s, struct station_listing *l, int lister)
{
    const struct station_backups *b = &s->backups[BACKUP_TAKE];

    l->exam = (struct backup_examination){.repository = l->occasion.repository,
                                          .timeline = decided(s->core)->timeline};
    for (int i = 0; i < b->runs.n; i++)
        if (find_lister(&b->schedules, i) == lister)
            l->exam.of[i] = backup_listed_ask(&b->schedules.of[i], &b->runs.of[i]);

    l->is_outdated = false;
    l->station = s;
    l->job.mark = s->write.mark;
    workers_submit(s->loop->chores, &l->job, call_examiner, l);
}

static void take_listing(struct station *s, struct station_listing *l, instant now)
{
    const struct backup_examination *exam = &l->exam;

    l->due = instant_add(now, span_ms(exam->pause_ms));
    if (exam->outcome == BACKUP_EXAM_POSTPONED)
        return;

    if (exam->outcome == BACKUP_EXAM_FAILED && !l->has_failed)
        log_event(LOG_LEVEL_WARNING, "backup_listing_failed",
                  "could not list the repository of the backups, so the last verdict on them stays: %s",
                  exam->why.fact);
    l->has_failed = exam->outcome == BACKUP_EXAM_FAILED;
    l->awaited_since = instant_never();

    for (int i = 0; i < s->backups[BACKUP_TAKE].runs.n; i++)
        if (exam->of[i].is_asked)
            station_take_examination(s, exam, i);
}

static void tend_listing(struct station *s, int lister, instant now)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE];
    struct station_listing *l = &b->listings[lister];
    const struct listing_occasion occasion = find_occasion(s, lister);
    bool is_wanted =
        station_is_leading(s->core) && lister < b->runs.n && find_lister(&b->schedules, lister) == lister;

    /* A listing that began before a backup had ended, or in another term, says nothing about the present. */
    if (!is_same_occasion(&occasion, &l->occasion)) {
        l->occasion = occasion;
        l->is_outdated = true;
        l->due = now;
        l->awaited_since = now;
    }

    /* The wait begins only when we can list. */
    if (!is_wanted && l->is_outdated)
        l->awaited_since = now;

    if (job_finish(&l->job) && is_wanted && !l->is_outdated)
        take_listing(s, l, now);
    if (is_wanted && !l->job.is_busy && instant_due_any(now, l->due))
        submit_listing(s, l, lister);

    int64_t patience_ms = l->job.is_busy ? AWAIT_END_MS : AWAIT_START_MS;
    if (!instant_is_never(l->awaited_since) &&
        instant_due_any(now, instant_add(l->awaited_since, span_ms(patience_ms))))
        l->awaited_since = instant_never();
}

void station_tend_listings(struct station *s, instant now)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE];

    for (int i = 0; i < BACKUP_SCHEDULES_MAX; i++)
        tend_listing(s, i, now);
    for (int i = 0; i < b->runs.n; i++)
        b->awaits_listing[i] = !instant_is_never(b->listings[find_lister(&b->schedules, i)].awaited_since);
}
