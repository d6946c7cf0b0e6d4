/* writer.c: writes a member's vote file in the background, by the contract in mesh/core/state/core_types.h.
 *
 * One write is under way at a time, and only the newest STORE waits behind it.  The other effects wait in order. */
#include <string.h>

#include "tests/sim/sim.h"

enum { WAITING_MAX = 48 };

struct write {
    bool is_set;
    struct vote_summary vote;
    size_t len;
    uint8_t bytes[DURABLE_MAX];
};

struct waiting {
    uint64_t after; /* the number of the STORE */
    bool is_dropped;
    struct effect effect;
    uint8_t bytes[FRAME_MAX];
};

static struct writer {
    struct write current, next;
    int first, n;
    struct waiting waiting[WAITING_MAX];
} writers[SIM_MEMBERS];

void writer_reset(int i)
{
    struct writer *x = &writers[i];
    x->current.is_set = x->next.is_set = false;
    x->first = x->n = 0;
}

const struct vote_summary *writer_find_pending(int i)
{
    const struct writer *x = &writers[i];
    if (x->next.is_set)
        return &x->next.vote;
    return x->current.is_set ? &x->current.vote : NULL;
}

static void set_write(struct write *to, const struct vote_summary *vote, const uint8_t *bytes, size_t len)
{
    to->is_set = true;
    to->vote = *vote;
    to->len = len;
    memcpy(to->bytes, bytes, len);
}

static void begin_write(struct world *w, int i)
{
    world_push(w, disk_draw_write_end(w, i, w->now), EV_WRITTEN, i, 0, w->m[i].life, 0);
}

static void drop_goals(struct writer *x)
{
    for (int k = 0; k < x->n; k++) {
        struct waiting *v = &x->waiting[(x->first + k) % WAITING_MAX];
        v->is_dropped |= v->effect.kind == EFFECT_GOAL;
    }
}

bool writer_take(struct world *w, int i, const struct effect *e)
{
    struct writer *x = &writers[i];
    if (e->kind == EFFECT_STORE) {
        bool is_idle = !x->current.is_set;
        set_write(is_idle ? &x->current : &x->next, &e->vote, e->bytes, e->len);
        if (is_idle)
            begin_write(w, i);
        return true;
    }
    if (e->at_once && e->kind == EFFECT_GOAL)
        drop_goals(x);
    if (e->at_once || !x->current.is_set)
        return false;
    if (x->n >= WAITING_MAX / 2 && (e->kind == EFFECT_SEND || e->kind == EFFECT_KEY))
        return true; /* Both are repeated. */
    if (x->n == WAITING_MAX || e->len > FRAME_MAX)
        violate(w, "I10", "too much waits for the disk of %s", world_name(w, i));
    struct waiting *v = &x->waiting[(x->first + x->n++) % WAITING_MAX];
    v->after = writer_find_pending(i)->number;
    v->is_dropped = false;
    v->effect = *e;
    if (e->len > 0)
        v->effect.bytes = memcpy(v->bytes, e->bytes, e->len);
    return true;
}

void writer_finish(struct world *w, int i)
{
    struct writer *x = &writers[i];
    struct sim_member *m = &w->m[i];
    if (m->disk.stalled_until > w->now) {
        begin_write(w, i);
        return;
    }
    const struct vote_summary stored = x->current.vote;
    disk_store(w, i, x->current.bytes, x->current.len);
    x->current.is_set = false;
    for (int done = 0; x->n > 0 && x->waiting[x->first].after <= stored.number && done != m->crash_after;
         done++) {
        const struct waiting *v = &x->waiting[x->first];
        x->first = (x->first + 1) % WAITING_MAX;
        x->n--;
        if (!v->is_dropped)
            effects_perform_one(w, i, &v->effect, w->now);
    }
    if (m->crash_after >= 0) {
        TELL(w, "%s dies just after a write", world_name(w, i));
        m->crash_after = -1;
        effects_forget();
        agent_die(w, i, m->crash_dark);
        return;
    }
    if (x->next.is_set) {
        set_write(&x->current, &x->next.vote, x->next.bytes, x->next.len);
        x->next.is_set = false;
        begin_write(w, i);
    }
    world_step_member(w, i, &(struct event){.kind = EVENT_STORED, .stored = &stored});
}

/* The write that was under way may have reached the disk, although nothing that waited for it happens. */
void writer_abandon(struct world *w, int i)
{
    const struct writer *x = &writers[i];
    if (x->current.is_set && w->m[i].disk.stalled_until <= w->now && rng_chance(&w->rng, 500))
        disk_store(w, i, x->current.bytes, x->current.len);
    writer_reset(i);
}
