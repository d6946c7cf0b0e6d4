#include "node/pg/clone/pg_clone_old.h"

#include <errno.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_keep.h"
#include "node/pg/archive/pg_archive_rule.h"
#include "node/pg/datadir/pg_host_only.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/wal/pg_diverged.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/wal/pg_wal_compare.h"
#include "node/pg/wal/pg_wal_trust.h"

enum {
    COMPARE_MS = 5000,
    /* A restore that has written nothing for this long counts as abandoned. */
    QUIET_S = 10
};
static const char REINIT_NOTE[] = "reinit";
/* Only the worker uses this. */
static struct {
    uint32_t last_order;
    dir_id cloned;
} reinit;

/* What a rewind has saved is outdated if another failover has moved the fork, or if the server has run since.  Older
 * versions of pgmesh record only the timeline. */
static bool is_saved(const struct data_saved_wal *saved, const struct pg_control *control,
                     const struct pg_fork *fork)
{
    return saved->timeline != 0 && saved->timeline == fork->timeline &&
           (saved->fork == 0 || (saved->fork == fork->at && saved->control == control->lsn));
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
                        const struct pg_fork *fork, struct data_run *run)
{
    struct pg_evidence *e = &run->facts.evidence;
    lsn_t end;
    /* A directory that needed a rewind cannot follow the primary. */
    run->facts.may_resume = !is_saved(&run->record.saved, control, fork);
    if (!run->facts.may_resume) {
        /* A rewind has compared the WAL before the fork.  What it saved may be incomplete or gone, so read it again. */
        e->base = BASE_SHARED;
        pg_diverged_save(h, control, fork, e);
        return;
    }
    e->chain = fork->same_timeline ? CHAIN_EMPTY : pg_diverged_read(h, control, fork, &end);
    if (e->chain == CHAIN_EMPTY)
        e->base = pg_clone_old_compare(h, from, control, UINT64_MAX, COMPARE_MS);
}

bool pg_clone_old_examine(struct hand *h, const struct hand_member *from, struct data_run *run)
{
    char why[64];
    struct pg_control control;
    struct pg_fork fork;
    const struct data_record *r = &run->record;
    struct pg_evidence *e = &run->facts.evidence;

    *e = (struct pg_evidence){.is_only_copy = r->is_only_copy, .is_fixed = run->facts.is_fixed};
    if (pg_dir_is_empty(h)) {
        e->holding = HOLDING_NOTHING;
        return false;
    }
    if (h->goal.replaced) {
        e->holding = HOLDING_SUPERSEDED;
        e->is_only_copy = r->is_unique;
        return true;
    }

    bool known =
        pg_process_control(h, &control, NULL) && pg_diverged_fork(h, from, &control, &fork, why, sizeof why);
    if (known && !fork.same_cluster)
        e->holding = HOLDING_FOREIGN;
    else if (r->is_torn)
        e->holding = HOLDING_TORN;
    else if (known)
        e->holding = HOLDING_OURS;

    if (e->holding == HOLDING_OURS)
        examine_wal(h, from, &control, &fork, run);
    return known && fork.same_cluster;
}

/* A clone into a mount point is made inside the directory, so pgmesh's own entries do not count. */
static int stop_at_recent_file(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    const char *name = path + at->base;

    if (at->level == 1 && (strncmp(name, "pgmesh", strlen("pgmesh")) == 0 ||
                           strncmp(name, PG_REMOVE_INSIDE, strlen(PG_REMOVE_INSIDE)) == 0))
        return FTW_SKIP_SUBTREE;
    return kind == FTW_F && llabs(time(NULL) - st->st_ctime) < QUIET_S ? FTW_STOP : FTW_CONTINUE;
}

bool pg_clone_old_is_being_restored(struct hand *h, const struct data_run *run)
{
    /* Backup tools write the control file last, and an interrupted rewind of our own may have none. */
    if (run->record.is_torn || pg_process_has_file(h, "global/pg_control"))
        return false;
    return nftw(hand_data_file(h, ".").path, stop_at_recent_file, 8, FTW_PHYS | FTW_ACTIONRETVAL) == FTW_STOP;
}

struct wal_facts {
    struct pg_control control;
    lsn_t fork;          /* UINT64_MAX if our WAL has not diverged */
    const char *listing; /* the primary's pg_wal, or NULL */
};

static enum wal_fate judge_wal(const void *arg, const char *name, bool is_ready)
{
    const struct wal_facts *facts = arg;
    const struct pg_control *control = &facts->control;
    enum wal_need need = pg_archive_rule_find_need(name, is_ready, facts->listing);
    struct wal_file file;

    if (need == WAL_NEED_NONE || (need == WAL_NEED_UNKNOWN && !is_ready))
        return WAL_FATE_NONE;

    /* Recovery reads the history files and the WAL from its redo point on, but no .partial or .backup file. */
    if (!wal_file_parse(&file, name))
        return WAL_FATE_MOVE;
    lsn_t read_from = control->redo < facts->fork ? control->redo : facts->fork;
    if (file.history || file.place >= wal_place(read_from, control->segment_bytes))
        return WAL_FATE_COPY;

    if (need != WAL_NEED_UNKNOWN)
        return WAL_FATE_RETURN;

    /* pg_rewind reads back to the last checkpoint before the fork, which may be an earlier one. */
    return control->lsn < facts->fork ? WAL_FATE_MOVE : WAL_FATE_COPY;
}

bool pg_clone_old_save_examined(struct hand *h, const struct pg_control *control, const struct pg_fork *fork,
                                const char *listing)
{
    const struct wal_facts facts = {*control, fork->same_timeline ? UINT64_MAX : fork->at, listing};
    return pg_host_only_save_judged(h->config->data_dir, control->data_id, judge_wal, &facts);
}

bool pg_clone_old_save(struct hand *h, const struct hand_member *primary, const struct data_run *run)
{
    char why[64];
    struct pg_control control;
    struct pg_fork fork;

    if (run->facts.evidence.holding != HOLDING_OURS || !primary || !pg_process_control(h, &control, NULL) ||
        control.segment_bytes == 0 || !pg_diverged_fork(h, primary, &control, &fork, why, sizeof why))
        return pg_host_only_save(h->config->data_dir, h->config->data_dir, false);

    char *listing = pg_archive_keep_list_primary(h, primary, true);
    bool ok = pg_clone_old_save_examined(h, &control, &fork, listing);
    free(listing);
    return ok;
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
    if (!pg_process_note(h, REINIT_NOTE, NULL))
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "could not remove \"%s/hand.reinit\": %s",
                  h->config->state_dir, strerror(errno));
}
