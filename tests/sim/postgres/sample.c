/* sample.c: what the hand reports of its PostgreSQL, and the gate that it opens by that. */
#include <string.h>

#include "mesh/wire/admission.h"
#include "tests/sim/sim.h"

/* A standby that replays later tells of the timeline on which it replays. */
static uint32_t timeline_told(const struct world *w, const struct pg *p)
{
    struct content replayed = {p->at.branch, p->delay_ns ? p->replay : p->at.lsn};
    return p->exists ? w->branch[wal_normal(w, replayed).branch].timeline : 0;
}

static void list_standbys(const struct world *w, const struct pg *p, struct pg_sample *s)
{
    for (int k = 0; k < w->n && p->phase == PG_PRIMARY; k++) {
        const struct sender *x = &p->sender[k];
        if (!x->up)
            continue;
        s->standbys[s->n_standbys++] = (struct pg_standby){.id = w->m[k].id,
                                                           .dir = x->dir,
                                                           .streaming = true,
                                                           .flush_lsn = x->flush,
                                                           .replay_lsn = x->flush};
    }
}

void hand_sample(struct world *w, int i, struct pg_sample *s)
{
    struct sim_member *m = &w->m[i];
    struct pg *p = &m->pg;
    memset(s, 0, sizeof *s);
    s->upstream_age_ms = s->sql_age_ms = EVIDENCE_NEVER;
    if (m->role == ROLE_OBSERVER) {
        s->sql_term = m->sql_term;
        if (m->sql_seen)
            s->sql_age_ms = (uint32_t)((w->now - m->sql_seen) / MS(1));
        return;
    }
    s->closed = p->closed;
    s->phase = p->record.is_torn && p->phase == PG_DOWN ? PG_BROKEN : p->phase;
    s->answering = !p->frozen && !p->hung && (p->phase == PG_PRIMARY || p->phase == PG_RECOVERY);
    s->frozen = p->frozen;
    s->halted = p->halted || p->frozen; /* a guard without a cgroup stops processes in the same way */
    s->confirmed_dead = p->phase == PG_DOWN || p->phase == PG_ABSENT;
    s->clean = p->clean;
    s->distrusted = p->distrusted;
    s->diverged_term = p->diverged_term;
    s->rolled_back = m->stale_dir;
    s->sealed = p->sealed && p->goal.kind == GOAL_SEAL;
    s->replay = s->sealed ? seal_replay_state(p) : PG_REPLAY_DONE;
    if (s->sealed && s->replay == PG_REPLAY_DONE)
        s->sealed_digest = (uint64_t)wal_normal(w, p->at).branch << 48 | p->at.lsn;
    s->goal_seq = p->goal.seq;
    s->progress = p->progress;
    s->sync_seq = p->order.seq;
    s->sync_progress = p->order_progress;
    s->sync_lsn = p->order_lsn;
    s->timeline = timeline_told(w, p);
    s->timeline_max = p->history_max;
    s->lsn = p->exists ? (p->sealed ? p->sealed_lsn : p->phase == PG_PRIMARY ? p->flushed : p->at.lsn) : 0;
    if (p->exists && p->phase == PG_DOWN && !p->clean && p->at.lsn % 2 == 0)
        s->lsn =
            1; /* the control file of one that crashed knows a point before the end, or a long time before it */
    s->replay_lsn = p->exists ? p->replay : 0;
    s->system_id = p->exists ? p->system_id : 0;
    s->renewed = p->renewed;
    if (p->conn && p->upstream >= 0) {
        s->upstream = w->m[p->upstream].id;
        s->upstream_age_ms = (uint32_t)((w->now - p->last_msg) / MS(1));
    }
    s->flush_us = 300;
    s->busy = p->busy;
    s->loaded = p->busy && !p->limps;
    if (m->disk.stalled_until > w->now && !m->disk.spares_data) {
        s->disk_test_ms = (uint32_t)((w->now - m->disk.stalled_since) / MS(1));
        s->disk_findings = w->now - m->disk.stalled_since > SECONDS(4) ? PREFLIGHT_DATA_DISK : 0;
    }
    inv_i13_observe(w);
    p->sample_due = false;
    p->sampled_at = w->now;
    disobey_sample(w, i, s);
    operator_sample_source(w, i, s);
    slow_sample(w, i, s);
    sender_sample(w, i, s);
    regions_check_leaf(w, i);
    if (w->now < p->forbidden) {
        s->preflight = PREFLIGHT_FORBIDDEN;
        strcpy(s->detail, "promote_program forbids it: exit status 1");
    }
    s->preflight |= plan_lasting_find_findings(w, i);
    list_standbys(w, p, s);
}

/* An application may be told of any commit that it can see, so these count as acknowledged from here on. */
void hand_admit(struct world *w, int i)
{
    static struct pg_sample s;
    struct pg *p = &w->m[i].pg;
    if (!p->closed || p->phase != PG_PRIMARY || p->frozen || p->hung || p->altered)
        return;
    s.n_standbys = 0;
    s.lsn = p->flushed;
    list_standbys(w, p, &s);
    if (!admission_is_safe(w->m[i].id, &p->goal, &p->setting[p->setting_now % 16], &s, p->shown))
        return;
    p->closed = false;
    inv_i2_acked(w, i, p->shown);
    hand_changed(w, i);
}
