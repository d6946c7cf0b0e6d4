/* content.c: WAL that differs within one timeline, and how the hand finds that out (node/pg/wal/pg_wal_trust.h,
 * pg_wal_compare.h).  In both faults, an odd `arg` leaves traces that the agent finds before the next start. */
#include "tests/sim/sim.h"

/* The host fails, and the last arg / 2 bytes of a primary's WAL are gone.  Whatever it writes next is another history. */
void content_lose_wal(struct world *w, int i, uint32_t arg)
{
    struct pg *p = &w->m[i].pg;
    bool was_primary = w->m[i].role == ROLE_DATABASE && p->phase == PG_PRIMARY;
    host_die(w, i);
    lsn_t bytes = 1 + arg / 2;
    if (!was_primary || p->at.lsn <= w->branch[p->at.branch].fork + bytes || p->at.lsn <= 0x1000000 + bytes)
        return;
    p->replay = p->flushed = p->at.lsn -= bytes;
    p->consistent = 0;
    p->restored = true;
    p->shows_tampering = arg % 2;
    w->m[i].dir_lost = w->m[i].ever_lost = true;
}

/* While its member is stopped, a standby is started without standby.signal and writes arg / 2 bytes. */
void content_run_alone(struct world *w, int i, uint32_t arg)
{
    struct pg *p = &w->m[i].pg;
    bool was_standby = w->m[i].role == ROLE_DATABASE && p->phase == PG_RECOVERY && !p->damaged_at;
    host_die(w, i);
    if (!was_standby)
        return;
    struct content end = wal_normal(w, p->at);
    const struct branch *left = &w->branch[end.branch];
    p->at =
        (struct content){wal_branch(w, left->timeline, end, left->term, w->m[i].id), end.lsn + 100 + arg / 2};
    p->replay = p->replay_next = p->flushed = p->at.lsn;
    p->shows_tampering = arg % 2;
    w->m[i].dir_lost = w->m[i].ever_lost = true;
}

static void distrust(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    TELL(w, "%s distrusts its WAL", world_name(w, i));
    p->distrusted = p->goal.dir;
    p->diverged_term = 0;
    p->shows_tampering = false;
    hand_changed(w, i);
}

bool content_may_start(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->goal.dir == 0)
        return true;
    bool is_short = p->restored && p->goal.reported > p->at.lsn && !MUTANT(SHORT_PRIMARY_STAYS);
    if (!p->distrusted && (p->shows_tampering || is_short) && !MUTANT(FOREIGN_WAL_WINS))
        distrust(w, i);
    return p->distrusted != p->goal.dir;
}

void content_obey(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    if (p->goal.kind == GOAL_PROMOTE && p->goal.dir != p->distrusted)
        p->distrusted = p->diverged_term = 0;
    if (p->goal.distrust && p->goal.dir != 0 && !p->distrusted)
        distrust(w, i);
}

/* Has any history left its parent without a new timeline?  If not, the record alone must keep histories apart. */
static bool has_hidden_fork(const struct world *w, int standby)
{
    for (int b = 0; b < w->n_branches; b++)
        if (w->branch[b].parent != BRANCH_NONE &&
            w->branch[w->branch[b].parent].timeline == w->branch[b].timeline)
            return true;
    return w->m[w->m[standby].pg.upstream].pg.restored;
}

bool content_may_stream(struct world *w, int standby, struct content theirs)
{
    struct pg *s = &w->m[standby].pg;
    const struct pg *source = &w->m[s->upstream].pg;
    if (s->distrusted || s->goal.defer)
        return false;
    /* The hand skips only its first comparison.  Here none is made until the standby is on the new timeline. */
    if (s->goal.same_wal && w->branch[wal_normal(w, s->at).branch].timeline != s->goal.timeline)
        return true;
    if (pg_stream_is_permitted(wal_holds(w, theirs, wal_normal(w, s->at)) ? WAL_PREFIX
                               : has_hidden_fork(w, standby)              ? WAL_DIVERGED
                                                                          : WAL_INCOMPARABLE))
        return true;
    uint32_t timeline = w->branch[wal_normal(w, theirs).branch].timeline;
    lsn_t common = wal_common(w, wal_normal(w, s->at), theirs);
    uint32_t ours_next = w->branch[wal_normal(w, (struct content){s->at.branch, common + 1}).branch].timeline;
    uint32_t theirs_next =
        w->branch[wal_normal(w, (struct content){theirs.branch, common + 1}).branch].timeline;
    bool is_answer = w->m[standby].up && s->goal.kind == GOAL_FOLLOW && source->phase == PG_PRIMARY &&
                     timeline == s->goal.timeline;
    if (is_answer && ours_next == theirs_next && s->diverged_term != s->goal.term) {
        TELL(w, "%s finds that its WAL differs from that of %s", world_name(w, standby),
             world_name(w, s->upstream));
        s->diverged_term = s->goal.term;
        hand_changed(w, standby);
    }
    return false;
}
