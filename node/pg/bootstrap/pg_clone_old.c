#include "node/pg/bootstrap/pg_clone_old.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_diverged.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/datadir/pg_wal_compare.h"
#include "node/pg/datadir/pg_wal_trust.h"

enum { COMPARE_MS = 5000, SAVED_SIZE = 64 };
static const char REINIT_NOTE[] = "reinit";
/* Only the worker uses this. */
static struct {
    uint32_t last_order;
    dir_id cloned;
} reinit;

/* The text of the state file "keep_old" while the data directory has the only copy of its diverged WAL. */
#define NOT_KEPT "its WAL was not put aside\n"

bool pg_clone_old_is_precious(struct hand *h)
{
    char text[64];
    return pg_process_noted(h, "keep_old", text, sizeof text) && strcmp(text, NOT_KEPT) == 0;
}

bool pg_clone_note_precious(struct hand *h, bool precious)
{
    return precious == pg_clone_old_is_precious(h) ||
           pg_process_note(h, "keep_old", precious ? NOT_KEPT : PG_CLONE_OLD_KEPT);
}

static void format_saved(char out[static SAVED_SIZE], const struct pg_control *control,
                         const struct pg_fork *fork)
{
    snprintf(out, SAVED_SIZE, "%u %016" PRIx64 " %016" PRIx64 "\n", fork->timeline, fork->at, control->lsn);
}

bool pg_clone_note_saved(struct hand *h, const struct pg_fork *fork)
{
    char text[SAVED_SIZE];
    struct pg_control control; /* pg_control is read afresh, because pg_rewind may have run crash recovery. */
    if (fork->same_timeline)
        return true;
    if (!pg_process_control(h, &control, NULL))
        return false;
    format_saved(text, &control, fork);
    return pg_process_note(h, PG_CLONE_WAL_SAVED, text);
}

bool pg_clone_is_noted_saved(struct hand *h, const struct pg_control *control, const struct pg_fork *fork)
{
    char noted[SAVED_SIZE], now[SAVED_SIZE];
    if (!pg_process_noted(h, PG_CLONE_WAL_SAVED, noted, sizeof noted))
        return false;
    format_saved(now, control, fork);
    return strchr(noted, ' ') ? strcmp(noted, now) == 0 : strtoul(noted, NULL, 10) == fork->timeline;
}

/* Tells whether we may have WAL that the primary never had.  That is not the case for a standby that has merely fallen
 * so far behind that the primary no longer has the WAL to compare. */
static bool has_own_wal(struct hand *h, const struct hand_member *from)
{
    enum wal_match match = pg_wal_compare(h, from, UINT64_MAX, COMPARE_MS);
    return match == WAL_INCOMPARABLE ? hand_sample(h).distrusted != 0 : match != WAL_PREFIX;
}

struct pg_clone_old pg_clone_old_judge(struct hand *h, const struct hand_member *from)
{
    char text[64];
    struct pg_control control;
    struct pg_fork fork;
    struct pg_clone_old o = {.torn = pg_process_noted(h, "rewinding", text, sizeof text),
                             .keep = pg_clone_old_is_precious(h)};
    if (pg_dir_is_empty(h))
        return (struct pg_clone_old){.ours = false};
    /* After a major upgrade, keep the old data for a rollback if the directory can be renamed.  Otherwise they are
     * discarded, unless they include changes that no other server ever had. */
    if (h->goal.replaced)
        return (struct pg_clone_old){.ours = true,
                                     .keep = !pg_dir_is_fixed(h) ||
                                             pg_process_noted(h, PG_CLONE_UNIQUE, text, sizeof text)};
    bool known = pg_process_control(h, &control, NULL) &&
                 pg_diverged_fork(h, from, &control, &fork, text, sizeof text);
    o.ours = known && fork.same_cluster;
    /* An earlier rewind may have saved our diverged WAL, and then failed before it changed the directory. */
    bool saved = o.ours && pg_clone_is_noted_saved(h, &control, &fork);
    if (o.ours && !o.torn && !saved && !fork.same_timeline)
        pg_diverged_measure(h, &control, &fork);
    /* After an interrupted rewind the directory cannot be examined, so the state file "keep_old" alone decides. */
    if (!o.torn && !saved)
        o.keep = o.keep || !known || pg_diverged_matters(h, &control, &fork) ||
                 pg_wal_trust_ran_alone(h, &control) || has_own_wal(h, from);
    o.serves = o.ours && !o.torn && !saved && !o.keep && !hand_sample(h).distrusted;
    return o;
}

static void note_reinit(struct hand *h)
{
    if (!pg_process_note(h, REINIT_NOTE, "1\n"))
        log_event(LOG_LEVEL_WARNING, "reinit_not_saved",
                  "could not record the re-clone in the state directory, so a restart would forget it: %s",
                  strerror(errno));
}

void pg_clone_track_reinit(struct hand *h, bool serves)
{
    char text[8];
    if (h->goal.reinit_order > reinit.last_order) {
        reinit.last_order = h->goal.reinit_order;
        /* A clone that is only just complete satisfies a repeated order too. */
        if (h->goal.kind != GOAL_CLONE || h->goal.dir != reinit.cloned)
            note_reinit(h);
    }
    if (serves && pg_process_noted(h, REINIT_NOTE, text, sizeof text))
        hand_set_finding(h, PREFLIGHT_CLONE_ABANDONED, true);
}

void pg_clone_abandon_reinit(struct hand *h)
{
    note_reinit(h);
    hand_set_finding(h, PREFLIGHT_CLONE_ABANDONED, true);
}

void pg_clone_forget_reinit(struct hand *h)
{
    reinit.cloned = h->goal.dir;
    pg_process_note(h, REINIT_NOTE, NULL);
}
