/* effects.c: performs what a step of a member's core asks for, and shows it to the invariants. */
#include <string.h>

#include "tests/sim/sim.h"

/* What the invariants want to know about the member's own frames. */
static void look_at_heartbeat(struct world *w, int i, const struct frame *f)
{
    static struct heartbeat h;
    struct sim_member *m = &w->m[i];
    if (m->role == ROLE_OBSERVER)
        return;
    if (!wire_get_heartbeat(&h, f->body, f->body_len))
        violate(w, "I10", "%s sends a heartbeat that no reader takes", world_name(w, i));
    lemma_waits(w, i);
    lemma_grant_is_stored(w, i, f, &h);
    lemma_heartbeat(w, i, &h);
    inv_i12_heartbeat(w, i, f);
    bool ready = h.pg.ready;
    if (ready && (!m->ready || m->ready_term != h.decided_term)) {
        TELL(w, "%s is ready in term %llu", world_name(w, i), (unsigned long long)h.decided_term);
        m->ready_term = h.decided_term;
        m->ready = true;
        inv_i12_ready(w, i);
        inv_i2_ready(w, i);
        inv_i15_ready(w, i);
    }
    if (m->ready != ready)
        w->link_dirty = true;
    m->ready = ready;
}

static void look_at_frame(struct world *w, int i, const struct effect *e)
{
    struct frame f;
    struct sim_member *m = &w->m[i];
    if (next_frame_open(&f, e->bytes, e->len, &w->cluster) != REJECT_NONE)
        violate(w, "I10", "%s sends what no envelope is", world_name(w, i));
    if (f.origin != m->id)
        return;
    lemma_sent(w, i, &f);
    if (f.kind != FRAME_HEARTBEAT || m->amnesiac || m->rolled_back)
        inv_i7_frame(w, i, &f);
    if (f.kind == FRAME_HEARTBEAT) {
        look_at_heartbeat(w, i, &f);
        return;
    }
    lemma_frame(w, i, &f);
    inv_i3_frame(w, i, &f);
    inv_i8_sealed(w, i, &f);
}

/* These lemmas compare a frame with what its sender knew, which can change while the frame waits for the disk. */
static void look_at_decision(struct world *w, int i, const struct effect *e)
{
    struct frame f;
    if (e->kind == EFFECT_SEND && !e->at_once &&
        next_frame_open(&f, e->bytes, e->len, &w->cluster) == REJECT_NONE && f.origin == w->m[i].id)
        lemma_roles(w, i, &f);
}

static void effect_send(struct world *w, int i, const struct effect *e, ns_t at)
{
    look_at_frame(w, i, e);
    world_digest(w, bytes_hash(1, e->bytes, e->len));
    uint32_t p = packet_make(w, e->bytes, e->len);
    if (p == UINT32_MAX)
        return;
    for (int to = 0; to < w->n; to++)
        if (to != i && (e->to >> to & 1U))
            net_send(w, i, to, p, at);
    enemy_note(w, p);
    packet_drop(w, p);
    w->m[i].sends++;
}

/* A frame of another process that speaks as this member. */
void world_send_as(struct world *w, int i, const struct effect *e)
{
    uint32_t p = packet_make(w, e->bytes, e->len);
    if (p == UINT32_MAX)
        return;
    for (int to = 0; to < w->n; to++)
        if (to != i && (e->to >> to & 1U))
            net_send(w, i, to, p, w->now);
    packet_drop(w, p);
}

static void effect_decided(struct world *w, int i, const struct effect *e)
{
    static struct certificate c;
    if (!wire_get_decided(&c, e->bytes, e->len))
        violate(w, "I4", "%s writes a certificate that no reader takes", world_name(w, i));
    lemma_vote_is_stored(w, i, &c);
    inv_i3_certificate(w, i, &c);
}

static void effect_answer(struct world *w, int i, const struct effect *e)
{
    if (e->answer.done)
        lemma_order(w, i, e->answer.id);
    TELL(w, "%s answers: %s%s%s", world_name(w, i), e->answer.text, e->answer.final ? "" : " ...",
         e->answer.detail[0] ? " (detail)" : "");
}

static bool writes(const struct effects *out)
{
    for (int k = 0; k < out->n; k++)
        if (out->e[k].kind == EFFECT_STORE)
            return true;
    return false;
}

