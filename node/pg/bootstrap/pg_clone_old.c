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
    if (!pg_process_noted(h, "keep_old", text, sizeof text))
        return errno != ENOENT;
    return strcmp(text, NOT_KEPT) == 0;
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

/* A standby may merely have fallen so far behind that the primary no longer has the WAL to compare.  The timeline
 * histories then decide, unless the directory is distrusted. */
enum pg_base pg_clone_old_compare(struct hand *h, const struct hand_member *from,
                                  const struct pg_control *control, lsn_t limit, int timeout_ms)
{
    if (pg_wal_trust_ran_alone(h, control))
        return BASE_DIFFERS;
    switch (pg_wal_compare(h, from, limit, timeout_ms)) {
    case WAL_UNANSWERED: break;
    case WAL_PREFIX: return BASE_SHARED;
    case WAL_DIVERGED: return BASE_DIFFERS;
    case WAL_INCOMPARABLE: return hand_sample(h).distrusted ? BASE_DIFFERS : BASE_SHARED;
    }
    return BASE_UNKNOWN;
}

/* Reads the evidence from a directory of this cluster that no rewind has changed. */
static void examine_wal(struct hand *h, const struct hand_member *from, const struct pg_control *control,
                        const struct pg_fork *fork, struct pg_evidence *e)
{
    lsn_t end;
    if (pg_clone_is_noted_saved(h, control, fork)) {
        /* A rewind has compared the WAL before the fork.  What it saved may be incomplete or gone, so read it again. */
        e->base = BASE_SHARED;
        pg_diverged_save(h, control, fork, e);
        return;
    }
    e->chain = fork->same_timeline ? CHAIN_EMPTY : pg_diverged_read(h, control, fork, &end);
    if (e->chain == CHAIN_EMPTY)
        e->base = pg_clone_old_compare(h, from, control, UINT64_MAX, COMPARE_MS);
}

struct pg_clone_old pg_clone_old_judge(struct hand *h, const struct hand_member *from)
{
    char text[64];
    struct pg_control control;
    struct pg_fork fork;
    struct pg_clone_old o = {.ours = false};
    struct pg_evidence e = {.is_only_copy = pg_clone_old_is_precious(h), .is_fixed = pg_dir_is_fixed(h)};
    if (pg_dir_is_empty(h)) {
        e.holding = HOLDING_NOTHING;
    } else if (h->goal.replaced) {
        o.ours = true;
        e.holding = HOLDING_SUPERSEDED;
        e.is_only_copy = pg_process_noted(h, PG_CLONE_UNIQUE, text, sizeof text) || errno != ENOENT;
    } else {
        bool known = pg_process_control(h, &control, NULL) &&
                     pg_diverged_fork(h, from, &control, &fork, text, sizeof text);
        o.ours = known && fork.same_cluster;
        o.torn = pg_process_noted(h, "rewinding", text, sizeof text);
        if (!o.torn && errno != ENOENT)
            e.holding = HOLDING_UNKNOWN;
        else if (known && !o.ours)
            e.holding = HOLDING_FOREIGN;
        else if (o.torn)
            e.holding = HOLDING_TORN;
        else if (known)
            e.holding = HOLDING_OURS;
    }
    if (e.holding == HOLDING_OURS)
        examine_wal(h, from, &control, &fork, &e);
    o.keep = pg_evidence_find_objection(&e) != NULL;
    /* A directory that needed a rewind cannot follow the primary. */
    o.serves = e.holding == HOLDING_OURS && !o.keep && !pg_clone_is_noted_saved(h, &control, &fork) &&
               !hand_sample(h).distrusted;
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
