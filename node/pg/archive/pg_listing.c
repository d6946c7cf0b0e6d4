#include "node/pg/archive/pg_listing.h"

#include <string.h>
#include <sys/param.h>

/* The replay of one backup. */
struct replay {
    const struct pg_listing *listing;
    const struct listed_backup *backup;
    struct listing_target target;
    uint32_t bytes;
};

const struct listed_backup *pg_listing_find_backup(const struct pg_listing *listing, int repository,
                                                   const char *label)
{
    for (int i = 0; i < listing->n_backups; i++)
        if (listing->backups[i].repository == repository && strcmp(listing->backups[i].label, label) == 0)
            return &listing->backups[i];
    return NULL;
}

static bool is_in_history(const struct listed_backup *backup, struct listing_target target)
{
    int i = target.n_timelines - 1;

    while (i > 0 && target.history[i].begin >= backup->end)
        i--;
    return target.history[i].id == backup->timeline;
}

/* The count of steps ends a chain that leads in a circle. */
static bool has_files(const struct pg_listing *listing, const struct listed_backup *backup)
{
    for (int steps = 0; backup != NULL && backup->has_directory && steps <= listing->n_backups; steps++) {
        if (backup->prior[0] == '\0')
            return true;
        backup = pg_listing_find_backup(listing, backup->repository, backup->prior);
    }
    return false;
}

static bool is_within_reach(const struct replay *r, const struct listed_wal *wal)
{
    return wal->system_id == r->backup->system_id &&
           (r->target.uses_any_repository || wal->repository == r->backup->repository);
}

static bool has_history_file(const struct replay *r, uint32_t timeline)
{
    for (int i = 0; i < r->listing->n_wal; i++) {
        const struct listed_wal *wal = &r->listing->wal[i];

        if (wal->is_history && wal->timeline == timeline && is_within_reach(r, wal))
            return true;
    }
    return false;
}

/* Returns the start of the first segment that the replay takes from a timeline after `timeline`. */
static lsn_t find_handover(const struct replay *r, uint32_t timeline)
{
    lsn_t fork = UINT64_MAX;

    for (int i = 0; i < r->target.n_timelines; i++)
        if (r->target.history[i].id > timeline)
            fork = MIN(fork, r->target.history[i].begin);
    return fork - fork % r->bytes;
}

static uint32_t choose_timeline(const struct replay *r, lsn_t at)
{
    return wal_history_choose_file(r->target.history, r->target.n_timelines, at, r->bytes);
}

/* Returns the end of those among these segments that the replay would ask for, or 0 if there are none. */
static lsn_t find_useful_end(const struct replay *r, const struct listed_wal *wal)
{
    if (wal->is_history || !is_within_reach(r, wal))
        return 0;

    lsn_t end = MIN((wal_number(wal->last, r->bytes) + 1) * r->bytes, find_handover(r, wal->timeline));
    bool is_useful =
        end > wal_number(wal->first, r->bytes) * r->bytes && choose_timeline(r, end - 1) == wal->timeline;
    return is_useful ? end : 0;
}

/* Returns the start of the first missing segment from `at` on.  A sorted listing takes one pass, and a second to confirm it. */
static lsn_t follow_segments(const struct replay *r, lsn_t at)
{
    lsn_t before;

    do {
        before = at;
        for (int i = 0; i < r->listing->n_wal; i++) {
            const struct listed_wal *wal = &r->listing->wal[i];

            if (wal->first <= wal_place(at, r->bytes) && wal->timeline == choose_timeline(r, at))
                at = MAX(at, find_useful_end(r, wal));
        }
    } while (at != before);
    return at;
}

struct listing_reach pg_listing_find_reach(const struct pg_listing *listing,
                                           const struct listed_backup *backup, struct listing_target target)
{
    const struct replay r = {listing, backup, target, backup->segment_bytes};
    struct listing_reach reach = {0};

    if (!is_in_history(backup, target))
        return (struct listing_reach){.verdict = LISTING_OFF_HISTORY};
    if (!has_files(listing, backup))
        return (struct listing_reach){.verdict = LISTING_LACKS_FILES};

    reach.lsn = follow_segments(&r, backup->start - backup->start % r.bytes);
    reach.missing = wal_file_at(choose_timeline(&r, reach.lsn), reach.lsn, r.bytes);

    /* The replay cannot enter a timeline beyond the first missing history file. */
    uint32_t known = backup->timeline, newest = target.history[target.n_timelines - 1].id;
    while (known < newest && has_history_file(&r, known + 1))
        known++;
    if (known < newest && find_handover(&r, known) <= reach.lsn) {
        reach.lsn = find_handover(&r, known);
        reach.missing = wal_file_history(known + 1);
    }

    for (int i = 0; i < listing->n_wal; i++)
        reach.held = MAX(reach.held, find_useful_end(&r, &listing->wal[i]));
    reach.verdict = reach.lsn >= backup->end ? LISTING_RESTORES : LISTING_INCONSISTENT;
    return reach;
}