/* What the effects of a step leave to do in steps of their own, once the list is free again. */
static struct later {
    uint8_t lines[sizeof((struct world *)NULL)->keys.known[0]]; /* another member's roster */
    size_t lines_len;
    bool turns;
    uint64_t round;
    struct step_search search;
} later;

static void effect_event(struct world *w, int i, const struct effect *e)
{
    TELL(w, "%s: %s %s", world_name(w, i), e->name, event_format((char[EVENT_TEXT_SIZE]){0}, &e->event));
    inv_i13_event(w, i, &e->event);
    inv_i15_event(w, i, &e->event);
}

void effects_perform_one(struct world *w, int i, const struct effect *e, ns_t at)
{
    struct sim_member *m = &w->m[i];
    switch (e->kind) {
    case EFFECT_STORE: disk_store(w, i, e->bytes, e->len); break;
    case EFFECT_STORE_RISKS: m->setup.risks = e->risks; break;
    case EFFECT_STEP_KEEP: steps_keep_one(w, i, e->bytes, e->len); break;
    case EFFECT_STEP_FIND: later.search = e->search; break;
    case EFFECT_SEND: effect_send(w, i, e, at); break;
    case EFFECT_LEASE:
        lemma_lease(w, i, e->until);
        guard_lease(w, i, e->until, e->term);
        break;
    case EFFECT_STAY_FROZEN: m->guard.spared = e->until; break;
    case EFFECT_GOAL:
        lemma_goal(w, i, &e->goal);
        hand_goal(w, i, &e->goal);
        break;
    case EFFECT_SYNC: hand_sync(w, i, &e->sync); break;
    case EFFECT_SENDER: sender_take_order(w, i, &e->sender); break;
    case EFFECT_PERMIT: log_take_permit(w, i, &e->permit); break;
    case EFFECT_ROSTER:
        recover_told(w, i, e->bytes, e->len);
        later.lines_len = e->len == sizeof later.lines ? e->len : 0;
        memcpy(later.lines, e->bytes, later.lines_len);
        break;
    case EFFECT_KEY:
        later.turns = true;
        later.round = e->round;
        break;
    case EFFECT_ROUTE: m->route = e->route.primary; break;
    case EFFECT_DECIDED: effect_decided(w, i, e); break;
    case EFFECT_EVENT: effect_event(w, i, e); break;
    case EFFECT_ANSWER: effect_answer(w, i, e); break;
    case EFFECT_FATAL:
        TELL(w, "%s stops for good: %s", world_name(w, i), e->text);
        m->fatal = true;
        break;
    }
}

void effects_perform(struct world *w, int i)
{
    struct sim_member *m = &w->m[i];
    const struct effects *out = world_effects();
    inv_i10_step(w, i, out);
    bool in_background = m->setup.stores_later && !m->is_starting;
    /* A crash that is left armed falls among the effects that wait for the write. */
    bool crashes = m->crash_after >= 0 && writes(out) && (!in_background || rng_chance(&w->rng, 300));
    int end = crashes && m->crash_after < out->n ? m->crash_after : out->n;
    if (crashes)
        TELL(w, "%s dies after effect %d of %d", world_name(w, i), end, out->n);
    ns_t at = w->now;
    for (int k = 0; k < end; k++) {
        const struct effect *e = &out->e[k];
        look_at_decision(w, i, e);
        if (in_background && writer_take(w, i, e))
            continue;
        effects_perform_one(w, i, e, at);
        if (e->kind == EFFECT_STORE)
            m->busy_until = at = disk_draw_write_end(w, i, at);
    }
    const struct later due = later;
    later = (struct later){.search.to = MEMBER_NONE};
    if (crashes) {
        m->crash_after = -1;
        agent_die(w, i, m->crash_dark);
    } else if (m->fatal) {
        agent_die(w, i, SECONDS(1));
    } else if (due.lines_len) {
        rotate_roster(w, i, due.lines, due.lines_len);
    } else if (due.turns) {
        rotate_turn(w, i, due.round);
    } else if (due.search.to != MEMBER_NONE) {
        steps_find(w, i, &due.search);
    }
}

void effects_forget(void)
{
    later = (struct later){.search.to = MEMBER_NONE};
}
