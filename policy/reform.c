/* reform.c: the record that the root's word decides. */
#include "policy/reform.h"

#include <string.h>

#include "policy/lineage.h"

struct ballot reform_ballot(const struct reform *f)
{
    return (struct ballot){.round = (uint64_t)f->epoch << REFORM_SHIFT, .nonce = f->nonce};
}

static uint64_t above(uint64_t n)
{
    return (n / REFORM_JUMP + 1) * REFORM_JUMP;
}

bool reform_record(struct record *r, const struct voters *voters, const struct sync_member *primary,
                   const char **why)
{
    *why = "the cluster has no data yet";
    if (r->system_id == 0 || r->timeline == 0 || r->primary == MEMBER_NONE)
        return false;
    *why = "no timeline is left";
    if (r->timeline > UINT32_MAX - REFORM_TIMELINES)
        return false;
    r->version = above(r->version);
    r->term = above(r->term);
    r->voters = *voters;
    if (primary) {
        r->primary = primary->id;
        r->primary_dir = primary->dir;
    }
    r->switchover_from = r->switchover_to = MEMBER_NONE;
    r->switchover_deadline_ms = 0;
    r->paused = false;
    memset(r->paused_why, 0, sizeof r->paused_why);
    memset(&r->care, 0, sizeof r->care); /* who is left may be in maintenance, and must be able to take over */
    r->has_care = false;
    /* After reform_return_to() the history ends below the record's timeline, whose id stays used. */
    lineage_append(r, r->n_history ? r->history[r->n_history - 1].timeline : r->timeline,
                   (struct history_row){.timeline = r->timeline + REFORM_TIMELINES,
                                        .switch_lsn = UINT64_MAX,
                                        .term = r->term});
    return record_valid(r, why);
}

void reform_return_to(struct record *r, const struct reform_old_data *old)
{
    r->system_id = old->system_id;
    r->joint = false;
    memset(r->sync, 0, sizeof r->sync);
    r->sync[0] = old->holders;
    r->sync[0].k = old->holders.n > 0;
    /* The upgrade has erased their history.  Where one timeline ended is no longer known, so all of it may be followed. */
    memset(r->history, 0, sizeof r->history);
    r->n_history = 0;
    if (old->timeline_min < old->timeline_max)
        r->history[r->n_history++] = (struct history_row){.timeline = old->timeline_min, .term = r->term - 1};
    r->history[r->n_history] = (struct history_row){
        .timeline = old->timeline_max, .switch_lsn = r->n_history ? UINT64_MAX : 0, .term = r->term};
    r->n_history++;
}

void reform_add_timeline(struct record *r, uint32_t timeline, uint64_t term)
{
    /* The fork is not known.  With the lowest position, every server on an earlier timeline is rewound, which finds it. */
    lineage_append(r, r->timeline, (struct history_row){.timeline = timeline, .switch_lsn = 1, .term = term});
    r->term = term;
}
